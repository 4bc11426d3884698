package policy

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/meridian-gtm/meridian/policy/acmecert"
	"github.com/meridian-gtm/meridian/policy/auditlog"
	"github.com/meridian-gtm/meridian/policy/cowtree"
	"github.com/meridian-gtm/meridian/policy/dnszone"
	"github.com/meridian-gtm/meridian/policy/feature"
	"github.com/meridian-gtm/meridian/policy/feed"
	"github.com/meridian-gtm/meridian/policy/internal/statehash"
	"github.com/meridian-gtm/meridian/policy/location"
	"github.com/meridian-gtm/meridian/policy/monitor"
	"github.com/meridian-gtm/meridian/policy/notification"
	"github.com/meridian-gtm/meridian/policy/secrets"
	"github.com/meridian-gtm/meridian/policy/tsigkey"
	"github.com/meridian-gtm/meridian/policy/zonesign"
)

// Header holds the scalar fields of State.
type Header struct {
	Epoch          uint64 `json:"epoch"`          // raised by quorum recovery
	Index          uint64 `json:"index"`          // Raft index of the last applied change
	Clock          int64  `json:"clock"`          // the state clock: nanoseconds stamped by the leader, monotonic and close to Unix time
	Feature        int    `json:"feature"`        // level in force
	NextID         uint32 `json:"nextID"`         // next numeric object ID
	Revision       uint64 `json:"revision"`       // counts the changes by operators; verdicts do not increase it
	ConfigRevision uint64 `json:"configRevision"` // the revision that last changed the configuration document

	AuditHead *auditlog.Head `json:"audit,omitempty"` // nil below feature.Review; never modified, only replaced
}

// Object is a configuration object with the revision that last changed it.
type Object[T any] struct {
	Rev  uint64 `json:"rev"`
	Spec T      `json:"spec"`
}

// StagedWrite is a large change that is being written to the log in chunks.
type StagedWrite struct {
	ID     string   `json:"id"`
	Chunks [][]byte `json:"chunks"`
	Size   int      `json:"size"`
	Clock  int64    `json:"clock"` // state clock of the last chunk
	Sum    uint64   `json:"sum"`   // running hash of the chunks
}

// Append returns s with one more chunk.
func (s StagedWrite) Append(chunk []byte, clock int64) StagedWrite {
	s.Chunks = append(slices.Clip(s.Chunks), chunk)
	s.Size += len(chunk)
	s.Clock = clock
	s.Sum = statehash.Mix(s.Sum + statehash.Bytes(s.ID, chunk))
	return s
}

// hashStaged returns a staged write's contribution to the state hash.
func hashStaged(key string, s StagedWrite) uint64 {
	return statehash.Bytes(key, fmt.Appendf(nil, "%d %d %d", s.Size, s.Clock, s.Sum))
}

// State is all replicated data at one log index. A published State must not be modified; see [State.Clone].
type State struct {
	Header
	Cluster Cluster

	IDs         *cowtree.Tree[uint32]        // stable numeric IDs by object ID ("region/us-east")
	Zones       *cowtree.Tree[*dnszone.Zone] // by Name.Key
	Regions     *cowtree.Tree[Object[Region]]
	Monitors    *cowtree.Tree[Object[monitor.Monitor]]
	Pools       *cowtree.Tree[Object[Pool]]
	Templates   *cowtree.Tree[Object[Template]]
	Services    *cowtree.Tree[Object[Service]] // by Service.ID; indexed by the Name.Key of each steered name
	SafetyRules *cowtree.Tree[Object[SafetyRule]]
	Places      *cowtree.Tree[Object[location.Override]] // by Override.ID
	Controls    *cowtree.Tree[Control]
	Verdicts    *cowtree.Tree[Verdict] // by check
	Members     *cowtree.Tree[Member]  // by Raft server ID
	Removed     *cowtree.Tree[int64]   // former members, which may never rejoin, by ID: the state clock of the removal, or RemovedByRecovery
	Tokens      *cowtree.Tree[Token]
	Secrets     *cowtree.Tree[secrets.Secret]
	Staged      *cowtree.Tree[StagedWrite]
	Requests    *cowtree.Tree[Outcome]                       // by request ID
	RequestLog  *cowtree.Tree[string]                        // request IDs by log index, oldest first
	Latencies   *cowtree.Tree[feed.Latency]                  // by feed.LatencySubject as text; empty below feature.Steering
	Loads       *cowtree.Tree[feed.Load]                     // by target; empty below feature.Steering
	Providers   *cowtree.Tree[Object[Provider]]              // empty below feature.Health
	Signals     *cowtree.Tree[Signal]                        // by name; empty below feature.Health
	Users       *cowtree.Tree[User]                          // by name; empty below feature.Review
	Sessions    *cowtree.Tree[Session]                       // by ID; empty below feature.Review
	Audit       *cowtree.Tree[auditlog.Record]               // by auditlog.Key; empty below feature.Review
	Receivers   *cowtree.Tree[Object[notification.Receiver]] // empty below feature.Review
	Notified    *cowtree.Tree[uint64]                        // by receiver: the log index up to which it was notified; empty below feature.Review
	Incidents   *cowtree.Tree[[]string]                      // by receiver: the objects with an open incident of their own; empty below feature.Restore
	ReviewRules *cowtree.Tree[Object[ReviewRule]]            // empty below feature.Review
	Drafts      *cowtree.Tree[Draft]                         // by ID; empty below feature.Review
	Switches    *cowtree.Tree[Switch]                        // by name; empty below feature.Drill
	Paces       *cowtree.Tree[int64]                         // by safety rule: state clock of the last change of a control that it covers; empty below feature.Drill
	DrillPlans  *cowtree.Tree[Object[DrillPlan]]             // empty below feature.Drill
	Drills      *cowtree.Tree[Drill]                         // by ID; empty below feature.Drill
	Schedules   *cowtree.Tree[int64]                         // by drill plan: the time up to which its schedule has been processed; empty below feature.Drill
	Reports     *cowtree.Tree[EvacuationReport]              // by ID; empty below feature.Drill
	Primaries   *cowtree.Tree[Primary]                       // by pool; empty below feature.Roles
	Resolutions *cowtree.Tree[Resolution]                    // by Name.Key; empty below feature.Roles
	Handovers   *cowtree.Tree[Handover]                      // by pool with a drained primary; empty below feature.Roles

	Weights *cowtree.Tree[ClientWeights] // by ClientWeights.Key; empty below feature.Forecasts

	// These are empty below feature.Zones.
	SecondaryZones *cowtree.Tree[Object[SecondaryZone]] // by SecondaryZone.ID
	Arrivals       *cowtree.Tree[PendingTransfer]       // by Name.Key
	Released       *cowtree.Tree[dnszone.Name]          // by Name.Key: the deleted catalog of a zone, which may take it back until it is edited

	Certificates *cowtree.Tree[acmecert.Certificate] // by ID; empty below feature.Zones
	Updates      *cowtree.Tree[UpdateAnswer]         // in order of expiry; empty below feature.Zones

	ZoneTransfers *cowtree.Tree[Object[ZoneTransfer]] // empty below feature.Zones
	Flats         *cowtree.Tree[TransferRRsets]       // by Name.Key of the steered name; empty below feature.Zones

	// DNSSEC, from feature.Zones.
	SigningPolicies *cowtree.Tree[Object[zonesign.Policy]] // by zone name
	Takeovers       *cowtree.Tree[zonesign.Signing]        // by Name.Key: signed secondary zones whose keys resolvers do not trust yet
	Lingering       *cowtree.Tree[int64]                   // by Name.Key: until when records that were removed, or had a higher TTL, may be cached

	// These are empty below feature.Zones, and keyed by Name.Key unless they say otherwise.
	Signings *cowtree.Tree[zonesign.Signing]
	TSIGKeys *cowtree.Tree[tsigkey.Key]
	Editions *cowtree.Tree[ZoneVersion]
	Fetched  *cowtree.Tree[SecondaryZoneState]

	Sheds *cowtree.Tree[Shedding] // by target; empty below feature.Shedding

	// These are empty below feature.Evidence.
	Sources     *cowtree.Tree[feed.Source]     // by ID: the access logs that have reported, and the loads that have expired
	Retractions *cowtree.Tree[feed.Retraction] // by target and revision

	// These are empty below feature.Endpoints.
	Registrants   *cowtree.Tree[string]       // by endpoint ID: the actor who registered an endpoint with removeAfter
	EmptiedDrains *cowtree.Tree[EmptiedDrain] // by control ID

	Registrations *cowtree.Tree[Registration] // by endpoint ID; empty below feature.Machines

	EntryPoints *cowtree.Tree[EntryPoint] // by HostEntry or ZoneEntry and the name; empty below feature.Bypasses

	// Unpruned holds the IDs of the receivers and safety rules that a command has made and no file has written. An ID
	// outlasts its object, which an undo may bring back. It is empty below feature.Unpruned.
	Unpruned *cowtree.Tree[bool]

	NameLosses *cowtree.Tree[NameLoss] // oldest first; empty below feature.KeepNames

	FailingReceivers *cowtree.Tree[string] // by receiver: why its last delivery failed; empty below feature.Receipts
	Undrains         *cowtree.Tree[int64]  // by target: the state clock at which a drain has just ended; empty below feature.Undrains

	FormerAddresses *cowtree.Tree[FormerAddress] // by HostOf; empty below feature.Nodes
	Stops           *cowtree.Tree[Stop]          // by member ID; empty below feature.Witnesses

	AuditKept *cowtree.Tree[auditlog.Record] // evicted from Audit; see auditlog.Keeper; empty below feature.KeptEntries

	FormerTokens *cowtree.Tree[FormerToken] // by ID; empty below feature.JobTokens
}

// RemovedByRecovery is the value in State.Removed for a node that was left out of a quorum recovery. It may rejoin under a new
// ID.
const RemovedByRecovery = 0

// NewState returns the empty state that precedes the first change.
func NewState() *State {
	s := &State{
		Zones: cowtree.New(func(key string, z *dnszone.Zone) uint64 {
			return statehash.Mix(statehash.Bytes(key) + z.Rev + statehash.Mix(z.Owners.Sum()+uint64(z.ID)))
		}),
		IDs: cowtree.New(hashID), Staged: cowtree.New(hashStaged), Latencies: cowtree.New(feed.HashLatency), Audit: cowtree.New(auditlog.StateHash), Arrivals: cowtree.New(hashArrival),

		Requests: newDecisionTree[Outcome](), Updates: newDecisionTree[UpdateAnswer](), Controls: newDecisionTree[Control](), Drafts: newDecisionTree[Draft](),
		Drills: newDecisionTree[Drill](), Handovers: newDecisionTree[Handover](), Fetched: newDecisionTree[SecondaryZoneState](),

		AuditKept: cowtree.New(auditlog.StateHash),
	}

	for _, t := range Tables {
		t.initTree(s)
	}

	s.Services.InternWith(func(o *Object[Service]) { o.Spec.internBranches() })
	s.Services.MarkWith(func(o *Object[Service]) bool { return len(o.Spec.Owners()) > 1 })
	cowtree.IndexBy(s.Services, func(o *Object[Service]) (keys []string) {
		for _, n := range o.Spec.Owners() {
			if n.Valid() { // a change stores its objects before it validates them
				keys = append(keys, n.Key())
			}
		}
		return keys
	})
	s.Pools.MarkWith(func(o *Object[Pool]) bool {
		return slices.ContainsFunc(o.Spec.Endpoints, func(e Endpoint) bool { return e.Flattens() })
	})
	return s
}

// Clone returns a copy of the state that may be modified. Its tables are copied on write.
func (s *State) Clone() *State {
	c := *s
	c.Zones = s.Zones.Copy()
	for _, t := range Tables {
		t.copy(s, &c)
	}
	return &c
}

// Hash returns the state hash, which is equal on every node at the same log index (I-15).
func (s *State) Hash() uint64 {
	h := statehash.JSON("header", s.Header) + statehash.JSON("cluster", s.Cluster) + tableSum(zonesNumber, s.Zones)
	for _, t := range Tables {
		h += t.sum(s)
	}
	return h
}

// Config returns the state's configuration document, with each list sorted by name.
func (s *State) Config() *Config {
	c := new(Config)
	for _, k := range ObjectKinds {
		k.copyToConfig(s, c)
	}
	return c
}

// ZoneFor returns the most specific zone that contains n, or nil.
func (s *State) ZoneFor(n dnszone.Name) *dnszone.Zone {
	for ; n != ""; n = n.Parent() {
		if z, ok := s.Zones.Get(n.Key()); ok {
			return z
		}
	}
	return nil
}

// FlatteningPools iterates in order over the pools that have an endpoint with resolve: flatten. The caller must not modify
// them.
func (s *State) FlatteningPools(yield func(name string, o *Object[Pool]) bool) {
	s.Pools.MarkedRefs(yield)
}

// SteeredBy returns the ID of the service that steers each of the names. Names that are not steered are left out.
func (s *State) SteeredBy(names ...dnszone.Name) map[dnszone.Name]string {
	by, wanted := map[dnszone.Name]string{}, make(map[dnszone.Name]bool, len(names))
	for _, n := range names {
		wanted[n] = true
		if id := n.String(); s.Services.Has(id) {
			by[n] = id
		}
	}

	for id, o := range s.Services.MarkedRefs { // only services with several names are marked
		for _, n := range o.Spec.Names {
			if wanted[n] {
				by[n] = id
			}
		}
	}
	return by
}

// Region returns the named region, or nil. The caller must not modify it.
func (s *State) Region(name string) *Region {
	if o := s.Regions.Ref(name); o != nil {
		return &o.Spec
	}
	return nil
}

// Position orders the states and views that a node publishes. A node never replaces a later one with an earlier one.
type Position struct {
	Epoch      uint64 `json:"epoch"`
	Index      uint64 `json:"index"`
	Generation uint64 `json:"generation"`
}

// Before reports whether p is older than q.
func (p Position) Before(q Position) bool {
	if p.Epoch != q.Epoch {
		return p.Epoch < q.Epoch
	}
	if p.Index != q.Index {
		return p.Index < q.Index
	}
	return p.Generation < q.Generation
}

// Position returns the state's place in the order of changes.
func (s *State) Position() Position { return Position{Epoch: s.Epoch, Index: s.Index} }

// hashID returns the same result as statehash.JSON, but faster.
func hashID(key string, id uint32) uint64 {
	return statehash.Bytes(key, strconv.AppendUint(make([]byte, 0, 10), uint64(id), 10))
}

// newJSONTree returns an empty tree that hashes its values as JSON.
func newJSONTree[V any]() *cowtree.Tree[V] {
	return cowtree.New(statehash.JSON[V])
}

// SigningOf returns the Signing of the zone with the given Name.Key, whether in use or on standby, or nil. The caller
// must not modify it.
func (s *State) SigningOf(key string) *zonesign.Signing {
	if signing := s.Signings.Ref(key); signing != nil {
		return signing
	}
	return s.Takeovers.Ref(key)
}

// AllSignings iterates over the Signings in use and on standby. The caller must not modify them.
func (s *State) AllSignings(yield func(key string, signing *zonesign.Signing) bool) {
	for key, signing := range s.Signings.Refs {
		if !yield(key, signing) {
			return
		}
	}
	s.Takeovers.Refs(yield)
}

// SigningsTouched returns the sorted keys of the zones whose SigningOf may differ from an earlier state.
func (s *State) SigningsTouched(was *State) []string {
	keys := slices.Concat(s.Signings.Touched(was.Signings), s.Takeovers.Touched(was.Takeovers))
	slices.Sort(keys)
	return slices.Compact(keys)
}

// AppendAudit appends an entry to the audit log, and evicts the oldest entries that exceed the limits.
func (s *State) AppendAudit(e auditlog.Entry) {
	kept := s.AuditKept
	if s.Feature < feature.KeptEntries {
		kept = nil
	}

	var isJob func(actor string) bool
	if s.Feature >= feature.JobTokens {
		isJob = s.IsJobToken
	}
	s.AuditHead = auditlog.Keeper{Kept: kept, IsJob: isJob}.Append(s.Audit, s.AuditHead, s.Revision, e)
}
