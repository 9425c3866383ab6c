// Prints the size of each file that the queue names: go run consumer.go QUEUE
package main

import (
	"bytes"
	"encoding/json"
	"fmt"
	"log"
	"net/http"
	"os"
	"strings"
	"time"
)

type object = map[string]any
type message struct{ Payload, Receipt string }

var client = http.Client{Timeout: 30 * time.Second}

func post(action string, body object) ([]message, error) {
	api := os.Getenv("CAUSEWAY_API")
	if api == "" {
		api = "http://127.0.0.1:8080"
	}
	text, err := json.Marshal(body)
	if err != nil {
		return nil, err
	}
	request, err := http.NewRequest("POST", api+"/v1/queues/"+os.Args[1]+"/"+action, bytes.NewReader(text))
	if err != nil {
		return nil, err
	}
	if token := os.Getenv("CAUSEWAY_TOKEN"); token != "" {
		request.Header.Set("Authorization", "Bearer "+token)
	}
	response, err := client.Do(request)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	var answer struct {
		Messages []message
		Error    string
	}
	err = json.NewDecoder(response.Body).Decode(&answer)
	if response.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("%s: %s", response.Status, answer.Error)
	}
	return answer.Messages, err
}

func handle(path string, receipts []string) (err error) {
	if !strings.HasPrefix(path, "/") {
		_, err = post("reject", object{"receipts": receipts, "note": "not an absolute path"}) // it will never work
	} else if file, missing := os.Stat(path); missing != nil || !file.Mode().IsRegular() {
		_, err = post("retry", object{"receipts": receipts, "note": "no such file"}) // it may work later
	} else {
		fmt.Println(path, file.Size())
		_, err = post("ack", object{"receipts": receipts})
	}
	return err
}

func main() {
	for {
		messages, err := post("receive", object{"max": 10, "wait_s": 20, "consumer": "go"})
		for i := 0; i < len(messages) && err == nil; i++ {
			err = handle(messages[i].Payload, []string{messages[i].Receipt})
		}
		if err != nil {
			log.Print(err) // what was not acknowledged comes back by itself
			time.Sleep(time.Second)
		}
	}
}
