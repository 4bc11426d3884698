package node

import (
	"context"
	"net"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/snapshot"
)

// The limits for probing the nodes' answers.
const (
	maxLooking = 8 // concurrent watches, each of which queries every node
	keepLooks  = 200
	lookFast   = 50 * time.Millisecond // between queries to a node, at first
	lookSlow   = time.Second
	fastFor    = 3 * time.Second
	lookAfter  = 2 * time.Second        // how long a watch outlasts the TTL window
	longestAsk = 15 * time.Minute       // for one watch
	drillPoll  = 250 * time.Millisecond // between checks for drills that silence nodes
	dnsWithin  = time.Second
)

// onlooker queries every node's DNS as a client would, while an endpoint leaves the answers or a drill silences a
// nameserver. Reports use the results to show a failover as clients saw it.
type onlooker struct {
	node  string
	state func() *policy.State
	tell  func(l *looked) // called when a watch ends; only tests set it

	todo chan *looked

	mu   sync.Mutex
	busy int
	list []*looked // the latest watches, oldest first
}

// looked holds the answers observed for one departure or drill.
type looked struct {
	policy.Outlook // describes the decision; Node and the counts are not set
	before         *snapshot.Snapshot
	names          []string // the addresses and hostnames by which answers may name the endpoint
	until          time.Time

	mu  sync.Mutex
	saw map[string]*policy.Outlook // by node
}

// newOnlooker returns a prober for the node with the given label.
func newOnlooker(node string, state func() *policy.State) *onlooker {
	return &onlooker{node: node, state: state, todo: make(chan *looked, maxLooking)}
}

// leaves starts one watch for each decision behind the departures, on one of its services and endpoints. It does not
// block.
func (o *onlooker) leaves(l leaving, gone []departed) {
	seen := map[string]bool{}
	for _, e := range gone {
		if key := e.cause + " " + e.by; e.cause != policy.LeftIsland && !seen[key] {
			seen[key] = true
			names := o.state().NamesOf(e.endpoint)[1:] // skip the endpoint's ID, which no answer contains
			if len(names) == 0 {                       // the endpoint was deleted
				continue
			}
			o.begin(&looked{
				Outlook: policy.Outlook{Service: e.service, Endpoint: e.endpoint, Cause: e.cause, By: e.by, Decided: e.decided},
				before:  l.old, names: names, until: e.until.Add(lookAfter),
			})
		}
	}
}

// drills starts a watch for each drill that silences nodes.
func (o *onlooker) drills() {
	s := o.state()
	for _, r := range s.Drills.All {
		by := "drill/" + r.ID
		if len(r.Silent) == 0 || r.Over() || o.looking(by) {
			continue
		}
		for id := range s.Services.All { // any service shows whether a node answers
			o.begin(&looked{Outlook: policy.Outlook{Service: id, By: by}, until: time.Unix(0, r.ExpiresAt)})
			break
		}
	}
}

// looking reports whether there is a watch for the given cause.
func (o *onlooker) looking(by string) bool {
	o.mu.Lock()
	defer o.mu.Unlock()
	return slices.ContainsFunc(o.list, func(l *looked) bool { return l.By == by })
}

// begin queues a watch, unless too many are running.
func (o *onlooker) begin(l *looked) {
	l.Observer, l.saw = o.node, map[string]*policy.Outlook{}
	o.mu.Lock()
	defer o.mu.Unlock()
	if o.busy == maxLooking {
		return
	}
	o.busy++
	if o.list = append(o.list, l); len(o.list) > keepLooks {
		o.list = o.list[1:]
	}
	o.todo <- l // never blocks: the channel has space for every running watch
}

// Run runs the queued watches until ctx is done.
func (o *onlooker) Run(ctx context.Context) error {
	var all sync.WaitGroup
	defer all.Wait()
	all.Go(func() { _ = every(ctx, drillPoll, o.drills) })
	for {
		select {
		case <-ctx.Done():
			return nil
		case l := <-o.todo:
			all.Go(func() {
				o.look(ctx, l)
				o.mu.Lock()
				o.busy--
				o.mu.Unlock()
			})
		}
	}
}

// look queries every node repeatedly until the watch ends.
func (o *onlooker) look(ctx context.Context, l *looked) {
	ctx, cancel := context.WithTimeout(ctx, longestAsk)
	defer cancel()
	client := l.client()
	l.before = nil // release the snapshot, which is large
	began := time.Now()
	var all sync.WaitGroup
	for _, m := range nodesOf(o.state(), "") {
		addr := dnsAddress(m)
		if addr == "" {
			continue
		}
		all.Go(func() {
			for ctx.Err() == nil && time.Now().Before(l.until) && o.going(l) {
				l.ask(ctx, m.Node, addr, client)
				pause := lookSlow
				if time.Since(began) < fastFor {
					pause = lookFast
				}
				select {
				case <-ctx.Done():
				case <-time.After(pause):
				}
			}
		})
	}
	all.Wait()
	if o.tell != nil {
		o.tell(l)
	}
}

// going reports whether a watch is still needed. That of a drill ends when no node is silenced.
func (o *onlooker) going(l *looked) bool {
	id, ok := strings.CutPrefix(l.By, "drill/")
	if !ok {
		return true
	}
	r, ok := o.state().Drills.Get(id)
	return ok && !r.Over() && len(r.Silent) > 0
}

// client returns a client, and its address family, that used to get the departed endpoint. With the zero Client,
// queries carry no client subnet.
func (l *looked) client() (c snapshot.Client) {
	if l.before != nil {
		c, _ = l.before.ClientOf(l.Service, l.Endpoint)
	}
	return c
}

// ask sends one query to a node and records the result.
func (l *looked) ask(ctx context.Context, node, addr string, client snapshot.Client) {
	ctx, cancel := context.WithTimeout(ctx, dnsWithin)
	defer cancel()
	kind := dns.TypeA
	if client.Kind == policy.IPv6 {
		kind = dns.TypeAAAA
	}
	q := new(dns.Msg).SetQuestion(dns.Fqdn(l.Service), kind)
	q.RecursionDesired = false
	q.SetEdns0(1232, false)
	if client.Address.IsValid() {
		q.IsEdns0().Option = append(q.IsEdns0().Option, &dns.EDNS0_SUBNET{Code: dns.EDNS0SUBNET, Family: 1, SourceNetmask: 24, Address: net.IP(client.Address.AsSlice()).Mask(net.CIDRMask(24, 32))})
	}
	r, _, err := new(dns.Client).ExchangeContext(ctx, q, addr)
	if err != nil && ctx.Err() == context.Canceled { // this node is stopping
		return
	}
	at := time.Now()
	l.mu.Lock()
	defer l.mu.Unlock()
	v := l.saw[node]
	if v == nil {
		v = &policy.Outlook{}
		l.saw[node] = v
	}
	v.Asked++
	if err != nil || r.Rcode != dns.RcodeSuccess {
		return
	}
	v.Answered++
	if slices.ContainsFunc(r.Answer, l.named) {
		v.Named, v.Without = at, time.Time{}
	} else if v.Without.IsZero() {
		v.Without = at
	}
}

// named reports whether a record names the departed endpoint.
func (l *looked) named(rr dns.RR) bool {
	name := ""
	switch v := rr.(type) {
	case *dns.A:
		name = v.A.String()
	case *dns.AAAA:
		name = v.AAAA.String()
	case *dns.CNAME:
		name = v.Target
	}
	return slices.ContainsFunc(l.names, func(n string) bool {
		return strings.EqualFold(strings.TrimSuffix(n, "."), strings.TrimSuffix(name, "."))
	})
}

// dnsAddress returns the address at which to query a member's DNS, or "". For a wildcard listener it uses the host of
// the cluster address.
func dnsAddress(m policy.Member) string {
	for _, addr := range m.DNS {
		host, port, err := net.SplitHostPort(addr)
		if err != nil {
			continue
		}
		if ip, err := netip.ParseAddr(host); host == "" || err == nil && ip.IsUnspecified() {
			if host, _, err = net.SplitHostPort(m.Cluster); err != nil {
				continue
			}
		}
		return net.JoinHostPort(host, port)
	}
	return ""
}

// told returns the observations for a peer, with ages in place of times because clocks differ.
func (o *onlooker) told() []outlookTold {
	o.mu.Lock()
	looks := slices.Clone(o.list)
	o.mu.Unlock()
	now := time.Now()
	age := func(at time.Time) *time.Duration {
		if at.IsZero() {
			return nil
		}
		d := now.Sub(at)
		return &d
	}
	var list []outlookTold
	for _, l := range looks {
		l.mu.Lock()
		for node, v := range l.saw {
			t := outlookTold{Outlook: l.Outlook, NamedAgo: age(v.Named), WithoutAgo: age(v.Without)}
			t.Node, t.Asked, t.Answered = node, v.Asked, v.Answered
			list = append(list, t)
		}
		l.mu.Unlock()
	}
	return list
}

// outlookTold is one node's observed answers as sent to a peer.
type outlookTold struct {
	policy.Outlook
	NamedAgo   *time.Duration `json:"namedAgo,omitempty"`
	WithoutAgo *time.Duration `json:"withoutAgo,omitempty"`
}

// by converts the ages to times, given when the message arrived.
func (t outlookTold) by(now time.Time) policy.Outlook {
	v := t.Outlook
	v.Named, v.Without = time.Time{}, time.Time{}
	if t.NamedAgo != nil {
		v.Named = now.Add(-*t.NamedAgo)
	}
	if t.WithoutAgo != nil {
		v.Without = now.Add(-*t.WithoutAgo)
	}
	return v
}
