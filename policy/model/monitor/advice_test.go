package monitor

import (
	"strings"
	"testing"
)

func TestAdvice(t *testing.T) {
	const stay = ", and clients stay on servers that fail only a part of their requests; "
	for settings, want := range map[string]string{
		`{}`: "35s to fail over new connections, plus the TTL" + stay +
			"{interval: 5s, confirm: 1s, maxFailureRate: 20%} would make that 11s, and move those clients",
		`{"interval":"1s"}`: "3.5s to fail over new connections, plus the TTL" + stay + "{maxFailureRate: 20%} would move them",

		`{"interval":"5s","confirm":"1s","maxFailureRate":"20%"}`:  "11s to fail over new connections, plus the TTL",
		`{"interval":"5s","confirm":"off","maxFailureRate":"off"}`: "17.5s to fail over new connections, plus the TTL",

		`{"confirm":"off","maxFailureRate":"off"}`:         "TTL; {interval: 5s} would make that 17.5s",
		`{"fall":1,"exclusive":true}`:                      "TTL; {interval: 5s} would make that 7.5s",
		`{"timeout":"9s","fall":5,"maxFailureRate":"50%"}`: "TTL; {interval: 5s, timeout: 2.5s, confirm: 1s, fall: 3} would make that 11s",
	} {
		if got := parseMonitor(t, settings).Advice().String(); !strings.HasSuffix(got, want) {
			t.Errorf("%s: got %q, want it to end in %q", settings, got, want)
		}
	}
}

func TestReminder(t *testing.T) {
	const bare, both = `{"name":"a"}`, "{confirm: 1s, maxFailureRate: 20%}, so failovers take longer, and clients stay"
	for want, list := range map[string][]string{
		"monitor a lacks " + both:                           {bare, `{"name":"b","confirm":"off","maxFailureRate":"off"}`},
		"monitors a, a, a and 2 more lack " + both:          {bare, bare, bare, bare, bare},
		"monitors a and b lack one or both of " + both:      {bare, `{"name":"b","confirm":"2s"}`},
		"monitor a lacks {maxFailureRate: 20%}, so clients": {`{"name":"a","interval":"500ms"}`},
		"monitor a lacks {confirm: 1s}, so failovers":       {`{"name":"a","postgres":{"role":"observe"}}`},
		"": {`{"signal":{}}`, `{"fall":1,"invert":true}`, `{"confirm":"1s","exclusive":true}`, `{"confirm":"3s","maxFailureRate":"50%"}`},
	} {
		var monitors []*Monitor
		for _, text := range list {
			monitors = append(monitors, parseMonitor(t, text))
		}

		if got := Reminder(monitors); !strings.HasPrefix(got, want) || (want == "" && got != "") {
			t.Errorf("%s: got %q, want %q", list, got, want)
		}
	}
}
