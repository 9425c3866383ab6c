// The clients of scripts/bench rollout. They run until their standard input ends.
//
// As "devices" they wait for a firmware command and download its file, the even ones by HTTPS and the odd ones by
// MQTT. After a break they go on where they were, at any node. They print "ready" when all have subscribed, and a line
// of JSON for each that is done. As "publishers" they print when each publish was due, and how long its PUBACK took.
package main

import (
	"context"
	"crypto/sha256"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/binary"
	"encoding/json"
	"flag"
	"fmt"
	"hash"
	"io"
	"log"
	"math/rand/v2"
	"net"
	"net/http"
	"os"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const (
	blockBytes      = 16 << 10
	blocksAtOnce    = 16
	publishInterval = 100 * time.Millisecond
	outcomePacketID = 2
)

var (
	addresses []string
	secret    []byte
	tlsConfig = &tls.Config{RootCAs: x509.NewCertPool(), ServerName: "localhost"}
)

type command struct {
	ID      string
	Payload struct {
		URL    string
		Size   int64
		SHA256 string
	}
}

type device struct {
	key        string
	usesHTTPS  bool
	connection atomic.Pointer[connection]
	isAnswered atomic.Bool // the hub has acknowledged its outcome
	command    *command

	// These belong to the goroutine that downloads.
	digest   hash.Hash
	offset   int64
	askedTo  int64 // the end of the blocks that this connection has asked for
	resumes  int
	isDone   bool
	outcomes chan string
}

func (d *device) Write(bytes []byte) (int, error) {
	d.offset += int64(len(bytes))
	return d.digest.Write(bytes)
}

func (d *device) finish(refusal string) {
	d.isDone = true
	sum := fmt.Sprintf("%x", d.digest.Sum(nil))
	line, _ := json.Marshal(map[string]any{
		"device": d.key, "https": d.usesHTTPS, "sha256": sum, "resumes": d.resumes, "refusal": refusal})
	fmt.Println(string(line))
	if sum == d.command.Payload.SHA256 {
		d.outcomes <- "succeeded"
	} else {
		d.outcomes <- "failed"
	}
}

// report tells the job each minute that the device is at work, and then repeats its outcome until that is durable.
func (d *device) report() {
	topic := d.key + "/$commands/" + d.command.ID + "/"
	for {
		select {
		case <-time.After(time.Minute):
			d.connection.Load().send(0x30, text(topic+"running"))
		case outcome := <-d.outcomes:
			for ; !d.isAnswered.Load(); time.Sleep(2 * time.Second) {
				d.connection.Load().send(0x32, text(topic+outcome), []byte{0, outcomePacketID})
			}
			return
		}
	}
}

func (d *device) downloadByHTTPS() {
	dial := func(context.Context, string, string) (net.Conn, error) { return dialAny() }
	client := http.Client{Transport: &http.Transport{DialTLSContext: dial, DisableKeepAlives: true}}
	for ; ; time.Sleep(rand.N(time.Second)) {
		request, _ := http.NewRequest("GET", d.command.Payload.URL, nil)
		request.Header.Set("Range", fmt.Sprintf("bytes=%d-", d.offset))
		response, err := client.Do(request)
		if err != nil {
			continue
		}
		var refusal []byte
		if response.StatusCode == http.StatusPartialContent {
			d.resumes += min(int(d.offset), 1)
			io.Copy(d, response.Body)
		} else if response.StatusCode != http.StatusServiceUnavailable {
			refusal, _ = io.ReadAll(response.Body)
		}
		response.Body.Close()
		if refusal != nil || d.offset >= d.command.Payload.Size {
			d.finish(string(refusal))
			return
		}
	}
}

func (d *device) askForBlocks() {
	d.askedTo = d.offset + blockBytes*blocksAtOnce
	d.connection.Load().send(0x30, text(d.key+"/$files/"+d.command.ID+"/get"),
		fmt.Appendf(nil, `{"offset": %d, "size": %d, "count": %d}`, d.offset, blockBytes, blocksAtOnce))
}

func (d *device) onCommand(payload []byte) {
	if d.command == nil {
		if err := json.Unmarshal(payload, &d.command); err != nil {
			log.Fatalf("%s: %v", payload, err)
		}
		go d.report()
		if d.usesHTTPS {
			go d.downloadByHTTPS()
		}
	}
	if !d.usesHTTPS && !d.isDone && d.askedTo == 0 {
		d.resumes += min(int(d.offset), 1)
		d.askForBlocks()
	}
}

func (d *device) onMessage(topic string, payload []byte) {
	switch last := topic[strings.LastIndex(topic, "/")+1:]; {
	case last == "request":
		d.onCommand(payload)
	case last == "rejected" && strings.Contains(string(payload), `"code":503`):
		d.askForBlocks()
	case last != strconv.FormatInt(d.offset, 10):
		d.finish(fmt.Sprintf("%s: %.200q", topic, payload))
	default:
		d.Write(payload)
		if d.offset >= d.command.Payload.Size {
			d.finish("")
		} else if d.offset == d.askedTo {
			d.askForBlocks()
		}
	}
}

func (d *device) live(subscribed func()) {
	for {
		c := logIn(d.key)
		d.connection.Store(c)
		d.askedTo = 0
		c.send(0x82, []byte{0, 1}, text(d.key+"/$commands/+/request"), []byte{1})
		for first, body, err := c.receive(); err == nil; first, body, err = c.receive() {
			switch first >> 4 {
			case suback:
				if body[2] != 1 {
					c.Close()
					continue
				}
				subscribed()
			case puback:
				d.isAnswered.Store(true)
			case publish:
				end := 2 + int(binary.BigEndian.Uint16(body))
				topic, payload := string(body[2:end]), body[end:]
				if first&6 != 0 {
					c.send(puback<<4, payload[:2])
					payload = payload[2:]
				}
				d.onMessage(topic, payload)
			}
		}
		c.Close()
	}
}

// A publish that had to wait for the one before it is timed from when it was due.
func keepPublishing(key string) {
	c := logIn(key)
	for due := time.Now().Add(rand.N(publishInterval)); ; due = due.Add(publishInterval) {
		began := due
		if wait := time.Until(due); wait > 0 {
			time.Sleep(wait)
			began = time.Now()
		}
		for {
			c.send(0x32, text(key+"/up"), []byte{0, 1}, make([]byte, 200))
			if _, _, err := c.receive(); err == nil {
				break
			}
			c.Close()
			c = logIn(key)
		}
		fmt.Println(began.UnixMilli(), time.Since(began).Microseconds())
	}
}

func main() {
	role := flag.String("role", "devices", "devices or publishers, which is also their product")
	count := flag.Int("count", 10, "how many; they are called d0, d1 and so on")
	nodes := flag.String("addresses", "", "HOST:PORT of each node, with commas")
	caFile := flag.String("ca", "", "the PEM file with which to verify the nodes")
	encodedSecret := flag.String("secret", "", "of all devices, in base64")
	flag.Parse()
	addresses = strings.Split(*nodes, ",")
	secret, _ = base64.StdEncoding.DecodeString(*encodedSecret)
	if pem, err := os.ReadFile(*caFile); err != nil || !tlsConfig.RootCAs.AppendCertsFromPEM(pem) {
		log.Fatalf("-ca %s is no PEM file: %v", *caFile, err)
	}
	var unsubscribed sync.WaitGroup
	for number := range *count {
		key := fmt.Sprintf("%s/d%d", *role, number)
		if *role == "publishers" {
			go keepPublishing(key)
			continue
		}
		unsubscribed.Add(1)
		one := &device{key: key, usesHTTPS: number%2 == 0, digest: sha256.New(), outcomes: make(chan string, 1)}
		go one.live(sync.OnceFunc(unsubscribed.Done))
	}
	if *role == "devices" {
		go func() {
			unsubscribed.Wait()
			fmt.Println("ready")
		}()
	}
	io.Copy(io.Discard, os.Stdin)
}
