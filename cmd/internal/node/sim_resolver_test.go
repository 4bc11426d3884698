package node

import (
	"math/rand/v2"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/dnsserver/answer"
)

// simQuestion is a query as a resolver sends it.
type simQuestion struct {
	name   string // with the final dot
	typ    uint16
	subnet netip.Prefix // EDNS Client Subnet; invalid for none
}

func (q simQuestion) message() *dns.Msg {
	m := new(dns.Msg).SetQuestion(q.name, q.typ).SetEdns0(1232, false)
	if q.subnet.IsValid() {
		m.IsEdns0().Option = []dns.EDNS0{&dns.EDNS0_SUBNET{Code: dns.EDNS0SUBNET, Family: 1, SourceNetmask: uint8(q.subnet.Bits()), Address: q.subnet.Addr().AsSlice()}}
	}
	return m
}

// simPackets caches the encoded questions, of which there are few.
var simPackets sync.Map

// simAsk has the product answer a question from a view.
func simAsk(r *answer.Responder, view *answer.View, q simQuestion, req answer.Request) *dns.Msg {
	packet, ok := simPackets.Load(q)
	if !ok {
		b, err := q.message().Pack()
		simCheck(err)
		packet, _ = simPackets.LoadOrStore(q, b)
	}

	req.Packet = packet.([]byte)
	m := new(dns.Msg)
	simCheck(m.Unpack(r.Respond(view, nil, &req)))
	return m
}

// simResolver models a caching resolver. TestResolverModel compares it with real ones.
type simResolver struct {
	address netip.Addr
	subnets bool // it sends EDNS Client Subnet, and keeps answers by scope
	// aliasFirst makes a cached CNAME hide cached records of the requested type. Resolvers differ in this.
	aliasFirst bool
	rand       *rand.Rand
	cache      map[simCacheKey][]simCached
}

type simCacheKey struct {
	name string
	typ  uint16
}

// simCached is a CNAME, addresses, or with neither a negative answer.
type simCached struct {
	scope     netip.Prefix
	until     time.Time
	target    string
	addresses []netip.Addr
}

// simUpstream is an authoritative server. It returns nil if it cannot be reached.
type simUpstream func(q simQuestion, from netip.Addr) *dns.Msg

// resolve returns the addresses that a client gets, or false for SERVFAIL.
func (r *simResolver) resolve(servers []simUpstream, name string, typ uint16, client netip.Addr, now time.Time) ([]netip.Addr, bool) {
	for range 8 {
		own, known := r.lookup(simCacheKey{name, typ}, client, now)
		if alias, ok := r.lookup(simCacheKey{name, dns.TypeCNAME}, client, now); ok && (!known || r.aliasFirst) {
			own, known = alias, true
		}

		if !known {
			if own, known = r.fetch(servers, name, typ, client, now); !known {
				return nil, false
			}
		}

		if own.target == "" {
			return own.addresses, true
		}
		name = own.target
	}

	return nil, false
}

func (r *simResolver) lookup(key simCacheKey, client netip.Addr, now time.Time) (simCached, bool) {
	list := r.cache[key]
	for _, l := range slices.Backward(list) {
		if now.Before(l.until) && l.scope.Contains(client) {
			return l, true
		}
	}
	return simCached{}, false
}

// fetch asks the servers in a random order until one answers, and caches that.
func (r *simResolver) fetch(servers []simUpstream, name string, typ uint16, client netip.Addr, now time.Time) (c simCached, ok bool) {
	q := simQuestion{name: name, typ: typ}
	if r.subnets {
		q.subnet = netip.PrefixFrom(client, 24).Masked()
	}

	for _, i := range r.rand.Perm(len(servers)) {
		m := servers[i](q, r.address)
		if m == nil || m.Rcode == dns.RcodeServerFailure {
			continue
		}

		c.scope = netip.PrefixFrom(client, 0)
		for _, o := range m.IsEdns0().Option {
			if subnet, ok := o.(*dns.EDNS0_SUBNET); ok {
				c.scope = netip.PrefixFrom(client, min(24, int(subnet.SourceScope)))
			}
		}

		first, key := append(m.Answer, m.Ns...)[0], simCacheKey{name, typ}
		c.until = now.Add(time.Duration(first.Header().Ttl) * time.Second)
		if alias, ok := first.(*dns.CNAME); ok {
			c.target, key.typ = alias.Target, dns.TypeCNAME
		} else {
			c.addresses = simAddresses(m)
		}

		if r.cache == nil {
			r.cache = map[simCacheKey][]simCached{}
		}

		r.cache[key] = append(r.cache[key], c)
		return c, true
	}

	return c, false
}

// simAddresses lists the addresses in a response's answer.
func simAddresses(m *dns.Msg) (list []netip.Addr) {
	for _, rr := range m.Answer {
		switch rr := rr.(type) {
		case *dns.A:
			list = append(list, netip.AddrFrom4([4]byte(rr.A.To4())))
		case *dns.AAAA:
			list = append(list, netip.AddrFrom16([16]byte(rr.AAAA)))
		}
	}
	return list
}
