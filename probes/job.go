package probes

import (
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// task holds one check and the track that forms this vantage's opinion of it. The Prober's lock guards it.
type task struct {
	check policy.Check
	job   *job
	track health.Track
	index int           // in Prober.tasks
	group *addressGroup // nil unless the endpoint's addresses have checks of their own
}

// job is one target in the probe schedule. Checks that probe a target in the same way at the same interval share a job,
// and so share its samples. The Prober's lock guards it.
type job struct {
	key         jobKey
	invert      bool          // the monitor treats failure as success
	tasks       []*task       // sorted by check ID; empty once the job is removed
	next        time.Time     // of the next probe; its phase never drifts
	spreadShare float64       // if positive, the next probe is an early first one; the job's share of the interval
	urgent      bool          // it has a new address, whose first probe is due at once
	running     bool          // a scheduled probe is in flight
	hungSince   time.Time     // when that probe was found to have outlived its timeout; zero if it was not
	needed      int           // failures until all its checks vote down; see countNeeded
	replied     bool          // the last probe got a reply
	discarded   bool          // the last probe's result was discarded
	defect      *defect       // that the last probe met, or nil
	waiting     *jobQueue     // where it is in the backlog, or nil
	lastTurn    time.Duration // when it last left the backlog, from Prober.Base
	lastStart   time.Duration // of the latest probe that counts towards rise and fall
	lastPassed  time.Duration // start of the latest such probe that succeeded
	recheck     recheck
	recent      recentSamples
	notes       probeNotes
	order       sampleOrder

	confirm    *confirmation             // nil unless the monitor sets confirm
	deadline   atomic.Pointer[time.Time] // by when the scheduled probe in flight should have finished, or nil
	onSampleMu sync.Mutex                // keeps OnSample calls in order; lock it before the Prober's lock
}

// jobKey holds the settings that checks must have in common to share a job.
type jobKey struct {
	probe     uint64 // from policy.ProbeKeys; covers the target and the request
	otherHost string
	monitor.Sharing
}

// findTask returns the task of a check, or nil. The lock must be held.
func (p *Prober) findTask(check string) *task {
	i, ok := slices.BinarySearchFunc(p.tasks, check, func(t *task, id string) int { return strings.Compare(t.check.ID, id) })
	if !ok {
		return nil
	}
	return p.tasks[i]
}
