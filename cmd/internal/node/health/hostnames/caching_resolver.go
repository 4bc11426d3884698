package hostnames

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/miekg/dns"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/cmd/internal/host/resolver"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// The limits for resolving endpoints' hostnames. They apply whether or not lookups succeed.
const (
	lookupInterval  = 200 * time.Millisecond
	maxLookups      = 16 // the most lookups that run at once, or start in one lookupInterval
	minRefresh      = 5 * time.Second
	retryInterval   = 10 * time.Second // after a failure
	keepFailingFor  = 30 * time.Second // after failing for this long, the last answer is withdrawn
	idleTimeout     = time.Minute      // a name is dropped if no node has asked for it for this long
	firstLookupWait = 2500 * time.Millisecond
	lookupTimeout   = 5 * time.Second
	ttlHistory      = 4 // the largest TTL of this many answers is used, as resolvers count TTLs down
)

// Resolver keeps hostnames resolved for as long as nodes ask for them, refreshing each when its TTL expires.
type Resolver struct {
	Query    func(ctx context.Context, name string, typ uint16) (*dns.Msg, error)
	Failures prometheus.Counter // also counts the node's other queries to resolvers and parents

	mu      sync.Mutex
	names   map[dnszone.Name]*cacheEntry
	running int
}

// cacheEntry is the cache entry of one hostname.
type cacheEntry struct {
	result       health.Lookup
	ready        chan struct{} // closed after the first answer or failure
	ttls         []uint32      // of the latest answers
	lastAsked    time.Time     // when a node last asked for the name
	due          time.Time
	failingSince time.Time // start of the current run of failures, or zero
	busy         bool
}

// NewResolver returns a resolver that queries the given servers, or the system's if there are none.
func NewResolver(resolvers []string) *Resolver {
	failures := prometheus.NewCounter(prometheus.CounterOpts{
		Name: "meridian_lookup_failures_total", Help: "Queries for host names, delegations and DNSSEC records that got no usable response.",
	})

	forwarder := resolver.New(resolvers)
	return &Resolver{Failures: failures, names: map[dnszone.Name]*cacheEntry{}, Query: func(ctx context.Context, name string, typ uint16) (*dns.Msg, error) {
		m, err := forwarder.Query(ctx, name, typ)
		if err != nil {
			failures.Inc()
		}
		return m, err
	}}
}

// Run resolves names until ctx is done.
func (r *Resolver) Run(ctx context.Context) error {
	var all sync.WaitGroup
	defer all.Wait()
	return timing.Every(ctx, lookupInterval, func() {
		for _, n := range r.takeDue(time.Now()) {
			all.Go(func() { r.refresh(ctx, n) })
		}
	})
}

// takeDue marks the names that are due as busy and returns them, longest waiting first. It also drops names that no
// node asks for.
func (r *Resolver) takeDue(now time.Time) (names []dnszone.Name) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for n, v := range r.names {
		switch {
		case v.busy:
		case now.Sub(v.lastAsked) > idleTimeout:
			delete(r.names, n)
		case !v.due.After(now):
			names = append(names, n)
		}
	}

	slices.SortFunc(names, func(a, b dnszone.Name) int { return r.names[a].due.Compare(r.names[b].due) })
	names = names[:min(len(names), maxLookups-r.running)]
	for _, n := range names {
		r.names[n].busy = true
		r.running++
	}
	return names
}

// refresh resolves both address families of a name and stores the result.
func (r *Resolver) refresh(ctx context.Context, n dnszone.Name) {
	limited, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()

	var of [2]health.Lookup
	var errs [2]error
	var both sync.WaitGroup
	for i, typ := range []uint16{dns.TypeA, dns.TypeAAAA} {
		both.Go(func() { of[i], errs[i] = lookupFamily(limited, r.Query, n, typ) })
	}

	both.Wait()

	r.mu.Lock()
	defer r.mu.Unlock()

	r.running--
	if ctx.Err() == nil {
		r.names[n].store(of, errs, time.Now())
	}
}

// maxAliases is more CNAMEs than a resolver follows. It bounds the size of a result.
const maxAliases = 32

// lookupFamily resolves a name's addresses of one family.
func lookupFamily(ctx context.Context, req func(context.Context, string, uint16) (*dns.Msg, error), n dnszone.Name, typ uint16) (v health.Lookup, err error) {
	m, err := req(ctx, n.FQDN(), typ)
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
		case *dns.CNAME:
			if alias, err := dnszone.ParseName(rr.Hdr.Name); err == nil && len(v.Aliases) < maxAliases {
				v.Aliases = append(v.Aliases, alias)
			}
		}

		a, ok := netip.AddrFromSlice(ip)
		a = a.Unmap()
		if !ok || a.Is4() != (typ == dns.TypeA) || a.IsUnspecified() || a.IsMulticast() {
			continue // blocking resolvers return 0.0.0.0
		}

		v.Addresses = append(v.Addresses, a)
		if owner, err := dnszone.ParseName(rr.Header().Name); err == nil {
			v.Owner = owner
		}
	}

	slices.SortFunc(v.Addresses, netip.Addr.Compare)
	v.Addresses = slices.Compact(v.Addresses)
	v.Addresses = v.Addresses[:min(len(v.Addresses), policy.MaxResolvedAddresses)]
	return v, nil
}

// store stores the results of the A and AAAA lookups. If one of them failed, that family keeps its addresses.
func (e *cacheEntry) store(of [2]health.Lookup, errs [2]error, now time.Time) {
	e.busy = false
	next := health.Lookup{TTL: policy.MaxResolvedTTL}
	for i, o := range of {
		if errs[i] != nil {
			for _, a := range e.result.Addresses {
				if a.Is4() == (i == 0) {
					o.Addresses = append(o.Addresses, a)
				}
			}
		}

		next.Addresses = append(next.Addresses, o.Addresses...)
		if len(o.Addresses) > 0 && errs[i] == nil {
			next.TTL = min(next.TTL, o.TTL)
			next.Owner = o.Owner
			next.Aliases = append(next.Aliases, o.Aliases...)
		}
	}

	if next.Owner == "" { // neither lookup returned an address
		err := errs[0]
		if err == nil {
			err = errs[1]
		}
		if err == nil {
			err = errors.New("the hostname has neither A nor AAAA records")
		}
		if e.failingSince.IsZero() {
			e.failingSince = now
		}

		e.due = now.Add(retryInterval)
		if len(e.result.Addresses) == 0 || now.Sub(e.failingSince) >= keepFailingFor {
			e.result = health.Lookup{Error: health.TruncateError(strings.ReplaceAll(err.Error(), "\n", "; "))}
		}
	} else {
		e.failingSince = time.Time{}
		e.due = now.Add(max(minRefresh, time.Duration(next.TTL+1)*time.Second))
		e.ttls = append(e.ttls, next.TTL)
		e.ttls = e.ttls[max(0, len(e.ttls)-ttlHistory):]
		next.TTL = slices.Max(e.ttls)
		e.result = next
	}

	select {
	case <-e.ready:
	default:
		close(e.ready)
	}
}

// Results returns the current results for names, and keeps them resolved. It waits for the first result of a new name
// as long as ctx allows.
func (r *Resolver) Results(ctx context.Context, names []dnszone.Name) []health.Lookup {
	results := make([]health.Lookup, len(names))
	now := time.Now()
	wait := make([]<-chan struct{}, len(names))

	r.mu.Lock()
	for i, n := range names {
		v := r.names[n]
		if v == nil {
			if len(r.names) >= 2*policy.MaxResolutions {
				continue
			}
			v = &cacheEntry{ready: make(chan struct{})}
			r.names[n] = v
		}
		v.lastAsked, wait[i] = now, v.ready
	}
	r.mu.Unlock()

	for i, known := range wait {
		if known == nil {
			continue
		}

		select {
		case <-known:
		case <-ctx.Done():
		}

		r.mu.Lock()
		if v := r.names[names[i]]; v != nil {
			results[i] = v.result
		}
		r.mu.Unlock()
	}

	return results
}

// CallResolve asks a node or an agent to resolve names.
var CallResolve = peer.Call[[]dnszone.Name, []health.Lookup]{Name: "resolve"}

// HandleResolve serves [CallResolve].
func (r *Resolver) HandleResolve(ctx context.Context, _ string, names []dnszone.Name) ([]health.Lookup, error) {
	ctx, cancel := context.WithTimeout(ctx, firstLookupWait)
	defer cancel()
	return r.Results(ctx, names), nil
}
