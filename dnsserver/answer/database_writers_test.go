package answer

import (
	"testing"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// withDatabase adds a database pool whose primary is endpoint a, a service for writers, and a service for readers that
// falls back to the primary.
func withDatabase(state *policy.State, unconfirmed string) *policy.State {
	pool := policy.Pool{Name: "db", Unconfirmed: unconfirmed, Endpoints: []policy.Endpoint{endpoint("a", "192.0.2.1"), endpoint("b", "192.0.2.2")}}
	state.Pools.Set("db", policy.Object[policy.Pool]{Rev: 1, Spec: pool})
	state.Primaries.Set("db", policy.Primary{Endpoint: "a"})
	writers := policy.Steering{Pool: "db", Role: monitor.RolePrimary}
	putService(state, "www.example.test", writers)
	putService(state, "ro.example.test", policy.Steering{Failover: []policy.Branch{{Pool: "db", Role: monitor.RoleReplica}, {Steering: writers}}})
	return state
}

func TestWritersWithoutLeader(t *testing.T) {
	for _, c := range []struct {
		unconfirmed string
		seen        steer.Writers
		name        string
		rcode       int
		want        string
	}{
		{"", steer.Writers{Primary: "b"}, "www", 0, "www.example.test. 30 A 192.0.2.2"},
		{"", steer.Writers{Primary: "b", Unconfirmed: true}, "www", 0, "www.example.test. 5 A 192.0.2.2"},
		{"refuse", steer.Writers{Primary: "b"}, "www", 0, "www.example.test. 30 A 192.0.2.2"},
		{"refuse", steer.Writers{Unconfirmed: true}, "www", dns.RcodeServerFailure, ""},
		{"refuse", steer.Writers{Unconfirmed: true}, "alias", 0, "alias.example.test. 300 CNAME www.example.test."},
		{"refuse", steer.Writers{Unconfirmed: true}, "ro", 0, "ro.example.test. 5 A 192.0.2.1"},
	} {
		v := viewOf(t, withDatabase(steeredState(t), c.unconfirmed), snapshot.Local{Writers: map[string]steer.Writers{"db": c.seen}})
		m := ask(t, v, c.name+".example.test", dns.TypeA)
		if m.Rcode != c.rcode || formatRRs(m.Answer) != c.want || len(m.Ns) > 0 || m.Authoritative != (c.rcode == 0) {
			t.Errorf("%+v: want that rcode and answer, no authority records, and AA only on success; got:\n%v", c, m)
		}
	}
}

func TestSignedZoneDeclinesWriters(t *testing.T) {
	l := newSignedFixture(t, zonesign.DenialNSEC)
	local := snapshot.Local{Writers: map[string]steer.Writers{"db": {Unconfirmed: true}}}
	l.view = viewOf(t, withDatabase(l.state.Clone(), policy.UnconfirmedRefuse), local)
	if m := l.exchange(dnssecQuery("www.example.test.", dns.TypeA)); m.Rcode != dns.RcodeServerFailure || len(m.Answer)+len(m.Ns) > 0 {
		t.Errorf("with no confirmed primary, want SERVFAIL without records; got:\n%v", m)
	}
}
