// The part of MQTT 3.1.1 over TLS that the devices of a rollout need.
package main

import (
	"bufio"
	"crypto/hmac"
	"crypto/sha256"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"math/rand/v2"
	"net"
	"slices"
	"time"
)

const (
	connack = 2
	publish = 3
	puback  = 4
	suback  = 9
)

type connection struct {
	net.Conn
	reader *bufio.Reader
	body   []byte
}

// dialAny stands for a load balancer: it connects to any node that is up.
func dialAny() (wire net.Conn, err error) {
	for _, index := range rand.Perm(len(addresses)) {
		if wire, err = tls.Dial("tcp", addresses[index], tlsConfig); err == nil {
			break
		}
	}
	return wire, err
}

func text(value string) []byte {
	return append(binary.BigEndian.AppendUint16(nil, uint16(len(value))), value...)
}

// logIn tries until a node has accepted the device.
func logIn(key string) *connection {
	user := fmt.Sprintf("%s;12010126;load;%d", key, time.Now().Unix()+86400)
	mac := hmac.New(sha256.New, secret)
	mac.Write([]byte(user))
	password := fmt.Sprintf("%x;hmacsha256", mac.Sum(nil))
	for ; ; time.Sleep(200*time.Millisecond + rand.N(time.Second)) {
		wire, err := dialAny()
		if err != nil {
			continue
		}
		c := &connection{Conn: wire, reader: bufio.NewReader(wire)}
		c.send(0x10, text("MQTT"), []byte{4, 0xC2, 0, 0}, text(key), text(user), text(password))
		if first, body, err := c.receive(); err == nil && first>>4 == connack && body[1] == 0 {
			return c
		}
		c.Close()
	}
}

// send leaves an error for receive to find. Any goroutine may call it.
func (c *connection) send(first byte, parts ...[]byte) {
	body := slices.Concat(parts...)
	c.Write(append(binary.AppendUvarint([]byte{first}, uint64(len(body))), body...))
}

// receive returns a body that is valid until the next call.
func (c *connection) receive() (byte, []byte, error) {
	first, err := c.reader.ReadByte()
	if err != nil {
		return 0, nil, err
	}
	size, err := binary.ReadUvarint(c.reader)
	if err != nil {
		return 0, nil, err
	}
	c.body = slices.Grow(c.body[:0], int(size))[:size]
	_, err = io.ReadFull(c.reader, c.body)
	return first, c.body, err
}
