package policy

import (
	"encoding/json"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// The original kinds of monitor need no feature level. Each later kind or setting needs feature.Health, and all have
// different revisions.
func TestMonitorFeatureAndRevision(t *testing.T) {
	seen := map[uint64]string{}
	for _, text := range []string{
		`{"tcp":{"port":80}}`, `{"http":{"port":80,"status":[200]}}`, `{"https":{"port":80}}`,
		`{"http":{"status":["200-299"]}}`, `{"http":{"version":"2"}}`, `{"http":{"method":"HEAD"}}`, `{"http":{"headers":{"A":"b"}}}`,
		`{"http":{"body":{"contains":"x"}}}`, `{"http":{"maxLatency":"1s"}}`, `{"http":{"followRedirects":1}}`,
		`{"http":{"requestHeaders":{"A":"b"}}}`, `{"tls":{}}`, `{"tls":{"port":1}}`, `{"icmp":{}}`, `{"dns":{"name":"a"}}`, `{"grpc":{"port":1}}`,
		`{"udp":{"port":1,"send":"a","expect":"b"}}`, `{"postgres":{"user":"m"}}`, `{"postgres":{"user":"m","role":"primary"}}`,
		`{"mysql":{"user":"m"}}`, `{"redis":{}}`, `{"exec":{"command":["a"]}}`, `{"exec":{"command":["a","b"]}}`,
		`{"signal":{"name":"a"}}`, `{"signal":{"name":"b"}}`, `{"signal":{"name":"b"},"invert":true}`,
	} {
		var m monitor.Monitor
		if err := json.Unmarshal([]byte(text), &m); err != nil {
			t.Fatal(err)
		}

		c := Config{Monitors: []monitor.Monitor{m}}
		if old := len(seen) < 3; old == (c.Feature() == feature.Health) {
			t.Errorf("%s needs level %d", text, c.Feature())
		}

		r := Check{Host: "192.0.2.1", Monitor: m.WithDefaults()}.revision()
		if other, ok := seen[r]; ok {
			t.Errorf("%s and %s have the same revision", text, other)
		}
		seen[r] = text
	}

	// Checks with the same revision share their probes, but a program gets the endpoint as input.
	m := monitor.Monitor{Exec: &monitor.ExecCheck{Command: []string{"a"}}}
	if (Check{Endpoint: "endpoint/p/a", Monitor: m}).revision() == (Check{Endpoint: "endpoint/p/b", Monitor: m}).revision() {
		t.Error("two endpoints share one program")
	}
}

// Settings that older nodes would ignore need a feature level.
func TestMonitorRolesFeature(t *testing.T) {
	for text, want := range map[string]int{
		`{"http":{"roles":{"primary":"/a","replica":"/b"}}}`:                        feature.Roles,
		`{"postgres":{"user":"m","role":"observe"}}`:                                feature.Roles,
		`{"mysql":{"user":"m","role":"observe"}}`:                                   feature.Roles,
		`{"redis":{"role":"observe"}}`:                                              feature.Roles,
		`{"redis":{"role":"replica"}}`:                                              feature.Health,
		`{"redis":{"role":"replica","sentinels":{"master":"a","addresses":["a"]}}}`: feature.Roles,
		`{"cassandra":{}}`:                                                          feature.Roles,
		`{"mongodb":{}}`:                                                            feature.Roles,
		`{"https":{"ca":{"secret":"x"}}}`:                                           feature.Roles,
		`{"tls":{"clientCertificate":{"secret":"x"}}}`:                              feature.Roles,
		`{"grpc":{"port":1,"tls":true,"ca":{"secret":"x"}}}`:                        feature.Roles,
		`{"postgres":{"user":"m","ca":{"secret":"x"}}}`:                             feature.Roles,
		`{"tcp":{"port":1},"exclusive":true}`:                                       feature.Health,
		`{"http":{}}`:                                                               1,
	} {
		var m monitor.Monitor
		if err := json.Unmarshal([]byte(text), &m); err != nil {
			t.Fatal(err)
		}
		c := Config{Monitors: []monitor.Monitor{m}}
		if got := c.Feature(); got != want {
			t.Errorf("%s needs level %d, want %d", text, got, want)
		}
	}
}

func TestValidateConfirm(t *testing.T) {
	for confirm, valid := range map[time.Duration]bool{0: true, time.Second: true, 10 * time.Second: true, -time.Second: false, time.Millisecond: false, 11 * time.Second: false} {
		c := Config{Monitors: []monitor.Monitor{{Name: "m", TCP: &monitor.TCPCheck{Port: 80}, Confirm: units.Duration(confirm)}}}
		if err := c.Validate(); (err == nil) != valid {
			t.Errorf("confirm %v: %v", confirm, err)
		}
		if level := c.Feature(); (level == feature.Failover) != (confirm != 0) {
			t.Errorf("confirm %v needs feature level %d", confirm, level)
		}
	}
}

func TestTLSSettings(t *testing.T) {
	for text, problem := range map[string]string{
		`{"https":{"legacyTLS":true}}`:                                    "",
		`{"tls":{"legacyTLS":true}}`:                                      "",
		`{"redis":{"legacyTLS":true}}`:                                    "",
		`{"cassandra":{"legacyTLS":true}}`:                                "",
		`{"http":{"legacyTLS":true}}`:                                     "/http/legacyTLS",
		`{"grpc":{"port":1,"legacyTLS":true}}`:                            "/grpc/legacyTLS",
		`{"mongodb":{"tls":"disable","legacyTLS":true}}`:                  "/mongodb/legacyTLS",
		`{"grpc":{"port":1,"host":"{service}"}}`:                          "",
		`{"grpc":{"port":1,"host":"a/b"}}`:                                "/grpc/host",
		`{"mysql":{"user":"u","tls":"disable","pin":{"secret":"p"}}}`:     "",
		`{"postgres":{"user":"u","tls":"disable","pin":{"secret":"p"}}}`:  "/postgres/pin",
		`{"mysql":{"user":"u","ca":{"secret":"c"},"pin":{"secret":"p"}}}`: "/mysql/pin",
		`{"mysql":{"user":"u","pin":{"secret":"a b"}}}`:                   "/mysql/pin/secret",
	} {
		var m monitor.Monitor
		if err := json.Unmarshal([]byte(text), &m); err != nil {
			t.Fatal(err)
		}

		var p apierr.Problems
		m.Validate("", &p)
		if (problem == "" && len(p) != 0) || (problem != "" && (len(p) != 1 || p[0].Pointer != problem)) {
			t.Errorf("%s: %v, want a problem at %q", text, p, problem)
		}
		if level := (&Config{Monitors: []monitor.Monitor{m}}).Feature(); level != feature.Failover {
			t.Errorf("%s needs level %d", text, level)
		}
	}
}
