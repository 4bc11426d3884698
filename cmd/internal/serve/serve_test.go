package serve

import (
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node"
)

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
