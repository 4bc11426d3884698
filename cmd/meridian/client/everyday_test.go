package client

import (
	"strings"
	"testing"
	"time"
)

func TestApplyAcceptsWhatGetPrints(t *testing.T) {
	addr := apiServer(t, loadedNode(t)).URL
	for _, object := range []string{"pool web-eu", "region us-east", "monitor web", "service www.example.com"} {
		for _, format := range []string{"yaml", "json"} {
			printed := expectLine(t, addr, "get "+object+" -o "+format, "", 0, "name")
			expectLine(t, addr, "plan -f -", printed, 0, "No changes")
		}
	}

	pool := expectLine(t, addr, "get pool web-us-east -o yaml", "", 0, "192.0.2.11")
	expectLine(t, addr, "apply -f -", strings.Replace(pool, "192.0.2.11", "192.0.2.19", 1), 0, "Applied 1 change")
	expectLine(t, addr, "apply -f - --prune -y", pool, 1, "would delete all others")
	expectLine(t, addr, "apply -f -", strings.Replace(pool, "monitor:", "monitr:", 1), 1, "monitr")
	expectLine(t, addr, "apply -f -", pool+"---\nname: second\n", 1, "document")
	expectLine(t, addr, "apply -f -", "name: new", 1, "cannot tell which kind")
	expectLine(t, addr, "apply -f -", "{name: www.example.com, steer: {pool: web-eu}}", 0, "service/www.example.com")
	expectLine(t, addr, "check -f -", pool, 2, "under their kind")
}

func TestStartsIn(t *testing.T) {
	now := time.Date(2027, 1, 9, 0, 0, 0, 0, time.UTC)
	for _, c := range []struct{ in, at, want string }{
		{at: "2027-01-09T02:00Z", want: "2h"},
		{at: "2027-01-09 03:00:00+01:00", want: "2h"},
		{at: "2027-01-09 03:00", want: "with a zone"},
		{at: "2027-01-09T00:00Z", want: "in the past"},
		{at: "9999-01-09T00:00Z", want: "90 days"},
		{in: "90d", want: "2160h"},
		{in: "91d", want: "90 days"},
		{in: "1h", at: "2027-01-09T02:00Z", want: "not both"},
	} {
		got, err := (&controlFlags{delay: c.in, at: c.at}).startsIn(now)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("--in %q --at %q: got %q, want %q", c.in, c.at, got, c.want)
		}
	}
}

func TestEverydayCommands(t *testing.T) {
	addr := apiServer(t, loadedNode(t)).URL
	for _, c := range []struct {
		line string
		code int
		want string
	}{
		{"get health --state degraded", 0, "There are no matching endpoints."},
		{"explain endpoint.addresses", 0, "list of"},
		{"explain www.example.com --client Brazil", 0, "BR"},
		{"explain www.example.com --client country/united§kingdom", 0, "GB"},
		{"explain www.example.com --client Nowhereland", 1, "not a valid client"},

		{"token create join --role node", 0, "Created"},
		{"token revoke join -y", 0, "Revoked"},

		{"share pool/web-eu 50 --reason first", 0, "Set a 50"},
		{"share pool/web-eu 100 --reason second", 0, "overrides"},
		{"drain pool/web-eu --reason later --at " + time.Now().Add(24*time.Hour).Format(time.RFC3339), 0, "Scheduled"},
	} {
		expectLine(t, addr, c.line, "", c.code, c.want)
	}

	if out, _ := runLine(t, addr, "status", ""); strings.Contains(out, "limited to") || !strings.Contains(out, "50% without effect") {
		t.Errorf("the status should say that the first share is overridden:\n%s", out)
	}
}
