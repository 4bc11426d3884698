package status

import (
	"fmt"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/web/internal/async"
)

// maxInquiries limits the endpoints for whose samples a report asks the vantages.
const maxInquiries = 5

// plainCauses are the causes to which a sample has nothing to add.
var plainCauses = []monitor.Cause{monitor.CauseTimeout, monitor.CauseRefused, monitor.CauseUnreachable, monitor.CauseStatus}

// addCauses adds to each problem why the probes of its sample endpoint fail. Vantages report only the kind of a failure,
// so for the first few it asks them for the error itself.
func addCauses(problems []problem, from Sources) {
	var endpoints []string
	for _, p := range problems {
		if p.sample != "" {
			endpoints = append(endpoints, p.sample)
		}
	}
	if len(endpoints) == 0 {
		return
	}

	details := from.Health(endpoints)
	var inquiries []func()
	for i := range problems {
		p := &problems[i]
		at := slices.IndexFunc(details, func(h policy.EndpointHealth) bool { return h.Endpoint == p.sample })
		if at < 0 {
			continue
		}

		cause, text := Cause(&details[at])
		wrongName := text == health.CauseText(monitor.CauseCertificate, health.TLSWrongName)
		plain := slices.Contains(plainCauses, cause) || (text == "" && p.Kind != string(assess.Unreliable))
		if plain || len(inquiries) == maxInquiries {
			p.addCause(cause, text, wrongName)
			continue
		}

		awaitSample := async.Go(func() *policy.SampleView { return failedSample(from, p.sample) })
		inquiries = append(inquiries, func() {
			if s := awaitSample(); s != nil {
				cause, text = s.Cause, s.Error
				wrongName = s.Cause == monitor.CauseCertificate && s.Detail == health.TLSWrongName
			}
			p.addCause(cause, text, wrongName)
		})
	}

	for _, finish := range inquiries {
		finish()
	}
}

// failedSample asks the vantages for an endpoint's latest failed probe. It returns nil if they have none, or do not reply.
func failedSample(from Sources, endpoint string) *policy.SampleView {
	h, err := from.Evidence(endpoint)
	if err != nil {
		return nil
	}
	return LatestFailure(&h)
}

// addCause adds a probe's error to a problem, with the next step if the cause has its own.
func (p *problem) addCause(cause monitor.Cause, text string, wrongName bool) {
	switch {
	case text == "":
	case p.Kind == string(assess.Unreliable):
		p.Cause += ": " + text
	case p.Kind == string(assess.Controlled):
		p.Cause = text + "; " + p.Cause
	default:
		p.Cause = text
	}

	switch {
	case p.Kind != string(assess.Down):
	case wrongName:
		p.Next = "Give the server a certificate for the name that clients use, and set the monitor's host or sni to that name. To see the probes"
		p.Manual = manualWrongName
	case cause == monitor.CauseCertificate:
		p.Next, p.Manual = "Renew or replace its certificate. To see the probes", manualCertificate
	case text == waitsForOperator:
		p.Next = "Check it, and then let its clients return"
		p.Command = "meridian resume " + policy.EndpointPath(p.sample) + " --reason repaired"
	case text == passesAgain:
		p.Next = awaitReturn
	}
}

// awaitReturn is the advice for a server that passes its probes again.
const awaitReturn = "Wait; clients return by themselves. To see the probes"

// Why an endpoint is down although its probes pass.
const (
	waitsForOperator = "it passes its probes again, and waits for an operator"
	passesAgain      = "it passes its probes again, but not yet for long enough"
)

// Cause returns why an endpoint's probes fail, according to most vantages. Without current reports it returns the error
// that led to the verdict. text is "" if nothing fails.
func Cause(h *policy.EndpointHealth) (cause monitor.Cause, text string) {
	for _, c := range h.Checks {
		v := &c.Verdict
		if v.Status == policy.Up && !v.Failures.Impaired() {
			continue
		}

		votes := map[string]int{}
		passing := false
		for _, r := range c.Reports {
			switch {
			case !r.Fresh || r.Abstaining:
			case r.Error == "" || (r.Status == policy.Up && v.Status != policy.Up):
				passing = passing || r.Status == policy.Up
			default:
				votes[r.Error]++
				if votes[r.Error] > votes[text] {
					cause, text = r.Cause, r.Error
				}
			}
		}

		switch {
		case v.Waits == policy.WaitsForOperator:
			return monitor.CauseNone, waitsForOperator
		case text != "":
			return cause, text
		case v.Status != policy.Down:
		case passing && v.Waits != policy.WaitsForRival:
			return monitor.CauseNone, passesAgain
		case snapshot.BallotError(v.Ballots) != "":
			return monitor.CauseOther, snapshot.BallotError(v.Ballots)
		}
	}

	return monitor.CauseNone, ""
}

// LatestFailure returns the newest failed sample of an endpoint's checks that are not simply up, or nil.
func LatestFailure(h *policy.EndpointHealth) (latest *policy.SampleView) {
	for _, c := range h.Checks {
		if c.Verdict.Status == policy.Up && !c.Verdict.Failures.Impaired() {
			continue
		}

		for _, vantage := range c.Samples {
			for i := range vantage.Samples {
				if s := &vantage.Samples[i]; !s.OK && s.Error != "" && (latest == nil || s.At.After(latest.At)) {
					latest = s
				}
			}
		}
	}

	return latest
}

// certificateProblems returns a line about the certificates of working endpoints that have expired or soon will. An
// endpoint that is down for its certificate has a line already.
func certificateProblems(from Sources) []problem {
	list := slices.DeleteFunc(assess.Expiring(from.Certificates, from.Now), func(c policy.SeenCertificate) bool {
		v := from.State.Verdicts.Ref(c.Check)
		return v == nil || v.Status != policy.Up
	})
	if len(list) == 0 {
		return nil
	}

	var endpoints []string
	for _, c := range list {
		endpoints = append(endpoints, c.Endpoint)
	}

	servers := wording.ServersOf(from.State)
	names := servers.Names(endpoints...)
	first, name := list[0], names[0]
	p := problem{rank: rankWarning,
		Kind: "certificate", Tone: toneDegraded, Target: first.Endpoint,
		Summary: "The certificate of " + name + " expires in " + roughly(first.Expires.Sub(from.Now)),
		Next:    "Renew it. To see the probes", Command: "meridian get health " + nameArgument(servers, first.Endpoint), Manual: manualCertificate}

	if first.Expires.Before(from.Now) {
		p.rank = rankSpare
		p.Summary = "The certificate of " + name + " has expired, but its monitor does not verify it"
		p.Since = first.Expires.UTC()
	}
	if len(names) > 1 {
		p.Summary += fmt.Sprintf(" (and %d more within %s)", len(names)-1, roughly(assess.CertificateWarning))
	}
	return []problem{p}
}
