package rollover

import (
	"bytes"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// keySet has one bit for each key that a simulation has generated.
type keySet uint64

// keyAnswer is a DNSKEY set and the keys that sign it.
type keyAnswer struct{ published, signers keySet }

// cache holds every answer that some resolver may have cached, with its expiry.
type cache[T comparable] map[T]int64

func (c cache[T]) add(answer T, now int64, ttl uint32) {
	c[answer] = max(c[answer], now+seconds(ttl))
	maps.DeleteFunc(c, func(_ T, until int64) bool { return until < now })
}

// simulation models a zone with a lagging nameserver, two lagging parent servers, and all possible resolvers.
type world struct {
	*testing.T
	random *rand.Rand
	now    Now
	zone   *policy.Zone
	made   [][]byte

	signing, lagging *policy.Signing
	zoneTTL          uint32
	lingering        int64
	parents          [2]policy.ParentAnswer

	ds, signatures cache[keySet]
	keys           cache[keyAnswer]
}

func newWorld(t *testing.T, seed uint64) *world {
	w := &world{
		T: t, random: rand.New(rand.NewPCG(seed, 1)), now: Now{1, 1}, zone: policy.NewZone(policy.MustName("example.com")),
		ds: cache[keySet]{}, signatures: cache[keySet]{}, keys: cache[keyAnswer]{},
	}
	w.zoneTTL, w.parents = w.ttl(), [2]policy.ParentAnswer{{Server: "a", TTL: w.ttl()}, {Server: "b", TTL: w.ttl()}}
	w.must(nil, w.zone.Set(w.zone.Name, policy.RRset{Type: policy.TypeSOA, TTL: 5, Data: [][]byte{make([]byte, 22)}}))
	return w
}

func (w *world) GenerateKey(algorithm uint8, flags uint16) (_, record []byte, _ error) {
	record = append([]byte{1, byte(flags), 3, algorithm}, bytes.Repeat([]byte{byte(len(w.made))}, 64)...)
	w.made = append(w.made, record)
	return nil, record, nil
}

func (w *world) Seal(_ string, value []byte) ([]byte, error) { return value, nil }

// mustSet stores the next Signing, or fails the test on an error.
func (w *world) must(s *policy.Signing, err error) {
	w.Helper()
	if err != nil {
		w.Fatal(err)
	}
	w.signing = s
	w.now.Index++
}

func (w *world) ttl() uint32 { return pick[uint32](w, 1, 5, 40) }

func (w *world) oneIn(n int) bool { return w.random.IntN(n) == 0 }

func pick[T any](w *world, choices ...T) T { return choices[w.random.IntN(len(choices))] }

func (w *world) sign(p policy.SigningPolicy) {
	order, _ := FirstKeys(w.zone, p)
	keys, _ := order.Make(w)
	w.must(Start(w.zone, false, p, keys, w.now))
}

func (w *world) roll(r Request) error {
	order, err := NextKeys(w.signing, r)
	if err == nil {
		keys, _ := order.Make(w)
		w.must(Roll(w.signing, r, keys, w.now))
	}
	return err
}

// keysWhere returns the generated keys that match.
func (w *world) where(is func(record []byte) bool) (set keySet) {
	for i, record := range w.made {
		if is(record) {
			set |= 1 << i
		}
	}
	return set
}

// answer lets resolvers cache the answers of a nameserver that has s.
func (w *world) answer(s *policy.Signing) {
	if s == nil {
		s = &policy.Signing{KeyTTL: w.zoneTTL}
	}
	those := func(is func(policy.ZoneKey) bool) keySet {
		return w.where(func(record []byte) bool { i := find(s.Keys, record); return i >= 0 && is(s.Keys[i]) })
	}
	published, signers := those(func(k policy.ZoneKey) bool { return k.Published }), those(func(k policy.ZoneKey) bool { return k.SignsKeys })
	w.keys.add(keyAnswer{published, signers}, w.now.Clock, s.KeyTTL)
	w.signatures.add(those(func(k policy.ZoneKey) bool { return k.SignsZone }), w.now.Clock, w.zoneTTL)
}

// tick simulates one second, in which servers may catch up and the leader checks the zone.
func (w *world) tick() {
	w.now.Clock += int64(time.Second)
	if w.oneIn(4) {
		w.lagging = w.signing
	}
	w.answer(w.signing)
	w.answer(w.lagging)
	for i := range w.parents {
		p := &w.parents[i]
		if status := Describe(w.signing); w.oneIn(2+10*i) && (len(status.DS) > 0 || status.State == Leaving) {
			p.DS = status.DS
			w.look(0) // a DS record that comes and goes between two checks cannot be known
		}
		w.ds.add(w.where(func(record []byte) bool {
			return slices.ContainsFunc(p.DS, func(ds []byte) bool { return refersTo(w.zone.Name, ds, record) })
		}), w.now.Clock, p.TTL)
	}
	w.look(w.random.IntN(2))
	w.validate()
}

// leaderCheck simulates one check by the leader, in which some of the parent's servers fail to answer.
func (w *world) look(failures int) {
	s := w.signing
	if s == nil {
		return
	}
	view := &policy.ParentView{Servers: slices.Clone(w.parents[:])}
	for range failures {
		i := w.random.IntN(len(w.parents))
		view.Servers[i] = policy.ParentAnswer{Server: w.parents[i].Server, Error: "no response"}
	}
	served := w.lagging != nil && w.lagging.Changed == s.Changed
	w.must(Advance(s, Findings{Changed: s.Changed, Served: served, LargestTTL: w.zoneTTL, Parent: view}, w.lingering, w.now), nil)
	if w.signing == nil {
		w.lagging, w.lingering = nil, max(w.lingering, KeysExpire(s, w.now.Clock))
	} else if r, at := Due(w.signing); at != 0 && at <= w.now.Clock {
		_ = w.roll(r) // Due has checked it
	}
}

// noteCachedTTL records that resolvers may cache the zone's answers for ttl from now.
func (w *world) linger(ttl uint32) { w.lingering = max(w.lingering, w.now.Clock+seconds(ttl)) }

// validate tries every mix of cached answers, as strictly as RFC 4035 section 2.2 allows.
func (w *world) validate() {
	for _, algorithm := range []policy.Algorithm{8, 13, 15} {
		family := w.where(func(record []byte) bool { return AlgorithmOf(record) == algorithm })
		for ds := range w.ds {
			for keys := range w.keys {
				if ds&family != 0 && ds&family&keys.published&keys.signers == 0 {
					w.Fatalf("DS %b does not validate DNSKEY %b in %+v", ds, keys, Describe(w.signing))
				}
				for signers := range w.signatures {
					if ds != 0 && keys.published&family != 0 && keys.published&family&signers == 0 {
						w.Fatalf("DNSKEY %b does not validate RRSIG %b in %+v", keys.published, signers, Describe(w.signing))
					}
				}
			}
		}
	}
}

// randomOperation does something that an operator might do at any moment.
func (w *world) meddle() {
	p := policy.SigningPolicy{KeyTTL: policy.Seconds(w.ttl()), Margin: 1, Keys: pick(w, "", "", policy.KeysSplit, policy.KeysSplit, policy.KeysCombined)}
	switch s := w.signing; {
	case s == nil:
		w.sign(p)
	case w.oneIn(20):
		w.must(Leave(s, false, w.now), nil)
	case w.oneIn(8):
		w.must(Stay(s, w.now), nil)
	case w.oneIn(5):
		w.must(Configure(s, w.zone, p, w.now), nil)
	case w.oneIn(4):
		w.linger(w.zoneTTL)
		w.zoneTTL = w.ttl()
	case w.oneIn(4):
		w.parents[w.random.IntN(2)].TTL = w.ttl()
		w.look(0)
	default: // many of these are rejected
		_ = w.roll(pick(w, Request{}, Request{Role: policy.KeyKSK}, Request{Role: policy.KeyZSK}, Request{Emergency: true}, Request{Algorithm: pick[policy.Algorithm](w, 8, 13, 15)}))
	}
}

// runUntil runs the simulation without operations until the zone is in one of the states.
func (w *world) until(states ...string) {
	w.Helper()
	for i := 0; !slices.Contains(states, StateOf(w.signing)); i++ {
		if w.tick(); i > 3000 {
			w.Fatalf("stuck in %+v", Describe(w.signing))
		}
	}
}

func TestNoMixOfCachedAnswersIsBogus(t *testing.T) {
	seen := map[policy.SigningStep]bool{}
	for seed := range uint64(60) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			w := newWorld(t, seed)
			for range 600 {
				if w.tick(); w.oneIn(8) {
					w.meddle()
				}
				if w.signing != nil {
					seen[Step(w.signing)] = true
				}
			}
			w.until(Secure, Unsigned)
		})
	}
	for step := range steps {
		if !seen[step] && step != stepShare && step != stepHandOver { // these two involve another provider
			t.Errorf("no run reached step %s", step)
		}
	}
}
