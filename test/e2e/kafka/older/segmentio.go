// A Reader of kafka-go in a group, as a client of ../relay.go. It has neither TLS nor a login.
package main

import (
	"context"
	"fmt"
	"log"

	"github.com/segmentio/kafka-go"
)

func init() { clients["kafka-go"] = withKafkaGo }

func withKafkaGo(j job) {
	reader := kafka.NewReader(kafka.ReaderConfig{Brokers: j.brokers, GroupID: j.stream, Topic: j.stream,
		ErrorLogger: log.Default()})
	for {
		// ReadMessage would drop a record whose commit fails.
		message, err := reader.FetchMessage(context.Background())
		if err == nil {
			fmt.Println("got", message.Partition, message.Offset, string(message.Value))
			err = reader.CommitMessages(context.Background(), message)
		}
		if err != nil {
			log.Print(err)
		}
	}
}
