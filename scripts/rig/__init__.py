"""Real hubs on this machine, for scripts/bench, scripts/cluster and the end-to-end tests.

process  runs commands, waits for conditions, and reads what a process has used
hub      one hub, its certificates and its HTTP API
cluster  several nodes, which may outlive the script that started them
kafka    Apache Kafka's tools and brokers, and a hub's listener for its clients
load     the load generator, `causeway bench`
losses   the counters of what a hub has evicted
mqtt     the packets of clients on a bare socket
report   the order of turns, statistics and tables; it does no I/O
"""
