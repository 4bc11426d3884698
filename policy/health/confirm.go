package health

import (
	"hash/fnv"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// Limits on the extra probes that a vantage sends to one target between two scheduled probes.
const (
	extraPerFall   = 2 // in total, as a multiple of the monitor's fall
	extraForRegion = 2 // after this many, failures elsewhere in the region start no more
)

// A Confirmation decides when a vantage sends extra probes to one target whose monitor sets confirm, and which results count.
// The zero value is ready to use.
//
// Times are nanoseconds on any monotonic clock, and a probe is identified by its start time. The argument need is the number of
// further failures that would make the vantage vote down, or 0 if there is nothing to confirm.
type Confirmation struct {
	active      bool    // a failure is suspected, and no success has been counted since
	pending     []int64 // the running probes whose results would count
	last        int64   // start of the latest probe
	lastSuccess int64   // start of the latest counted success
	extras      int     // since the last scheduled probe
	renewedAt   int64   // when the next scheduled probe renews the allowance
	measured    int     // those of them that only measure the failure rate
}

// Scheduled reports whether the scheduled probe that is due should be sent, and if so records its start. It is left out if it
// would crowd a confirmation, because failures must be spaced to ride out a short interruption.
func (c *Confirmation) Scheduled(now int64, m *monitor.Monitor, need int) bool {
	c.extras, c.measured = 0, 0
	c.renewedAt = now + int64(m.Interval)
	c.active = c.active && need > 0
	if c.active && (len(c.pending) >= need || now < c.last+int64(m.Confirm)) {
		return false
	}
	c.pending, c.last = append(c.pending, now), now
	return true
}

// Suspect starts a confirmation because another vantage saw the target fail.
func (c *Confirmation) Suspect() { c.active = true }

// SuspectRegion starts a confirmation because another endpoint in the target's region failed. It leaves most extra probes for the
// target's own failures, so that a flapping neighbour cannot use them up.
func (c *Confirmation) SuspectRegion() { c.active = c.active || c.extras-c.measured < extraForRegion }

// Next returns the earliest time for the next extra probe, if one is wanted.
func (c *Confirmation) Next(m *monitor.Monitor, need int) (at int64, ok bool) {
	return c.last + int64(m.Confirm), c.active && len(c.pending) < need && c.extras < extraPerFall*m.Fall
}

// Extra records the start of an extra probe.
func (c *Confirmation) Extra(now int64) {
	c.pending, c.last = append(c.pending, now), now
	c.extras++
}

// Measure reports whether an extra probe may be sent only to measure the failure rate, and if so records it. last is
// when the latest probe of any kind started. These probes fill the gaps between the others, and leave as much of the
// allowance as a confirmation could use before it is renewed.
func (c *Confirmation) Measure(now, last int64, m *monitor.Monitor) bool {
	spacing := max(m.Confirm, m.Interval/units.Duration(m.Fall+2))
	reserved := min(m.Fall, 1+int(max(0, c.renewedAt-now)/int64(m.Confirm)))
	if now < last+int64(spacing) || c.extras+reserved >= extraPerFall*m.Fall {
		return false
	}

	c.extras++
	c.measured++
	return true
}

// Stale reports whether a probe started before the latest counted success.
func (c *Confirmation) Stale(started int64) bool { return started < c.lastSuccess }

// Finish records the result of a probe and reports whether it counts.
func (c *Confirmation) Finish(started int64, s *policy.Sample) bool {
	if c.Stale(started) {
		return false
	}
	if s.OK {
		c.lastSuccess = started
	}
	c.pending = slices.DeleteFunc(c.pending, func(t int64) bool { return t == started || c.Stale(t) })
	c.active = !s.OK && (!s.Refused || s.Lookup.Expired) && !s.Blind
	return true
}

// Discard records that a probe has ended without a result, so that another may take its place.
func (c *Confirmation) Discard(started int64) {
	c.pending = slices.DeleteFunc(c.pending, func(t int64) bool { return t == started })
}

// StartedFailing reports whether after is the first failure of a check that was up in before.
func StartedFailing(before, after *policy.Opinion) bool {
	return before.Status == policy.Up && before.Against == 0 && (after.Status == policy.Down || (after.Status == policy.Up && after.Against > 0))
}

// Suspicions returns the keys of the checks that started to fail between two reports of one vantage.
func Suspicions(before, after *policy.Report) (keys []uint64) {
	if after.Abstaining {
		return nil
	}

	var index map[uint64]int // needed only when the vantage's checks have changed
	for i := range after.Opinions {
		o := &after.Opinions[i]
		if o.Status != policy.Down && o.Against == 0 {
			continue
		}

		at, ok := i, i < len(before.Opinions) && before.Opinions[i].Key == o.Key
		if !ok {
			if index == nil {
				index = make(map[uint64]int, len(before.Opinions))
				for j := range before.Opinions {
					index[before.Opinions[j].Key] = j
				}
			}
			at, ok = index[o.Key]
		}

		if ok && StartedFailing(&before.Opinions[at], o) {
			keys = append(keys, o.Key)
		}
	}

	return keys
}

// Workload returns the checks that a vantage probes, in their order: those assigned to it, and those at the indexes in standIn,
// which must be sorted.
//
// It sets the Phase of assigned checks whose monitors set confirm. The vantages of an endpoint take turns at equal distances, and
// the endpoints of a region fill the gaps between those turns, so that some probe meets a failure as early as possible.
func Workload(checks []policy.Check, rule Rule, id string, standIn []int) (list []policy.Check) {
	type group struct {
		region   string
		interval units.Duration
	}

	keys := policy.ProbeKeys(checks)
	targets := map[group]map[uint64]int{} // numbered by probe key, because equal checks share their probes
	for i := range checks {
		if c := &checks[i]; c.Monitor.Confirm > 0 && !c.Address.IsValid() {
			g := group{c.Region, c.Monitor.Interval}
			if targets[g] == nil {
				targets[g] = map[uint64]int{}
			}
			if _, ok := targets[g][keys[i]]; !ok {
				targets[g][keys[i]] = len(targets[g])
			}
		}
	}

	me := int32(slices.IndexFunc(rule.Assigned, func(a Vantage) bool { return a.ID == id }))
	isOwn := func(i int) bool { return rule.Of[i] == nil || slices.Contains(rule.Of[i], me) }

	count := len(standIn)
	for i := range checks {
		if isOwn(i) {
			count++
		}
	}
	list = slices.Grow(list, count) // growing by steps would take several times its size

	box := newBallotBox(rule, nil, nil)
	for i := range checks {
		c := checks[i]
		if !isOwn(i) {
			_, c.StandIn = slices.BinarySearch(standIn, i)
			if c.StandIn {
				list = append(list, c)
			}
			continue
		}

		if c.Address.IsValid() {
			c.Phase = list[len(list)-1].Phase // that of its endpoint, so that addresses which fail together leave together
		} else if c.Monitor.Confirm > 0 {
			present := filter(box.assigned(i), func(v int32) bool { return !rule.Assigned[v].Absent })
			if turn := slices.Index(present, me); turn >= 0 {
				numbers := targets[group{c.Region, c.Monitor.Interval}]
				c.Phase = phase(&c, numbers[keys[i]], len(numbers), turn, len(present))
			}
		}
		list = append(list, c)
	}

	return list
}

// phase returns the Phase of target k of its region's targets at vantage turn of its vantages. Turns rotate from one target to
// the next, which also spreads each vantage's own probes over the interval.
func phase(c *policy.Check, k, targets, turn, vantages int) units.Duration {
	interval := c.Monitor.Interval
	gap := interval / units.Duration(vantages)
	region := fnv.New64a()
	region.Write([]byte(c.Region))
	offset := units.Duration(region.Sum64()%uint64(interval)) + gap*units.Duration((turn+k)%vantages) + gap/units.Duration(targets)*units.Duration(k)
	return offset%interval + 1
}
