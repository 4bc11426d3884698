// Poll is the Go client of `make real-clients`.
//
// Usage: poll URL default|prepared
package main

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"time"
)

func main() {
	transport := http.DefaultTransport.(*http.Transport).Clone()
	if os.Args[2] == "prepared" {
		transport.HTTP2 = &http.HTTP2Config{SendPingTimeout: 10 * time.Second, PingTimeout: 5 * time.Second}
	}

	client := &http.Client{Transport: transport, Timeout: 5 * time.Second}
	for {
		fmt.Println("result:", get(client, os.Args[1]))
		time.Sleep(time.Second)
	}
}

// get returns the status and body of a response, or the text of an error.
func get(client *http.Client, url string) string {
	resp, err := client.Get(url)
	if err != nil {
		return err.Error()
	}
	defer resp.Body.Close()

	body, err := io.ReadAll(resp.Body)
	if err != nil {
		return err.Error()
	}
	return fmt.Sprintf("%d %s", resp.StatusCode, body)
}
