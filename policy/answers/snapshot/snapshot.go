// Package snapshot compiles a policy.State into the form that DNS queries need: zones with the steered names overlaid,
// and a precomputed distribution of answers for each service, client class and kind of answer. It also explains those
// answers, compares snapshots, and warns about the configuration.
//
// A Snapshot's answers never change, although some are evaluated only on first use. [Snapshot.Decide] is a pure
// function of the snapshot and the query. The package knows nothing of DNS packets, Raft or the clock. Start reading at
// snapshot.go, then compile.go and decide.go. DESIGN.md explains client classes, gradual moves, inside answers and
// previews.
package snapshot

import (
	"net/netip"
	"sync"
	"sync/atomic"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// Snapshot is a State compiled for queries.
type Snapshot struct {
	Position policy.Position
	State    *policy.State
	Services List[Service] // indexed by Owner.Service - 1

	zones  map[string]*Zone // by Name.Key
	geo    *geo.Table
	local  Local
	census *census // address counts for geo
	rtt    *latencies
	// domains maps each failure domain that counts as down, as a target, to the reason.
	domains      map[string]string
	briefDomains map[string]string // the same, as pools hold it; see briefReasons
	// The next compilation reuses these fields.
	pools             List[steer.Pool]
	regionLoads       *steer.RegionLoads
	index             *nameIndex
	moved             map[string]int32       // indexes of the services added, deleted or moved since index was built
	newPools          map[string]int32       // indexes of the pools added since then
	dependents        List[dependents]       // by pool index: the services that use it
	hasOwnControls    map[string]bool        // IDs of the services that have their own controls
	classifiers       map[string]*classifier // by classifierKey
	folded            bool                   // there are over MaxDivided classifiers, so they are folded
	sharesClassifiers bool                   // classifiers is the previous snapshot's map; clone it before writing

	// interned holds the first service compiled for each key, during compilation only. evaluatedByTree maps a service's
	// previous tree to its evaluated version, so that identically steered services are evaluated once.
	interned        map[serviceKey]*Service
	evaluatedByTree *sync.Map
}

// Zone is a zone with its steered names overlaid.
type Zone struct {
	Name        dnszone.Name
	Owners      *dnszone.OwnerTable // by Name.Key; Owner.Service is set on steered names
	Apex        *dnszone.Owner
	SOA         *dnszone.RRset
	NegativeTTL uint32            // TTL of the SOA in a negative answer (RFC 2308 section 3)
	Signing     *zonesign.Signing // nil unless Meridian signs the zone
	Presigned   bool              // it came from its primary with signatures, and is served with those
	Expired     bool              // its primaries have been unreachable for too long

	static         *dnszone.Zone
	overlaid       []overlay // the steered names overlaid on static
	overlaysEdited bool      // steered names have been edited since overlaid was set
	managed        bool      // its apex has a serial or keys that static lacks
	wildcards      wildcardState
}

// Effective returns an endpoint's effective status, ignoring drains. why gives the reason if verdicts alone do not
// explain it: a failure domain, the pool's panic mode, or island mode. ok is false if the snapshot has no such
// endpoint.
func (s *Snapshot) Effective(pool, endpoint string) (status policy.Status, why string, ok bool) {
	p := s.pool(pool)
	if p == nil {
		return 0, "", false
	}

	id := policy.EndpointID(pool, endpoint)
	for i := range p.Members {
		if m := &p.Members[i]; m.ID == id {
			why = s.fullReason(m.Why)
			if p.Panic != "" {
				why = p.Panic
			}
			return m.Status, why, true
		}
	}
	return 0, "", false
}

// Finish evaluates all pools and services that have not been used yet, and stops early if more returns false. Until it
// completes, the snapshot keeps parts of earlier snapshots in memory.
func (s *Snapshot) Finish(more func() bool) {
	if finishList(&s.pools, more) && finishList(&s.Services, more) {
		s.evaluatedByTree.Clear() // its keys are the previous snapshot's trees
	}
}

// Zone returns the zone whose apex has exactly this sort key, or nil. It does not allocate.
func (s *Snapshot) Zone(key []byte) *Zone { return s.zones[string(key)] }

// Service is a compiled service.
type Service struct {
	// Memo lets callers cache data derived from the answers. It lasts as long as the answers are unchanged.
	Memo      atomic.Value
	evaluated atomic.Pointer[Service] // if ready is false: the evaluated version, once it has been requested
	compiled
	noWarnings atomic.Bool // cached: the service has no warnings
}

// compiled is the compiled form of a service. Identically steered services differ only in ID and spec.
type compiled struct {
	// The fields that every query reads come first.
	TTL        uint32 // the maximum TTL
	minTTL     uint32
	inside     *Service // answers inside sources; nil if the service has no inside
	classifier *classifier
	sticky     *policy.Sticky // with defaults applied; nil if each query draws at random
	outcomes   *outcomeTable  // shared; must not be modified

	ID   string
	Sets []AnswerSet // the possible answers; Decision.Set is an index into them
	// Common is like Memo, but shared by all services that share Sets.
	Common *atomic.Value

	spec        *policy.Object[policy.Service]
	tree        *steer.Tree // bare (see steer.Tree.Bare), except during evaluation
	shares      []steer.ShareEffect
	ready       bool // Sets and outcomes have been evaluated
	usesLatency bool // the tree has a latency branch
	isInside    bool // this is the inside of a service
	aliases     bool // some endpoint is answered as a CNAME
}

// Kind returns the kind of answer that the service uses for queries of an RR type. That is the type's own kind if any
// endpoint has it. Otherwise, for ANY or if some endpoint is a CNAME (which answers every type), it is the first kind
// that the service has. ok is false if the service does not answer the type.
func (s *Service) Kind(typ uint16) (k policy.AnswerKind, ok bool) {
	if k, ok := policy.AnswerKindOf(typ); ok && s.tree.Serves[k] {
		return k, true
	}
	if typ != dnszone.TypeANY && !s.aliases {
		return 0, false
	}

	for k := range policy.AnswerKinds {
		if s.tree.Serves[k] {
			return k, true
		}
	}
	return 0, false
}

// Spec returns the service's configuration.
func (s *Service) Spec() *policy.Service { return &s.spec.Spec }

// AnswerSet is one of the answers a service may give: records of one type, or a CNAME.
type AnswerSet struct {
	Endpoints []string // "endpoint/web-us-east/a"
	Regions   []string // the endpoints' distinct regions
	Type      uint16
	TTL       uint32       // the service's TTL, or a flattened hostname's if that is lower
	Data      [][]byte     // RDATA, in a fixed order
	CNAME     dnszone.Name // if not "", the answer for every type
}

// Query holds the inputs of a decision other than the snapshot.
type Query struct {
	Service int32             // index into Snapshot.Services
	Kind    policy.AnswerKind // the result of Service.Kind for the query's type
	Client  netip.Addr        // the EDNS Client Subnet address if there is one, else the resolver's
	Bits    int               // how many bits of Client are known: ECS SOURCE, else 32 or 128
	// Told is true if Client comes from an EDNS Client Subnet option. Resolver is then the resolver's address, which
	// replaces a private subnet that the configuration does not name.
	Told     bool
	Resolver netip.Addr // the source of the packet, which alone selects the inside of a service
	Rand     uint64     // a uniformly random number that picks from the distribution
}

// Decision is the answer set chosen for a query, with its TTL and scope.
type Decision struct {
	Set   int32  // index into Service.Sets; -1 for no data; or Declined
	TTL   uint32 // seconds
	Scope uint8  // RFC 7871 scope in the family of Query.Client: the widest prefix with one class
}
