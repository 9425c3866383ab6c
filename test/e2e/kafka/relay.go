// Sarama as a relay of kafka_clients.py, which describes the arguments and the lines. It is built twice: with
// franz.go, and with the folder older, whose go.mod pins a Sarama that does not ask a broker for its versions.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/IBM/sarama"
)

type job struct {
	role, stream, codec, password string
	brokers                       []string
	tls                           *tls.Config
}

var clients = map[string]func(job){"sarama": withSarama}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func report(value string, partition int32, offset int64, err error) {
	if err != nil {
		fmt.Println("failed", value, err)
	} else {
		fmt.Println("acked", partition, offset, value)
	}
}

type member struct{}

func (member) Setup(sarama.ConsumerGroupSession) error   { return nil }
func (member) Cleanup(sarama.ConsumerGroupSession) error { return nil }
func (member) ConsumeClaim(session sarama.ConsumerGroupSession, claim sarama.ConsumerGroupClaim) error {
	for message := range claim.Messages() {
		fmt.Println("got", message.Partition, message.Offset, string(message.Value))
		session.MarkMessage(message, "")
	}
	return nil
}

func withSarama(j job) {
	config := sarama.NewConfig()
	config.Net.TLS.Enable, config.Net.TLS.Config = j.tls != nil, j.tls
	config.Net.SASL.Enable, config.Net.SASL.User, config.Net.SASL.Password = j.password != "", "token", j.password
	if version := os.Getenv("KAFKA_VERSION"); version == "max" {
		config.Version = sarama.MaxVersion
	} else if version != "" {
		config.Version = must(sarama.ParseKafkaVersion(version))
	}
	if j.role == "groups" {
		for name, kind := range must(must(sarama.NewClusterAdmin(j.brokers, config)).ListConsumerGroups()) {
			fmt.Println("group", name, kind)
		}
		return
	}
	if j.role == "consume" {
		config.Consumer.Offsets.Initial = sarama.OffsetOldest
		group := must(sarama.NewConsumerGroup(j.brokers, j.stream, config))
		for {
			log.Print(group.Consume(context.Background(), []string{j.stream}, member{}))
		}
	}
	if j.codec == "idempotent" {
		config.Producer.Idempotent, config.Producer.RequiredAcks, config.Net.MaxOpenRequests = true, sarama.WaitForAll, 1
	} else if j.codec != "default" {
		must(0, config.Producer.Compression.UnmarshalText([]byte(j.codec)))
	}
	config.Producer.Return.Successes = true
	producer := must(sarama.NewSyncProducer(j.brokers, config))
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		key, value, _ := strings.Cut(lines.Text(), " ")
		partition, offset, err := producer.SendMessage(&sarama.ProducerMessage{Topic: j.stream,
			Key: sarama.StringEncoder(key), Value: sarama.StringEncoder(value)})
		report(value, partition, offset, err)
	}
}

func main() {
	j := job{role: os.Args[2], stream: os.Args[3], codec: os.Args[4], password: os.Getenv("PASSWORD"),
		brokers: strings.Split(os.Getenv("BROKERS"), ",")}
	if ca := os.Getenv("CA"); ca != "" {
		j.tls = &tls.Config{RootCAs: x509.NewCertPool()}
		j.tls.RootCAs.AppendCertsFromPEM(must(os.ReadFile(ca)))
	}
	clients[os.Args[1]](j)
}
