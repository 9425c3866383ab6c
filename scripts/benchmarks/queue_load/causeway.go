// Causeway's HTTP API on one connection. Payloads and receipts need no escapes, so answers are
// searched instead of parsed, which costs about what the binary protocols of the peers cost.
package main

import (
	"bufio"
	"bytes"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"strconv"
	"time"
)

type causeway struct {
	net.Conn
	in                    *bufio.Reader
	address, queue        string
	waitS                 int
	body, request, answer []byte
	receipts              [][]byte
}

func dialCauseway(address, queue string) *causeway {
	conn := must(net.Dial("tcp", address))
	return &causeway{Conn: conn, in: bufio.NewReader(conn), address: address, queue: queue, waitS: 1}
}

func (c *causeway) call(method, path string, body []byte) {
	c.request = fmt.Appendf(c.request[:0], "%s /v1/queues/%s%s HTTP/1.1\r\nHost: %s\r\n"+
		"Content-Type: application/json\r\nContent-Length: %d\r\n\r\n", method, c.queue, path, c.address, len(body))
	c.request = append(c.request, body...)
	check(c.SetDeadline(time.Now().Add(time.Minute)))
	must(c.Write(c.request))
	succeeded := bytes.HasPrefix(must(c.in.ReadSlice('\n')), []byte("HTTP/1.1 2"))
	length := 0
	for line := must(c.in.ReadSlice('\n')); len(line) > 2; line = must(c.in.ReadSlice('\n')) {
		if name, value, _ := bytes.Cut(line, []byte(":")); bytes.EqualFold(name, []byte("content-length")) {
			length = must(strconv.Atoi(string(bytes.TrimSpace(value))))
		}
	}
	c.answer = append(c.answer[:0], make([]byte, length)...)
	must(io.ReadFull(c.in, c.answer))
	if !succeeded {
		fail("%s %s%s: %s", method, c.queue, path, c.answer)
	}
}

// The strings in the answer that follow start.
func (c *causeway) strings(start string) (values [][]byte) {
	for rest := c.answer; ; {
		_, after, found := bytes.Cut(rest, []byte(start))
		if !found {
			return values
		}
		end := bytes.IndexByte(after, '"')
		values, rest = append(values, after[:end]), after[end+1:]
	}
}

func (c *causeway) postList(path, key, before, after string, items [][]byte) {
	c.body = fmt.Appendf(c.body[:0], `{"%s":[`, key)
	for _, item := range items {
		c.body = append(append(append(append(c.body, before...), item...), after...), ',')
	}
	c.call("POST", path, append(c.body[:len(c.body)-1], "]}"...))
}

func (c *causeway) create() { c.call("PUT", "", []byte("{}")) }

func (c *causeway) send(payloads [][]byte) {
	c.postList("/messages", "messages", `{"payload":"`, `"}`, payloads)
	if bytes.Count(c.answer, []byte(`"id":`)) != len(payloads) {
		fail("a send failed: %.500s", c.answer)
	}
}

func (c *causeway) receive() [][]byte {
	c.call("POST", "/receive", fmt.Appendf(c.body[:0], `{"max":%d,"wait_s":%d}`, *batch, c.waitS))
	c.receipts = c.strings(`"receipt":"`)
	return c.strings(`"payload":"`)
}

func (c *causeway) acknowledge() {
	c.postList("/ack", "receipts", `"`, `"`, c.receipts)
	if !bytes.Contains(c.answer, []byte(`"failed":[]`)) {
		fail("an acknowledgement failed: %.500s", c.answer)
	}
}

func (c *causeway) left() int {
	var described struct{ Counts struct{ Messages int } }
	described.Counts.Messages = -1
	c.call("GET", "", nil)
	check(json.Unmarshal(c.answer, &described))
	return described.Counts.Messages
}

func (c *causeway) close() { check(c.Close()) }
