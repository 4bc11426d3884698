package answer

import (
	"testing"

	"github.com/miekg/dns"
)

// lastServed returns when each endpoint of a service was last included in an answer.
func lastServed(v *View, id string) map[string]int64 {
	found := map[string]int64{}
	for i, svc := range v.snapshot.Services.All() {
		if svc.ID == id {
			v.LastServed(int32(i), func(endpoint string, at int64) { found[endpoint] = max(found[endpoint], at) })
		}
	}
	return found
}

// Every way of reaching an endpoint updates its last-served time: the name itself, a static CNAME to it, a wildcard,
// and a hostname endpoint.
func TestLastServed(t *testing.T) {
	const ms = 1_000_000
	for _, c := range []struct {
		name string
		typ  uint16

		service, endpoint string
	}{
		{"www.example.test.", dns.TypeA, "www.example.test", "endpoint/us/a"},
		{"www.example.test.", dns.TypeAAAA, "www.example.test", "endpoint/us/a"},
		{"www.example.test.", dns.TypeANY, "www.example.test", "endpoint/us/a"},
		{"www.other.test.", dns.TypeA, "www.example.test", "endpoint/us/a"},
		{"x.wild.example.test.", dns.TypeA, "*.wild.example.test", "endpoint/four/a"},
		{"ext.example.test.", dns.TypeMX, "ext.example.test", "endpoint/out/lb"},
	} {
		v := steeredView(t)
		r := newResponder()
		ask := func(now int64) {
			r.Respond(v, nil, &Request{Packet: hotPacket(t, c.name, c.typ, ""), Client: resolver, Mono: now})
		}

		if len(lastServed(v, c.service)) != 0 {
			t.Fatalf("%s: given before it was asked for", c.name)
		}

		ask(5 * ms)
		if at := lastServed(v, c.service)[c.endpoint]; at != 5*ms {
			t.Errorf("%s %s: %s was given at %d, not 5 ms", c.name, dns.TypeToString[c.typ], c.endpoint, at)
		}

		ask(5*ms + ms/2) // within lastServedResolution
		ask(7 * ms)
		if at := lastServed(v, c.service)[c.endpoint]; at != 7*ms {
			t.Errorf("%s %s: %s was given at %d, not 7 ms", c.name, dns.TypeToString[c.typ], c.endpoint, at)
		}

		next := *v.snapshot
		next.Position.Index++
		if at := lastServed(NewView(v, &next), c.service)[c.endpoint]; at != 7*ms {
			t.Errorf("%s: a view that took the answers over does not know when they were given: %d", c.name, at)
		}
	}
}
