package policy

import (
	"encoding/json"
	"testing"
)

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
		var m Monitor
		if err := json.Unmarshal([]byte(text), &m); err != nil {
			t.Fatal(err)
		}
		var p Problems
		m.validateKind("", &p)
		if problem == "" && len(p) != 0 || problem != "" && (len(p) != 1 || p[0].Pointer != problem) {
			t.Errorf("%s: %v, want a problem at %q", text, p, problem)
		}
		if level := (&Config{Monitors: []Monitor{m}}).Feature(); level != FeatureFailover {
			t.Errorf("%s needs level %d", text, level)
		}
	}
}
