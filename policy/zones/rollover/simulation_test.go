package rollover

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// keySet has one bit for each key that a simulation has generated.
type keySet uint64

// keyAnswer is a DNSKEY set and the keys that sign it.
type keyAnswer struct{ published, signers keySet }

// cache holds every answer that some resolver may have cached, with its expiry.
type cache[T comparable] map[T]int64

func (c cache[T]) add(answer T, now int64, ttl uint32) {
	c[answer] = max(c[answer], now+ttlNanos(ttl))
	maps.DeleteFunc(c, func(_ T, until int64) bool { return until < now })
}

// simulation models a zone with a lagging nameserver, two lagging parent servers, and all possible resolvers.
type simulation struct {
	*testing.T
	random    *rand.Rand
	now       LogPosition
	zone      *dnszone.Zone
	generated [][]byte

	signing, lagging *zonesign.Signing
	zoneTTL          uint32
	lingering        int64
	parents          [2]zonesign.ParentAnswer

	ds, signatures cache[keySet]
	keys           cache[keyAnswer]
}

func newSimulation(t *testing.T, seed uint64) *simulation {
	sim := &simulation{
		T: t, random: rand.New(rand.NewPCG(seed, 1)), now: LogPosition{Index: 1, Clock: 1}, zone: dnszone.New(dnszone.MustName("example.com")),
		ds: cache[keySet]{}, signatures: cache[keySet]{}, keys: cache[keyAnswer]{},
	}

	sim.zoneTTL = sim.ttl()
	sim.parents = [2]zonesign.ParentAnswer{{Server: "a", TTL: sim.ttl()}, {Server: "b", TTL: sim.ttl()}}
	sim.mustSet(nil, sim.zone.Set(sim.zone.Name, dnszone.RRset{Type: dnszone.TypeSOA, TTL: 5, Data: [][]byte{make([]byte, 22)}}))
	return sim
}

func (sim *simulation) GenerateKey(algorithm uint8, flags uint16) (_, record []byte, _ error) {
	record = append([]byte{1, byte(flags), 3, algorithm}, bytes.Repeat([]byte{byte(len(sim.generated))}, 64)...)
	sim.generated = append(sim.generated, record)
	return nil, record, nil
}

func (sim *simulation) Seal(_ string, value []byte) ([]byte, error) { return value, nil }

// mustSet stores the next Signing, or fails the test on an error.
func (sim *simulation) mustSet(s *zonesign.Signing, err error) {
	sim.Helper()
	if err != nil {
		sim.Fatal(err)
	}
	sim.signing = s
	sim.now.Index++
}

func (sim *simulation) ttl() uint32 { return pick[uint32](sim, 1, 5, 40) }

func (sim *simulation) oneIn(n int) bool { return sim.random.IntN(n) == 0 }

func pick[T any](sim *simulation, choices ...T) T { return choices[sim.random.IntN(len(choices))] }

func (sim *simulation) sign(p zonesign.Policy) {
	order, _ := FirstKeys(sim.zone, p)
	keys, _ := order.Generate(sim)
	sim.mustSet(Start(sim.zone, false, p, keys, sim.now))
}

func (sim *simulation) roll(r Request) error {
	order, err := NextKeys(sim.signing, r)
	if err == nil {
		keys, _ := order.Generate(sim)
		sim.mustSet(Roll(sim.signing, r, keys, sim.now))
	}
	return err
}

// keysWhere returns the generated keys that match.
func (sim *simulation) keysWhere(is func(record []byte) bool) (set keySet) {
	for i, record := range sim.generated {
		if is(record) {
			set |= 1 << i
		}
	}
	return set
}

// answer lets resolvers cache the answers of a nameserver that has s.
func (sim *simulation) answer(s *zonesign.Signing) {
	if s == nil {
		s = &zonesign.Signing{KeyTTL: sim.zoneTTL}
	}

	those := func(is func(zonesign.Key) bool) keySet {
		return sim.keysWhere(func(record []byte) bool {
			i := keyIndex(s.Keys, record)
			return i >= 0 && is(s.Keys[i])
		})
	}

	published := those(func(k zonesign.Key) bool { return k.Published })
	signers := those(func(k zonesign.Key) bool { return k.SignsKeys })
	sim.keys.add(keyAnswer{published, signers}, sim.now.Clock, s.KeyTTL)
	sim.signatures.add(those(func(k zonesign.Key) bool { return k.SignsZone }), sim.now.Clock, sim.zoneTTL)
}

// tick simulates one second, in which servers may catch up and the leader checks the zone.
func (sim *simulation) tick() {
	sim.now.Clock += int64(time.Second)
	if sim.oneIn(4) {
		sim.lagging = sim.signing
	}

	sim.answer(sim.signing)
	sim.answer(sim.lagging)
	for i := range sim.parents {
		p := &sim.parents[i]
		if status := Describe(sim.signing); sim.oneIn(2+10*i) && (len(status.DS) > 0 || status.State == Leaving) {
			p.DS = status.DS
			sim.leaderCheck(0) // a DS record that comes and goes between two checks cannot be known
		}
		sim.ds.add(sim.keysWhere(func(record []byte) bool {
			return slices.ContainsFunc(p.DS, func(ds []byte) bool { return refersTo(sim.zone.Name, ds, record) })
		}), sim.now.Clock, p.TTL)
	}

	sim.leaderCheck(sim.random.IntN(2))
	sim.validate()
}

// leaderCheck simulates one check by the leader, in which some of the parent's servers fail to answer.
func (sim *simulation) leaderCheck(failures int) {
	s := sim.signing
	if s == nil {
		return
	}

	view := &zonesign.ParentView{Servers: slices.Clone(sim.parents[:])}
	for range failures {
		i := sim.random.IntN(len(sim.parents))
		view.Servers[i] = zonesign.ParentAnswer{Server: sim.parents[i].Server, Error: "no response"}
	}

	served := sim.lagging != nil && sim.lagging.Changed == s.Changed
	sim.mustSet(Advance(s, Findings{Changed: s.Changed, Served: served, LargestTTL: sim.zoneTTL, Parent: view}, sim.lingering, sim.now), nil)
	if sim.signing == nil {
		sim.lagging, sim.lingering = nil, max(sim.lingering, KeysExpire(s, sim.now.Clock))
	} else if r, at := Due(sim.signing); at != 0 && at <= sim.now.Clock {
		_ = sim.roll(r) // Due has checked it
	}
}

// noteCachedTTL records that resolvers may cache the zone's answers for ttl from now.
func (sim *simulation) noteCachedTTL(ttl uint32) {
	sim.lingering = max(sim.lingering, sim.now.Clock+ttlNanos(ttl))
}

// validate tries every mix of cached answers, as strictly as RFC 4035 section 2.2 allows.
func (sim *simulation) validate() {
	for _, algorithm := range []zonesign.Algorithm{8, 13, 15} {
		family := sim.keysWhere(func(record []byte) bool { return AlgorithmOf(record) == algorithm })
		for ds := range sim.ds {
			for keys := range sim.keys {
				if ds&family != 0 && ds&family&keys.published&keys.signers == 0 {
					sim.Fatalf("DS %b does not validate DNSKEY %b in %+v", ds, keys, Describe(sim.signing))
				}
				for signers := range sim.signatures {
					if ds != 0 && keys.published&family != 0 && keys.published&family&signers == 0 {
						sim.Fatalf("DNSKEY %b does not validate RRSIG %b in %+v", keys.published, signers, Describe(sim.signing))
					}
				}
			}
		}
	}
}

// randomOperation does something that an operator might do at any moment.
func (sim *simulation) randomOperation() {
	p := zonesign.Policy{KeyTTL: units.Seconds(sim.ttl()), Margin: 1, Keys: pick(sim, "", "", zonesign.KeysSplit, zonesign.KeysSplit, zonesign.KeysCombined)}
	switch s := sim.signing; {
	case s == nil:
		sim.sign(p)
	case sim.oneIn(20):
		sim.mustSet(BeginUnsign(s, false, sim.now), nil)
	case sim.oneIn(8):
		sim.mustSet(CancelUnsign(s, sim.now), nil)
	case sim.oneIn(5):
		sim.mustSet(Configure(s, sim.zone, p, sim.now), nil)
	case sim.oneIn(4):
		sim.noteCachedTTL(sim.zoneTTL)
		sim.zoneTTL = sim.ttl()
	case sim.oneIn(4):
		sim.parents[sim.random.IntN(2)].TTL = sim.ttl()
		sim.leaderCheck(0)
	default: // many of these are rejected
		_ = sim.roll(pick(sim, Request{}, Request{Role: zonesign.KeyKSK}, Request{Role: zonesign.KeyZSK}, Request{Emergency: true}, Request{Algorithm: pick[zonesign.Algorithm](sim, 8, 13, 15)}))
	}
}

// runUntil runs the simulation without operations until the zone is in one of the states.
func (sim *simulation) runUntil(states ...string) {
	sim.Helper()
	for i := 0; !slices.Contains(states, StateOf(sim.signing)); i++ {
		sim.tick()
		if i > 3000 {
			sim.Fatalf("stuck in %+v", Describe(sim.signing))
		}
	}
}

func TestNoMixOfCachedAnswersIsBogus(t *testing.T) {
	seen := map[zonesign.Step]bool{}
	for seed := range uint64(60) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			sim := newSimulation(t, seed)
			for range 600 {
				sim.tick()
				if sim.oneIn(8) {
					sim.randomOperation()
				}
				if sim.signing != nil {
					seen[Step(sim.signing)] = true
				}
			}
			sim.runUntil(Secure, Unsigned)
		})
	}

	for step := range steps {
		if !seen[step] && step != stepShare && step != stepHandOver { // these two involve another provider
			t.Errorf("no run reached step %s", step)
		}
	}
}
