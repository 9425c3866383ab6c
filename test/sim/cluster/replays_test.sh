#!/usr/bin/env bash
# Usage: replays_test.sh PATH_OF_CLUSTER_SIM
program=$1
trace() { "$program" --seed "$@" --trace | grep -v ' runs, '; }
replays() {
  once=$(trace "$@")
  [ "$(wc -l <<<"$once")" -gt 500 ] && [ "$once" = "$(trace "$@")" ]
}
replays 3 && replays 9 && replays 27 && replays 5 --queues && replays 1 --splits && replays 1 --spread
