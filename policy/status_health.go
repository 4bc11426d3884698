package policy

import (
	"net/netip"
	"slices"
	"strconv"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

const halfOpen = "half-open"

// Circuit describes the verdict in the terms of a circuit breaker: "closed" if up with full weight, "half-open" if up
// with partial weight, "open" if down, and "" if unknown.
func (v *Verdict) Circuit() string {
	switch {
	case v.Status == Down:
		return "open"
	case v.Status == Up && v.Ramp < 100:
		return halfOpen
	case v.Status == Up:
		return "closed"
	}
	return ""
}

// EndpointHealth is the API's detailed view of an endpoint's health, as seen by the responding node.
type EndpointHealth struct {
	Endpoint  string        `json:"endpoint"` // "endpoint/web/a"
	Pool      string        `json:"pool"`
	Region    string        `json:"region"`
	Measured  Status        `json:"measured"`       // from the verdicts alone
	Effective string        `json:"effective"`      // "up", "down", "unknown" or "drained"
	State     string        `json:"state"`          // one of those, or "degraded"; a healthy standby is up
	Why       string        `json:"why,omitempty"`  // set if Effective does not follow from the verdicts alone
	Since     time.Time     `json:"since,omitzero"` // of the measured status
	Controls  []string      `json:"controls,omitempty"`
	Checks    []CheckHealth `json:"checks"` // empty if the endpoint has no monitor

	Probed string `json:"-"` // the state by the probes alone; set only if it has controls

	// The share of failed probes in percent, as the median over the vantages, under the monitor that finds the most.
	// They are nil if it has not been measured.
	FailureRate     *int   `json:"failureRate,omitempty"`
	PoolFailureRate *int   `json:"poolFailureRate,omitempty"`
	Unreliable      string `json:"unreliable,omitempty"` // "endpoint" or "pool", whichever the cluster has found unreliable

	Role     string          `json:"role,omitempty"`     // a database server's role according to most vantages: monitor.RolePrimary or monitor.RoleReplica
	Writers  bool            `json:"writers,omitempty"`  // it is the pool's primary and receives the writers, whatever Role is now
	Lagging  bool            `json:"lagging,omitempty"`  // a replica that is further behind than its monitor allows
	Lag      *units.Duration `json:"lag,omitempty"`      // median replication lag over the vantages; nil if unknown
	Resolved *ResolutionView `json:"resolved,omitempty"` // set if the vantages resolve its host name
	Warning  string          `json:"warning,omitempty"`  // why this node's probes may say nothing about the endpoint

	AddressHealth []AddressStatus `json:"addressHealth,omitempty"` // set if its addresses have checks of their own
}

// AddressStatus is the API's view of one of an endpoint's addresses.
type AddressStatus struct {
	Address    netip.Addr `json:"address"`
	Status     Status     `json:"status"`               // by its own probes
	Unverified bool       `json:"unverified,omitempty"` // it has never passed, or too few vantages can probe it
	Withheld   bool       `json:"-"`                    // it is unverified, and so stays out of the answers
	Since      time.Time  `json:"since,omitzero"`
	Cause      string     `json:"cause,omitempty"` // why it is down or unverified
}

// SeenCertificate describes the TLS certificate that an endpoint presented to this node's probes.
type SeenCertificate struct {
	Check    string    `json:"check"`
	Endpoint string    `json:"endpoint"`
	Monitor  string    `json:"monitor"`
	Issued   time.Time `json:"issued,omitzero"` // the start of its validity
	Expires  time.Time `json:"expires"`
	Seen     time.Time `json:"seen"`
	SeenBy   string    `json:"-"` // the label of the member, if that is not this node
}

// CheckHealth is the API's view of one check of an endpoint. Samples and History are set only in a request for a single
// endpoint.
type CheckHealth struct {
	Check   string           `json:"check"`
	Monitor string           `json:"monitor"`
	Verdict VerdictView      `json:"verdict"`
	Circuit string           `json:"circuit,omitempty"`
	Reports []VantageOpinion `json:"reports"`
	Samples []VantageSamples `json:"samples,omitempty"`
	History []VerdictEvent   `json:"history,omitempty"` // newest first
}

// HealthOf returns the part of a check's health that the state holds at state clock now. The caller adds the vantages'
// reports.
func (s *State) HealthOf(c *Check, now int64) CheckHealth {
	v, ok := s.Verdicts.Get(c.ID)
	if !ok {
		v = Verdict{Check: c.ID, Ramp: 100}
	}

	h := CheckHealth{Check: c.ID, Monitor: c.Monitor.Name, Verdict: VerdictView{v, exactNumbersOf(v)}, Circuit: v.Circuit(), Reports: []VantageOpinion{}}
	if c.Monitor.Signal != nil {
		r := s.ReadSignal(&c.Monitor, now)
		h.Reports = append(h.Reports, r.Opinion())
	}
	return h
}

// VerdictView is a verdict as the API returns it.
type VerdictView struct {
	Verdict
	ExactNumbers
}

// ExactNumbers repeats a verdict's 64-bit numbers as timestamps and strings, because JavaScript numbers are exact only up to
// 2^53.
type ExactNumbers struct {
	SinceAt      time.Time `json:"sinceAt,omitzero"`
	RevisionText string    `json:"revisionText"`
	PenaltySetAt time.Time `json:"penaltySetAt,omitzero"`
}

// exactNumbersOf returns a verdict's revision as text and its timestamps as times, which JSON clients read without
// losing precision.
func exactNumbersOf(v Verdict) ExactNumbers {
	e := ExactNumbers{RevisionText: strconv.FormatUint(v.Revision, 10)}
	if v.Since != 0 {
		e.SinceAt = time.Unix(0, v.Since).UTC()
	}
	if v.PenaltyAt != 0 {
		e.PenaltySetAt = time.Unix(0, v.PenaltyAt).UTC()
	}
	return e
}

// WithExactNumbers returns a copy of list with the field ExactNumbers set, for the API.
func WithExactNumbers(list []VerdictEvent) []VerdictEvent {
	list = slices.Clone(list)
	for i := range list {
		e := exactNumbersOf(list[i].Verdict)
		list[i].ExactNumbers = &e
	}
	return list
}

// VantageOpinion is one vantage's current opinion of a check, as the API returns it.
type VantageOpinion struct {
	Vantage    string         `json:"vantage"`
	Status     Status         `json:"status"`
	Fresh      bool           `json:"fresh"`
	Abstaining bool           `json:"abstaining,omitempty"`
	Against    uint8          `json:"against,omitempty"` // consecutive samples that contradict Status
	Cause      monitor.Cause  `json:"cause,omitempty"`
	Error      string         `json:"error,omitempty"`
	Latency    units.Duration `json:"latency,omitempty"`
	Age        units.Duration `json:"age"`

	FailureRate     *int `json:"failureRate,omitempty"` // in percent; nil if it has not been measured
	PoolFailureRate *int `json:"poolFailureRate,omitempty"`

	Role string          `json:"role,omitempty"` // a database server's role as seen by this vantage
	Lag  *units.Duration `json:"lag,omitempty"`  // replication lag; nil if unknown
	Term uint64          `json:"term,omitempty"`
}

// VantageSamples holds the latest samples of one vantage.
type VantageSamples struct {
	Vantage string       `json:"vantage"`
	Error   string       `json:"error,omitempty"` // why the vantage could not be reached
	Samples []SampleView `json:"samples"`         // newest first
}

// SampleView is a Sample as the API returns it.
type SampleView struct {
	At         time.Time      `json:"at"` // when the probe began, by the vantage's wall clock
	OK         bool           `json:"ok"`
	Refused    bool           `json:"refused,omitempty"` // the probe was not sent, so the target's health is unknown
	Cause      monitor.Cause  `json:"cause,omitempty"`
	Detail     uint16         `json:"detail,omitempty"`
	Error      string         `json:"error,omitempty"`
	Took       units.Duration `json:"took"`
	Phases     ProbeTimings   `json:"phases"`
	Address    string         `json:"address,omitempty"` // the address connected to
	TLSExpiry  time.Time      `json:"tlsExpiry,omitzero"`
	TLSIssued  time.Time      `json:"tlsIssued,omitzero"`
	TLSVersion string         `json:"tlsVersion,omitempty"` // only for a probe on demand
	Status     string         `json:"status,omitempty"`     // the protocol's response status; only for a probe on demand
	// FailingSince is when the first of the consecutive failures up to this one began. It is zero if that is unknown.
	FailingSince time.Time `json:"failingSince,omitzero"`
}

// View converts the sample to its API form. at is the wall time at which it was taken.
func (s *Sample) View(at time.Time) SampleView {
	e := SampleView{
		At: at.Round(0), OK: s.OK, Refused: s.Refused, Cause: s.Cause, Detail: s.Detail, Error: s.Error, Took: s.Took, Phases: s.Phases, Address: s.Address,
	}
	if s.FailingSince != 0 {
		e.FailingSince = e.At.Add(time.Duration(s.FailingSince - s.Started))
	}
	if s.TLSExpiry != 0 {
		e.TLSExpiry = time.Unix(s.TLSExpiry, 0).UTC()
	}
	if s.TLSIssued != 0 {
		e.TLSIssued = time.Unix(s.TLSIssued, 0).UTC()
	}
	return e
}

// ProbeResult is the result of a probe on demand.
type ProbeResult struct {
	Endpoint string     `json:"endpoint"`
	Check    string     `json:"check"`
	Monitor  string     `json:"monitor"`
	Kind     string     `json:"kind"`
	Vantage  string     `json:"vantage"`
	Source   string     `json:"source,omitempty"` // the vantage's address from which the probe left
	Evidence SampleView `json:"evidence"`
}

// VerdictEvent is a change of verdict with its time and log index, as it appears in events and in the history.
type VerdictEvent struct {
	VerdictChange
	Circuit       string    `json:"circuit,omitempty"`
	Index         uint64    `json:"index"` // log index of the change
	At            time.Time `json:"at"`    // state clock of the change
	*ExactNumbers           // set only in API responses, never stored
}

// HistoryQuery requests an endpoint's health history for a period.
type HistoryQuery struct {
	Endpoint string
	From, To time.Time
	Step     units.Duration // minimum resolution; 0 for the finest that fits in 1000 points
}

// The retention, resolution and size limit of health history.
const (
	HistorySpan       = units.Duration(90 * 24 * time.Hour)
	HistoryResolution = units.Duration(10 * time.Second)
	MaxVerdictChanges = 1000 // verdict changes in one CheckHistory
)

// EndpointHistory is an endpoint's health history, merged from all nodes.
type EndpointHistory struct {
	Endpoint string         `json:"endpoint"`
	From     time.Time      `json:"from"`
	To       time.Time      `json:"to"`
	Step     units.Duration `json:"step"`
	Checks   []CheckHistory `json:"checks"`
	Missing  []string       `json:"missing"` // labels of nodes that could not be reached
}

// CheckHistory is the history of one check. Steps without data are left out.
type CheckHistory struct {
	Check    string           `json:"check"`
	Monitor  string           `json:"monitor"`
	Timeline []TimelinePoint  `json:"timeline"` // of the verdict, oldest first
	Vantages []VantageHistory `json:"vantages"` // the vantages that probed it, sorted by label
	Changes  []VerdictEvent   `json:"changes"`  // newest first
}

// TimelinePoint summarizes a verdict over one step of a history.
type TimelinePoint struct {
	At     time.Time `json:"at"`     // when the step began
	Status Status    `json:"status"` // the worst during the step
	Down   float64   `json:"down"`   // fraction of the step during which it was down
}

// VantageHistory holds one vantage's measurements of a check over time.
type VantageHistory struct {
	Vantage string         `json:"vantage"`
	Points  []VantagePoint `json:"points"` // oldest first
}

// VantagePoint summarizes one vantage's samples over one step of a history.
type VantagePoint struct {
	At      time.Time      `json:"at"`
	Latency units.Duration `json:"latency,omitempty"` // mean of the successful probes; 0 if there were none
	Max     units.Duration `json:"max,omitempty"`
	Loss    float64        `json:"loss"` // fraction of probes that failed
}

// HistoryPoint is one node's record of a step. It combines a TimelinePoint (if Judged) and a VantagePoint (if Probed).
type HistoryPoint struct {
	At      time.Time      `json:"at"`
	Judged  bool           `json:"judged,omitempty"`
	Status  Status         `json:"status"`
	Down    float64        `json:"down,omitempty"`
	Probed  bool           `json:"probed,omitempty"`
	Latency units.Duration `json:"latency,omitempty"`
	Max     units.Duration `json:"max,omitempty"`
	Loss    float64        `json:"loss,omitempty"`
}
