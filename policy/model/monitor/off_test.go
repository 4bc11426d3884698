package monitor

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

func parseMonitor(t *testing.T, text string) *Monitor {
	t.Helper()
	m := new(Monitor)
	if err := json.Unmarshal([]byte(text), m); err != nil {
		t.Fatal(err)
	}
	return m
}

func TestOffRoundTrip(t *testing.T) {
	for text, level := range map[string]int{
		`{"name":"m","tcp":{"port":1},"fall":2}`:                               1,
		`{"name":"m","tcp":{"port":1},"confirm":"1s","maxFailureRate":"20%"}`:  feature.FailureRates,
		`{"name":"m","tcp":{"port":1},"confirm":"off","maxFailureRate":"20%"}`: feature.OffSettings,
		`{"name":"m","tcp":{"port":1},"confirm":"1s","maxFailureRate":"off"}`:  feature.OffSettings,
		`{"name":"m","http":{"path":"/?a\u0026b"},"rise":1,"confirm":"off"}`:   feature.OffSettings,
		`{"name":"m","http":{"path":"/?a\u0026b"},"confirm":"1s","rise":1}`:    feature.Failover,
		`{"name":"m","tcp":{"port":1},"confirm":"off","maxFailureRate":"off"}`: feature.OffSettings,
	} {
		m := parseMonitor(t, text)
		if got, err := json.Marshal(m); string(got) != text || m.Feature() != level {
			t.Errorf("got %s (%v) at level %d, want %s at level %d", got, err, m.Feature(), text, level)
		}
	}
}

func TestSignalHasNothingToSwitchOff(t *testing.T) {
	for _, key := range []string{"confirm", "maxFailureRate"} {
		var p apierr.Problems
		parseMonitor(t, `{"signal":{"name":"s"},"`+key+`":"off"}`).Validate("", &p)
		if len(p) != 1 || !strings.Contains(p[0].Message, "sends no probes") {
			t.Errorf("%s: got %v, want one problem about probes", key, p)
		}
	}
}
