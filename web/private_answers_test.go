package web_test

import (
	"strings"
	"testing"
)

func TestPrivateAnswerWarning(t *testing.T) {
	const public, inside = `"steer":{"pool":"lb"}`, `"steer":{"pool":"web-eu"},"inside":{"sources":["10.0.0.0/8"],"steer":{"pool":"lb"}}`
	for _, c := range []struct{ record, tree, want string }{
		{"A 10.1.0.9", public, "vm.example.com resolves to the private address 10.1.0.9"},
		{"AAAA fd00::9", public, "vm.example.com resolves to the private address fd00::9"},
		{"A 127.0.0.9", `"steer":{"pool":"web-eu"},"lastResort":{"pool":"lb"}`, "vm.example.com resolves to the loopback address 127.0.0.9"},
		{"A 10.1.0.9", inside, ""},
		{"A 192.0.2.9", public, ""},
	} {
		r := newLoadedRig(t)
		r.commit(zoneChange("example.com", 2, "vm "+c.record+"\n"))
		document := `{"pools":[{"name":"lb","endpoints":[{"name":"a","hostname":"vm.example.com","resolve":"flatten"}]}],` +
			`"services":[{"name":"lb.example.com",` + c.tree + `}]}`

		check := func(a response, want string) {
			t.Helper()
			text := string(a.wantStatus(200).body)
			if !strings.Contains(text, want) || strings.Contains(text, "resolves to the") != (want != "") {
				t.Errorf("%s with %s: got %s, want %q", c.record, c.tree, text, want)
			}
		}

		check(r.send("PUT", "/config?merge=true&dryRun=true", document), c.want)
		check(r.send("PUT", "/config?merge=true", document), c.want)
		check(r.call("GET", "/status", ""), c.want)
		check(r.send("PUT", "/config?merge=true", `{"regions":[{"name":"later"}]}`), "")
	}
}

func TestRecordsWarnOfPrivateAnswer(t *testing.T) {
	r := newLoadedRig(t)
	r.commit(zoneChange("example.com", 2, "vm A 192.0.2.9\n"))
	r.send("PUT", "/pools/lb", `{"name":"lb","endpoints":[{"name":"a","hostname":"vm.example.com","resolve":"flatten"}]}`).wantStatus(201)
	r.send("PUT", "/services/lb.example.com", `{"name":"lb.example.com","steer":{"pool":"lb"}}`).wantStatus(201)

	r.send("PUT", "/zones/example.com/rrsets/vm.example.com/A", `{"ttl":300,"records":["10.1.0.9"]}`).wantStatus(200).mentions("the private address 10.1.0.9")
}
