"""The soak of scripts/nemesis: the heavy form with a steady load of every protocol, in which nothing may grow.

listeners  the listeners, certificates, product and tokens that the clients need
worker     a thread that repeats one step, the numbers that it sends or receives, and their judge
client     an HTTP connection that moves from node to node
mqtt       publishers and subscribers of both versions over TCP, TLS and WebSocket
https      devices that publish and update their shadows by HTTP
coap       devices that publish by CoAP, over UDP and DTLS
queues     the app that empties the queue of the rule
sqs        a sender and a receiver of SQS
streams    a writer and a reader of the stream API
kafka      an idempotent producer and a consumer group
database   the PostgreSQL server that the rule writes to
jobs       one job after another, and the devices that answer them
campus     the second campus
usage      samples memory, descriptors and disk of each node
plateau    judges those samples
run        puts them together and reports
"""
