package node

import (
	"context"
	"fmt"
	"math"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/node/health/hostnames"
)

// simLookup bounds the time until the leader has every vantage's lookup of a changed hostname, whose TTL is 5 s.
const simLookup = 7*time.Second + hostnames.ResolveInterval + simTick

// simAddressSet holds a bit for each serial number of each endpoint's addresses, by family.
type simAddressSet [simMaxEndpoints][2]uint64

// simNthAddress returns an endpoint's address with a serial number, which is in its last byte but one.
func simNthAddress(endpoint, family, serial int) netip.Addr {
	b := simAddress(endpoint, family).AsSlice()
	b[len(b)-2] = byte(serial)
	a, _ := netip.AddrFromSlice(b)
	return a
}

func (s *simAddressSet) word(a netip.Addr) (word *uint64, bit uint64) {
	b, family := a.As16(), 0
	if a.Is6() {
		family = 1
	}
	return &s[b[15]-1][family], 1 << b[14]
}

func (s *simAddressSet) has(a netip.Addr) bool {
	word, bit := s.word(a)
	return *word&bit != 0
}

func (s *simAddressSet) set(on bool, addresses ...netip.Addr) {
	for _, a := range addresses {
		word, bit := s.word(a)
		*word &^= bit
		if on {
			*word |= bit
		}
	}
}

func (s *simAddressSet) of(e *simEndpoint, family int) (list []netip.Addr) {
	for serial := range 64 {
		if s[e.index][family]&(1<<serial) != 0 {
			list = append(list, simNthAddress(e.index, family, serial))
		}
	}
	return list
}

// simAddressTruth is what the world knows of single addresses.
type simAddressTruth struct {
	listed simAddressSet // in the document, or in the records of a hostname
	dead   simAddressSet
	hidden simAddressSet // a firewall lets only clients through
}

// drawAddressConfig draws a failover between endpoints with several addresses, or with external hostnames.
func drawAddressConfig(r *rand.Rand) *simConfig {
	c := &simConfig{regions: 3, references: true, grace: 3 * time.Second, nodes: []int{0, 1, 2}[:simPick(r, 1, 3, 3)]}
	c.agents = []int{1, 2}[:simPick(r, 0, 0, 2)]
	d := simDraw{c, r, map[string][]string{}}
	d.add("monitors", "name: m, tcp: {port: 80}, %s", d.timing())

	svc := &simService{name: "www.example.com"}
	dualStack := r.IntN(3) > 0
	var branches []string
	for i := range c.regions {
		p := &simPool{name: fmt.Sprint("p", i)}
		e := &simEndpoint{index: i, region: i, name: "e", pool: p, has: [2]bool{true, dualStack}, external: r.IntN(2) == 0}
		c.endpoints = append(c.endpoints, e)

		d.add("regions", "name: r%d", i)
		d.add("pools", "name: %s, region: r%d, monitor: m, endpoints: [{name: e, %s}]", p.name, i, d.addressesOf(e))
		branches = append(branches, "{pool: "+p.name+"}")
	}

	d.addService(svc, "failover: ["+strings.Join(branches, ", ")+"]", d.sometimes(3, "families: independent"))
	d.writeDocument()
	return c
}

// addressesOf draws the addresses of an endpoint, and returns its keys for them.
func (d *simDraw) addressesOf(e *simEndpoint) string {
	var quoted []string
	for family, has := range e.has {
		for serial := range 1 + d.IntN(3) {
			if a := simNthAddress(e.index, family, serial); has {
				d.addresses.listed.set(true, a)
				d.addresses.hidden.set(!e.external && quoted != nil && d.IntN(6) == 0, a)
				quoted = append(quoted, fmt.Sprintf("%q", a))
			}
		}
	}

	if !e.external {
		return "addresses: [" + strings.Join(quoted, ", ") + "]"
	}
	if d.IntN(5) == 0 {
		d.addresses.hidden[e.index][1] = math.MaxUint64
	}
	return fmt.Sprintf("hostname: h%d.example.org, resolve: flatten", e.index)
}

// lookUp is every vantage's recursive resolver.
func (j *simJudge) lookUp(_ context.Context, name string, typ uint16) (*dns.Msg, error) {
	m, header := new(dns.Msg), dns.RR_Header{Name: name, Rrtype: typ, Ttl: 5}
	for _, a := range j.truth.Load().listed.of(j.endpoints[name[1]-'0'], slices.Index(simTypes, typ)) {
		if a.Is4() {
			m.Answer = append(m.Answer, &dns.A{Hdr: header, A: a.AsSlice()})
		} else {
			m.Answer = append(m.Answer, &dns.AAAA{Hdr: header, AAAA: a.AsSlice()})
		}
	}
	return m, nil
}

// simTypes holds the query type of each family.
var simTypes = []uint16{dns.TypeA, dns.TypeAAAA}

// An addressSchedule is a schedule in which single addresses fail, and hostnames get new ones.
type addressSchedule struct {
	*simJudge
	serial   int           // of the newest address
	everDead simAddressSet // a flap penalty may keep these out
	mayLeave bool          // the first endpoint has been without a working IPv4 address
}

// addressTrouble runs an addressSchedule, and checks every answer.
func (j *simJudge) addressTrouble() {
	for range (simLookup + j.probing) / simTick {
		j.tick()
	}

	s := &addressSchedule{simJudge: j, serial: 2}
	for range 5 {
		e := j.endpoints[simPick(j.rand, 0, 0, 0, 1, 2)]
		if e.external && j.rand.IntN(2) == 0 {
			s.rotate(e)
		} else {
			s.failOrRepair(e)
		}
		s.watch(j.probing + 4*simTick)
	}

	if len(j.servers) > 1 {
		j.loseMajority()
		s.failOrRepair(j.endpoints[0])
		for !j.stableFor(j.grace + 2*simTick) {
			s.watch(simTick)
		}
	}
}

// failOrRepair changes some or all addresses of one family.
func (s *addressSchedule) failOrRepair(e *simEndpoint) {
	t, all, dead := s.truth.Load(), s.rand.IntN(2) == 0, s.rand.IntN(4) > 0
	list := slices.DeleteFunc(t.listed.of(e, s.rand.IntN(2)), func(a netip.Addr) bool {
		return t.hidden.has(a) || (!all && s.rand.IntN(2) == 0)
	})

	s.setDead(dead, list)
}

func (s *addressSchedule) setDead(dead bool, list []netip.Addr) {
	s.alter(func(t *simTruth) { t.dead.set(dead, list...) }, "dead: %v for %v", dead, list)
	s.everDead.set(true, list...)
	s.mayLeave = s.mayLeave || !s.reachable(s.endpoints[0], 0)
}

// rotate gives a hostname new addresses a few times. The old ones work until everybody has looked it up again. The new
// ones of a dead endpoint are dead too.
func (s *addressSchedule) rotate(e *simEndpoint) {
	for range 1 + s.rand.IntN(3) {
		t, broken := s.truth.Load(), !s.reachable(e, 0)
		old := slices.Concat(t.listed.of(e, 0), t.listed.of(e, 1))

		var next []netip.Addr
		for range 1 + s.rand.IntN(2) {
			s.serial++
			next = append(next, simNthAddress(e.index, 0, s.serial))
			if e.has[1] {
				next = append(next, simNthAddress(e.index, 1, s.serial))
			}
		}

		changed := s.changed
		s.alter(func(t *simTruth) {
			t.listed.set(false, old...)
			t.listed.set(true, next...)
			t.dead.set(broken, next...)
		}, "%s moves to %v", e, next)

		s.changed = time.Now().Add(simLookup)
		if broken {
			s.changed = changed // nothing has changed for its clients
		}

		s.watch(simLookup)
		s.setDead(true, old)
	}
}

// reachable reports whether an endpoint has an address of a family that works for clients and probes.
func (s *addressSchedule) reachable(e *simEndpoint, family int) bool {
	t := s.truth.Load()
	return slices.ContainsFunc(t.listed.of(e, family), func(a netip.Addr) bool { return !t.dead.has(a) && !t.hidden.has(a) })
}

// watch lets time pass, and checks the answers of every node at every tick.
func (s *addressSchedule) watch(d time.Duration) {
	for range d / simTick {
		s.tick()
		for _, v := range s.servers {
			for family, typ := range simTypes {
				if !v.stopped && s.endpoints[0].has[family] {
					reply := s.ask(v, simQuestion{name: "www.example.com.", typ: typ}, simClient(0), s.rand.Uint64())
					s.checkAnswer(v, family, simAddresses(reply))
				}
			}
		}
	}
}

// checkAnswer checks the addresses in one answer.
func (s *addressSchedule) checkAnswer(v *simVantage, family int, got []netip.Addr) {
	t := s.truth.Load()
	if len(got) == 0 {
		hidesIPv6 := func(e *simEndpoint) bool {
			return !slices.ContainsFunc(t.listed.of(e, 1), func(a netip.Addr) bool { return !t.hidden.has(a) })
		}
		if family == 0 || !slices.ContainsFunc(s.endpoints, hidesIPv6) {
			s.fault("empty answer", "%s has no address of family %d", v.name, family)
		}
		return
	}

	e := s.endpoints[got[0].As16()[15]-1]
	if family == 0 && e.index != 0 && !s.mayLeave {
		s.fault("needless move", "%s answers %v, although the first region has always had IPv4", v.name, got)
	}

	if !e.external {
		for _, a := range t.listed.of(e, family) {
			if !slices.Contains(got, a) && !s.everDead.has(a) && !t.hidden.has(a) {
				s.fault("working address left out", "%s answers %v without %v", v.name, got, a)
			}
			if slices.Contains(got, a) && t.hidden.has(a) {
				s.fault("unproven address", "%s answers %v, although %v has never passed", v.name, got, a)
			}
		}
	}

	settled := s.stableFor(s.grace) || (v.led && s.stableFor(0))
	hasChoice := slices.ContainsFunc(s.endpoints, func(e *simEndpoint) bool { return s.reachable(e, 0) && s.reachable(e, family) })
	visiblyDead := func(a netip.Addr) bool { return t.dead.has(a) && !t.hidden.has(a) }
	if settled && hasChoice && (slices.ContainsFunc(got, visiblyDead) || !s.reachable(e, 0)) {
		s.fault("dead address", "%s answers %v", v.name, got)
	}
}
