package policy

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// Status is the health of a check or endpoint: up, down or unknown.
type Status uint8

// The statuses.
const (
	Unknown Status = iota
	Up
	Down
)

var statusNames = [...]string{"unknown", "up", "down"}

// String returns "unknown", "up" or "down".
func (s Status) String() string {
	if int(s) < len(statusNames) {
		return statusNames[s]
	}
	return fmt.Sprintf("status(%d)", uint8(s))
}

// MarshalText returns the same text as String.
func (s Status) MarshalText() ([]byte, error) { return []byte(s.String()), nil }

// UnmarshalText parses the output of String.
func (s *Status) UnmarshalText(text []byte) error {
	for i, n := range statusNames {
		if n == string(text) {
			*s = Status(i)
			return nil
		}
	}
	return fmt.Errorf("%q is not a status (up, down, unknown)", text)
}

// Sample is the result of one probe.
type Sample struct {
	OK      bool
	Refused bool           // the node may not or cannot send the probe, so the target's health is unknown
	Blind   bool           // taken while the vantage abstained, so a failure may be the vantage's own
	Cause   monitor.Cause  // why it failed
	Detail  uint16         // for Cause: an HTTP status or an exit code
	Error   string         // why it failed; short, without secrets
	Started int64          // nanoseconds on the node's monotonic clock
	Took    units.Duration // total duration
	Phases  ProbeTimings   // duration of each part
	// FailingSince is when the run of failures that includes this sample began, on the clock of Started. It is 0 unless
	// a success was seen just before that run.
	FailingSince int64

	TLSExpiry int64  // expiry of the server's certificate in Unix seconds; 0 if there was none
	TLSIssued int64  // likewise, the start of its validity
	Address   string // the address and port connected to
	Lookup    ProbeLookup

	Standing ReplicationStatus // set if the monitor observes database roles
	Lag      units.Duration    // replication lag of a replica, or LagUnknown
}

// ProbeTimings breaks down the duration of a probe. A part that the probe does not have, or did not reach, is 0.
type ProbeTimings struct {
	DNS       units.Duration `json:"dns,omitempty"`
	Connect   units.Duration `json:"connect,omitempty"`
	TLS       units.Duration `json:"tls,omitempty"`
	Login     units.Duration `json:"login,omitempty"`     // a database's greeting and authentication
	FirstByte units.Duration `json:"firstByte,omitempty"` // from sending the request to the first byte of the response
}

// Ballot is one vantage's vote in a verdict.
type Ballot struct {
	Vantage string `json:"vantage"` // label of the node
	Status  Status `json:"status"`
	// Absent is why the vantage did not vote: "silent", "abstains", or "pending" if it has no opinion yet of the
	// check's current revision. It is "" if the vantage voted.
	Absent string `json:"absent,omitempty"`
	Error  string `json:"error,omitempty"`
	// Standing is the vantage's view of a database server's role. It is set only while ballots are counted.
	Standing ReplicationStatus `json:"-"`
	// The vantage's location, also set only while ballots are counted.
	Region    string `json:"-"`
	Provider  string `json:"-"`
	Continent string `json:"-"`
}

// The values of Verdict.Waits: why a verdict stays down although the vantages agree that the target is up.
const (
	WaitsForOperator = "operator" // the monitor's resume is manual
	WaitsForRival    = "rival"    // another endpoint of the pool is up under an exclusive monitor
	WaitsForPenalty  = "penalty"  // only the flap penalty is left
)

// Reach is how far the probes of a check that is down get.
type Reach uint8

// The reaches, worst first.
const (
	Unreachable Reach = iota // the connection is refused or gets no reply, or the reach is not known
	Erring                   // the target accepts the connection, and then reports an error or breaks the protocol
	Erratic                  // it is responsive now, but was lately responsive and then worse
	Responsive               // it accepts the connection, and is too slow or gives another response than expected
)

// Verdict is the cluster's decision on one check.
type Verdict struct {
	Check    string   `json:"check"`
	Status   Status   `json:"status"`
	Since    int64    `json:"since"`    // state clock at the last change of status
	Revision uint64   `json:"revision"` // the revision of the check that it applies to
	Ballots  []Ballot `json:"ballots,omitempty"`
	// Penalty is how long a recovery must wait; it doubles with each flap and halves with time.
	Penalty   units.Duration `json:"penalty,omitempty"`
	PenaltyAt int64          `json:"penaltyAt,omitempty"` // state clock when Penalty was last set
	// Ramp is the percentage of its clients that the endpoint has regained. It is 100 once recovery is complete.
	Ramp int `json:"ramp"`
	// RampsInPool is true during a ramp if the rest of the pool had the endpoint's clients until it recovered. From
	// feature.PoolRamps.
	RampsInPool bool `json:"rampsInPool,omitempty"`
	// Waits is why the verdict stays down although the vantages agree that the target is up.
	Waits string `json:"waits,omitempty"`
	// Resumed is true if an operator has allowed it to come up again.
	Resumed bool `json:"resumed,omitempty"`
	// NewHost is the check's host if it has no verdict of its own yet, and has replaced another (from
	// feature.NewAddresses) or belongs to a new service (from feature.ProvenAddresses).
	NewHost string `json:"newHost,omitempty"`
	// Provisional is true while NewHost replaces a working address or belongs to a new service, and its first probes
	// have not failed. The status is unknown, but the endpoint is served if its pool needs it.
	Provisional bool `json:"provisional,omitempty"`
	// Rivals are the other endpoints of the pool that also pass an exclusive monitor.
	Rivals []string `json:"rivals,omitempty"`
	// Standing is the majority's view of a database server's role. It is nil if the monitor does not observe roles, and
	// below feature.Roles. It is never modified, only replaced.
	Standing *ReplicationStatus `json:"standing,omitempty"`
	// Failures is the decision on the share of failed probes. It is nil for most checks, and below feature.FailureRates.
	// It is never modified, only replaced.
	Failures *FailureVerdict `json:"failures,omitempty"`
	// Reach is set while the check is down, from feature.Responsive. ReachFellAt is the state clock when it last fell
	// from Responsive or Erratic, or 0.
	Reach       Reach `json:"reach,omitempty"`
	ReachFellAt int64 `json:"reachFellAt,omitempty"`
	// PassedIPv4 and PassedIPv6 are true once an address of that family has been up: the check's own, or for an endpoint's
	// check any of its addresses. They are set only where addresses have checks, from feature.Addresses.
	PassedIPv4 bool `json:"passedIPv4,omitempty"`
	PassedIPv6 bool `json:"passedIPv6,omitempty"`
	// Unrouted is true while the check of an address can get no verdict, because the vantages have no route for its family.
	// From feature.ProvenAddresses.
	Unrouted bool `json:"unrouted,omitempty"`
	// DownWhileDrained is true if the check went down while its endpoint was drained, and has not been up since. From
	// feature.IdleFailures.
	DownWhileDrained bool `json:"downWhileDrained,omitempty"`
	// LagKnown is true once the server's lag as a replica has been measured. LaggingSince is the state clock since which
	// it has then lagged or not replicated, or 0. From feature.ReplicaLag.
	LagKnown     bool  `json:"lagKnown,omitempty"`
	LaggingSince int64 `json:"laggingSince,omitempty"`
	// Relapse is set from when the check fails soon after a recovery until it is stable, or has stayed dead. From
	// feature.Relapses. It is never modified, only replaced.
	Relapse *Relapse `json:"relapse,omitempty"`
}

// A Relapse records that a check has failed again soon after it recovered. Its times are on the state's clock.
type Relapse struct {
	Failed int64          `json:"failed"`           // when it last began to fail its probes
	Lasted units.Duration `json:"lasted,omitempty"` // how long it had passed them, or been up, by then
	Passed int64          `json:"passed,omitempty"` // since when it passes them again; 0 while it fails

	// Spread is since when the clients have been spread over its endpoint and others that fail in turn, or 0.
	Spread int64 `json:"spread,omitempty"`
	// Tries counts the spreads that did not help, and Ended is when the last of them ended.
	Tries int   `json:"tries,omitempty"`
	Ended int64 `json:"ended,omitempty"`
}

// IsSpread reports whether the clients are spread over the check's endpoint and others. r may be nil.
func (r *Relapse) IsSpread() bool { return r != nil && r.Spread != 0 }

// VerdictChange is a verdict that differs from the stored one, with the previous status.
type VerdictChange struct {
	Verdict
	Was Status `json:"was"`
	// Host is the host that was judged, if the stored verdict has a NewHost.
	Host string `json:"host,omitempty"`
}

// Health is an endpoint's health, combined from the verdicts on all its checks.
type Health struct {
	Status Status
	Ramp   int      // percentage of its clients that it has regained
	Since  int64    // state clock at the latest change of any of the verdicts
	Checks []string // check IDs; empty if the endpoint has no monitor
	Down   []string // the checks that are down
	Own    bool     // down only by this node's local (island) verdicts
	Rated  bool     // some check has a verdict on its failure rate
	Flaky  bool     // down only by checks that are flaky; see FailureVerdict

	RampsInPool bool               // as in the verdict of some check
	FailedOnce  bool               // some check is down, or has been before
	Provisional bool               // unknown, but it would be up if its provisional verdicts were
	Standing    *ReplicationStatus // as from [State.ReplicationStatusOf]
}

// DecisiveVerdict returns the verdict that best explains an endpoint's health: one that is down if the endpoint is down, and
// otherwise the first. ok is false if the endpoint has no monitor.
func (s *State) DecisiveVerdict(pool *Pool, e *Endpoint, down map[string]bool) (v Verdict, ok bool) {
	h := s.Health(pool, e, down)
	if len(h.Checks) == 0 {
		return v, false
	}

	id := h.Checks[0]
	if len(h.Down) > 0 && h.Status == Down {
		id = h.Down[0]
	}
	if v, ok = s.Verdicts.Get(id); !ok {
		v = Verdict{Check: id, Ramp: 100}
	}
	return v, true
}

// Health combines the verdicts on an endpoint's checks and addresses. down holds the IDs of checks that only this node
// considers down.
func (s *State) Health(pool *Pool, e *Endpoint, down map[string]bool) Health {
	h := s.HealthOfChecks(pool, e, down)
	if len(h.Checks) > 1 && h.Status == Up {
		if failed, ok := s.withoutWorkingAddress(pool, e, down); ok {
			failed.Checks, failed.Rated = h.Checks, h.Rated
			return failed
		}
	}
	return h
}

// HealthOfChecks is like [State.Health], but ignores the verdicts on addresses. It reads nothing of s but Verdicts.
func (s *State) HealthOfChecks(pool *Pool, e *Endpoint, down map[string]bool) Health {
	names, need := pool.MonitorsOf(e).Names()
	if len(names) == 0 {
		return Health{Ramp: 100}
	}

	checks := make([]string, len(names))
	for i, name := range names {
		checks[i] = CheckID(pool, e, name)
	}
	return s.combineVerdicts(checks, need, down)
}

// combineVerdicts returns the health that follows from some checks, need of which must be up.
func (s *State) combineVerdicts(checks []string, need int, down map[string]bool) Health {
	h := Health{Ramp: 100, Checks: checks}
	ramps := make([]int, 0, 4)
	var up, unknown, provisional, measured, flaky int
	for _, id := range checks {
		v, ok := s.Verdicts.Get(id)
		if !ok {
			v = Verdict{Ramp: 100}
		}

		h.Since = max(h.Since, v.Since)
		h.Rated = h.Rated || v.Failures != nil
		h.FailedOnce = h.FailedOnce || v.PenaltyAt != 0
		if h.Standing == nil {
			h.Standing = v.Standing
		}
		if v.Status == Up {
			measured++
		}

		switch {
		case v.Status == Down || down[id]:
			h.Down = append(h.Down, id)
			if v.Failures != nil && v.Failures.Flaky && !down[id] {
				flaky++
			}
		case v.Status == Up:
			up++
			ramps = append(ramps, v.Ramp)
			h.RampsInPool = h.RampsInPool || v.RampsInPool
		case v.Provisional:
			provisional++
			unknown++
		default:
			unknown++
		}
	}

	switch {
	case up >= need:
		h.Status = Up
		slices.SortFunc(ramps, func(a, b int) int { return b - a })
		h.Ramp = ramps[need-1] // the slowest ramp among the best checks that it needs
	case up+unknown >= need:
		h.Status = Unknown
		h.Provisional = up+provisional >= need
	default:
		h.Status = Down
		h.Own = measured+unknown >= need
		h.Flaky = up+unknown+flaky >= need
	}

	return h
}
