package node

import (
	"cmp"
	"context"
	"encoding/json"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/raftstore/peer"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy"
)

const (
	drainEvery  = 200 * time.Millisecond
	sampleKept  = 10 * time.Minute // how long samples are kept after sampling ends
	maxAnswers  = 8
	sketchSlots = 100
)

// tap collects a sample of this node's queries on request, and forgets it ten minutes after sampling ends. It stores
// only a client's network, never its full address.
type tap struct {
	set     func(every int)
	samples func(func(dnsserver.Sample)) uint64
	country func(netip.Addr) string
	node    string

	mu      sync.Mutex
	every   int
	until   time.Time
	sampled uint64
	dropped uint64
	items   []policy.SampledQuery // oldest first
	top     [3]sketch             // names, countries, answers
}

// turn starts a new sample, or stops sampling if r.Every is 0.
func (t *tap) turn(r policy.SampleRequest, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.set(r.Every)
	if t.every = r.Every; r.Every == 0 {
		t.until = now
		return
	}
	t.until, t.sampled, t.dropped, t.items, t.top = now.Add(time.Duration(r.For)), 0, 0, nil, [3]sketch{}
}

// Run collects samples from the DNS server until ctx is done.
func (t *tap) Run(ctx context.Context) error {
	return every(ctx, drainEvery, func() { t.step(time.Now()) })
}

// step collects the pending samples, stops sampling when its time is up, and drops old results.
func (t *tap) step(now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.every == 0 {
		if len(t.items) > 0 && now.Sub(t.until) > sampleKept {
			t.items, t.top = nil, [3]sketch{}
		}
		return
	}
	t.dropped = t.samples(func(s dnsserver.Sample) {
		if q, ok := readSample(s, t.country); ok {
			q.Node = t.node
			t.take(q)
		}
	})
	if !now.Before(t.until) {
		t.every = 0
		t.set(0)
	}
}

// take stores a query and counts it in the top lists. The caller must hold the lock.
func (t *tap) take(q policy.SampledQuery) {
	t.sampled++
	if t.items = append(t.items, q); len(t.items) >= 2*policy.MaxSampled {
		t.items = append(t.items[:0:0], t.items[policy.MaxSampled:]...)
	}
	t.top[0].add(q.Name)
	if q.Country != "" {
		t.top[1].add(q.Country)
	}
	if len(q.Answers) > 0 {
		t.top[2].add(strings.Join(q.Answers, ", "))
	}
}

// readSample decodes a sampled query and its response. ok is false if it is not a valid query.
func readSample(s dnsserver.Sample, country func(netip.Addr) string) (q policy.SampledQuery, ok bool) {
	var asked, told dns.Msg
	if asked.Unpack(s.Query) != nil || len(asked.Question) != 1 {
		return q, false
	}
	_ = told.Unpack(s.Response) // a truncated response still yields its beginning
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
	if e := subnet(&asked); e != nil && e.SourceNetmask > 0 {
		if a, ok := netip.AddrFromSlice(e.Address); ok {
			client = a.Unmap()
		}
	}
	name := asked.Question[0]
	q = policy.SampledQuery{
		At: s.At, Name: strings.ToLower(strings.TrimSuffix(name.Name, ".")), Type: dns.Type(name.Qtype).String(), Client: policy.SampledClient(client),
		Country: country(client), Rcode: dns.RcodeToString[told.Rcode], Answers: []string{},
	}
	q.Name = cmp.Or(q.Name, ".")
	if e := subnet(&told); e != nil {
		q.Scope = int(e.SourceScope)
	}
	for _, rr := range told.Answer[:min(len(told.Answer), maxAnswers)] {
		q.Answers = append(q.Answers, strings.TrimPrefix(rr.String(), rr.Header().String()))
	}
	return q, true
}

// tell returns up to limit sampled queries, newest first, and the top lists. Times are given as ages.
func (t *tap) tell(limit int, now time.Time) policy.QuerySample {
	t.mu.Lock()
	defer t.mu.Unlock()
	out := policy.QuerySample{Every: t.every, Sampled: t.sampled, Dropped: t.dropped, Items: []policy.SampledQuery{}}
	if t.every > 0 {
		out.ToGo = policy.Duration(t.until.Sub(now))
	}
	last := t.items[max(0, len(t.items)-min(limit, policy.MaxSampled)):]
	out.Items = append(out.Items, last...)
	slices.Reverse(out.Items)
	if len(out.Items) > 0 {
		out.Ago = policy.Duration(now.Sub(out.Items[0].At))
	}
	out.Names, out.Countries, out.Answers = t.top[0].list(), t.top[1].list(), t.top[2].list()
	return out
}

// sketch finds the most frequent keys with 100 counters (Metwally, Agrawal and El Abbadi 2005: Space-Saving).
type sketch struct{ of map[string]*policy.Tally }

func (s *sketch) add(key string) {
	if s.of == nil {
		s.of = make(map[string]*policy.Tally, sketchSlots)
	}
	c := s.of[key]
	if c == nil {
		c = &policy.Tally{Key: key}
		if len(s.of) >= sketchSlots {
			least := (*policy.Tally)(nil)
			for _, x := range s.of {
				if least == nil || x.Count < least.Count || x.Count == least.Count && x.Key < least.Key {
					least = x
				}
			}
			delete(s.of, least.Key)
			c.Count, c.Over = least.Count, least.Count
		}
		s.of[key] = c
	}
	c.Count++
}

func (s *sketch) list() []policy.Tally {
	list := make([]policy.Tally, 0, len(s.of))
	for _, c := range s.of {
		list = append(list, *c)
	}
	return topOf(list)
}

// topOf sorts list by descending count, and returns it.
func topOf(list []policy.Tally) []policy.Tally {
	slices.SortFunc(list, func(a, b policy.Tally) int {
		return cmp.Or(cmp.Compare(b.Count, a.Count), strings.Compare(a.Key, b.Key))
	})
	return list
}

// queriesRequest asks a node for its sample.
type queriesRequest struct {
	Limit int `json:"limit"`
}

// Sample turns query sampling on or off on every node, waiting at most a second, and returns the resulting status.
func (n *trafficService) Sample(ctx context.Context, r policy.SampleRequest) policy.QuerySample {
	n.log.Info("query sampling changed", "oneOf", r.Every, "for", time.Duration(r.For))
	return n.askQueries(ctx, "sample", r, func() policy.QuerySample { return n.sampleHere(r) }, 0)
}

// Queries returns the latest sampled queries of all nodes, newest first. It waits at most a second.
func (n *trafficService) Queries(ctx context.Context, limit int) policy.QuerySample {
	return n.askQueries(ctx, "queries", queriesRequest{limit}, func() policy.QuerySample { return n.tap.tell(limit, time.Now()) }, limit)
}

// sampleHere turns sampling on or off on this node, and returns its status.
func (n *trafficService) sampleHere(r policy.SampleRequest) policy.QuerySample {
	n.tap.turn(r, time.Now())
	return n.tap.tell(0, time.Now())
}

// askQueries makes a sampling call to every node, and merges the replies.
func (n *trafficService) askQueries(ctx context.Context, call string, ask any, here func() policy.QuerySample, limit int) policy.QuerySample {
	replies := askAll(ctx, n.peers, nodesOf(n.state(), ""), time.Second, call, ask, func(context.Context) (policy.QuerySample, error) { return here(), nil })
	out := policy.QuerySample{Items: []policy.SampledQuery{}, Missing: []string{}}
	for _, r := range replies {
		if r.err != nil {
			out.Missing = append(out.Missing, r.Node)
			continue
		}
		joinQueries(&out, r.said, r.got)
	}
	slices.SortStableFunc(out.Items, func(a, b policy.SampledQuery) int { return b.At.Compare(a.At) })
	out.Items = out.Items[:min(len(out.Items), limit)]
	for _, list := range []*[]policy.Tally{&out.Names, &out.Countries, &out.Answers} {
		*list = topOf(*list)
		*list = append([]policy.Tally{}, (*list)[:min(len(*list), policy.MaxTop)]...)
	}
	return out
}

// joinQueries merges one node's sample into out, converting its times to this node's clock.
func joinQueries(out *policy.QuerySample, told policy.QuerySample, now time.Time) {
	out.Sampled, out.Dropped = out.Sampled+told.Sampled, out.Dropped+told.Dropped
	if told.Every > 0 {
		out.Every = told.Every
		out.Until = later(out.Until, now.Add(time.Duration(told.ToGo)).Round(0).UTC())
	}
	for i := range told.Items {
		q := told.Items[i]
		q.At = now.Add(-time.Duration(told.Ago)).Add(q.At.Sub(told.Items[0].At)).Round(0).UTC()
		out.Items = append(out.Items, q)
	}
	for _, pair := range []struct {
		to   *[]policy.Tally
		from []policy.Tally
	}{{&out.Names, told.Names}, {&out.Countries, told.Countries}, {&out.Answers, told.Answers}} {
		for _, t := range pair.from {
			if i := slices.IndexFunc(*pair.to, func(x policy.Tally) bool { return x.Key == t.Key }); i >= 0 {
				(*pair.to)[i].Count += t.Count
				(*pair.to)[i].Over += t.Over
			} else {
				*pair.to = append(*pair.to, t)
			}
		}
	}
}

// answerQueries registers the calls by which other nodes read query rates and control query sampling.
func (n *trafficService) answerQueries(port *peer.Port) {
	port.Handle("stats", func(context.Context, string, []byte) ([]byte, error) { return json.Marshal(n.tellStats()) })
	port.Handle("sample", func(_ context.Context, _ string, body []byte) ([]byte, error) {
		var r policy.SampleRequest
		if err := json.Unmarshal(body, &r); err != nil || r.Every < 0 || r.For > policy.MaxSampling {
			return nil, policy.Errorf(policy.Invalid, "cannot read the request: %v", err)
		}
		return json.Marshal(n.sampleHere(r))
	})
	port.Handle("queries", func(_ context.Context, _ string, body []byte) ([]byte, error) {
		var r queriesRequest
		if err := json.Unmarshal(body, &r); err != nil || r.Limit < 0 {
			return nil, policy.Errorf(policy.Invalid, "cannot read the request: %v", err)
		}
		return json.Marshal(n.tap.tell(r.Limit, time.Now()))
	})
}

// countryOf returns the country in which this node locates an address, or "".
func (n *trafficService) countryOf(a netip.Addr) string {
	if snap := n.snapshot(); snap != nil {
		return snap.Where(a).Country
	}
	return ""
}
