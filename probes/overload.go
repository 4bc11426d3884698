package probes

import (
	"net/http"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

const (
	loadWindow = 5 * time.Second
	// overloadedStretch is the factor by which intervals must be stretched, in two windows running, to raise an alarm.
	overloadedStretch = 1.1
)

// loadCounts compares the scheduled probes that came due in one window with those that were made.
type loadCounts struct {
	due, made  int
	shortOfCPU bool
}

// factor returns how many times longer than configured the intervals were.
func (c loadCounts) factor() float64 { return max(1, float64(c.due)/float64(max(1, c.made))) }

// loadMeter measures how far the Prober is from keeping up. The Prober's lock guards it.
type loadMeter struct {
	loadCounts   // of the current window
	since        time.Time
	last, before loadCounts
}

// advance starts a new window if the current one is over.
func (m *loadMeter) advance(now time.Time) {
	if now.Sub(m.since) >= loadWindow {
		*m = loadMeter{since: now, last: m.loadCounts, before: m.last}
	}
}

// stretch returns the factor by which intervals have lately been stretched.
func (m *loadMeter) stretch() float64 {
	return loadCounts{due: m.last.due + m.before.due, made: m.last.made + m.before.made}.factor()
}

// addAlarm warns if the Prober has not been keeping up.
func (m *loadMeter) addAlarm(a *policy.Alarms, slots int) {
	const effect = "so it probes each server %.1f times less often than configured, and finds failures later"
	switch {
	case min(m.last.factor(), m.before.factor()) < overloadedStretch:
	case m.last.shortOfCPU:
		alarm.ProbesOverloaded.Raise(a, "overloaded: it is short of CPU, "+effect+
			`; give it more CPU, lengthen the monitors' "interval", or add agents and set "vantages"`, m.stretch())
	default:
		alarm.ProbesWaiting.Raise(a, "it can wait for only %d probes at once, "+effect+
			`; raise its limit on open files, or shorten the monitors' "timeout"`, slots, m.stretch())
	}
}

// extraTime returns what to add to a probe's timeout for the time that it is likely to wait for a CPU. Without it, a
// node that is always busy would discard every timeout, and never find a server that hangs.
func (p *Prober) extraTime(timeout time.Duration, now time.Time) time.Duration {
	lost := p.pacer.Lost(now.Add(-max(timeout, time.Second)), now)
	if lost < timeout/10 {
		return 0
	}
	return lost
}

// isSpoiled reports whether the node's own waits for a CPU could explain the result of a probe. s must not have been inverted.
func (p *Prober) isSpoiled(s *policy.Sample, m *monitor.Monitor, trace *Trace, began time.Time) bool {
	asksSentinels := m.Redis != nil && m.Redis.Sentinels != nil // the probe succeeds even if they time out
	switch {
	case s.OK && !asksSentinels:
		return false
	case s.Cause == monitor.CauseRefused, s.Cause == monitor.CauseStatus && s.Detail != http.StatusRequestTimeout:
		return false
	}

	lost := p.pacer.Lost(began, time.Now())
	if trace.overLatency > 0 {
		return lost >= trace.overLatency
	}
	return lost > trace.extraTime+time.Duration(m.Timeout)/4
}

// discard ends a probe without any effect on opinions, their counts or failure rates.
func (p *Prober) discard(d dueProbe, now time.Time) {
	defer p.lockFor("discarding the result of a probe")()

	j := d.job
	j.discarded = true
	p.load.shortOfCPU = true
	p.metrics.discarded.Inc()
	p.measure(d, nil)

	if d.recheck {
		p.finishRecheck(d, false, now)
	}
	if j.confirm != nil && !d.rateOnly {
		j.confirm.Discard(d.at)
		p.enqueueExtra(j, now)
	}
	if !d.extra {
		p.load.made--
		p.finishProbe(j)
	}
}
