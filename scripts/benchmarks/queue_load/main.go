// The load of scripts/bench queues, backlog, polls and threads, which build and run it. It prints its
// figures as JSON, and ends with status 1 at the first thing that a server does wrong.
package main

import (
	"encoding/base64"
	"encoding/json"
	"flag"
	"fmt"
	"math/rand"
	"os"
	"runtime/debug"
	"sort"
	"strings"
	"sync"
	"time"
)

var (
	mode      = flag.String("mode", "cycle", "cycle, send, drain, polls or receiver")
	system    = flag.String("system", "causeway", "causeway, rabbitmq, nats or redis")
	addresses = flag.String("addresses", "", "HOST:PORT of each node, with commas between them")
	queue     = flag.String("queue", "bench", "the name of the queue")
	queues    = flag.Int("queues", 1, "cycle on causeway: so many queues share the clients")
	clients   = flag.Int("clients", 32, "producers, and as many consumers")
	batch     = flag.Int("batch", 10, "messages that a client has under way")
	size      = flag.Int("payload", 1024, "bytes of a message")
	count     = flag.Int64("count", 0, "messages to send or drain, or queues to poll")
	warmup    = flag.Float64("warmup", 0, "seconds before the measurement")
	duration  = flag.Float64("duration", 0, "seconds measured")
)

// A client is one connection. Its calls return when the server has confirmed them.
type client interface {
	create()
	send(payloads [][]byte)
	// Waits a while for up to a batch. The payloads are valid until the next call.
	receive() [][]byte
	// Acknowledges what the last receive gave.
	acknowledge()
	// The messages that the server still has.
	left() int
	close()
}

type figures map[string]any

func nodes() []string { return strings.Split(*addresses, ",") }

// Set by peers.go, which needs their libraries and may be left out of the build.
var dialPeer func(address string, number int) client

func connect(number int) client {
	address := nodes()[number%len(nodes())]
	if *system != "causeway" {
		return dialPeer(address, number)
	}
	if *queues > 1 {
		return dialCauseway(address, fmt.Sprintf("%s-%d", *queue, number%*queues))
	}
	return dialCauseway(address, *queue)
}

func fail(format string, values ...any) {
	fmt.Fprintf(os.Stderr, *system+": "+format+"\n", values...)
	os.Exit(1)
}

func check(err error) {
	if err != nil {
		fail("%v", err)
	}
}

func must[T any](value T, err error) T {
	check(err)
	return value
}

func await(what string, holds func() bool) {
	for end := time.Now().Add(time.Minute); !holds(); time.Sleep(20 * time.Millisecond) {
		if time.Now().After(end) {
			fail("%s: not within a minute", what)
		}
	}
}

// Runs work on each of -clients new connections. The result waits until all have ended.
func onClients(work func(client)) func() {
	var running sync.WaitGroup
	for i := 0; i < *clients; i++ {
		running.Add(1)
		go func(c client) {
			work(c)
			c.close()
			running.Done()
		}(connect(i))
	}
	return running.Wait
}

const idBytes = 16

// Random text, far more than a compressor's window.
var noise = func() []byte {
	raw := make([]byte, 3<<20)
	rand.New(rand.NewSource(1)).Read(raw)
	return []byte(base64.RawURLEncoding.EncodeToString(raw))
}()

func appendPayload(to []byte, id int64) []byte {
	for shift := 4 * (idBytes - 1); shift >= 0; shift -= 4 {
		to = append(to, "0123456789abcdef"[id>>shift&15])
	}
	at := int(id) * *size % (len(noise) - *size)
	return append(to, noise[at:at+*size-idBytes]...)
}

func numbered(payloads [][]byte, first int64) [][]byte {
	for i := range payloads {
		payloads[i] = appendPayload(payloads[i][:0], first+int64(i))
	}
	return payloads
}

func quantileMs(times []time.Duration, share float64) float64 {
	sort.Slice(times, func(a, b int) bool { return times[a] < times[b] })
	return times[int(share*float64(len(times)))].Seconds() * 1000
}

func report(what figures) { check(json.NewEncoder(os.Stdout).Encode(what)) }

func main() {
	flag.Parse()
	run := map[string]func(){"cycle": cycle, "send": sendOnly, "drain": drain, "polls": polls,
		"receiver": receiver}[*mode]
	if run == nil || *size < idBytes || *size > 1<<20 {
		fail("the mode must be one that -help names, and a payload has %d bytes to 1 MiB", idBytes)
	}
	debug.SetGCPercent(800) // The servers need the cores.
	run()
}
