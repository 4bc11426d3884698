package health

import (
	"math"
	"strings"
	"unicode/utf8"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// MaxError is the maximum length, in bytes, of the error text in a ballot or a failed lookup.
const MaxError = 120

// Track derives one vantage's opinion of one check by applying rise and fall to the vantage's own samples. It is a
// value type, and the zero Track has no opinion. A check whose revision changes starts again from the zero Track.
type Track struct {
	status  policy.Status
	against int // consecutive samples that contradict status
	cause   monitor.Cause
	detail  uint16
	latency uint32 // microseconds

	lookup policy.ProbeLookup // of the last sample; if it has expired, status is unknown, and against counts the failures

	replication policy.ReplicationStatus // from the last sample, except that Lagging follows rise and fall
	lag         units.Duration
	lagAgainst  int // consecutive samples that contradict replication.Lagging
}

// Next returns the track after one more sample.
//
// An unknown track goes up with its first success, so that a new node or endpoint serves soon. Otherwise it takes
// rule.Fall consecutive failures to go down, and rule.Rise consecutive successes to come back up.
//
// A refused sample is no evidence about the target, so it resets the track and keeps only the cause. So does a failure
// while the vantage is cut off: if it counted, the vantage would vote every target down the moment its network
// returned.
func (t Track) Next(s policy.Sample, rule monitor.Monitor) Track {
	switch failed := s.OK == rule.Invert; {
	case s.Lookup.Expired && !s.Blind:
		return t.afterExpired(s.Lookup, &rule)
	case s.Refused:
		return Track{cause: monitor.CauseNotSent, detail: s.Detail}
	case s.Blind && failed:
		return Track{cause: causeOf(s), detail: s.Detail}
	case t.lookup.Expired && !t.lookup.FailedWith(s.Lookup):
		t = Track{} // those failures may have been another server's
	}

	t = t.withRole(s, rule)
	t.lookup = s.Lookup
	observed, need := policy.Down, rule.Fall
	if s.OK {
		observed, need = policy.Up, rule.Rise
		t.latency = policy.Micros(s.Took)
		if t.status == policy.Unknown {
			need = 1
		}
	} else {
		t.cause, t.detail = causeOf(s), s.Detail
	}

	if observed == t.status {
		t.against = 0
	} else {
		t.against++
		if t.against >= need {
			t.status, t.against = observed, 0
		}
	}

	if t.status == policy.Up && s.OK {
		t.cause, t.detail = monitor.CauseNone, 0 // healthy, so the old failure is irrelevant
	}
	return t
}

// ForNewAddress returns the track with which a new address of the same endpoint starts. It has no opinion, but continues
// the run of failures in t.
func (t Track) ForNewAddress(rule monitor.Monitor) Track {
	if t.lookup.Expired {
		return Track{}
	}
	if t.status == policy.Down {
		return Track{against: rule.Fall - 1}
	}
	return Track{against: t.against}
}

// withRole returns the track with the database role from a sample. The role changes at once, because writers must
// follow a promotion. The lagging flag follows rise and fall, so a replica that falls behind briefly keeps its readers.
//
// A single timeout on an open connection changes nothing, because lost packets cause those on a long link.
func (t Track) withRole(s policy.Sample, rule monitor.Monitor) Track {
	isFirstFailure := t.status == policy.Up && t.against == 0 && rule.Fall > 1
	if isFirstFailure && s.Cause == monitor.CauseTimeout && s.Detail == TimeoutConnected {
		return t
	}

	was := t.replication
	t.replication, t.lag = s.Standing, s.Lag
	if s.Standing.Role != monitor.RoleReplica {
		t.lagAgainst = 0
		return t
	}
	if was.Role != monitor.RoleReplica || was.Lagging == s.Standing.Lagging {
		t.lagAgainst = 0
		return t
	}

	need := rule.Rise
	if s.Standing.Lagging {
		need = rule.Fall
	}

	t.lagAgainst++
	if t.lagAgainst >= need {
		t.lagAgainst = 0
	} else {
		t.replication.Lagging = was.Lagging
	}
	return t
}

// causeOf returns the cause of a failed sample, or CauseOther if it has none.
func causeOf(s policy.Sample) monitor.Cause {
	if s.Cause == monitor.CauseNone {
		return monitor.CauseOther
	}
	return s.Cause
}

// Opinion returns the track's current opinion of its check.
func (t Track) Opinion(check policy.Check) policy.Opinion {
	if t.lookup.Expired {
		if _, need := voteOnFailure(&check.Monitor); t.against < need {
			t.lookup = policy.ProbeLookup{Named: true}
		}
		t.against = 0
	}

	return policy.Opinion{
		Key: check.Key, Status: t.status, Against: uint8(min(t.against, math.MaxUint8)), Cause: t.cause, Detail: t.detail, Latency: t.latency,
		Roles: check.Monitor.ObservesRoles(), Standing: t.replication, Lag: t.lag, Lookup: t.lookup,
	}
}

// Against returns the number of consecutive samples that contradict Status.
func (t Track) Against() int { return t.against }

// Status returns the status that rise and fall have established.
func (t Track) Status() policy.Status { return t.status }

// TruncateError truncates an error text to MaxError bytes without splitting a character. A truncated result is a copy, so that
// it does not keep the long text in memory.
func TruncateError(text string) string {
	if len(text) <= MaxError {
		return text
	}
	const dots = "..."
	n := MaxError - len(dots)
	for n > 0 && !utf8.RuneStart(text[n]) {
		n--
	}
	return strings.Clone(text[:n]) + dots
}
