// go-coap as a relay of coap_clients.py.
package main

import (
	"bufio"
	"context"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"log"
	"net/url"
	"os"
	"strings"

	pion "github.com/pion/dtls/v4"
	"github.com/pion/dtls/v4/pkg/crypto/ciphersuite"
	"github.com/plgd-dev/go-coap/v3/dtls"
	"github.com/plgd-dev/go-coap/v3/message"
	"github.com/plgd-dev/go-coap/v3/message/codes"
	"github.com/plgd-dev/go-coap/v3/message/pool"
	"github.com/plgd-dev/go-coap/v3/options"
	"github.com/plgd-dev/go-coap/v3/udp"
	"github.com/plgd-dev/go-coap/v3/udp/client"
)

func must[T any](value T, problem error) T {
	if problem != nil {
		log.Fatal(problem)
	}
	return value
}

func dial(base *url.URL) (*client.Conn, error) {
	if base.Scheme == "coap" {
		return udp.Dial(base.Host)
	}
	if key := os.Getenv("KEY"); key != "" {
		offer := []pion.PSK{{Identity: []byte(os.Getenv("IDENTITY")), Key: []byte(key)}}
		return dtls.Dial(base.Host, dtls.NewDTLSv4ClientOptions(
			pion.WithPSK(func() ([]pion.PSK, error) { return offer, nil }, nil),
			pion.WithCipherSuites(ciphersuite.TLS_PSK_WITH_AES_128_CCM_8)),
			options.WithHandshakeTimeout(0)) // On a slow line the handshake outlasts the default.
	}
	roots := x509.NewCertPool()
	roots.AppendCertsFromPEM(must(os.ReadFile(os.Getenv("CA"))))
	return dtls.Dial(base.Host, dtls.NewDTLSv4ClientOptions(
		pion.WithCertificates(must(tls.LoadX509KeyPair(os.Getenv("CERTIFICATE"), os.Getenv("PRIVATE_KEY")))),
		pion.WithRootCAs(roots)).WithServerName("localhost"))
}

func main() {
	connection, ctx := must(dial(must(url.Parse(os.Getenv("BASE"))))), context.Background()
	defer connection.Close()
	for lines := bufio.NewScanner(os.Stdin); lines.Scan(); {
		words := strings.SplitN(lines.Text(), " ", 3)
		target := must(url.Parse("/" + words[1]))
		var query []message.Option
		for _, one := range strings.FieldsFunc(target.RawQuery, func(r rune) bool { return r == '&' }) {
			query = append(query, message.Option{ID: message.URIQuery, Value: []byte(one)})
		}
		var response *pool.Message
		switch words[0] {
		case "observe":
			must(connection.Observe(ctx, target.Path, func(note *pool.Message) {
				if note.Code() == codes.Content {
					fmt.Printf("note %x\n", must(note.ReadBody()))
				}
			}, query...))
			fmt.Println("response 2.05")
			continue
		case "post":
			response = must(connection.Post(ctx, target.Path, message.AppJSON, strings.NewReader(words[2]), query...))
		default:
			response = must(connection.Get(ctx, target.Path, query...))
		}
		code := uint8(response.Code())
		fmt.Printf("response %d.%02d %x\n", code/32, code%32, must(response.ReadBody()))
	}
}
