// franz-go or Sarama as a relay of kafka_clients.py, which describes the arguments and the lines.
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
	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
)

type job struct {
	role, stream, codec, password string
	brokers                       []string
	tls                           *tls.Config
}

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

func withFranz(j job) {
	ctx := context.Background()
	options := []kgo.Opt{kgo.SeedBrokers(j.brokers...), kgo.DialTLSConfig(j.tls),
		kgo.SASL(plain.Auth{User: "token", Pass: j.password}.AsMechanism())}
	if j.role == "consume" {
		client := must(kgo.NewClient(append(options, kgo.ConsumerGroup(j.stream), kgo.ConsumeTopics(j.stream))...))
		for {
			fetches := client.PollFetches(ctx)
			fetches.EachError(func(_ string, _ int32, err error) { log.Print(err) })
			fetches.EachRecord(func(r *kgo.Record) { fmt.Println("got", r.Partition, r.Offset, string(r.Value)) })
		}
	}
	codecs := map[string]kgo.CompressionCodec{"gzip": kgo.GzipCompression(), "snappy": kgo.SnappyCompression(),
		"lz4": kgo.Lz4Compression(), "zstd": kgo.ZstdCompression()}
	if j.codec != "default" {
		options = append(options, kgo.ProducerBatchCompression(codecs[j.codec]))
	}
	client := must(kgo.NewClient(options...))
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		key, value, _ := strings.Cut(lines.Text(), " ")
		client.Produce(ctx, &kgo.Record{Topic: j.stream, Key: []byte(key), Value: []byte(value)},
			func(r *kgo.Record, err error) { report(value, r.Partition, r.Offset, err) })
	}
	must(0, client.Flush(ctx))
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
	config.Net.TLS.Enable, config.Net.TLS.Config = true, j.tls
	config.Net.SASL.Enable, config.Net.SASL.User, config.Net.SASL.Password = true, "token", j.password
	if j.role == "consume" {
		config.Consumer.Offsets.Initial = sarama.OffsetOldest
		group := must(sarama.NewConsumerGroup(j.brokers, j.stream, config))
		for {
			log.Print(group.Consume(context.Background(), []string{j.stream}, member{}))
		}
	}
	if j.codec != "default" {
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
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(must(os.ReadFile(os.Getenv("CA"))))
	j := job{role: os.Args[2], stream: os.Args[3], codec: os.Args[4], password: os.Getenv("PASSWORD"),
		brokers: strings.Split(os.Getenv("BROKERS"), ","), tls: &tls.Config{RootCAs: roots}}
	map[string]func(job){"franz-go": withFranz, "sarama": withSarama}[os.Args[1]](j)
}
