// The other systems, each through its usual client library.
package main

import (
	"context"
	"errors"
	"time"

	"github.com/gomodule/redigo/redis"
	"github.com/nats-io/nats.go"
	amqp "github.com/rabbitmq/amqp091-go"
)

func init() {
	dialPeer = func(address string, number int) client {
		switch *system {
		case "rabbitmq":
			return dialRabbit(address)
		case "nats":
			return dialNats(address)
		}
		return dialRedis(nodes()[0], number)
	}
}

const receiveWait = time.Second

type rabbit struct {
	conn       *amqp.Connection
	channel    *amqp.Channel
	confirms   chan amqp.Confirmation
	deliveries <-chan amqp.Delivery
	last       uint64
}

func dialRabbit(address string) *rabbit {
	conn := must(amqp.Dial("amqp://" + address))
	return &rabbit{conn: conn, channel: must(conn.Channel())}
}

func (r *rabbit) create() {
	must(r.channel.QueueDeclare(*queue, true, false, false, false,
		amqp.Table{"x-queue-type": "quorum", "x-quorum-initial-group-size": int32(len(nodes()))}))
}

func (r *rabbit) send(payloads [][]byte) {
	if r.confirms == nil {
		check(r.channel.Confirm(false))
		r.confirms = r.channel.NotifyPublish(make(chan amqp.Confirmation, *batch))
	}
	for _, payload := range payloads {
		check(r.channel.PublishWithContext(context.Background(), "", *queue, false, false,
			amqp.Publishing{DeliveryMode: amqp.Persistent, Body: payload}))
	}
	for range payloads {
		if !(<-r.confirms).Ack {
			fail("a publish was not confirmed")
		}
	}
}

// Messages are pushed one by one. A short wait for the rest of a batch saves acknowledgements.
func (r *rabbit) receive() (payloads [][]byte) {
	if r.deliveries == nil {
		check(r.channel.Qos(2**batch, 0, false))
		r.deliveries = must(r.channel.Consume(*queue, "", false, false, false, false, nil))
	}
	timer := time.NewTimer(receiveWait)
	defer timer.Stop()
	for len(payloads) < *batch {
		select {
		case delivery, open := <-r.deliveries:
			if !open {
				fail("the channel of a consumer was closed")
			}
			payloads, r.last = append(payloads, delivery.Body), delivery.DeliveryTag
			timer.Reset(5 * time.Millisecond)
		case <-timer.C:
			return payloads
		}
	}
	return payloads
}

// AMQP has no answer to this.
func (r *rabbit) acknowledge() { check(r.channel.Ack(r.last, true)) }
func (r *rabbit) left() int    { return must(r.channel.QueueInspect(*queue)).Messages }
func (r *rabbit) close()       { check(r.conn.Close()) }

type jetStream struct {
	conn    *nats.Conn
	streams nats.JetStreamContext
	pull    *nats.Subscription
	fetched []*nats.Msg
}

func dialNats(address string) *jetStream {
	conn := must(nats.Connect("nats://"+address, nats.NoReconnect()))
	return &jetStream{conn: conn, streams: must(conn.JetStream(nats.MaxWait(time.Minute)))}
}

func (j *jetStream) create() {
	await("the nodes know each other and make the stream", func() bool {
		_, err := j.streams.AddStream(&nats.StreamConfig{Name: *queue, Retention: nats.WorkQueuePolicy,
			Storage: nats.FileStorage, Replicas: len(nodes())}, nats.MaxWait(2*time.Second))
		return err == nil
	})
	must(j.streams.AddConsumer(*queue, &nats.ConsumerConfig{Durable: "workers",
		AckPolicy: nats.AckExplicitPolicy, MaxAckPending: -1}))
}

func (j *jetStream) send(payloads [][]byte) {
	answers := make([]nats.PubAckFuture, len(payloads))
	for i, payload := range payloads {
		answers[i] = must(j.streams.PublishAsync(*queue, payload))
	}
	for _, answer := range answers {
		select {
		case <-answer.Ok():
		case err := <-answer.Err():
			check(err)
		}
	}
}

func (j *jetStream) receive() (payloads [][]byte) {
	if j.pull == nil {
		j.pull = must(j.streams.PullSubscribe(*queue, "workers", nats.Bind(*queue, "workers")))
	}
	var err error
	j.fetched, err = j.pull.Fetch(*batch, nats.MaxWait(receiveWait))
	if !errors.Is(err, nats.ErrTimeout) && !errors.Is(err, context.DeadlineExceeded) {
		check(err)
	}
	for _, message := range j.fetched {
		payloads = append(payloads, message.Data)
	}
	return payloads
}

func (j *jetStream) acknowledge() {
	last := len(j.fetched) - 1
	for _, message := range j.fetched[:last] {
		check(message.Ack())
	}
	check(j.fetched[last].AckSync())
}

func (j *jetStream) left() int {
	consumer := must(j.streams.ConsumerInfo(*queue, "workers"))
	return int(consumer.NumPending) + consumer.NumAckPending
}

func (j *jetStream) close() { j.conn.Close() }

type redisStream struct {
	redis.Conn
	number int
	ids    []any
}

func dialRedis(address string, number int) *redisStream {
	return &redisStream{Conn: must(redis.Dial("tcp", address)), number: number}
}

// Awaits the answers to all that was sent, and that a majority of the nodes has received it.
func (r *redisStream) confirm() {
	if replicas := len(nodes()) / 2; replicas > 0 {
		check(r.Send("WAIT", replicas, 0))
	}
	for _, answer := range must(redis.Values(r.Do(""))) {
		if err, failed := answer.(redis.Error); failed {
			check(err)
		}
	}
}

func (r *redisStream) create() {
	must(r.Do("XGROUP", "CREATE", *queue, "workers", "0", "MKSTREAM"))
	replicas := len(nodes()) - 1
	await("the replicas follow", func() bool { return must(redis.Int(r.Do("WAIT", replicas, 100))) == replicas })
}

func (r *redisStream) send(payloads [][]byte) {
	for _, payload := range payloads {
		check(r.Send("XADD", *queue, "*", "p", payload))
	}
	r.confirm()
}

func (r *redisStream) receive() (payloads [][]byte) {
	streams := must(r.Do("XREADGROUP", "GROUP", "workers", r.number, "COUNT", *batch,
		"BLOCK", receiveWait.Milliseconds(), "STREAMS", *queue, ">"))
	if streams == nil {
		return nil
	}
	at := func(list any, index int) any { return list.([]any)[index] }
	r.ids = r.ids[:0]
	for _, entry := range at(at(streams, 0), 1).([]any) {
		r.ids = append(r.ids, at(entry, 0))
		payloads = append(payloads, at(at(entry, 1), 1).([]byte))
	}
	return payloads
}

func (r *redisStream) acknowledge() {
	check(r.Send("XACK", append([]any{*queue, "workers"}, r.ids...)...))
	check(r.Send("XDEL", append([]any{*queue}, r.ids...)...))
	r.confirm()
}

func (r *redisStream) left() int { return must(redis.Int(r.Do("XLEN", *queue))) }
func (r *redisStream) close()    { check(r.Close()) }
