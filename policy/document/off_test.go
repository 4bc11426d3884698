package document

import (
	"strings"
	"testing"
)

func TestOff(t *testing.T) {
	const want = "monitors:\n  - {name: m, tcp: {port: 1}, confirm: \"off\", maxFailureRate: \"off\"}\n"
	for _, text := range []string{
		want,
		"monitors: [{name: m, tcp: {port: 1}, confirm: off, maxFailureRate: Off}]",
		"monitors: [{name: m, tcp: {port: 1}, confirm: false, maxFailureRate: 'false'}]",
		"x-a: &a {confirm: off, maxFailureRate: 5%}\nmonitors: [{<<: *a, name: m, tcp: {port: 1}, maxFailureRate: off}]",
		`{"monitors": [{"name": "m", "tcp": {"port": 1}, "confirm": "off", "maxFailureRate": false}]}`,
	} {
		c, err := Decode([]byte(text), "")
		if err != nil {
			t.Errorf("%s: %v", text, err)
		} else if got, _ := Encode(c, YAML); string(got) != want {
			t.Errorf("%s: got %s, want %s", text, got, want)
		}
	}

	for settings, want := range map[string]string{
		"confirm: true":             "expected a value such as 1s, or off, not the boolean true",
		"maxFailureRate: no":        `expected a value such as 20%, or off, not the text "no"`,
		"confirm: ":                 `"confirm" has no value`,
		"confirm: [off]":            "expected a single value",
		"confirm: off, confirm: 1s": "duplicate key",
		"interval: off":             "is not a duration",
		"maxFailureRateOff: true":   "unknown key",
	} {
		if _, err := Decode([]byte("monitors: [{name: m, "+settings+"}]"), ""); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", settings, err, want)
		}
	}
}
