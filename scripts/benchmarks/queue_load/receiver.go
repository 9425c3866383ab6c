// The endpoint of an HTTP sink, on loopback. It prints its address and runs until it is killed.
package main

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"sync/atomic"
)

// Takes every POST, and answers a GET with their number.
func receiver() {
	var posts atomic.Int64
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	report(figures{"address": listener.Addr().String()})
	check(http.Serve(listener, http.HandlerFunc(func(answer http.ResponseWriter, request *http.Request) {
		if request.Method == http.MethodGet {
			fmt.Fprint(answer, posts.Load())
		} else if _, err := io.Copy(io.Discard, request.Body); err == nil {
			posts.Add(1)
		}
	})))
}
