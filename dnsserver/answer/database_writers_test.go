package answer

import (
	"net/netip"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/policy/steer"
)

func putService(state *policy.State, name string, tree policy.Steering) {
	s := policy.Service{Name: policy.MustName(name), TTL: &policy.TTL{Min: 5, Max: 30}, Steer: tree}
	state.Services.Set(s.ID(), policy.Object[policy.Service]{Rev: 1, Spec: s})
}

// Each client gets the CNAME for every type or for none, and a tenth of the clients get it.
func TestCNAMESplitIsConsistentPerClient(t *testing.T) {
	state := steeredState(t)
	putService(state, "split.example.test", policy.Steering{Weighted: []policy.Branch{
		{Steering: policy.Steering{Pool: "four"}, Weight: new(9)}, {Steering: policy.Steering{Pool: "out"}},
	}})
	v := viewOf(t, state, snapshot.Local{})
	if warnings := strings.Join(v.Snapshot().ServiceWarnings("split.example.test"), "\n"); !strings.Contains(warnings, "resolve: flatten") {
		t.Errorf("the warnings do not point to flatten: %q", warnings)
	}
	const clients = 2000
	aliased := 0
	for i := range clients {
		client, aliases := netip.AddrFrom4([4]byte{91, byte(i >> 8), byte(i), 0}).String(), 0
		for _, typ := range []uint16{dns.TypeA, dns.TypeAAAA, dns.TypeHTTPS} {
			m := askECS(t, v, "split.example.test", typ, client, 24)
			if strings.Contains(formatRRs(m.Answer), "CNAME") {
				aliases++
			}
			if scope := m.IsEdns0().Option[0].(*dns.EDNS0_SUBNET).SourceScope; scope != 24 {
				t.Fatalf("%s, type %d: scope /%d", client, typ, scope)
			}
		}
		if aliases%3 != 0 {
			t.Fatalf("%s gets the hostname for %d of 3 types", client, aliases)
		}
		aliased += aliases / 3
	}
	if aliased < clients*8/100 || aliased > clients*12/100 {
		t.Errorf("%d of %d clients get the hostname", aliased, clients)
	}
}

// withDatabase adds a database pool whose primary is endpoint a, a service for writers, and a service for readers that
// falls back to the primary.
func withDatabase(state *policy.State, unconfirmed string) *policy.State {
	pool := policy.Pool{Name: "db", Unconfirmed: unconfirmed, Endpoints: []policy.Endpoint{endpoint("a", "192.0.2.1"), endpoint("b", "192.0.2.2")}}
	state.Pools.Set("db", policy.Object[policy.Pool]{Rev: 1, Spec: pool})
	state.Primaries.Set("db", policy.Primary{Endpoint: "a"})
	writers := policy.Steering{Pool: "db", Role: policy.RolePrimary}
	putService(state, "www.example.test", writers)
	putService(state, "ro.example.test", policy.Steering{Failover: []policy.Branch{{Steering: policy.Steering{Pool: "db", Role: policy.RoleReplica}}, {Steering: writers}}})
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
			t.Errorf("%+v:\n%v", c, m)
		}
	}
}

func TestSignedZoneDeclinesWriters(t *testing.T) {
	l := newSignedFixture(t, policy.DenialNSEC)
	local := snapshot.Local{Writers: map[string]steer.Writers{"db": {Unconfirmed: true}}}
	l.view = viewOf(t, withDatabase(l.state.Clone(), policy.UnconfirmedRefuse), local)
	if m := l.exchange(dnssecQuery("www.example.test.", dns.TypeA)); m.Rcode != dns.RcodeServerFailure || len(m.Answer)+len(m.Ns) > 0 {
		t.Errorf("%v", m)
	}
}
