package cmdutil

import "testing"

// TestStripVolatile compares pages that differ only in volatile values, and pages that really differ.
func TestStripVolatile(t *testing.T) {
	for _, c := range []struct {
		a, b string
		same bool
	}{
		{"ns1  voter  12      40ms ago   192.0.2.1:53", "ns1  voter  12      1.04s ago  192.0.2.1:53", true},
		{"ns1  voter  12      40ms ago", "ns1  voter  13      40ms ago", false},
		{"last leader contact 0s ago", "last leader contact 1m2s ago", true},
		{`{"lastHeard": "40ms", "node": "ns1"}`, `{"lastHeard": "1.2s", "node": "ns1"}`, true},
		{`{"lastHeard": "40ms", "node": "ns1"}`, `{"lastHeard": "40ms", "node": "ns2"}`, false},
		{`{"commit": 12, "applied": 12}`, `{"commit": 14, "applied": 12}`, true},
		{`{"commit": 12, "applied": 12}`, `{"commit": 12, "applied": 13}`, false},
		{"- {age: 12ms, fresh: true}", "- {age: 13ms, fresh: true}", true},
		{"- {age: 12ms, fresh: true}", "- {age: 12ms, fresh: false}", false},
		{"lastHeard: 12ms\nnode: ns1", "lastHeard: 13.5ms\nnode: ns1", true},
		{"web/a  up    up", "web/a  up    drained", false},
		{"v0.7.0  +1.2ms  to 2027-01-02", "v0.7.0  -310µs  to 2027-01-02", true},
		{"v0.7.0  +1.2ms  to 2027-01-02", "v0.7.1  +1.2ms  to 2027-01-02", false},
		{`{"difference": "-1.2ms", "uncertainty": "40µs", "off": false}`, `{"difference": "2s", "uncertainty": "1ms", "off": false}`, true},
		{"difference: -1.2ms\noff: false", "difference: 2s\noff: true", false},
	} {
		if got := stripVolatile(c.a) == stripVolatile(c.b); got != c.same {
			t.Errorf("%q and %q: %v", c.a, c.b, got)
		}
	}
}
