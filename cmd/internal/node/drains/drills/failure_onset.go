package drills

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// FailureOnset returns when the first probe failed in the failure that led to a decision, or 0 if no vantage saw it
// begin, and the latest error of a probe.
func (env *ClusterEnv) FailureOnset(ctx context.Context, endpoint string, decided int64) (first int64, why string) {
	h, err := env.Evidence(ctx, endpoint)
	if err != nil || h.Unreliable != "" { // the latest samples do not show when intermittent failures began
		return 0, ""
	}

	ahead := decided - env.onStateClock()(time.Unix(0, decided)).UnixNano() // samples are dated by the wall clock
	for _, c := range h.Checks {
		o, _ := env.State().Monitors.Get(c.Monitor)
		at := onset(c.Samples, time.Duration(o.Spec.WithDefaults().Interval), decided+ahead)
		if at != 0 {
			at -= ahead
		}
		if c.Verdict.Since == decided {
			return at, lastError(c.Samples)
		}

		why = cmp.Or(why, lastError(c.Samples))
		first = max(first, at) // another check may have been failing for long without effect
	}
	return first, why
}

// lastError returns the error of the newest sample that failed, or "".
func lastError(vantages []policy.VantageSamples) string {
	var last policy.SampleView
	for _, v := range vantages {
		for _, e := range v.Samples {
			if !e.OK && !e.Refused && e.At.After(last.At) {
				last = e
			}
		}
	}
	return last.Error
}

// onset returns the earliest start of a failure that is within two intervals of the median over vantages.
// A vantage that has been failing alone for longer does not date the outage.
func onset(vantages []policy.VantageSamples, interval time.Duration, decided int64) int64 {
	var starts []int64
	for _, v := range vantages {
		if at := failedSince(v.Samples, decided); at != 0 {
			starts = append(starts, at)
		}
	}

	if len(starts) == 0 {
		return 0
	}

	slices.Sort(starts)
	i, _ := slices.BinarySearch(starts, starts[len(starts)/2]-2*int64(interval))
	return starts[i]
}

// failedSince returns when the run of failed samples began that lasted until a decision, or 0 if the samples do not
// show it. The samples are newest first.
func failedSince(samples []policy.SampleView, decided int64) (first int64) {
	for _, e := range samples {
		switch before := e.At.UnixNano() <= decided; {
		case e.Refused:
		case e.OK && before:
			return first
		case !e.FailingSince.IsZero() && e.FailingSince.UnixNano() <= decided:
			return e.FailingSince.UnixNano()
		case before: // a refused probe resets FailingSince
			first = e.At.UnixNano()
		}
	}

	return 0
}
