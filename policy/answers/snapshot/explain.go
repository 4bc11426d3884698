package snapshot

import (
	"cmp"
	"fmt"
	"net/netip"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// ExplainQuery asks what a client would be answered, and why.
type ExplainQuery struct {
	Name   dnszone.Name
	Type   uint16
	Client netip.Prefix // a whole address, or an EDNS Client Subnet prefix
	// Told is true if Client comes from a resolver's EDNS Client Subnet option, which is implied if it is not a single
	// address. Resolver is that resolver's address, and may be invalid. It replaces a private subnet that the
	// configuration does not name.
	Told     bool
	Resolver netip.Addr
	// Source, if valid, is the address that the query comes from, which selects the inside of a service. The default is
	// Resolver if Client is a subnet, and Client if it is an address. Somebody is outside.
	Source netip.Addr
	// Somebody, if set, replaces Client with an arbitrary client in a country or an autonomous system.
	Somebody feed.LatencySubject
	// City narrows Somebody, which must be its country, to one city.
	City *geo.City
	// Assume lists hypothetical conditions for this query. "down:TARGET" and "up:TARGET" are verdicts, so an endpoint
	// without a monitor is never down. "drain:TARGET", "force-up:TARGET", "force-down:TARGET" and "share:TARGET=20" are
	// controls that take precedence over all others. "failing:TARGET=50" is a failure rate in percent.
	// TARGET is written as in a control ("region/us-east").
	Assume []string
}

// query returns the equivalent Query for Decide, without a service or kind.
func (q *ExplainQuery) query() *Query {
	return &Query{Client: q.Client.Addr(), Bits: q.Client.Bits(), Told: q.Told || !q.Client.IsSingleIP(), Resolver: q.Resolver}
}

// Explanation is the answer to an ExplainQuery.
type Explanation struct {
	Name   dnszone.Name `json:"name"`
	Type   string       `json:"type"`
	Client string       `json:"client"`
	// Result is "answer", "nodata", "static" (records of the zone, not steered),
	// "servfail" (unconfirmed: refuse), "nxdomain" or "refused" (no zone here holds the name).
	Result       string           `json:"result"`
	Zone         dnszone.Name     `json:"zone,omitempty"`
	Owner        dnszone.Name     `json:"-"` // Name, or the wildcard, delegation or DNAME that answers for it
	Service      string           `json:"service,omitempty"`
	Side         string           `json:"side,omitempty"` // "inside" or "outside", if the service has an inside
	Place        *ExplainedPlace  `json:"place,omitempty"`
	Distribution []Share          `json:"distribution"`
	TTL          uint32           `json:"ttl"`
	Scope        uint8            `json:"scope"`
	Tier         string           `json:"tier,omitempty"`
	Sticky       string           `json:"sticky,omitempty"` // the endpoint that a sticky client has
	Branches     []steer.Step     `json:"branches,omitempty"`
	Distances    []BranchDistance `json:"distances,omitempty"`
	Endpoints    []EndpointStatus `json:"endpoints,omitempty"`
	Reasons      []string         `json:"reasons"`
	Assumed      []string         `json:"assumed,omitempty"`
	Index        uint64           `json:"index"`
	Position     policy.Position  `json:"position"`

	routine []string // those of Reasons that a newcomer does not need
}

// ExplainedPlace is the client's presumed location and the source of that information.
type ExplainedPlace struct {
	Country     string  `json:"country,omitempty"`
	Continent   string  `json:"continent,omitempty"`
	City        string  `json:"city,omitempty"`
	Subdivision string  `json:"subdivision,omitempty"`
	ASN         uint32  `json:"asn,omitempty"`
	Lat         float64 `json:"lat"`
	Lon         float64 `json:"lon"`
	Located     bool    `json:"located"`
	Source      string  `json:"source"`
}

// Share is one answer of a distribution.
type Share struct {
	Answers     []string `json:"answers"`
	Probability float64  `json:"probability"`
	Endpoint    string   `json:"endpoint,omitempty"` // the first of Endpoints
	Region      string   `json:"region,omitempty"`   // the first of Regions
	Endpoints   []string `json:"endpoints,omitempty"`
	Regions     []string `json:"regions,omitempty"`
}

// BranchDistance is the distance or latency from the client to one child of a nearest or latency branch.
type BranchDistance struct {
	Branch string  `json:"branch"`
	Km     float64 `json:"km"`               // great-circle distance
	Ms     float64 `json:"ms,omitempty"`     // for latency: the measured round-trip time, if any
	Biased float64 `json:"biased"`           // the value ranked by, in km or ms, with the branch's bias applied
	Source string  `json:"source,omitempty"` // for latency: where Ms comes from, or why distance is used
	// Samples and Networks count the beacons behind Ms, and the client networks that sent them.
	Samples  int `json:"samples,omitempty"`
	Networks int `json:"networks,omitempty"`
}

// EndpointStatus describes an endpoint's health and controls as the decision used them.
type EndpointStatus struct {
	Endpoint string          `json:"endpoint"`
	Region   string          `json:"region,omitempty"`
	Measured policy.Status   `json:"measured"`
	Status   policy.Status   `json:"status"`         // the effective status
	Role     string          `json:"role,omitempty"` // of a database server
	Drained  string          `json:"drained,omitempty"`
	Forced   string          `json:"forced,omitempty"` // the control that forces Status
	Share    *int            `json:"share,omitempty"`  // percentage of its usual clients that it keeps; nil for all
	Shared   string          `json:"shared,omitempty"` // the control that sets Share
	Why      string          `json:"why,omitempty"`
	Quorum   string          `json:"quorum,omitempty"` // "3/3": how many of the assigned vantages agreed
	Ballots  []policy.Ballot `json:"ballots,omitempty"`
	Since    *units.Duration `json:"for,omitempty"` // age of the verdict, on the state clock

	Addresses []string `json:"addresses,omitempty"` // or its hostname
	Cause     string   `json:"cause,omitempty"`     // the error that led to a verdict of down

	server, pool string // names, for Text
}

// Explain answers an ExplainQuery. It runs the same evaluation as Compile, with a trace.
func (s *Snapshot) Explain(q ExplainQuery) (*Explanation, error) {
	x := &Explanation{
		Name: q.Name, Type: zonefile.TypeString(q.Type), Client: q.Client.String(), Assumed: q.Assume, Distribution: []Share{},
		Index: s.State.Index, Position: s.Position,
	}
	switch {
	case q.City != nil:
		x.Client = "city/" + q.City.ID()
	case q.Somebody != (feed.LatencySubject{}):
		x.Client = q.Somebody.String()
	case q.Client.IsSingleIP():
		x.Client = q.Client.Addr().String()
	}

	static := s.State.ZoneFor(q.Name)
	if static == nil {
		x.Result = "refused"
		x.Reasons = []string{fmt.Sprintf("%s is not in any hosted zone, so the response is REFUSED", q.Name)}
		return x, nil
	}

	z := s.zones[static.Name.Key()]
	x.Zone = z.Name
	owner, at, hidden := dnszone.Lookup(z.Owners, z.Name, q.Name)
	x.Owner = at

	if hidden {
		x.Result = "static"
		x.Reasons = append(x.Reasons, fmt.Sprintf("%s is at or below the delegation or DNAME at %s, which takes precedence", q.Name, at))
		return x, nil
	}

	if owner == nil {
		x.Result, x.TTL = "nxdomain", z.NegativeTTL
		x.Reasons = []string{fmt.Sprintf("zone %s has no %s and no wildcard for it", z.Name, q.Name)}
		return x, nil
	}

	if at != q.Name {
		x.Reasons = append(x.Reasons, fmt.Sprintf("%s is answered by the wildcard %s", q.Name, at))
	}
	if owner.Service == 0 {
		s.explainStatic(x, z, owner, q.Type)
		return x, nil
	}

	svc := x.explainSide(s.Services.At(owner.Service-1), &q)
	kind, ok := svc.Kind(q.Type)
	if !ok {
		s.explainStatic(x, z, owner, q.Type)
		if x.Result == "nodata" {
			x.Service, x.TTL = svc.ID, min(svc.TTL, z.NegativeTTL)
			x.Reasons = append(x.Reasons, fmt.Sprintf("service %s has no server with %s records: NODATA, never an error", svc.ID, x.Type))
		}
		return x, nil
	}

	x.Service, x.TTL = svc.ID, svc.TTL
	tree := s.fullTree(svc)
	if len(q.Assume) > 0 || len(s.domains) > 0 { // the snapshot's own pools have only brief reasons
		var err error
		if tree, err = s.treeAssuming(svc, q.Assume); err != nil {
			return nil, err
		}
	}

	s.explainSteered(x, svc, tree, kind, q)
	return x, nil
}

// explainStatic fills in x for a query that the zone's own records answer.
func (s *Snapshot) explainStatic(x *Explanation, z *Zone, o *dnszone.Owner, typ uint16) {
	set := o.Find(typ)
	if set == nil {
		set = o.Find(dnszone.TypeCNAME)
	}

	if set == nil {
		x.Result, x.TTL = "nodata", z.NegativeTTL
		x.Reasons = append(x.Reasons, fmt.Sprintf("%s exists in zone %s but has no %s", x.Name, z.Name, x.Type))
		return
	}

	x.Result, x.TTL = "static", set.TTL
	share := Share{Probability: 1, Answers: []string{}}
	share.Answers = append(share.Answers, formatRData(set.Type, set.Data)...)
	x.Distribution = []Share{share}
	x.Reasons = append(x.Reasons, fmt.Sprintf("%d %s record(s) of zone %s, the same for every client", len(set.Data), zonefile.TypeString(set.Type), z.Name))
}

// formatRData returns the master file form of each record's data.
func formatRData(typ uint16, data [][]byte) []string {
	list := make([]string, len(data))
	for i, d := range data {
		text, err := zonefile.FormatRData(typ, d)
		if err != nil { // the data no longer passes validation
			text = fmt.Sprintf("unreadable: %v", err)
		}
		list[i] = text
	}
	return list
}

// explainSteered fills in x for a query that a service answers, by evaluating tree with a trace.
func (s *Snapshot) explainSteered(x *Explanation, svc *Service, tree *steer.Tree, k policy.AnswerKind, q ExplainQuery) {
	cl := s.explainClient(x, svc, q)
	for i, n := range tree.Ordered {
		s.explainOrder(x, svc, n, &svc.classifier.rankers[i], &cl)
	}

	tmp := &Service{TTL: svc.TTL, minTTL: svc.minTTL, spec: svc.spec}
	b := outcomeBuilder{svc: tmp, known: map[setKey]int32{}}
	class := s.explainBands(x, &b, svc, tree, k, &cl, q)
	r, o := class.result, class.whole

	x.Result, x.Tier = "answer", r.Text()
	if r.Tier >= steer.Nothing && len(o.sets) == 0 {
		x.Result = "nodata"
	}
	if r.Declined {
		x.Result = "servfail"
	}

	x.TTL = o.ttl
	for i, at := range o.sets {
		set := tmp.Sets[at]
		share := Share{Probability: o.probs[i], Endpoint: set.Endpoints[0], Endpoints: set.Endpoints, Region: set.Regions[0], Regions: set.Regions, Answers: formatRData(set.Type, set.Data)}
		if set.CNAME != "" {
			share.Answers = append(share.Answers, set.CNAME.FQDN())
		} else if set.Type != q.Type && q.Type != dnszone.TypeANY {
			x.Reasons = append(x.Reasons, fmt.Sprintf("%s is not a CNAME and has no %s: its clients get NODATA", strings.Join(set.Endpoints, ", "), x.Type))
		}
		x.TTL = min(x.TTL, set.TTL)
		x.Distribution = append(x.Distribution, share)
	}

	for _, p := range tree.Pools {
		for i := range p.Members {
			x.Endpoints = append(x.Endpoints, s.explainEndpoint(p, i, k))
		}
	}

	for _, id := range unnoticedFailures(tree, tmp.Sets) {
		x.Reasons = append(x.Reasons, id+" has no monitor, so it keeps its clients when it is down; give it one, or assume force-down:"+id)
	}

	x.addPoolReasons(tree, k)
	for _, kept := range tree.Kept[k] {
		switch {
		case kept.Acts && r.Tier == steer.LastResort:
			x.Reasons = append(x.Reasons, fmt.Sprintf("safety rule %s is in effect: %s", kept.Rule, kept.Text))
		case kept.Text != "":
			x.Reasons = append(x.Reasons, fmt.Sprintf("safety rule %s is not satisfied: %s", kept.Rule, kept.Text))
		}
	}

	x.addReasons(svc, r, o.ttl, cl.place)
	if r.Split {
		x.explainSplit(svc, tmp, &class.band, q)
	} else if q.Somebody.Country == "" && q.Somebody.ASN == 0 {
		x.addScopeReason(svc)
	}

	if svc.sticky != nil && len(r.Picks) > 0 && (len(o.sets) > 1 || r.Partial) && !r.Split {
		x.explainSticky(svc, tmp, &b, r, k, q)
	}
	s.explainFlattened(x, tree)
}

// explainSticky adds to x which answer this client of a sticky service keeps.
func (x *Explanation) explainSticky(svc, tmp *Service, b *outcomeBuilder, r steer.Result, k policy.AnswerKind, q ExplainQuery) {
	if q.Somebody != (feed.LatencySubject{}) {
		x.Reasons = append(x.Reasons, fmt.Sprintf("sticky: each /%d (IPv4) or /%d (IPv6) keeps one of these answers while it is available", svc.sticky.IPv4, svc.sticky.IPv6))
		return
	}

	src := svc.clientSource(q.query())
	if !src.addr.IsValid() {
		x.Reasons = append(x.Reasons, "sticky: the resolver's address decides which answer it gets")
		return
	}

	o := outcome{choices: b.choices(r.Shares, k), topLevel: len(r.Shares)}
	hash, length := stickyHash(svc.sticky, src.addr, src.bits)
	set := o.stickySet(hash)
	if set < 0 {
		x.Result = "nodata"
		x.Reasons = append(x.Reasons, fmt.Sprintf("sticky: the client's /%d stays in a pool without IPv6, so it gets NODATA", length))
		return
	}

	x.Sticky = strings.Join(tmp.Sets[set].Endpoints, ", ")
	x.Reasons = append(x.Reasons, fmt.Sprintf("sticky: the client's /%d stays on %s while it is available", length, x.Sticky))
}

// explainFlattened adds to x the addresses and lookup failures of endpoints that flatten a hostname.
func (s *Snapshot) explainFlattened(x *Explanation, tree *steer.Tree) {
	for _, p := range tree.Pools {
		o, ok := s.State.Pools.Get(p.Name)
		for i := range p.Members {
			if !ok || !o.Spec.Endpoints[i].Flattens() {
				continue
			}

			target := o.Spec.Endpoints[i].Hostname
			sets, err := s.State.Flatten(target)
			if err != nil {
				x.Reasons = append(x.Reasons, fmt.Sprintf("%s flattens %s and is skipped: %v", p.Members[i].ID, target, err.Error()))
				continue
			}

			for _, set := range sets {
				if len(set.Data) > 0 {
					x.Reasons = append(x.Reasons, fmt.Sprintf("%s flattens %s: %s, cacheable for %d s", p.Members[i].ID, target, strings.Join(formatRData(set.Type, set.Data), ", "), set.TTL))
				}
			}

			if r, _ := s.State.ResolutionOf(&o.Spec.Endpoints[i]); r.Failing != 0 {
				x.Reasons = append(x.Reasons, p.Members[i].ID+": "+r.Problem())
			}
		}
	}
}

// explainEndpoint describes the health of member i of a pool.
func (s *Snapshot) explainEndpoint(p *steer.Pool, i int, k policy.AnswerKind) EndpointStatus {
	m := &p.Members[i]
	st := EndpointStatus{Endpoint: m.ID, Region: m.Region, Measured: m.Measured, Status: m.Status, Role: m.Role, Drained: m.Drained, Forced: m.Forced, Why: m.Why}
	if m.Share != 100 {
		st.Share, st.Shared = &m.Share, m.Shared
	}
	if p.ServesInPanic(m, k) {
		st.Status, st.Why = policy.Up, p.Panic
	}

	if o, ok := s.State.Pools.Get(p.Name); ok && i < len(o.Spec.Endpoints) {
		st.server, st.pool = wording.ServerName(p.Name, &o.Spec.Endpoints[i]), p.Name
		st.Addresses = EndpointAddresses(&o.Spec.Endpoints[i])
		st.Why = cmp.Or(st.Why, someDead(s.AddressStatuses(&o.Spec, &o.Spec.Endpoints[i])))
		if v, ok := s.State.DecisiveVerdict(&o.Spec, &o.Spec.Endpoints[i], s.local.Down); ok {
			agreed := 0
			for _, b := range v.Ballots {
				if b.Absent == "" && b.Status == v.Status {
					agreed++
				}
			}

			st.Ballots = v.Ballots
			if _, signal := policy.SignalBallot(v.Ballots); len(v.Ballots) > 0 && !signal {
				st.Quorum = fmt.Sprintf("%d/%d", agreed, len(v.Ballots))
			}
			if v.Status == policy.Down {
				st.Cause = BallotError(v.Ballots)
			}
			if v.Since > 0 {
				age := units.Duration(max(0, s.State.Clock-v.Since))
				st.Since = &age
			}
		}
	}

	return st
}

func placeText(p *ExplainedPlace) string {
	var parts []string
	for _, s := range []string{cmp.Or(p.City, p.Subdivision), p.Country, p.Continent} {
		if s != "" {
			parts = append(parts, s)
		}
	}
	return fmt.Sprintf("%s (%.2f, %.2f)", strings.Join(parts, ", "), p.Lat, p.Lon)
}
