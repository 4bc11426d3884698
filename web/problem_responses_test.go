package web_test

import (
	"strings"
	"testing"
)

// The error for a malformed parameter describes the valid values and does not mention Go's parsers.
func TestMalformedParameters(t *testing.T) {
	r := newLoadedRig(t)
	for path, want := range map[string]string{
		"/revisions/99999999999999999999": `revision must be a whole number from 0 to 18446744073709551615, not "99999999999999999999"`,
		"/revisions/-1":                   `revision must be a whole number from 0 to 18446744073709551615, not "-1"`,
		"/revisions?limit=many":           `limit must be a whole number`,
		"/audit?refused=maybe":            `"refused" must be true or false, not "maybe"`,
		"/audit?since=yesterday":          `since must be an RFC 3339 time, such as 2026-01-02T03:04:05Z, not "yesterday"`,
	} {
		res := r.call("GET", path, "")
		res.wantProblem(400, "bad-request")
		if body := string(res.body); !strings.Contains(strings.ReplaceAll(body, `\"`, `"`), want) || strings.Contains(body, "strconv") {
			t.Errorf("GET %s is refused with %s, want it to say %q without Go's own error", path, body, want)
		}
	}
}

// HTTP keeps most control characters out of headers. The API rejects the rest.
func TestReasonIsOneLine(t *testing.T) {
	r := newLoadedRig(t)
	for _, reason := range []string{"a\tb", "a\xffb", "a\u0085b"} {
		res := r.call("DELETE", "/controls/none", "", "X-Reason", reason)
		res.wantProblem(400, "bad-request")
		if !strings.Contains(string(res.body), "one line") {
			t.Errorf("the reason %q is refused with %s, want it to ask for one line", reason, res.body)
		}
	}
	r.call("DELETE", "/controls/none", "", "X-Reason", "für Anna").wantProblem(404, "not-found")
}
