package window

import (
	"context"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/host/dnsclient"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/serving/publish"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

// The limits for probing the nodes' answers.
const (
	maxAnswerWatches  = 8 // concurrent watches, each of which queries every node
	maxKeptWatches    = 200
	fastQueryInterval = 50 * time.Millisecond // between queries to a node, at first
	slowQueryInterval = time.Second
	fastFor           = 3 * time.Second
	watchAfterWindow  = 2 * time.Second        // how long a watch outlasts the TTL window
	maxWatchDuration  = 15 * time.Minute       // for one watch
	drillPoll         = 250 * time.Millisecond // between checks for drills that silence nodes
	answerTimeout     = time.Second
)

// answerProber queries every node's DNS as a client would, while an endpoint leaves the answers or a drill silences a
// nameserver. Reports use the results to show a failover as clients saw it.
type answerProber struct {
	node   string
	state  func() *policy.State
	clock  timing.ClusterClock
	onDone func(l *answerWatch) // called when a watch ends; only tests set it

	todo chan *answerWatch

	mu   sync.Mutex
	busy int
	list []*answerWatch // the latest watches, oldest first
}

// answerWatch holds the answers observed for one departure or drill.
type answerWatch struct {
	policy.AnswerObservation // describes the decision; Node and the counts are not set
	before                   *snapshot.Snapshot
	names                    []string // the addresses and hostnames by which answers may name the endpoint
	until                    time.Time

	mu     sync.Mutex
	byNode map[string]*policy.AnswerObservation // by node
}

// NewAnswerProber returns a prober for the node with the given label.
func NewAnswerProber(node string, state func() *policy.State, clock timing.ClusterClock) *answerProber {
	return &answerProber{node: node, state: state, clock: clock, todo: make(chan *answerWatch, maxAnswerWatches)}
}

// watchDepartures starts one watch for each decision behind the departures, on one of its services and endpoints. It
// does not block.
func (p *answerProber) watchDepartures(l publish.Swap, gone []Departure) {
	seen := map[string]bool{}
	for _, e := range gone {
		if o := l.Old.State.Services.Ref(e.service); o != nil && o.Spec.Inside != nil {
			continue // this node's queries reach only one side, which need not be the one that the endpoint leaves
		}

		if key := e.cause + " " + e.by; e.cause != policy.DepartureIsland && !seen[key] {
			seen[key] = true
			names := p.state().ObservableNames(e.endpoint)[1:] // skip the endpoint's ID, which no answer contains
			if len(names) == 0 {                               // the endpoint was deleted
				continue
			}
			p.enqueue(&answerWatch{
				Service: e.service, Endpoint: e.endpoint, Cause: e.cause, By: e.by, Decided: e.decided,
				before: l.Old, names: names, until: e.until.Add(watchAfterWindow),
			})
		}
	}
}

// watchDrills starts a watch for each drill that silences nodes.
func (p *answerProber) watchDrills() {
	s := p.state()
	for _, r := range s.Drills.All {
		by := "drill/" + r.ID
		if len(r.Silent) == 0 || r.Ended() || p.isWatching(by) {
			continue
		}
		for id := range s.Services.All { // any service shows whether a node answers
			p.enqueue(&answerWatch{Service: id, By: by, until: p.clock.Wall(r.ExpiresAt)})
			break
		}
	}
}

// isWatching reports whether there is a watch for the given cause.
func (p *answerProber) isWatching(by string) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.ContainsFunc(p.list, func(l *answerWatch) bool { return l.By == by })
}

// enqueue queues a watch, unless too many are running.
func (p *answerProber) enqueue(l *answerWatch) {
	l.Observer, l.byNode = p.node, map[string]*policy.AnswerObservation{}

	p.mu.Lock()
	defer p.mu.Unlock()

	if p.busy == maxAnswerWatches {
		return
	}

	p.busy++
	p.list = append(p.list, l)
	if len(p.list) > maxKeptWatches {
		p.list = p.list[1:]
	}
	p.todo <- l // never blocks: the channel has space for every running watch
}

// Run runs the queued watches until ctx is done.
func (p *answerProber) Run(ctx context.Context) error {
	var all sync.WaitGroup
	defer all.Wait()

	all.Go(func() { _ = timing.Every(ctx, drillPoll, p.watchDrills) })
	for {
		select {
		case <-ctx.Done():
			return nil
		case l := <-p.todo:
			all.Go(func() {
				p.runWatch(ctx, l)
				p.mu.Lock()
				p.busy--
				p.mu.Unlock()
			})
		}
	}
}

// runWatch queries the nodes repeatedly until the watch ends. Of the edges, it queries only those that a drill silences.
func (p *answerProber) runWatch(ctx context.Context, l *answerWatch) {
	ctx, cancel := context.WithTimeout(ctx, maxWatchDuration)
	defer cancel()

	client := l.client()
	l.before = nil // release the snapshot, which is large
	began := time.Now()
	var all sync.WaitGroup
	s := p.state()
	for _, m := range find.Nameservers(s, "") {
		addr := dnsclient.AddressOf(m)
		if m.Node == p.node {
			addr = dnsclient.LocalAddress(m)
		}
		if addr == "" || (m.Edge && !s.Silenced(m.Node, p.clock.Now(s))) {
			continue
		}

		all.Go(func() {
			for ctx.Err() == nil && time.Now().Before(l.until) && p.stillNeeded(l) {
				l.queryNode(ctx, m.Node, addr, client)
				pause := slowQueryInterval
				if time.Since(began) < fastFor {
					pause = fastQueryInterval
				}
				select {
				case <-ctx.Done():
				case <-time.After(pause):
				}
			}
		})
	}

	all.Wait()
	if p.onDone != nil {
		p.onDone(l)
	}
}

// stillNeeded reports whether a watch is still needed. That of a drill ends when no node is silenced.
func (p *answerProber) stillNeeded(l *answerWatch) bool {
	id, ok := strings.CutPrefix(l.By, "drill/")
	if !ok {
		return true
	}
	r, ok := p.state().Drills.Get(id)
	return ok && !r.Ended() && len(r.Silent) > 0
}

// client returns a client, and its address family, that used to get the departed endpoint. With the zero Client,
// queries carry no client subnet.
func (w *answerWatch) client() (c snapshot.Client) {
	if w.before != nil {
		c, _ = w.before.ClientOf(w.Service, w.Endpoint)
	}
	return c
}

// queryNode sends one query to a node and records the result.
func (w *answerWatch) queryNode(ctx context.Context, node, addr string, client snapshot.Client) {
	ctx, cancel := context.WithTimeout(ctx, answerTimeout)
	defer cancel()

	kind := dns.TypeA
	if client.Kind == policy.IPv6 {
		kind = dns.TypeAAAA
	}

	q := new(dns.Msg).SetQuestion(dns.Fqdn(w.Service), kind)
	q.RecursionDesired, q.Authoritative = false, true // AA keeps the query out of the census
	q.SetEdns0(1232, false)
	if client.Address.IsValid() {
		q.IsEdns0().Option = append(q.IsEdns0().Option, &dns.EDNS0_SUBNET{Code: dns.EDNS0SUBNET, Family: 1, SourceNetmask: 24, Address: net.IP(client.Address.AsSlice()).Mask(net.CIDRMask(24, 32))})
	}

	r, _, err := new(dns.Client).ExchangeContext(ctx, q, addr)
	if err != nil && ctx.Err() == context.Canceled { // this node is stopping
		return
	}

	at := time.Now()

	w.mu.Lock()
	defer w.mu.Unlock()

	v := w.byNode[node]
	if v == nil {
		v = &policy.AnswerObservation{}
		w.byNode[node] = v
	}

	v.Asked++
	if err != nil || r.Rcode != dns.RcodeSuccess {
		return
	}

	v.Answered++
	if slices.ContainsFunc(r.Answer, w.namesEndpoint) {
		v.Named, v.Without = at, time.Time{}
	} else if v.Without.IsZero() {
		v.Without = at
	}
}

// namesEndpoint reports whether a record names the departed endpoint.
func (w *answerWatch) namesEndpoint(rr dns.RR) bool {
	name := ""
	switch v := rr.(type) {
	case *dns.A:
		name = v.A.String()
	case *dns.AAAA:
		name = v.AAAA.String()
	case *dns.CNAME:
		name = v.Target
	}

	return slices.ContainsFunc(w.names, func(n string) bool {
		return strings.EqualFold(strings.TrimSuffix(n, "."), strings.TrimSuffix(name, "."))
	})
}

// results returns the observations for a peer, with ages in place of times because clocks differ.
func (p *answerProber) results() []observedReply {
	p.mu.Lock()
	count := slices.Clone(p.list)
	p.mu.Unlock()

	now := time.Now()
	age := func(at time.Time) *time.Duration {
		if at.IsZero() {
			return nil
		}
		d := now.Sub(at)
		return &d
	}

	var list []observedReply
	for _, l := range count {
		l.mu.Lock()
		for node, v := range l.byNode {
			t := observedReply{AnswerObservation: l.AnswerObservation, NamedAgo: age(v.Named), WithoutAgo: age(v.Without)}
			t.Node = node
			t.Asked = v.Asked
			t.Answered = v.Answered
			list = append(list, t)
		}
		l.mu.Unlock()
	}

	return list
}

// observedReply is one node's observed answers as sent to a peer.
type observedReply struct {
	policy.AnswerObservation
	NamedAgo   *time.Duration `json:"namedAgo,omitempty"`
	WithoutAgo *time.Duration `json:"withoutAgo,omitempty"`
}

// atTime converts the ages to times, given when the message arrived.
func (r observedReply) atTime(now time.Time) policy.AnswerObservation {
	v := r.AnswerObservation
	v.Named, v.Without = time.Time{}, time.Time{}
	if r.NamedAgo != nil {
		v.Named = now.Add(-*r.NamedAgo)
	}
	if r.WithoutAgo != nil {
		v.Without = now.Add(-*r.WithoutAgo)
	}
	return v
}
