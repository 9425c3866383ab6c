"""confluent-kafka or kafka-python as a relay of kafka_clients.py, which describes the arguments and the lines."""
import json
import os
import sys
import threading


def say(*words):
    os.write(1, (" ".join(word.decode() if isinstance(word, bytes) else str(word) for word in words) + "\n").encode())


def with_confluent(role, stream, mode):
    from confluent_kafka import Consumer, Producer
    settings = json.loads(os.environ["LIBRDKAFKA"])
    if role == "consume":
        consumer = Consumer(settings | {"group.id": stream, "auto.offset.reset": "earliest"})
        consumer.subscribe([stream])
        while True:
            record = consumer.poll()
            if record.error():
                print(record.error(), file=sys.stderr)
            else:
                say("got", record.partition(), record.offset(), record.value())
    modes = {"default": {}, "idempotent": {"enable.idempotence": True}, "transactional": {"transactional.id": "t"}}
    producer = Producer(settings | modes.get(mode, {"compression.type": mode}))
    if mode == "transactional":
        producer.init_transactions()

    def report(error, record):
        if error:
            say("failed", record.value(), error)
        else:
            say("acked", record.partition(), record.offset(), record.value())

    def feed():
        for key, value in map(bytes.split, sys.stdin.buffer):
            producer.produce(stream, value, key, on_delivery=report)
    feeder = threading.Thread(target=feed)
    feeder.start()
    while feeder.is_alive():
        producer.poll(0.1)
    producer.flush()


def with_kafka_python(role, stream, mode):
    from kafka import KafkaConsumer, KafkaProducer
    settings = dict(bootstrap_servers=os.environ["BROKERS"].split(","), security_protocol="SASL_SSL",
                    ssl_cafile=os.environ["CA"], sasl_mechanism="PLAIN", sasl_plain_username="token",
                    sasl_plain_password=os.environ["PASSWORD"])
    if role == "consume":
        for record in KafkaConsumer(stream, group_id=stream, auto_offset_reset="earliest", **settings):
            say("got", record.partition, record.offset, record.value)
    producer = KafkaProducer(compression_type=None if mode == "default" else mode, **settings)
    for key, value in map(bytes.split, sys.stdin.buffer):
        future = producer.send(stream, value, key)
        future.add_callback(lambda sent, place: say("acked", place.partition, place.offset, sent), value)
        future.add_errback(say, "failed", value)
    producer.flush()
    producer.close()


if __name__ == "__main__":
    {"confluent-kafka": with_confluent, "kafka-python": with_kafka_python}[sys.argv[1]](*sys.argv[2:])
