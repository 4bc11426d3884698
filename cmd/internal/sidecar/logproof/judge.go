package logproof

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/marker"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/webserver"
	"github.com/meridian-gtm/meridian/policy/model/tail"
)

const (
	// patience is how long a mark may be missing before that is a problem. Until then, the proof only waits for it.
	patience = 4 * time.Second
	// checkRounds is how many marks the set-up sends to each target at most.
	checkRounds = 12

	switchAdvice = "To trust the log without proof, run meridian sidecar setup --no-marked-requests"
)

// RateLimit is the hazard of a log in the journal.
var RateLimit = webserver.Hazard{
	Cause:  "journald drops lines above its rate limit",
	Remedy: "give the unit LogRateLimitIntervalSec=1s and LogRateLimitBurst=1000000",
}

// The hazards that are named where the configuration shows none.
var (
	onlyErrors = webserver.Hazard{
		Cause:  "the application fails, or the log leaves out successes",
		Remedy: "name the web server with --web-server, so that the sidecar can tell",
	}
	unknownHazard = webserver.Hazard{
		Cause:  "the log is buffered, filtered or written elsewhere",
		Remedy: "log each request at once, and name that file with --log",
	}
)

var errSwitchedOff = errors.New("marked requests are switched off")

// judge returns the proof that the marks and the probes give now.
func (v *Verifier) judge() (p tail.Proof) {
	switch {
	case v.choices == nil && v.describeErr != nil && v.NoMarks:
		return tail.Proof{Waived: true, Unverified: errSwitchedOff.Error()}
	case v.choices == nil && v.describeErr != nil:
		return tail.Proof{Problem: fmt.Sprintf("the sidecar cannot ask a node for the server's services (%v). %s", v.describeErr, switchAdvice)}
	case v.choices == nil:
		return p
	case v.targets() != nil:
		v.answeredAt = time.Now()
	}

	var times []time.Time
	var reasons []string
	for _, c := range v.choices {
		for _, target := range c.Targets {
			s := v.standing(target)
			times = append(times, s.until)
			if p.Problem == "" && (s.lost || s.missingFor > patience) {
				p.Problem = v.describeProblem(target, s)
			}
		}

		if until, ok := v.probeProof(c); ok {
			times = append(times, until)
		} else if c.Err != nil {
			reasons = append(reasons, c.Err.Error())
		}
	}

	for _, site := range v.skipped {
		reasons = append(reasons, "the sidecar checks no log of "+site.Service)
	}
	if len(v.choices)+len(v.skipped) == 0 {
		reasons = append(reasons, "no service uses the server")
	}

	p.Unverified = cmp.Or(reasons...)
	if len(reasons) > 1 {
		p.Unverified += fmt.Sprintf(" (1 of %d such services)", len(reasons))
	}

	if times == nil {
		p.Waived = v.NoMarks || time.Since(v.answeredAt) >= waiveAfter
	} else if until := slices.MinFunc(times, time.Time.Compare); !until.IsZero() {
		p.Until = until.Unix()
	}
	return p
}

// probeProof returns the time before which the probes show that all lines have arrived, for a site without targets.
func (v *Verifier) probeProof(c marker.Choice) (until time.Time, ok bool) {
	if c.Targets != nil {
		return until, false
	}
	return v.probes.until(v.server.ProbePath(c.Site))
}

// describeProblem says that the marks for a target are missing, why that may be, and what to do.
func (v *Verifier) describeProblem(target marker.Target, s standing) string {
	effect := "are answered, but do not appear in the log"
	switch {
	case s.lost:
		effect = "are answered, but only some appear in the log"
	case s.onlyErrors:
		effect = "get no page, and the log shows no request that does"
	}

	text := fmt.Sprintf("the sidecar's marked requests for %v %s.", target, effect)
	hazards := v.hazards(s)
	text += fmt.Sprintf(" The likely cause is that %s; %s.", hazards[0].Cause, hazards[0].Remedy)
	if len(hazards) > 1 {
		text += fmt.Sprintf(" Another may be that %s; %s.", hazards[1].Cause, hazards[1].Remedy)
	}
	return text + " " + switchAdvice
}

// hazards returns what may keep marks from the logs, the likeliest first. There is at least one.
func (v *Verifier) hazards(s standing) []webserver.Hazard {
	list := slices.Clone(v.survey.Hazards)
	if slices.ContainsFunc(v.Logs, func(log string) bool { return strings.HasPrefix(log, "journal:") }) {
		list = append(list, RateLimit)
	}
	if i := slices.IndexFunc(v.survey.Logs, func(log string) bool { return !slices.Contains(v.Logs, log) }); i >= 0 {
		list = append(list, webserver.Hazard{Cause: v.survey.Logs[i] + " is not followed", Remedy: "add it with --log"})
	}
	if s.onlyErrors && v.survey.Filter == webserver.UnknownStatuses {
		list = append(list, onlyErrors)
	}

	if len(list) == 0 {
		list = append(list, unknownHazard)
	}
	return list
}

// A Result is what [Verifier.Check] has found.
type Result struct {
	tail.Proof
	Targets []marker.Target
	Repeats []string // logs that have all shown one request
}

// Check sends marks until the logs are shown to be live, or for some seconds. read must bring the logs up to date. Do not
// also call Run.
func (v *Verifier) Check(ctx context.Context, read func()) (r Result) {
	rounds := 0
	v.verifyWhile(ctx, func() bool {
		read()
		r.Proof, r.Targets = v.judge(), v.targets()
		rounds++

		unsent := v.choices != nil && r.Targets == nil
		return r.Until == 0 && !unsent && rounds <= checkRounds*(1+len(r.Targets)/maxPerRound)
	})

	for _, target := range r.Targets {
		s := v.standing(target)
		if logs := slices.Compact(slices.Sorted(slices.Values(s.logs))); len(logs) > 1 {
			r.Repeats = logs
		}
		if s.until.IsZero() {
			r.Problem = cmp.Or(r.Problem, v.describeProblem(target, s))
		}
	}
	return r
}
