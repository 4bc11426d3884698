package edition

import (
	"bytes"
	"math"
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// An evaluator turns the services of one state into plain RRsets.
type evaluator struct {
	state      *policy.State
	domains    func() map[string]string
	controlled map[string]bool // the targets of controls
	pools      map[poolKey]*steer.Pool
	loads      steer.RegionLoads
}

// poolKey identifies a resolved pool in the evaluator's cache.
type poolKey struct {
	pool         string
	service      string // "" unless the service has controls of its own
	followHealth bool
}

func newEvaluator(s *policy.State) *evaluator {
	e := &evaluator{
		state: s, controlled: map[string]bool{}, pools: map[poolKey]*steer.Pool{},
		domains: sync.OnceValue(func() map[string]string { return health.DownDomains(s, nil) }),
	}
	for _, c := range s.Controls.Refs {
		e.controlled[c.Target] = true
	}
	return e
}

// flat returns the State.Flats entry for a name of svc in the given zone.
func (e *evaluator) flat(zone dnszone.Name, svc *policy.Service, followHealth bool) policy.TransferRRsets {
	sets := e.rrsets(svc, followHealth, false)
	if e.state.Feature >= feature.Secondaries {
		sets = e.loadable(svc, sets, followHealth, e.state.Signings.Has(zone.Key()))
	}
	if e.hidesIPv6(zone, svc) {
		sets = append(sets, dnszone.RRset{Type: dnszone.TypeAAAA})
	}
	return policy.TransferRRsets{Zone: zone, Sets: sets, Alone: e.state.AnyEndpoint(svc, (*policy.Endpoint).IsCNAME)}
}

// hidesIPv6 reports whether svc hides a primary's AAAA records from outside clients without having any for them.
func (e *evaluator) hidesIPv6(zone dnszone.Name, svc *policy.Service) bool {
	s, outside := e.state, svc.OutsideService()
	return s.Fetched.Has(zone.Key()) && s.Displaces(outside, policy.IPv6) && !s.Answers(outside, policy.IPv6)
}

// rrsets returns every record that an outside client without a location may get from svc. Unless followHealth is set,
// all endpoints count as available.
func (e *evaluator) rrsets(svc *policy.Service, followHealth, ignoreFences bool) (sets []dnszone.RRset) {
	serviceID := ""
	if id := svc.ID(); followHealth && e.controlled["service/"+id] {
		serviceID = id
	}

	tree, err := steer.NewTree(e.state, svc, func(name string) *steer.Pool { return e.pool(poolKey{name, serviceID, followHealth}) })
	if err != nil {
		return nil // validation keeps such services out of the state
	}

	tree.PerFamily = e.state.Feature < feature.Failover
	tree.LegacyIPv6 = e.state.Feature < feature.IPv6Answers
	class, ttl := unlocatedClass(tree, ignoreFences), uint32(svc.TTLRange(e.state.Feature).Max)
	var alias dnszone.Name
	for kind := range policy.AnswerKinds {
		if !tree.Serves[kind] && !(kind.IsAddress() && e.state.AnyEndpoint(svc.OutsideService(), (*policy.Endpoint).Flattens)) {
			continue
		}

		set := dnszone.RRset{Type: kind.Type()}
		for _, pick := range tree.Evaluate(kind, class, nil).Picks {
			if records := pick.Records(kind); records != nil {
				set.Data, set.TTL = append(set.Data, records.Data...), max(set.TTL, min(ttl, records.TTL))
			} else if alias == "" {
				alias = pick.Pool.Answers[pick.Member].CNAME
			}
		}

		slices.SortFunc(set.Data, bytes.Compare)
		set.Data = slices.CompactFunc(set.Data, bytes.Equal)
		sets = append(sets, set)
	}

	if alias != "" && !slices.ContainsFunc(sets, hasData) {
		return []dnszone.RRset{{Type: dnszone.TypeCNAME, TTL: ttl, Data: [][]byte{[]byte(alias)}}} // a CNAME cannot coexist with other records
	}
	return sets
}

// pool returns the resolved pool for key, or nil if there is no such pool. It ignores shares and ramps, which plain
// RRsets cannot express.
func (e *evaluator) pool(key poolKey) *steer.Pool {
	o := e.state.Pools.Ref(key.pool)
	if p := e.pools[key]; p != nil || o == nil {
		return p
	}

	answers := make([]steer.Answers, len(o.Spec.Endpoints))
	for i := range answers {
		answers[i] = Answers(e.state, &o.Spec.Endpoints[i])
	}

	inputs := steer.PoolInputs{Service: key.service, Loads: &e.loads}
	if key.followHealth {
		inputs.Domains = e.domains()
	}

	p := steer.NewPool(e.state, &o.Spec, answers, inputs)
	for i := range p.Members {
		m := &p.Members[i]
		if !key.followHealth {
			*m = e.asHealthy(m)
		}
		m.Share, m.Ramp = 100, 100
		if m.Failures.Impaired && m.Failures.Regained > 0 {
			m.Remarks = new(*m.Remarks)
			m.Failures = steer.Failures{}
		}
		if e.state.Feature < feature.Failover {
			m.Fallback = steer.NoFallback
		}
	}

	p.UpdatePanic()
	e.pools[key] = p
	return p
}

// asHealthy returns a copy of m that is up and not drained. A database primary keeps its role, because writes sent
// elsewhere are lost. Addresses that have never passed stay out.
func (e *evaluator) asHealthy(m *steer.Member) steer.Member {
	up := steer.Member{
		ID: m.ID, Region: m.Region, Weight: m.Weight, Has: m.Has, Alias: m.Alias,
		Measured: policy.Up, Status: policy.Up, Primary: m.Primary, Remarks: &steer.Remarks{Role: monitor.RoleReplica},
	}
	if m.Primary {
		up.Role = monitor.RolePrimary
	}
	if e.state.Feature >= feature.ProvenAddresses {
		up.LeaveOutAddressesLike(m)
	}
	return up
}

// unlocatedClass returns the class of clients without a location: a geo branch tries its default first, and all other
// children keep their configured order.
func unlocatedClass(tree *steer.Tree, ignoreFences bool) (class steer.Class) {
	for _, n := range tree.Ordered {
		mergeRoundedGroups(n)
		order, rest := []uint8{}, len(n.Children)
		if n.Default {
			rest--
			order = append(order, uint8(rest))
		}

		for i := 0; i < rest && (!n.Fence || ignoreFences); i++ {
			order = append(order, uint8(i))
		}
		class.Orders = append(class.Orders, order)
	}

	return class
}

// mergeRoundedGroups puts children whose places differ only by rounding in the same group. Processors round
// differently, and all nodes must agree.
func mergeRoundedGroups(n *steer.Node) {
	const degrees = 1e-9
	for i, child := range n.Children {
		for _, other := range n.Children[:i] {
			a, b := child.Place, other.Place
			near := math.Abs(a.Point.Lat-b.Point.Lat) < degrees && math.Abs(a.Point.Lon-b.Point.Lon) < degrees
			if near && a.Located && b.Located && a.Bias == b.Bias && (n.Kind != policy.BranchLatency || slices.Equal(child.Regions, other.Regions)) {
				child.Group = other.Group
				break
			}
		}
	}
}

// Answers returns the CNAME or the RRsets that an endpoint is answered with.
func Answers(s *policy.State, e *policy.Endpoint) steer.Answers {
	if e.IsCNAME() {
		return steer.Answers{CNAME: e.Hostname}
	}

	var a steer.Answers
	addresses := [2]dnszone.RRset{e.AddressSet(policy.IPv4), e.AddressSet(policy.IPv6)}
	if e.Flattens() {
		addresses, _ = s.Flatten(e.Hostname) // without addresses the endpoint is not a candidate; snapshot warnings give the reason
	}

	for _, set := range addresses {
		if len(set.Data) > 0 {
			a.Sets = append(a.Sets, set)
		}
	}

	records, _ := zonefile.Records(e) // validated on input; snapshot warnings report records that this version cannot parse
	a.Sets = append(a.Sets, records...)
	return a
}
