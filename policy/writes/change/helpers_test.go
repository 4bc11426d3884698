package change

import (
	"bytes"
	"encoding/binary"
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/cowtree"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// testingT is the part of testing.T, testing.F and rapid.T that the helpers use.
type testingT interface {
	Helper()
	Fatalf(format string, args ...any)
}

// testCluster applies changes as a node does: encoded and decoded, at consecutive indexes.
type testCluster struct {
	t     testingT
	s     *policy.State
	index uint64

	validated *ValidationCache
}

func newTestCluster(t testingT) *testCluster {
	return &testCluster{t: t, s: policy.NewState(), validated: new(ValidationCache)}
}

// apply applies a change and returns its outcome, after checking the invariants of all changes.
func (cl *testCluster) apply(c Change) policy.Outcome {
	cl.t.Helper()
	b, err := Encode(c)
	if err != nil {
		cl.t.Fatalf("Encode: %v", err)
	}

	d, err := Decode(b)
	if err != nil {
		cl.t.Fatalf("Decode: %v", err)
	}

	before := cl.s.Hash()
	cl.index++
	next, o, err := cl.validated.Apply(cl.s, cl.index, d)
	if err != nil {
		cl.t.Fatalf("Apply %s: %v", KindOf(c.Body), err)
	}
	if cl.s.Hash() != before {
		cl.t.Fatalf("%s changed the state it was applied to", KindOf(c.Body))
	}
	if next.Index != cl.index || next.Clock < cl.s.Clock || next.Clock < c.Clock {
		cl.t.Fatalf("index %d and clock %d after index %d and clock %d", next.Index, next.Clock, cl.index, cl.s.Clock)
	}
	if o.Index != cl.index && !o.Replayed {
		cl.t.Fatalf("the outcome is of index %d, not %d", o.Index, cl.index)
	}

	cl.s = next
	return o
}

// accept applies a body in a default envelope, and fails the test if it is rejected.
func (cl *testCluster) accept(b Body) policy.Outcome {
	cl.t.Helper()
	return cl.acceptChange(Change{Actor: "test", Reason: "because", Body: b})
}

// acceptChange applies a change, and fails the test if it is rejected.
func (cl *testCluster) acceptChange(c Change) policy.Outcome {
	cl.t.Helper()
	o := cl.apply(c)
	if o.Refused != nil {
		cl.t.Fatalf("%s is refused: %v", KindOf(c.Body), o.Refused)
	}
	return o
}

// reject applies a body in a default envelope. It fails the test unless the change is rejected with the given kind and
// text, and has no other effect.
func (cl *testCluster) reject(kind apierr.Kind, fragment string, b Body) policy.Outcome {
	cl.t.Helper()
	return cl.rejectChange(kind, fragment, Change{Actor: "test", Reason: "because", Body: b})
}

// rejectChange is like reject for a whole change.
func (cl *testCluster) rejectChange(kind apierr.Kind, fragment string, c Change) policy.Outcome {
	cl.t.Helper()
	before := cl.s
	o := cl.apply(c)
	if o.Refused == nil || o.Refused.Kind != kind || !bytes.Contains([]byte(o.Refused.Error()), []byte(fragment)) {
		cl.t.Fatalf("%s gives %v, want it refused as %s with %q", KindOf(c.Body), o.Refused, kind, fragment)
	}
	cl.checkUnchanged(before, c.Body)
	return o
}

// checkUnchanged fails the test if the state differs from before in more than the index, clock, requests, audit log
// and, for a commit, staged writes.
func (cl *testCluster) checkUnchanged(before *policy.State, b Body) {
	cl.t.Helper()
	a, z := before.Clone(), cl.s.Clone()
	for _, s := range []*policy.State{a, z} {
		s.Index = 0
		s.Clock = 0
		s.AuditHead = nil
		s.Audit = policy.NewState().Audit
		s.Requests, s.RequestLog = policy.NewState().Requests, policy.NewState().RequestLog
		if _, ok := b.(CommitStaged); ok {
			s.Staged = policy.NewState().Staged
		}
	}

	if a.Hash() != z.Hash() {
		cl.t.Fatalf("a refused %s changed the state", KindOf(b))
	}
}

// roundTrip encodes and decodes a state, which recomputes every hash, and checks that it stays the same.
func roundTrip(t testingT, s *policy.State) *policy.State {
	t.Helper()
	var b bytes.Buffer
	if err := WriteState(&b, s); err != nil {
		t.Fatalf("WriteState: %v", err)
	}

	back, err := ReadState(&b)
	if err != nil {
		t.Fatalf("ReadState: %v", err)
	}
	if back.Hash() != s.Hash() {
		t.Fatalf("another state came back: hash %x, not %x", back.Hash(), s.Hash())
	}
	return back
}

func name(s string) dnszone.Name { return dnszone.MustName(s) }

// zone returns a zone with an SOA, an NS and the given records. Each record is "OWNER TYPE" and gets fixed RDATA.
func zone(t testingT, apex string, records ...string) *dnszone.Zone {
	t.Helper()
	z := dnszone.New(name(apex))
	put := func(owner string, typ uint16, data ...byte) {
		if err := z.Set(name(owner), dnszone.RRset{Type: typ, TTL: 300, Data: [][]byte{data}}); err != nil {
			t.Fatalf("setting type %d of %s: %v", typ, owner, err)
		}
	}

	soa := append([]byte("\x02ns\x00\x05admin\x00"), make([]byte, 20)...)
	binary.BigEndian.PutUint32(soa[len(soa)-4:], 60)
	put(apex, dnszone.TypeSOA, soa...)
	put(apex, dnszone.TypeNS, []byte("\x02ns\x07example\x00")...)

	for _, r := range records {
		var owner, typ string
		if n, _ := fmt.Sscan(r, &owner, &typ); n != 2 {
			t.Fatalf("not a record: %q", r)
		}

		switch typ {
		case "A":
			put(owner, dnszone.TypeA, 192, 0, 2, 99)
		case "AAAA":
			put(owner, dnszone.TypeAAAA, append([]byte{0x20, 1, 0xd, 0xb8}, make([]byte, 12)...)...)
		case "CNAME":
			put(owner, dnszone.TypeCNAME, []byte("\x01x\x00")...)
		case "TXT":
			put(owner, dnszone.TypeTXT, []byte("\x02hi")...)
		case "NS":
			put(owner, dnszone.TypeNS, []byte("\x01n\x00")...)
		default:
			t.Fatalf("not a type: %q", typ)
		}
	}

	return z
}

// pool returns a pool with the monitor web. Its default endpoints are a and b.
func pool(p, region string, endpoints ...policy.Endpoint) policy.Pool {
	if len(endpoints) == 0 {
		endpoints = []policy.Endpoint{{Name: "a", Address: netip.MustParseAddr("192.0.2.1")}, {Name: "b", Addresses: []netip.Addr{netip.MustParseAddr("192.0.2.2"), netip.MustParseAddr("2001:db8::2")}}}
	}
	return policy.Pool{Name: p, Region: region, Monitor: "web", Endpoints: endpoints}
}

func branch(pool string) policy.Branch { return policy.Branch{Pool: pool} }

// config returns a configuration that steers www.example.com over the pools, each in a region of the same name.
func config(pools ...string) policy.Config {
	c := policy.Config{Monitors: []monitor.Monitor{{Name: "web", HTTP: &monitor.HTTPCheck{Port: 8080}, Interval: units.Duration(time.Second)}}}
	s := policy.Service{Name: name("www.example.com"), TTL: &policy.TTL{Min: 30, Max: 30}}
	for _, p := range pools {
		c.Regions = append(c.Regions, policy.Region{Name: p, Provider: "aws", AZs: []string{"a"}})
		c.Pools = append(c.Pools, pool(p, p))
		s.Steer.Nearest = append(s.Steer.Nearest, branch(p))
	}

	if len(pools) > 0 {
		c.Services = []policy.Service{s}
	}
	return c
}

// startCluster returns a cluster with the zone example.com, and www.example.com steered over us, eu and ap.
func startCluster(t testingT) *testCluster {
	t.Helper()
	cl := newTestCluster(t)
	cl.acceptChange(Change{Clock: 1000, Body: InitCluster{
		Cluster: policy.Cluster{ID: "c", CA: []byte{1}, JoinKeys: map[string][]byte{"k": {2}}},
		Member:  policy.Member{ID: "m1", Node: "ns1", Feature: 1, Voter: true}, Token: policy.Token{ID: "t", Hash: []byte{3}, Role: "admin"},
	}})
	cl.accept(PutZone{zone(t, "example.com", "static.example.com A", "a.b.c.example.com TXT")})
	cl.accept(PutConfig{Config: config("us", "eu", "ap")})
	return cl
}

// withSteeringLevel raises the feature level to the first that accepts latencies and loads.
func (cl *testCluster) withSteeringLevel() *testCluster { return cl.withLevel(feature.Steering) }

// withLevel raises the feature level of all members and of the cluster.
func (cl *testCluster) withLevel(feature int) *testCluster {
	cl.t.Helper()
	for _, v := range cl.s.Members.All {
		v.Feature = feature
		cl.accept(PutMember{Member: v})
	}
	cl.accept(RaiseFeature{feature})
	return cl
}

// objectIDs returns the numeric IDs of the state's objects.
func objectIDs(s *policy.State) map[string]uint32 {
	m := maps.Collect(s.IDs.All)
	return m
}

func keys[T cowtree.Table[T, V], V any](t T) []string {
	var list []string
	for k := range t.All {
		list = append(list, k)
	}
	return list
}

func mustEqual[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Fatalf("%s is %v, want %v", what, got, want)
	}
}

func mustList(t *testing.T, what string, got []string, want ...string) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Fatalf("%s are %q, want %q", what, got, want)
	}
}
