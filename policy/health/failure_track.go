package health

import (
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
)

// The evidence about a failure rate is a cumulative sum (Page's CUSUM), counted in failures: each failed probe adds 1,
// and each successful one takes away so much that the sum breaks even at three quarters of the limit.
const (
	breakEven = 0.75 // as a share of the limit

	doubtfulScore   = 2.5
	unreliableScore = 5
	maxScore        = 7 // so that the end of a long failure shows as soon as that of a short one

	// Trust is the same sum with the opposite sign. It is evidence that the rate is low.
	reliableTrust = 2
	restoredTrust = 3 // needed instead after failures have recurred
	maxTrust      = 3.5
	minTrust      = -1

	// recoveryScore is how far the score must fall from its peak before the failures count as past.
	recoveryScore = maxScore - unreliableScore

	// minSpan is the least time between the first and last failures of good evidence. A restart is shorter.
	minSpan = int64(5 * time.Second)

	countedRun = 4  // consecutive failures beyond these are no further evidence
	steadyRun  = 10 // after this many, the target is down and not unreliable

	settledSamples = 40 // per server
)

// A failureTrack weighs one vantage's samples of one check.
//
// It tells partial failure from an outage by leaving samples out. Of the first run of failures in an episode only the
// first counts, and of later runs the first countedRun. Whether a sample counts depends only on those before it, so
// that the rates have no bias.
type failureTrack struct {
	score, trust float64
	run          int  // consecutive failures
	recurred     bool // failures have recurred since the target was last trusted

	// An episode lasts while the score is above 0.
	runs        int
	peak        float64 // its highest score
	first, last int64   // when its first and latest counted failures started
	episode     decayingRate

	overall decayingRate
}

// A decayingRate is a share of failures in which older samples weigh less.
type decayingRate struct{ failed, all float64 }

// add adds a sample. The memory is long enough to hold a dozen failures at the limit.
func (r *decayingRate) add(failed bool, limit units.Percent) {
	keep := 1 - 1/max(60, 1200/float64(limit))
	r.failed *= keep
	r.all = r.all*keep + 1
	if failed {
		r.failed++
	}
}

func (r *decayingRate) merge(other decayingRate) {
	r.failed += other.failed
	r.all += other.all
}

func (r decayingRate) percent() uint8 {
	if r.all == 0 {
		return 0
	}
	return uint8(100*r.failed/r.all + 0.5)
}

// add adds a sample. Samples must come in the order in which they started.
func (t *failureTrack) add(failed bool, started int64, limit units.Percent) {
	counts := t.run == 0 || (t.runs > 1 && t.run < countedRun)
	switch {
	case !failed:
		t.run = 0
	case t.run+1 >= steadyRun*t.runScale():
		*t = failureTrack{run: steadyRun}
	default:
		t.run++
	}
	if !counts {
		return
	}

	even := breakEven * float64(limit) / 100
	weight := -even / (1 - even)
	if t.score > 0 { // the failure that begins an episode would overstate its rate
		t.episode.add(failed, limit)
	}
	if failed {
		weight = 1
		t.noteFailure(started)
	}

	t.score = min(max(t.score+weight, 0), maxScore)
	t.trust = min(max(t.trust-weight, minTrust), maxTrust)
	t.peak = max(t.peak, t.score)
	t.overall.add(failed, limit)
	if t.score == 0 {
		t.runs, t.peak = 0, 0
	}
	t.recurred = t.recurs() || (t.recurred && t.trust < restoredTrust)
}

// noteFailure adds a counted failure to the episode, or begins one.
func (t *failureTrack) noteFailure(started int64) {
	if t.score == 0 {
		t.first, t.episode = started, decayingRate{}
	}
	if t.run == 1 {
		t.runs++
	}
	t.last = started
}

// runScale returns the factor for the lengths of runs that show a target to be dead. One that is known to fail most of
// its probes has long runs by chance.
func (t *failureTrack) runScale() int {
	if t.recurs() && t.episode.all >= settledSamples/2 && t.episode.percent() > 55 {
		return 2
	}
	return 1
}

// down reports whether the target has failed too many probes in a row to say anything about its pool.
func (t *failureTrack) down() bool { return t.run > countedRun }

// recurs reports whether the target has failed, recovered and failed again.
func (t *failureTrack) recurs() bool { return t.runs > 1 }

// stillFails reports whether the failures have recurred, and few probes have passed since.
func (t *failureTrack) stillFails() bool { return t.recurs() && t.score >= t.peak-recoveryScore }

// lasting reports whether the failures have recurred for longer than a restart takes.
func (t *failureTrack) lasting() bool { return t.recurs() && t.last-t.first >= minSpan }

// regainsTrust reports whether the target has yet to regain the trust that its recent failures cost it.
func (t *failureTrack) regainsTrust() bool {
	return t.recurred || (t.trust < reliableTrust && t.overall.failed > 1)
}

// current returns the rate of the episode if failures recur, and otherwise the overall rate with the weight of a few samples.
func (t *failureTrack) current() decayingRate {
	if t.recurs() {
		return t.episode
	}

	const few = 5
	by := few / max(few, t.overall.all)
	return decayingRate{t.overall.failed * by, t.overall.all * by}
}

// reliability returns what the track shows by itself.
func (t *failureTrack) reliability() policy.Reliability {
	switch {
	case t.score >= unreliableScore && t.lasting():
		return policy.Unreliable
	case t.score >= doubtfulScore:
		return policy.Doubtful
	case t.trust >= reliableTrust && t.run <= 1 && !t.recurred:
		return policy.Reliable
	}
	return policy.Unmeasured
}
