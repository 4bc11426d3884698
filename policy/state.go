package policy

import (
	"encoding/binary"
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/message"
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

	AuditHead *AuditHead `json:"audit,omitempty"` // nil below FeatureReview; never modified, only replaced
}

// Object is a configuration object with the revision that last changed it.
type Object[T any] struct {
	Rev  uint64 `json:"rev"`
	Spec T      `json:"spec"`
}

// Outcome is the result of applying a change. It is stored by request ID, so that a retry gets the same result and is
// not applied again.
type Outcome struct {
	Request  string   `json:"request,omitempty"`
	Index    uint64   `json:"index"`
	Revision uint64   `json:"revision,omitempty"` // the revision created
	Made     string   `json:"made,omitempty"`     // ID of the object created
	Warnings []string `json:"warnings,omitempty"`
	Refused  *Error   `json:"refused,omitempty"` // if set, nothing changed
	Replayed bool     `json:"replayed,omitempty"`

	Codes    []WarningCode `json:"codes,omitempty"`    // of the warnings that have one
	Unhashed bool          `json:"unhashed,omitempty"` // only Decision is hashed; from FeatureCodes

	formatted []message.Text // warnings with their legacy wording
}

// Staged is a large change that is being written to the log in chunks.
type Staged struct {
	ID     string   `json:"id"`
	Chunks [][]byte `json:"chunks"`
	Size   int      `json:"size"`
	Clock  int64    `json:"clock"` // state clock of the last chunk
	Sum    uint64   `json:"sum"`   // running hash of the chunks
}

// Append returns s with one more chunk.
func (s Staged) Append(chunk []byte, clock int64) Staged {
	s.Chunks = append(slices.Clip(s.Chunks), chunk)
	s.Size += len(chunk)
	s.Clock = clock
	s.Sum = mix(s.Sum + hashBytes(s.ID, chunk))
	return s
}

func hashStaged(key string, s Staged) uint64 {
	return hashBytes(key, fmt.Appendf(nil, "%d %d %d", s.Size, s.Clock, s.Sum))
}

// State is all replicated data at one log index. A published State must not be modified; see [State.Clone].
type State struct {
	Header
	Cluster Cluster

	IDs         *Tree[uint32] // stable numeric IDs by object ID ("region/us-east")
	Zones       *Tree[*Zone]  // by Name.Key
	Regions     *Tree[Object[Region]]
	Monitors    *Tree[Object[Monitor]]
	Pools       *Tree[Object[Pool]]
	Templates   *Tree[Object[Template]]
	Services    *Tree[Object[Service]] // by Service.ID
	SafetyRules *Tree[Object[SafetyRule]]
	Places      *Tree[Object[PlaceOverride]] // by PlaceOverride.ID
	Controls    *Tree[Control]
	Verdicts    *Tree[Verdict] // by check
	Members     *Tree[Member]  // by Raft server ID
	Removed     *Tree[int64]   // former members, which may never rejoin, by ID: the state clock of the removal, or LeftBehind
	Tokens      *Tree[Token]
	Secrets     *Tree[Secret]
	Staged      *Tree[Staged]
	Requests    *Tree[Outcome]            // by request ID
	RequestLog  *Tree[string]             // request IDs by log index, oldest first
	Latencies   *Tree[Latency]            // by Subject as text; empty below FeatureSteering
	Loads       *Tree[Load]               // by target; empty below FeatureSteering
	Providers   *Tree[Object[Provider]]   // empty below FeatureHealth
	Signals     *Tree[Signal]             // by name; empty below FeatureHealth
	Users       *Tree[User]               // by name; empty below FeatureReview
	Sessions    *Tree[Session]            // by ID; empty below FeatureReview
	Audit       *Tree[AuditRecord]        // by AuditKey; empty below FeatureReview
	Receivers   *Tree[Object[Receiver]]   // empty below FeatureReview
	Notified    *Tree[uint64]             // by receiver: the log index up to which it was notified; empty below FeatureReview
	Incidents   *Tree[[]string]           // by receiver: the objects with an open incident of their own; empty below FeatureRestore
	ReviewRules *Tree[Object[ReviewRule]] // empty below FeatureReview
	Drafts      *Tree[Draft]              // by ID; empty below FeatureReview
	Switches    *Tree[Switch]             // by name; empty below FeatureDrill
	Paces       *Tree[int64]              // by safety rule: state clock of the last change of a control that it covers; empty below FeatureDrill
	DrillPlans  *Tree[Object[DrillPlan]]  // empty below FeatureDrill
	Drills      *Tree[Drill]              // by ID; empty below FeatureDrill
	Schedules   *Tree[int64]              // by drill plan: the time up to which its schedule has been processed; empty below FeatureDrill
	Reports     *Tree[EvacuationReport]   // by ID; empty below FeatureDrill
	Primaries   *Tree[Primary]            // by pool; empty below FeatureRoles
	Resolutions *Tree[Resolution]         // by Name.Key; empty below FeatureRoles
	Handovers   *Tree[Handover]           // by pool with a drained primary; empty below FeatureRoles

	// These are empty below FeatureZones.
	SecondaryZones *Tree[Object[SecondaryZone]] // by SecondaryZone.ID
	Arrivals       *Tree[Arrival]               // by Name.Key
	Released       *Tree[Name]                  // by Name.Key: the deleted catalog of a zone, which may take it back until it is edited

	Certificates *Tree[Certificate]  // by ID; empty below FeatureZones
	Updates      *Tree[UpdateAnswer] // in order of expiry; empty below FeatureZones

	ZoneTransfers *Tree[Object[ZoneTransfer]] // empty below FeatureZones
	Flats         *Tree[Flat]                 // by Name.Key of the steered name; empty below FeatureZones

	// DNSSEC, from FeatureZones.
	SigningPolicies *Tree[Object[SigningPolicy]] // by zone name
	Takeovers       *Tree[Signing]               // by Name.Key: signed secondary zones whose keys resolvers do not trust yet
	Lingering       *Tree[int64]                 // by Name.Key: until when records that were removed, or had a higher TTL, may be cached

	// These are empty below FeatureZones, and keyed by Name.Key unless they say otherwise.
	Signings *Tree[Signing]
	TSIGKeys *Tree[TSIGKey]
	Editions *Tree[Edition]
	Fetched  *Tree[Fetched]
}

// LeftBehind is the value in State.Removed for a node that was left out of a quorum recovery. It may rejoin under a new
// ID.
const LeftBehind = 0

// NewState returns the empty state that precedes the first change.
func NewState() *State {
	s := &State{
		Zones: NewTree(func(key string, z *Zone) uint64 {
			return mix(hashBytes(key) + z.Rev + mix(z.Owners.Sum()+uint64(z.ID)))
		}),
		IDs: NewTree(hashID), Staged: NewTree(hashStaged), Latencies: NewTree(hashLatency), Audit: NewTree(hashAudit), Arrivals: NewTree(hashArrival),

		Requests: newDecisionTree[Outcome](), Updates: newDecisionTree[UpdateAnswer](), Controls: newDecisionTree[Control](), Drafts: newDecisionTree[Draft](),
		Drills: newDecisionTree[Drill](), Handovers: newDecisionTree[Handover](), Fetched: newDecisionTree[Fetched](),
	}
	for _, t := range Tables {
		t.initTree(s)
	}
	s.Services.intern = func(o *Object[Service]) { o.Spec.internBranches() }
	s.Services.mark = func(o *Object[Service]) bool { return len(o.Spec.Owners()) > 1 }
	s.Pools.mark = func(o *Object[Pool]) bool {
		return slices.ContainsFunc(o.Spec.Endpoints, func(e Endpoint) bool { return e.Flattens() })
	}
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
	h := hashJSON("header", s.Header) + hashJSON("cluster", s.Cluster) + tableSum(zonesNumber, s.Zones)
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
func (s *State) ZoneFor(n Name) *Zone {
	for ; n != ""; n = n.Parent() {
		if z, ok := s.Zones.Get(n.Key()); ok {
			return z
		}
	}
	return nil
}

// EndpointID returns the object ID of an endpoint: "endpoint/POOL/NAME".
func EndpointID(pool, endpoint string) string { return "endpoint/" + pool + "/" + endpoint }

// Flattening iterates in order over the pools that have an endpoint with resolve: flatten. The caller must not modify
// them.
func (s *State) Flattening(yield func(name string, o *Object[Pool]) bool) { s.Pools.MarkedRefs(yield) }

// SteeredBy returns the ID of the service that steers each of the names. Names that are not steered are left out.
func (s *State) SteeredBy(names ...Name) map[Name]string {
	by, wanted := map[Name]string{}, make(map[Name]bool, len(names))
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

// Check is a monitor applied to one endpoint. Vantages probe checks, and each check has a verdict.
type Check struct {
	ID       string // "POOL/ENDPOINT@MONITOR"
	Endpoint string // EndpointID
	Region   string // the endpoint's region
	Host     string // address or host name to connect to
	Port     int    // 0 for the monitor's own
	Service  string // replaces "{service}" in the monitor: the first service that uses the pool
	Monitor  Monitor
	Revision uint64 // changes whenever the probe's target or settings change
	Key      uint64 // CheckKey of ID and Revision; identifies the check in reports

	// These are set for one vantage, by health.Workload.
	Phase   Duration `json:",omitempty"` // if not 0, probe whenever Unix time is this far past a multiple of the interval
	StandIn bool     `json:",omitempty"` // the vantage replaces missing ones, so its first probe is urgent
}

// CheckKey returns the hash of a check's ID and revision.
func CheckKey(id string, revision uint64) uint64 {
	return hashBytes(id, binary.LittleEndian.AppendUint64(nil, revision))
}

// CheckID returns the ID of the check of an endpoint by the named monitor.
func CheckID(pool *Pool, e *Endpoint, monitorName string) string {
	return pool.Name + "/" + e.Name + "@" + monitorName
}

// Checks returns all checks, sorted by ID. Callers can cache the list until ConfigRevision changes.
func (s *State) Checks() []Check {
	var pools []*Pool
	service := map[string]string{} // by monitored pool: the first service that uses it
	for name, o := range s.Pools.Refs {
		if o.Spec.Monitored() {
			pools, service[name] = append(pools, &o.Spec), ""
		}
	}
	unused := len(pools)
	for id, o := range s.Services.Refs {
		if unused == 0 {
			break
		}
		for pool := range s.PoolsOf(&o.Spec) {
			if first, ok := service[pool]; ok && first == "" {
				service[pool] = id
				unused--
			}
		}
	}
	var list []Check
	for _, pool := range pools {
		for i := range pool.Endpoints {
			e := &pool.Endpoints[i]
			names, _ := pool.SetOf(e).Names()
			for _, name := range names {
				if m, ok := s.Monitors.Get(name); ok {
					list = append(list, newCheck(pool, e, m.Spec.WithDefaults(), service[pool.Name]))
				}
			}
		}
	}
	slices.SortFunc(list, func(a, b Check) int { return strings.Compare(a.ID, b.ID) })
	return list
}

// newCheck applies a monitor to an endpoint. The monitor's target takes precedence over the endpoint's probe target,
// and that over the endpoint's address.
func newCheck(pool *Pool, e *Endpoint, m Monitor, service string) Check {
	c := Check{
		ID: CheckID(pool, e, m.Name), Endpoint: EndpointID(pool.Name, e.Name), Region: e.RegionOr(pool), Service: service,
		Host: strings.TrimSuffix(e.Hostname.String(), "."), Monitor: m,
	}
	if a := e.Addrs(); len(a) > 0 {
		c.Host = a[0].String()
	}
	for _, t := range []*ProbeTarget{e.Probe, m.Target} {
		if t == nil {
			continue
		}
		if t.Address.IsValid() {
			c.Host = t.Address.String()
		}
		if t.Port != 0 {
			c.Port = t.Port
		}
	}
	c.Revision = c.revision()
	c.Key = CheckKey(c.ID, c.Revision)
	return c
}

// revision hashes the settings that decide whether a probe succeeds. It leaves out the rules for judging samples, such
// as interval, rise and fall.
func (c Check) revision() uint64 {
	m := c.Monitor
	text := fmt.Sprintf("%s %d %s %s %s %s", c.Host, c.Port, c.Service, jsonOf(m.HTTP), jsonOf(m.HTTPS), jsonOf(m.TCP))
	if m.Invert {
		text += " inverted"
	}
	for _, k := range m.kinds() {
		if k.level > 1 { // the three original kinds keep their original hash
			text += " " + k.key + " " + jsonOf(k.spec)
		}
	}
	if m.Exec != nil { // the program gets the endpoint as input
		text += " " + c.Endpoint
	}
	return hashJSON("check", text)
}
