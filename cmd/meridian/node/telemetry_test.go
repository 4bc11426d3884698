package node

import (
	"maps"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/metrics"
	"github.com/meridian-gtm/meridian/policy"
)

func TestTelemetryConfig(t *testing.T) {
	for section, want := range map[string]string{
		`dnstap: {address: "unix:/run/dnstap.sock"}`:                "",
		`dnstap: {address: "unix:///run/dnstap.sock", every: 1}`:    "",
		`dnstap: {address: "tcp://[::1]:6000"}`:                     "",
		`dnstap: {address: "tcp://192.0.2.1:6000", insecure: true}`: "",
		`dnstap: {address: "tcp://192.0.2.1:6000"}`:                 "unencrypted",
		`dnstap: {address: "tcp://localhost"}`:                      "tcp://HOST:PORT",
		`dnstap: {address: "unix:dnstap.sock"}`:                     "unix:/ABSOLUTE/PATH",
		`dnstap: {address: "unix:/s", every: 0}`:                    "remove the section",
		`metrics: {maxServices: 0, services: ["*.example.com"]}`:    "",
		`metrics: {maxEndpoints: -1}`:                               "between 0",
		`metrics: {services: [a.example.com, A.example.com.]}`:      "listed twice",
		"role: agent\nmetrics: {requireToken: true}":                "remove metrics",
		"role: agent\ndnstap: {address: \"unix:/s\"}":               "remove dnstap",
	} {
		_, err := ParseConfig([]byte("node: ns1\ndataDir: /d\n"+section+"\n"), "node.yaml")
		if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
			t.Errorf("%s: got %v, want %q", section, err, want)
		}
	}
}

func TestOnlyFailuresAreFailovers(t *testing.T) {
	got := failovers(groupByDecision([]departureEntry{
		{service: "www", endpoint: "a", cause: policy.LeftVerdict, by: "check/a"},
		{service: "www", endpoint: "b", cause: policy.LeftVerdict, by: "check/b"},
		{service: "api", endpoint: "c", cause: string(policy.Drain)},
		{service: "api", endpoint: "d", cause: policy.LeftSteering},
	}))
	if want := (map[metrics.Failover]bool{{Service: "www", Cause: policy.LeftVerdict}: true}); !maps.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
