package traffic

import (
	"cmp"
	"context"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/views/querystats"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

const (
	collectInterval = 200 * time.Millisecond
	sampleRetention = 10 * time.Minute // how long samples are kept after sampling ends
	maxAnswers      = 8
	sketchSlots     = 100
)

// querySampler collects a sample of this node's queries on request, and forgets it ten minutes after sampling ends. It
// stores only a client's network, never its full address.
type querySampler struct {
	set     func(every int)
	samples func(func(dnsserver.Sample)) uint64
	country func(netip.Addr) string
	node    string

	mu      sync.Mutex
	every   int
	until   time.Time
	sampled uint64
	dropped uint64
	items   []querystats.SampledQuery // oldest first
	top     [3]topSketch              // names, countries, answers
}

// configure starts a new sample, or stops sampling if r.Every is 0.
func (qs *querySampler) configure(r querystats.SampleRequest, now time.Time) {
	qs.mu.Lock()
	defer qs.mu.Unlock()
	qs.set(r.Every)
	qs.every = r.Every
	if r.Every == 0 {
		qs.until = now
		return
	}

	qs.until = now.Add(time.Duration(r.For))
	qs.sampled = 0
	qs.dropped = 0
	qs.items = nil
	qs.top = [3]topSketch{}
}

// Run collects samples from the DNS server until ctx is done.
func (qs *querySampler) Run(ctx context.Context) error {
	return timing.Every(ctx, collectInterval, func() { qs.collect(time.Now()) })
}

// collect collects the pending samples, stops sampling when its time is up, and drops old results.
func (qs *querySampler) collect(now time.Time) {
	qs.mu.Lock()
	defer qs.mu.Unlock()

	if qs.every == 0 {
		if len(qs.items) > 0 && now.Sub(qs.until) > sampleRetention {
			qs.items, qs.top = nil, [3]topSketch{}
		}
		return
	}

	qs.dropped = qs.samples(func(s dnsserver.Sample) {
		if q, ok := decodeSample(s, qs.country); ok {
			q.Node = qs.node
			qs.add(q)
		}
	})

	if !now.Before(qs.until) {
		qs.every = 0
		qs.set(0)
	}
}

// add stores a query and counts it in the top lists. The caller must hold the lock.
func (qs *querySampler) add(q querystats.SampledQuery) {
	qs.sampled++
	qs.items = append(qs.items, q)
	if len(qs.items) >= 2*querystats.MaxSampledQueries {
		qs.items = append(qs.items[:0:0], qs.items[querystats.MaxSampledQueries:]...)
	}

	qs.top[0].add(q.Name)
	if q.Country != "" {
		qs.top[1].add(q.Country)
	}
	if len(q.Answers) > 0 {
		qs.top[2].add(strings.Join(q.Answers, ", "))
	}
}

// decodeSample decodes a sampled query and its response. ok is false if it is not a valid query.
func decodeSample(s dnsserver.Sample, country func(netip.Addr) string) (q querystats.SampledQuery, ok bool) {
	var query, reply dns.Msg
	if query.Unpack(s.Query) != nil || len(query.Question) != 1 {
		return q, false
	}

	_ = reply.Unpack(s.Response) // a truncated response still yields its beginning
	client := s.Client
	subnet := func(m *dns.Msg) *dns.EDNS0_SUBNET {
		if o := m.IsEdns0(); o != nil {
			for _, e := range o.Option {
				if e, ok := e.(*dns.EDNS0_SUBNET); ok {
					return e
				}
			}
		}
		return nil
	}
	if e := subnet(&query); e != nil && e.SourceNetmask > 0 {
		if a, ok := netip.AddrFromSlice(e.Address); ok {
			client = a.Unmap()
		}
	}

	name := query.Question[0]
	q = querystats.SampledQuery{
		At: s.At, Name: strings.ToLower(strings.TrimSuffix(name.Name, ".")), Type: dns.Type(name.Qtype).String(), Client: querystats.SampledClient(client),
		Country: country(client), Rcode: dns.RcodeToString[reply.Rcode], Answers: []string{},
	}
	q.Name = cmp.Or(q.Name, ".")

	if e := subnet(&reply); e != nil {
		q.Scope = int(e.SourceScope)
	}

	for _, rr := range reply.Answer[:min(len(reply.Answer), maxAnswers)] {
		q.Answers = append(q.Answers, strings.TrimPrefix(rr.String(), rr.Header().String()))
	}
	return q, true
}

// result returns up to limit sampled queries, newest first, and the top lists. Times are given as ages.
func (qs *querySampler) result(limit int, now time.Time) querystats.QuerySample {
	qs.mu.Lock()
	defer qs.mu.Unlock()

	out := querystats.QuerySample{Every: qs.every, Sampled: qs.sampled, Dropped: qs.dropped, Items: []querystats.SampledQuery{}}
	if qs.every > 0 {
		out.ToGo = units.Duration(qs.until.Sub(now))
	}

	last := qs.items[max(0, len(qs.items)-min(limit, querystats.MaxSampledQueries)):]
	out.Items = append(out.Items, last...)
	slices.Reverse(out.Items)
	if len(out.Items) > 0 {
		out.Ago = units.Duration(now.Sub(out.Items[0].At))
	}

	out.Names = qs.top[0].list()
	out.Countries = qs.top[1].list()
	out.Answers = qs.top[2].list()
	return out
}

// topSketch finds the most frequent keys with 100 counters (Metwally, Agrawal and El Abbadi 2005: Space-Saving).
type topSketch struct{ counters map[string]*querystats.Tally }

// add counts key. If the sketch is full, a new key replaces the rarest one and inherits its count as the possible
// error.
func (s *topSketch) add(key string) {
	if s.counters == nil {
		s.counters = make(map[string]*querystats.Tally, sketchSlots)
	}

	c := s.counters[key]
	if c == nil {
		c = &querystats.Tally{Key: key}
		if len(s.counters) >= sketchSlots {
			least := (*querystats.Tally)(nil)
			for _, x := range s.counters {
				if least == nil || x.Count < least.Count || (x.Count == least.Count && x.Key < least.Key) {
					least = x
				}
			}
			delete(s.counters, least.Key)
			c.Count, c.Over = least.Count, least.Count
		}
		s.counters[key] = c
	}
	c.Count++
}

// list returns sorted copies of the sketch's tallies.
func (s *topSketch) list() []querystats.Tally {
	list := make([]querystats.Tally, 0, len(s.counters))
	for _, c := range s.counters {
		list = append(list, *c)
	}
	return sortTallies(list)
}

// sortTallies sorts list by descending count, and returns it.
func sortTallies(list []querystats.Tally) []querystats.Tally {
	slices.SortFunc(list, func(a, b querystats.Tally) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), strings.Compare(a.Key, b.Key))
	})
	return list
}

// queriesRequest asks a node for its sample.
type queriesRequest struct {
	Limit int `json:"limit"`
}

// Sample turns query sampling on or off on every node, waiting at most a second, and returns the resulting status.
func (svc *Queries) Sample(ctx context.Context, r querystats.SampleRequest) querystats.QuerySample {
	svc.Log.Info("query sampling changed", "oneOf", r.Every, "for", time.Duration(r.For))
	return svc.gatherSamples(ctx, callSample, r, func() querystats.QuerySample { return svc.configureLocal(r) }, 0)
}

// Queries returns the latest sampled queries of all nodes, newest first. It waits at most a second.
func (svc *Queries) Queries(ctx context.Context, limit int) querystats.QuerySample {
	return svc.gatherSamples(ctx, callQueries, queriesRequest{limit}, func() querystats.QuerySample { return svc.Sampler.result(limit, time.Now()) }, limit)
}

// configureLocal turns sampling on or off on this node, and returns its status.
func (svc *Queries) configureLocal(r querystats.SampleRequest) querystats.QuerySample {
	svc.Sampler.configure(r, time.Now())
	return svc.Sampler.result(0, time.Now())
}

// gatherSamples makes a sampling call to every node, and merges the replies.
func (svc *Queries) gatherSamples[In any](ctx context.Context, call peer.Call[In, querystats.QuerySample], req In, local func() querystats.QuerySample, limit int) querystats.QuerySample {
	replies := rpc.Broadcast(ctx, svc.Peers, find.Nameservers(svc.State(), ""), time.Second, call, req, func(context.Context) (querystats.QuerySample, error) { return local(), nil })
	out := querystats.QuerySample{Items: []querystats.SampledQuery{}, Missing: []string{}}
	for _, r := range replies {
		if r.Err != nil {
			out.Missing = append(out.Missing, r.Node)
			continue
		}
		mergeSample(&out, r.Value, r.ReceivedAt)
	}

	slices.SortStableFunc(out.Items, func(a, b querystats.SampledQuery) int { return b.At.Compare(a.At) })
	out.Items = out.Items[:min(len(out.Items), limit)]
	for _, list := range []*[]querystats.Tally{&out.Names, &out.Countries, &out.Answers} {
		*list = sortTallies(*list)
		*list = append([]querystats.Tally{}, (*list)[:min(len(*list), querystats.MaxTallies)]...)
	}
	return out
}

// mergeSample merges one node's sample into out, converting its times to this node's clock.
func mergeSample(out *querystats.QuerySample, reply querystats.QuerySample, now time.Time) {
	out.Sampled, out.Dropped = out.Sampled+reply.Sampled, out.Dropped+reply.Dropped
	if reply.Every > 0 {
		out.Every = reply.Every
		out.Until = timing.Later(out.Until, now.Add(time.Duration(reply.ToGo)).Round(0).UTC())
	}

	for i := range reply.Items {
		q := reply.Items[i]
		q.At = now.Add(-time.Duration(reply.Ago)).Add(q.At.Sub(reply.Items[0].At)).Round(0).UTC()
		out.Items = append(out.Items, q)
	}

	for _, pair := range []struct {
		to   *[]querystats.Tally
		from []querystats.Tally
	}{{&out.Names, reply.Names}, {&out.Countries, reply.Countries}, {&out.Answers, reply.Answers}} {
		for _, t := range pair.from {
			if i := slices.IndexFunc(*pair.to, func(x querystats.Tally) bool { return x.Key == t.Key }); i >= 0 {
				(*pair.to)[i].Count += t.Count
				(*pair.to)[i].Over += t.Over
			} else {
				*pair.to = append(*pair.to, t)
			}
		}
	}
}

// countryOf returns the country in which this node locates an address, or "".
func (svc *Queries) countryOf(a netip.Addr) string {
	if snap := svc.Snapshot(); snap != nil {
		return snap.Locate(a).Country
	}
	return ""
}
