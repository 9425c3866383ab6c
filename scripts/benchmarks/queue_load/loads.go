// The loads that are the same for every system.
package main

import (
	"bytes"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

// A ledger knows every message of a cycle, and keeps producers from running ahead of consumers.
type ledger struct {
	sync.Mutex
	room         sync.Cond
	sentAt       []time.Time // of each batch
	received     []bool
	latencies    []time.Duration
	acknowledged int
	closed       bool
	scratch      []byte
}

// For each client, a batch is being sent, one waits, one is being received and one acknowledged.
func window() int { return 4 * *clients * *batch }

func (l *ledger) nextBatch() (first int64, open bool) {
	l.Lock()
	defer l.Unlock()
	for !l.closed && len(l.received)-l.acknowledged >= window() {
		l.room.Wait()
	}
	if l.closed {
		return 0, false
	}
	l.sentAt = append(l.sentAt, time.Now())
	l.received = append(l.received, make([]bool, *batch)...)
	return int64(len(l.received) - *batch), true
}

func (l *ledger) verify(payloads [][]byte) {
	l.Lock()
	defer l.Unlock()
	now := time.Now()
	for _, payload := range payloads {
		if len(payload) != *size {
			fail("a message has %d bytes instead of %d", len(payload), *size)
		}
		id := int(must(strconv.ParseUint(string(payload[:idBytes]), 16, 40)))
		l.scratch = appendPayload(l.scratch[:0], int64(id))
		if id >= len(l.received) || l.received[id] || !bytes.Equal(payload, l.scratch) {
			fail("message %d was never sent, came twice or was changed", id)
		}
		l.received[id] = true
		l.latencies = append(l.latencies, now.Sub(l.sentAt[id / *batch]))
	}
}

// Counts more messages as acknowledged, and returns how many are.
func (l *ledger) settle(more int) int {
	l.Lock()
	defer l.Unlock()
	l.acknowledged += more
	l.room.Signal()
	return l.acknowledged
}

func (l *ledger) close() {
	l.Lock()
	defer l.Unlock()
	l.closed = true
	l.room.Broadcast()
}

func (l *ledger) complete() bool {
	l.Lock()
	defer l.Unlock()
	return l.closed && l.acknowledged == len(l.received)
}

func sleep(seconds float64) { time.Sleep(time.Duration(seconds * float64(time.Second))) }

func cycle() {
	for i := 0; i < *queues; i++ {
		owner := connect(i)
		owner.create()
		owner.close()
	}
	book := &ledger{}
	book.room.L = book
	consumers := onClients(func(c client) {
		for !book.complete() {
			if payloads := c.receive(); len(payloads) > 0 {
				book.verify(payloads)
				c.acknowledge()
				book.settle(len(payloads))
			}
		}
	})
	started := time.Now()
	producers := onClients(func(c client) {
		payloads := make([][]byte, *batch)
		for first, open := book.nextBatch(); open; first, open = book.nextBatch() {
			c.send(numbered(payloads, first))
		}
	})
	sleep(*warmup)
	before, began := book.settle(0), time.Now()
	sleep(*duration)
	after, took := book.settle(0), time.Since(began)
	book.close()
	await("every message is received and acknowledged", book.complete)
	if after-before < 4*window() { // What was under way would distort so small a count.
		before, after, took = 0, book.settle(0), time.Since(started)
	}
	producers()
	consumers()
	for i := 0; i < *queues; i++ {
		owner := connect(i)
		await("the server has no message left", func() bool { return owner.left() == 0 })
	}
	if after == before {
		fail("no message went through in the measured time: raise --duration")
	}
	times := book.latencies[before:after]
	report(figures{"messages": book.acknowledged, "per_s": float64(after-before) / took.Seconds(),
		"p50_ms": quantileMs(times, 0.5), "p99_ms": quantileMs(times, 0.99)})
}

func sendOnly() {
	var taken atomic.Int64
	began := time.Now()
	onClients(func(c client) {
		payloads := make([][]byte, *batch)
		for {
			first := taken.Add(int64(*batch)) - int64(*batch)
			if rest := *count - first; rest <= 0 {
				return
			} else if rest < int64(*batch) {
				payloads = payloads[:rest]
			}
			c.send(numbered(payloads, first))
		}
	})()
	report(figures{"messages": *count, "per_s": float64(*count) / time.Since(began).Seconds()})
}

func drain() {
	var drained atomic.Int64
	began := time.Now()
	onClients(func(c client) {
		for got := len(c.receive()); got > 0; got = len(c.receive()) {
			c.acknowledge()
			drained.Add(int64(got))
		}
	})()
	if drained.Load() != *count {
		fail("the queue gave %d messages instead of %d", drained.Load(), *count)
	}
	report(figures{"messages": *count, "per_s": float64(*count) / time.Since(began).Seconds()})
}
