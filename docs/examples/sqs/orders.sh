#!/usr/bin/env bash
# Sends three orders to a FIFO queue and works them off, with the AWS CLI. docs/apps/sqs.md says how to run it.
set -euo pipefail
sqs() { aws sqs --endpoint-url "${AWS_ENDPOINT_URL_SQS:?}" --output text "$@"; }

url=$(sqs create-queue --queue-name orders-shell.fifo --attributes FifoQueue=true,ContentBasedDeduplication=true)

order='MessageGroupId=customer-7,MessageAttributes={count={DataType=Number,StringValue=2}}'
sent=$(sqs send-message-batch --queue-url "$url" --query 'length(Successful)' \
  --entries "Id=1,MessageBody=tea,$order" "Id=2,MessageBody='milk & honey',$order" "Id=3,MessageBody=bread,$order")

worked=()
while read -r receipt count item; do
  echo "$count $item"
  worked+=("Id=${#worked[@]},ReceiptHandle=$receipt")
done < <(sqs receive-message --queue-url "$url" --max-number-of-messages "$sent" --wait-time-seconds 20 \
  --message-attribute-names All --query 'Messages[].[ReceiptHandle, MessageAttributes.count.StringValue, Body]')
sqs delete-message-batch --queue-url "$url" --entries "${worked[@]}" --query 'Failed || `[]`'

sqs delete-queue --queue-url "$url"
if [[ $(sqs get-queue-url --queue-name orders-shell.fifo 2>&1) == *NonExistentQueue* ]]; then
  echo "the queue is gone"
fi
