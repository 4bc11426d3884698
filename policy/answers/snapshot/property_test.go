package snapshot_test

import (
	"encoding/json"
	"fmt"
	"math"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"
	"pgregory.net/rapid"

	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

var families = []policy.AnswerKind{policy.IPv4, policy.IPv6}

func compile(t rapid.TB, prev *snapshot.Snapshot, s *policy.State, l snapshot.Local) *snapshot.Snapshot {
	next, err := snapshot.Compile(prev, s, l)
	if err != nil {
		t.Fatal(err)
	}
	return next
}

func explain(t *rapid.T, s *snapshot.Snapshot, svc *snapshot.Service, f policy.AnswerKind, client netip.Addr) *snapshot.Explanation {
	x, err := s.Explain(snapshot.ExplainQuery{Name: svc.Spec().Name, Type: f.Type(), Client: netip.PrefixFrom(client, client.BitLen())})
	if err != nil {
		t.Fatal(err)
	}
	return x
}

// drawLocal draws a node's local inputs: geolocation data, island verdicts and local drains.
func drawLocal(t *rapid.T, s *policy.State, generation uint64) snapshot.Local {
	l := snapshot.Local{Geo: rapid.SampledFrom(tables()).Draw(t, "table"), Generation: generation}
	if rapid.IntRange(0, 2).Draw(t, "island") == 0 {
		l.Down = map[string]bool{}
		for _, c := range s.Checks() {
			l.Down[c.ID] = rapid.IntRange(0, 2).Draw(t, "its own") > 0
		}
	}

	l.Near = drawNear(t, s)
	for name := range s.Pools.All { // drains on this node only
		if rapid.IntRange(0, 5).Draw(t, "drained here") == 0 {
			l.Controls = append(l.Controls, policy.Control{ID: policy.LocalID(name), Target: "pool/" + name, Action: policy.Drain})
		}
	}
	return l
}

// drawNear draws the time until some checks may change.
func drawNear(t *rapid.T, s *policy.State) map[string]units.Duration {
	near := map[string]units.Duration{}
	for _, c := range s.Checks() {
		if n := rapid.IntRange(0, 3).Draw(t, "samples"); n > 0 {
			near[c.ID] = units.Duration(n) * units.Duration(time.Second)
		}
	}
	return near
}

// hasAddress reports whether a service has an endpoint that is not an alias and has an address of family k.
func hasAddress(s *policy.State, svc *policy.Service, k policy.AnswerKind) bool {
	return s.AnyEndpoint(svc, func(e *policy.Endpoint) bool { return !e.IsCNAME() && s.EndpointHas(e, k) })
}

// isMixed reports whether a service has both aliases and addresses.
func isMixed(s *policy.State, svc *policy.Service) bool {
	return s.AnyEndpoint(svc, (*policy.Endpoint).IsCNAME) && (hasAddress(s, svc, policy.IPv4) || hasAddress(s, svc, policy.IPv6))
}

// isSplit reports whether an explanation divides clients between aliases and addresses by their network.
func isSplit(x *snapshot.Explanation) bool {
	return slices.ContainsFunc(x.Reasons, func(r string) bool { return strings.Contains(r, "either a hostname or addresses") })
}

// staysOnIPv4 reports whether an explanation withholds IPv6 addresses to keep the client at its IPv4 endpoints.
func staysOnIPv4(x *snapshot.Explanation) bool {
	return slices.ContainsFunc(x.Reasons, func(r string) bool {
		return strings.Contains(r, "steered to working IPv4 servers") || strings.Contains(r, "gets addresses, and there are none of this type")
	})
}

// I-01 on the wire: regardless of weights, drains, verdicts and local inputs, a service with an endpoint of a family
// answers that family, and the answer is one that Explain lists. The exception is a client that is kept on IPv4.
func TestAnswersAreNeverEmpty(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		state := drawState(t)
		for i := range rapid.IntRange(0, 3).Draw(t, "controls") {
			drawControl(t, state, fmt.Sprintf("c%d", 20+i))
		}

		s := compile(t, nil, state, drawLocal(t, state, 0))
		view := answer.NewView(nil, s)
		client := drawClient(t)
		for _, svc := range s.Services.All() {
			for _, f := range families {
				x := explain(t, s, svc, f, client)
				for _, random := range []uint64{0, math.MaxUint64, rand.Uint64()} {
					got := resolveOnWire(t, view, svc.Spec().Name, f, client, random)
					switch exists := hasKind(state, svc.Spec(), f); {
					case !exists && (len(got) > 0 || x.Result != "nodata"):
						t.Fatalf("%s %s: %v out of nothing (explain: %s)", svc.ID, f, got, x.Result)
					case exists && len(got) == 0 && !alwaysAnswers(state, svc.Spec()):
					case len(got) == 0 && isMixed(state, svc.Spec()) && len(resolveOnWire(t, view, svc.Spec().Name, 1-f, client, random)) > 0 && !hasAddress(state, svc.Spec(), f):
					case len(got) == 0 && f == policy.IPv6 && staysOnIPv4(x) && len(resolveOnWire(t, view, svc.Spec().Name, policy.IPv4, client, random)) > 0:
					case exists && len(got) == 0:
						t.Fatalf("%s %s: an empty answer\n%s", svc.ID, f, x.Text())
					case exists && !slices.ContainsFunc(x.Distribution, func(d snapshot.Share) bool { return sameSet(d.Answers, got) }):
						t.Fatalf("%s %s: %v is not of what explain states\n%s", svc.ID, f, got, x.Text())
					}
				}
			}
		}
	})
}

func sameSet(a, b []string) bool {
	a, b = slices.Clone(a), slices.Clone(b)
	slices.Sort(a)
	slices.Sort(b)
	return slices.Equal(a, b)
}

// resolveOnWire sends a packet to a responder, and returns the addresses or the CNAME target in the answer.
func resolveOnWire(t *rapid.T, v *answer.View, name dnszone.Name, f policy.AnswerKind, client netip.Addr, random uint64) []string {
	q := new(dns.Msg)
	q.SetQuestion(name.FQDN(), f.Type())
	packet, err := q.Pack()
	if err != nil {
		t.Fatal(err)
	}

	r := answer.Responder{UDPSize: 1232}
	m := new(dns.Msg)
	if err := m.Unpack(r.Respond(v, nil, &answer.Request{Packet: packet, Client: client, Rand: random})); err != nil {
		t.Fatal(err)
	}
	if m.Rcode != dns.RcodeSuccess {
		t.Fatalf("%s: rcode %d", name, m.Rcode)
	}

	var list []string
	for _, rr := range m.Answer {
		switch rr := rr.(type) {
		case *dns.A:
			list = append(list, rr.A.String())
		case *dns.AAAA:
			list = append(list, rr.AAAA.String())
		case *dns.CNAME:
			list = append(list, rr.Target)
		}
	}

	return list
}

// Decide draws from exactly the distribution that Explain reports.
func TestDecideMatchesExplain(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		state := drawState(t)
		s := compile(t, nil, state, drawLocal(t, state, 0))
		client := drawClient(t)
		for i, svc := range s.Services.All() {
			for _, f := range families {
				x := explain(t, s, svc, f, client)
				if isSplit(x) {
					continue
				}

				sum := 0.0
				left := map[string]float64{}
				for _, d := range x.Distribution {
					left[strings.Join(d.Endpoints, " ")] = d.Probability
					if d.Probability <= 0 {
						t.Fatalf("%s: %s has a probability of %v", svc.ID, d.Endpoints, d.Probability)
					}
					sum += d.Probability
				}

				if len(x.Distribution) > 0 && math.Abs(sum-1) > 1e-9 {
					t.Fatalf("%s: probabilities add up to %v", svc.ID, sum)
				}
				if x.Result == "nodata" {
					continue
				}

				const steps = 512
				for k := range steps {
					d := s.Decide(snapshot.Query{Service: int32(i), Kind: f, Client: client, Bits: client.BitLen(), Rand: (uint64(k)<<1 | 1) << (64 - 10)})

					// Explain reports the lowest TTL of all answers, and a flattened hostname may have a lower one than
					// the rest.
					flattened := slices.ContainsFunc(svc.Sets, func(a snapshot.AnswerSet) bool { return a.TTL < svc.TTL })
					if (d.TTL > x.TTL && !flattened) || d.TTL > svc.TTL || (d.Set >= 0 && d.TTL > svc.Sets[d.Set].TTL) || d.Scope != x.Scope {
						t.Fatalf("%s: TTL %d, scope %d\n%s", svc.ID, d.TTL, d.Scope, x.Text())
					}

					if d.Set >= 0 {
						left[strings.Join(svc.Sets[d.Set].Endpoints, " ")] -= 1.0 / steps
					} else if len(x.Distribution) > 0 {
						t.Fatalf("%s: no data", svc.ID)
					}
				}

				if svc.Spec().Sticky != nil && len(x.Distribution) > 1 { // a client always gets the answer that Explain names
					if got := left[x.Sticky]; got > 0 {
						t.Fatalf("%s: the client has not always had %s\n%s", svc.ID, x.Sticky, x.Text())
					}
					continue
				}

				for endpoint, rest := range left {
					if math.Abs(rest) > 1.01/steps {
						t.Fatalf("%s: %s is off by %v\n%s", svc.ID, endpoint, rest, x.Text())
					}
				}
			}
		}
	})
}

// All clients within a returned scope get the same distribution. Otherwise a resolver's cache would give one client's
// answer to another for whom it is wrong (RFC 7871 section 7.3.1).
func TestScopeHasOneDistribution(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		state := drawState(t)
		s := compile(t, nil, state, drawLocal(t, state, 0))
		client := drawClient(t)
		r := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "others"), 3))
		for _, svc := range s.Services.All() {
			for _, f := range families {
				x := explain(t, s, svc, f, client)
				for range 8 {
					other := randomAddrIn(r, netip.PrefixFrom(client, int(x.Scope)))
					if y := explain(t, s, svc, f, other); fmt.Sprint(y.Distribution) != fmt.Sprint(x.Distribution) || y.Scope != x.Scope {
						t.Fatalf("%s: %s and %s are both in a scope of /%d\n%s\n%s", svc.ID, client, other, x.Scope, x.Text(), y.Text())
					}
				}
			}
		}
	})
}

// randomAddrIn returns a random address in p.
func randomAddrIn(r *rand.Rand, p netip.Prefix) netip.Addr {
	b := p.Addr().AsSlice()
	for i := range b {
		for bit := range 8 {
			if i*8+bit >= p.Bits() && r.IntN(2) == 0 {
				b[i] ^= 0x80 >> bit
			}
		}
	}

	a, _ := netip.AddrFromSlice(b)
	return a
}

// Health, drains and island verdicts change neither classes nor scopes, which depend only on places.
func TestHealthDoesNotChangeClasses(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		state := drawState(t)
		local := drawLocal(t, state, 0)
		before := compile(t, nil, state, local)
		sick := state.Clone()
		sick.Index++

		for _, c := range state.Checks() {
			drawVerdict(t, sick, c.ID)
		}

		drain(sick, "c8", rapid.SampledFrom(targets).Draw(t, "target"))
		other := drawLocal(t, state, 1)
		other.Geo = local.Geo

		after := compile(t, rapid.SampledFrom([]*snapshot.Snapshot{nil, before}).Draw(t, "prev"), sick, other)
		for range 10 {
			client := drawClient(t)
			for i := range before.Services.Len() {
				if a, b := before.ClassOf(i, client), after.ClassOf(i, client); a != b {
					t.Fatalf("%s was in class %d and is in %d", client, a, b)
				}
				q := snapshot.Query{Service: int32(i), Client: client, Bits: client.BitLen()}
				if a, b := before.Decide(q), after.Decide(q); a.Scope != b.Scope && !isMixed(state, before.Services.At(int32(i)).Spec()) {
					t.Fatalf("%s had scope %d and has %d", client, a.Scope, b.Scope)
				}
			}
		}
	})
}

// Incremental compilation gives the same snapshot as a full one, after any series of changes.
func TestCompileFromPrevious(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		state := drawState(t)
		local := drawLocal(t, state, 0)
		s := compile(t, nil, state, local)
		for range rapid.IntRange(1, 6).Draw(t, "changes") {
			state = state.Clone()
			state.Index++
			state.Revision++

			switch mutate(t, state) {
			case "local":
				local = drawLocal(t, state, local.Generation+1)
			case "samples":
				local.Near = drawNear(t, state)
				local.Generation++
			}

			s = compile(t, s, state, local)
			checkSameAnswers(t, s, compile(t, nil, state, local))
		}
	})
}

// mutate makes one random change and returns its kind. As in the log, objects that an operator edits get a new
// revision.
func mutate(t *rapid.T, s *policy.State) string {
	what := rapid.SampledFrom([]string{"verdict", "verdict", "drain", "control", "control", "lift", "pool", "service", "remove", "region", "zone", "unzone", "local", "template", "measured", "rules", "samples"}).Draw(t, "change")
	switch what {
	case "verdict":
		if checks := s.Checks(); len(checks) > 0 {
			drawVerdict(t, s, rapid.SampledFrom(checks).Draw(t, "check").ID)
		}
	case "drain":
		drain(s, "c5", rapid.SampledFrom(targets).Draw(t, "target"))
	case "control":
		drawControl(t, s, fmt.Sprintf("c%d", rapid.IntRange(6, 8).Draw(t, "which control")))
	case "lift":
		for id := range s.Controls.All {
			s.Controls.Delete(id)
			break
		}
	case "pool":
		p := drawPool(t, "p0", []string{"4", "6", "46"})
		s.Pools.Set(p.Name, policy.Object[policy.Pool]{Rev: s.Revision, Spec: p})
	case "service":
		putService(s, drawService(t, s, rapid.IntRange(0, 3).Draw(t, "which")))
	case "remove":
		s.Services.Delete(fmt.Sprintf("s%d.example.com", rapid.IntRange(0, 3).Draw(t, "which")))
	case "region":
		name := rapid.SampledFrom(regions).Draw(t, "region")
		s.Regions.Set(name, region(name, rapid.SampledFrom(airports).Draw(t, "place")))
	case "zone":
		s.Zones.Set(apex.Key(), zoneOf(s.Revision))
	case "template":
		s.Templates.Set("t", policy.Object[policy.Template]{Rev: s.Revision, Spec: policy.Template{Name: "t", Steer: drawSteering(t, []string{"p0"}, false, 2)}})
	case "rules":
		drawRules(t, s)
	case "measured":
		drawMeasured(t, s)
	case "unzone":
		s.Zones.Delete(apex.Key())
	}

	return what
}

// checkSameAnswers fails the test if two snapshots differ in warnings, explanations or decisions.
func checkSameAnswers(t *rapid.T, a, b *snapshot.Snapshot) {
	if a.Position != b.Position || a.Services.Len() != b.Services.Len() || a.NumClassifiers() != b.NumClassifiers() {
		t.Fatalf("%v with %d services and %d geographies, %v with %d and %d", a.Position, a.Services.Len(), a.NumClassifiers(), b.Position, b.Services.Len(), b.NumClassifiers())
	}
	if x, y := a.Warnings(), b.Warnings(); !slices.Equal(x, y) {
		t.Fatalf("warnings %q and %q", x, y)
	}

	client := drawClient(t)
	for i, svc := range a.Services.All() {
		other := b.Services.At(int32(i))
		if svc.ID != other.ID || svc.TTL != other.TTL || !slices.Equal(svc.Regions(), other.Regions()) {
			t.Fatalf("%s and %s: %v and %v", svc.ID, other.ID, svc.Regions(), other.Regions())
		}

		for _, f := range families {
			x, _ := json.Marshal(explain(t, a, svc, f, client))
			y, _ := json.Marshal(explain(t, b, other, f, client))
			if string(x) != string(y) {
				t.Fatalf("the snapshots explain %s %s differently, want the same:\n%s\n%s", svc.ID, f, x, y)
			}

			for k := range uint64(32) {
				q := snapshot.Query{Service: int32(i), Kind: f, Client: client, Bits: client.BitLen(), Rand: k<<59 | k}
				if x, y := decisionText(a, q), decisionText(b, q); x != y {
					t.Fatalf("%s %s: %s and %s", svc.ID, f, x, y)
				}
			}
		}
	}
}

// decisionText formats a decision for comparison, since set indexes differ between snapshots.
func decisionText(s *snapshot.Snapshot, q snapshot.Query) string {
	if k, ok := s.Services.At(q.Service).Kind(q.Kind.Type()); !ok || k != q.Kind {
		return fmt.Sprintf("nothing: %v %v", k, ok)
	}
	d := s.Decide(q)
	text := fmt.Sprintf("TTL %d, scope %d", d.TTL, d.Scope)
	if d.Set >= 0 {
		text += fmt.Sprintf(", %+v", s.Services.At(q.Service).Sets[d.Set])
	}
	return strings.TrimSpace(text)
}
