#!/bin/sh
# Prints the size of each file that the queue names: sh consumer.sh QUEUE
queue=${CAUSEWAY_API:-http://127.0.0.1:8080}/v1/queues/$1

post() { # the header goes through a pipe, because other users can see a command line
  echo "${CAUSEWAY_TOKEN:+Authorization: Bearer $CAUSEWAY_TOKEN}" |
    curl --silent --show-error --fail --max-time 30 --header @- "$queue/$1" --data "$2"
}

while true; do
  # What was not acknowledged comes back by itself.
  answer=$(post receive '{"wait_s": 20, "consumer": "shell"}') || { sleep 1; continue; }
  receipt=$(printf %s "$answer" | jq --exit-status '.messages[0].receipt') || continue
  path=$(printf %s "$answer" | jq --raw-output '.messages[0].payload')
  if [ "${path#/}" = "$path" ]; then # it will never work
    post reject "{\"receipts\": [$receipt], \"note\": \"not an absolute path\"}" >/dev/null
  elif [ ! -f "$path" ]; then # it may work later
    post retry "{\"receipts\": [$receipt], \"note\": \"no such file\"}" >/dev/null
  else
    printf '%s %s\n' "$path" "$(wc -c <"$path")"
    post ack "{\"receipts\": [$receipt]}" >/dev/null
  fi
done
