// franz-go, as a client of relay.go.
package main

import (
	"bufio"
	"context"
	"fmt"
	"log"
	"os"
	"strings"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl/plain"
)

func init() { clients["franz-go"] = withFranz }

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
