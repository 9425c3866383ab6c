// Many queues of Causeway, each with a long poll.
package main

import (
	"bufio"
	"bytes"
	"fmt"
	"os"
	"sync/atomic"
	"time"
)

// Lets the caller measure the hub, until it sends a line.
func pause(stage string) {
	report(figures{"stage": stage})
	must(bufio.NewReader(os.Stdin).ReadString('\n'))
}

func nameOf(number int64) string { return fmt.Sprint(*queue, "-", number) }

func onEveryQueue(work func(c client, number int64)) {
	var taken atomic.Int64
	onClients(func(c client) {
		for number := taken.Add(1) - 1; number < *count; number = taken.Add(1) - 1 {
			c.(*causeway).queue = nameOf(number)
			work(c, number)
		}
	})()
}

func poll(c *causeway, number int64, woken chan<- time.Time) {
	c.waitS = 30
	for {
		if payloads := c.receive(); len(payloads) > 0 {
			at := time.Now()
			if len(payloads) != 1 || !bytes.Equal(payloads[0], appendPayload(nil, number)) {
				fail("%s gave something else than the one message that it was sent", c.queue)
			}
			c.acknowledge()
			woken <- at
		}
	}
}

func polls() {
	onEveryQueue(func(c client, _ int64) { c.create() })
	pause("created")
	woken := make(chan time.Time, *count)
	for number := int64(0); number < *count; number++ {
		c := dialCauseway(nodes()[0], nameOf(number))
		c.left() // An answer shows that the hub has accepted the connection.
		go poll(c, number, woken)
	}
	pause("polling")

	wake := func(c client, number int64) { c.send([][]byte{appendPayload(nil, number)}) }
	next := func() (at time.Time) {
		select {
		case at = <-woken:
		case <-time.After(time.Minute):
			fail("a poll did not get its message within a minute")
		}
		return at
	}
	var times []time.Duration
	sender := dialCauseway(nodes()[0], "")
	for number := int64(0); number < *count; number += (*count + 499) / 500 {
		sender.queue = nameOf(number)
		began := time.Now()
		wake(sender, number)
		times = append(times, next().Sub(began))
	}
	began := time.Now()
	onEveryQueue(wake)
	for number := int64(0); number < *count; number++ {
		next()
	}
	report(figures{"wake_all_s": time.Since(began).Seconds(),
		"wake_p50_ms": quantileMs(times, 0.5), "wake_p99_ms": quantileMs(times, 0.99)})
}
