package policy

import (
	"fmt"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/validate"
)

// Limits and defaults of signals.
const (
	MaxSignals      = 1000 // in State
	MaxSignalReason = 200  // bytes

	DefaultSignalAge = units.Duration(time.Minute)
	MinSignalAge     = units.Duration(time.Second)
	MaxSignalAge     = units.Duration(30 * 24 * time.Hour)
)

// Signal is a status that an external program reports, for use by signal monitors. A stale signal is kept, to
// distinguish it from one that was never set.
type Signal struct {
	Name   string         `json:"name"`
	Status Status         `json:"status"` // Up or Down
	Reason string         `json:"reason,omitempty"`
	Actor  string         `json:"actor,omitempty"` // who set it
	At     int64          `json:"at"`              // state clock when it was last set
	MaxAge units.Duration `json:"maxAge"`
	// Stale is true once the leader has seen the signal expire. Due is authoritative; this field serves readers of a
	// State that have no clock.
	Stale bool `json:"stale,omitempty"`
}

// StaleAt returns the state clock at which the signal becomes stale.
func (s Signal) StaleAt() int64 { return s.At + int64(s.MaxAge) }

// StaleSignals counts the signals that are stale at state clock now.
func (s *State) StaleSignals(now int64) (n int) {
	for _, v := range s.Signals.All {
		if v.StaleAt() <= now {
			n++
		}
	}
	return n
}

// Validate adds the problems of a submitted signal to p.
func (s Signal) Validate(p *apierr.Problems) {
	if err := apierr.CheckLabel(s.Name); err != nil {
		p.Add("/name", "%v", err)
	}
	if s.Status != Up && s.Status != Down {
		p.Add("/status", "the status that you report for a health signal must be up or down; you cannot report stale, because Meridian sets that itself when your reports stop arriving")
	}
	validate.Line(p, "/reason", "the reason", s.Reason, MaxSignalReason)
	validate.Between(p, "/maxAge", "a maximum age", s.MaxAge, MinSignalAge, MaxSignalAge)
}

// SignalReading is a signal as interpreted by one monitor at one time.
type SignalReading struct {
	Signal Signal // zero if it was never set
	Given  bool
	Fresh  bool
	Told   Status // the signal's last status, inverted if the monitor inverts
	Says   Status // the resulting status after WhenStale; Unknown if Keep is set
	Keep   bool   // the verdict must stay unchanged
	check  *monitor.SignalCheck
	now    int64
}

// ReadSignal interprets the signal of monitor m at state clock now. m must be a signal monitor with its defaults.
func (s *State) ReadSignal(m *monitor.Monitor, now int64) SignalReading {
	r := SignalReading{check: m.Signal, now: now}
	r.Signal, r.Given = s.Signals.Get(m.Signal.Name)
	r.Fresh = r.Given && now < r.Signal.StaleAt()
	r.Told = r.Signal.Status
	if r.Given && m.Invert {
		r.Told = Up + Down - r.Told
	}

	switch {
	case r.Fresh:
		r.Says = r.Told
	case m.Signal.WhenStale == monitor.StaleUp:
		r.Says = Up
	case m.Signal.WhenStale == monitor.StaleDown:
		r.Says = Down
	case m.Signal.WhenStale != monitor.StaleUnknown:
		r.Keep = true
	}

	return r
}

// SignalVantagePrefix is the prefix that turns a signal's name into a vantage label, for ballots and reports.
const SignalVantagePrefix = "signal/"

// SignalBallot returns the signal's ballot if a verdict came from a signal. ok is false if vantages voted.
func SignalBallot(list []Ballot) (b Ballot, ok bool) {
	if len(list) == 1 && strings.HasPrefix(list[0].Vantage, SignalVantagePrefix) {
		return list[0], true
	}
	return b, false
}

// Vantage returns the label that stands for the signal in ballots and reports.
func (r *SignalReading) Vantage() string { return SignalVantagePrefix + r.check.Name }

// Text explains the reading in a few words.
func (r *SignalReading) Text() string {
	stale := "; whenStale: " + r.check.WhenStale
	age := time.Duration(r.age()).Truncate(time.Second)
	switch {
	case !r.Given:
		return "never given" + stale
	case !r.Fresh:
		return fmt.Sprintf("stale: given %v ago, counts for %v%s", age, r.Signal.MaxAge, stale)
	case r.Signal.Reason == "":
		return fmt.Sprintf("%s was given", r.Signal.Status)
	}

	return r.Signal.Reason
}

// Opinion presents the reading as the opinion of a vantage.
func (r *SignalReading) Opinion() VantageOpinion {
	return VantageOpinion{Vantage: r.Vantage(), Status: r.Told, Fresh: r.Fresh, Error: r.Text(), Age: r.age()}
}

// age returns the time since the signal was last set, or 0 if it has not been set.
func (r *SignalReading) age() units.Duration {
	if !r.Given {
		return 0
	}
	return units.Duration(max(0, r.now-r.Signal.At))
}
