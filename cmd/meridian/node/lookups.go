package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/miekg/dns"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
)

// How a vantage resolves the host names that are answered by their addresses. The rates hold whether lookups succeed or not.
const (
	lookupEvery    = 200 * time.Millisecond
	maxLookups     = 16 // that run at once, and that begin in one lookupEvery
	minLookup      = 5 * time.Second
	lookAgain      = 10 * time.Second // after a failure
	standFor       = 30 * time.Second // of failures, until a vantage does not speak for its last answer any more
	forgetLookup   = time.Minute      // after no node has asked for it
	firstLookup    = 2500 * time.Millisecond
	lookupWithin   = 5 * time.Second
	resolverPeriod = 4 // answers of which the longest TTL counts: resolvers count it down
)

// lookups resolves host names for as long as nodes ask for them, each when its TTL ends.
type lookups struct {
	ask      func(ctx context.Context, name string, typ uint16) (*dns.Msg, error)
	failures prometheus.Counter // also of the node's other queries to resolvers and parents

	mu      sync.Mutex
	names   map[policy.Name]*lookup
	running int
}

// lookup is what a vantage knows of one name.
type lookup struct {
	said   health.Lookup
	known  chan struct{} // closed when there was a first answer, or failure
	ttls   []uint32      // of the last answers
	wanted time.Time     // when a node asked last
	due    time.Time
	failed time.Time // since when there was no answer; zero: there was
	busy   bool
}

func newLookups(resolvers []string) *lookups {
	failures := prometheus.NewCounter(prometheus.CounterOpts{
		Name: "meridian_lookup_failures_total", Help: "Queries for host names, delegations and DNSSEC records that got no usable response.",
	})
	d := delegator{system: resolvers, failed: failures.Inc}
	return &lookups{failures: failures, names: map[policy.Name]*lookup{}, ask: func(ctx context.Context, name string, typ uint16) (*dns.Msg, error) {
		via := d.system
		if len(via) == 0 {
			via = systemResolvers()
		}
		return d.ask(ctx, via, false, true, name, typ)
	}}
}

// systemResolvers are those that the system is configured with now, HOST:PORT.
func systemResolvers() (list []string) {
	if c, err := dns.ClientConfigFromFile("/etc/resolv.conf"); err == nil {
		for _, s := range c.Servers {
			list = append(list, net.JoinHostPort(s, c.Port))
		}
	}
	return list
}

// proberResolver makes probes look up host names where this node's configuration says, one resolver after the other;
// nil without any stands for the system's.
func proberResolver(resolvers []string) *net.Resolver {
	if len(resolvers) == 0 {
		return nil
	}
	var turn atomic.Uint32
	return &net.Resolver{PreferGo: true, Dial: func(ctx context.Context, network, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, network, resolvers[int(turn.Add(1)-1)%len(resolvers)])
	}}
}

// Run resolves until ctx ends.
func (l *lookups) Run(ctx context.Context) error {
	var all sync.WaitGroup
	defer all.Wait()
	return every(ctx, lookupEvery, func() {
		for _, n := range l.begin(time.Now()) {
			all.Go(func() { l.look(ctx, n) })
		}
	})
}

// begin takes the names whose time has come, those that wait longest first, and forgets those that nobody wants.
func (l *lookups) begin(now time.Time) (names []policy.Name) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for n, v := range l.names {
		switch {
		case v.busy:
		case now.Sub(v.wanted) > forgetLookup:
			delete(l.names, n)
		case !v.due.After(now):
			names = append(names, n)
		}
	}
	slices.SortFunc(names, func(a, b policy.Name) int { return l.names[a].due.Compare(l.names[b].due) })
	names = names[:min(len(names), maxLookups-l.running)]
	for _, n := range names {
		l.names[n].busy = true
		l.running++
	}
	return names
}

func (l *lookups) look(ctx context.Context, n policy.Name) {
	limited, cancel := context.WithTimeout(ctx, lookupWithin)
	defer cancel()
	var of [2]health.Lookup
	var errs [2]error
	var both sync.WaitGroup
	for i, typ := range []uint16{dns.TypeA, dns.TypeAAAA} {
		both.Go(func() { of[i], errs[i] = lookOne(limited, l.ask, n, typ) })
	}
	both.Wait()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.running--
	if ctx.Err() == nil {
		l.names[n].take(of, errs, time.Now())
	}
}

// lookOne asks for the addresses of one family.
func lookOne(ctx context.Context, ask func(context.Context, string, uint16) (*dns.Msg, error), n policy.Name, typ uint16) (v health.Lookup, err error) {
	m, err := ask(ctx, n.FQDN(), typ)
	if err != nil {
		return v, fmt.Errorf("no resolver answers (%w)", err)
	}
	if m.Rcode != dns.RcodeSuccess {
		return v, errors.New(dns.RcodeToString[m.Rcode])
	}
	v.TTL = policy.MaxResolvedTTL
	for _, rr := range m.Answer {
		v.TTL = min(v.TTL, rr.Header().Ttl)
		var ip net.IP
		switch rr := rr.(type) {
		case *dns.A:
			ip = rr.A
		case *dns.AAAA:
			ip = rr.AAAA
		}
		a, ok := netip.AddrFromSlice(ip)
		if a = a.Unmap(); !ok || a.Is4() != (typ == dns.TypeA) || a.IsUnspecified() || a.IsMulticast() {
			continue // a resolver that blocks names says 0.0.0.0
		}
		v.Addresses = append(v.Addresses, a)
		if owner, err := policy.ParseName(rr.Header().Name); err == nil {
			v.Owner = owner
		}
	}
	slices.SortFunc(v.Addresses, netip.Addr.Compare)
	v.Addresses = slices.Compact(v.Addresses)
	v.Addresses = v.Addresses[:min(len(v.Addresses), policy.MaxResolved)]
	return v, nil
}

// take notes what a lookup has brought for both families. Where one of them fails, its addresses stay.
func (v *lookup) take(of [2]health.Lookup, errs [2]error, now time.Time) {
	v.busy = false
	next := health.Lookup{TTL: policy.MaxResolvedTTL}
	for i, o := range of {
		if errs[i] != nil {
			for _, a := range v.said.Addresses {
				if a.Is4() == (i == 0) {
					o.Addresses = append(o.Addresses, a)
				}
			}
		}
		if next.Addresses = append(next.Addresses, o.Addresses...); len(o.Addresses) > 0 && errs[i] == nil {
			next.TTL, next.Owner = min(next.TTL, o.TTL), o.Owner
		}
	}
	if next.Owner == "" { // neither has brought any
		err := errs[0]
		if err == nil {
			err = errs[1]
		}
		if err == nil {
			err = errors.New("it has neither A nor AAAA records")
		}
		if v.failed.IsZero() {
			v.failed = now
		}
		if v.due = now.Add(lookAgain); len(v.said.Addresses) == 0 || now.Sub(v.failed) >= standFor {
			v.said = health.Lookup{Error: health.Clip(strings.ReplaceAll(err.Error(), "\n", "; "))}
		}
	} else {
		v.failed, v.due = time.Time{}, now.Add(max(minLookup, time.Duration(next.TTL+1)*time.Second))
		v.ttls = append(v.ttls, next.TTL)
		v.ttls = v.ttls[max(0, len(v.ttls)-resolverPeriod):]
		next.TTL = slices.Max(v.ttls)
		v.said = next
	}
	select {
	case <-v.known:
	default:
		close(v.known)
	}
}

// tell says what is known of names, and goes on resolving them. One that is new is waited for, as long as ctx allows.
func (l *lookups) tell(ctx context.Context, names []policy.Name) []health.Lookup {
	said := make([]health.Lookup, len(names))
	now := time.Now()
	wait := make([]<-chan struct{}, len(names))
	l.mu.Lock()
	for i, n := range names {
		v := l.names[n]
		if v == nil {
			if len(l.names) >= 2*policy.MaxResolutions {
				continue
			}
			v = &lookup{known: make(chan struct{})}
			l.names[n] = v
		}
		v.wanted, wait[i] = now, v.known
	}
	l.mu.Unlock()
	for i, known := range wait {
		if known == nil {
			continue
		}
		select {
		case <-known:
		case <-ctx.Done():
		}
		l.mu.Lock()
		if v := l.names[names[i]]; v != nil {
			said[i] = v.said
		}
		l.mu.Unlock()
	}
	return said
}

// asked answers another node.
func (l *lookups) asked(ctx context.Context, body []byte) ([]byte, error) {
	var names []policy.Name
	if err := json.Unmarshal(body, &names); err != nil {
		return nil, policy.Errorf(policy.Invalid, "cannot read the request: %v", err)
	}
	ctx, cancel := context.WithTimeout(ctx, firstLookup)
	defer cancel()
	return json.Marshal(l.tell(ctx, names))
}
