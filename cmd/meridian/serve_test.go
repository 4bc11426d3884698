package main

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node"
)

// readFileContaining returns a file's contents, and an error unless they contain want.
func readFileContaining(name, want string) (string, error) {
	text, err := os.ReadFile(name)
	if err == nil && !strings.Contains(string(text), want) {
		err = fmt.Errorf("%q is missing from:\n%s", want, text)
	}
	return string(text), err
}

func TestServeNamesTheUI(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	c.start(0)
	url := "http://" + c.nodes[0].apiAddr
	eventually(t, time.Minute, "the node prints the UI's address", func() error {
		_, err := readFileContaining(c.nodes[0].log.Name(), "Web UI and API: "+url+"\n")
		return err
	})
}

func TestUIAddress(t *testing.T) {
	for want, api := range map[string]node.API{
		"http://localhost:8080":      {Listen: ":8080"},
		"http://localhost:8081":      {Listen: "0.0.0.0:8081"},
		"https://[2001:db8::1]:8443": {Listen: "[2001:db8::1]:8443", TLS: &node.TLS{}},
	} {
		if got := uiAddress(&node.Config{API: api}); got != want {
			t.Errorf("%s: got %s, want %s", api.Listen, got, want)
		}
	}
}
