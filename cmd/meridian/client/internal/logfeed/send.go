package logfeed

import (
	"cmp"
	"context"
	"errors"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/client/internal/cli"
	"github.com/meridian-gtm/meridian/cmd/meridian/client/internal/logproof"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/tail"
	"github.com/meridian-gtm/meridian/web/api"
)

// The fields of an observation that nodes of earlier releases refuse.
const (
	errorsField = "errors"
	proofField  = "proof"
)

// laterFields says what is lost while a node refuses each of those.
var laterFields = map[string]string{
	errorsField: "a node of an earlier release does not accept counts of errors, so they are not measured until it is upgraded",
	proofField:  "a node of an earlier release does not ask for proof that the logs are live, so they are not verified until it is upgraded",
}

// offerAgainAfter is how long a field is left out after a node has refused it.
const offerAgainAfter = 15 * time.Second

// send sends the backlog. It keeps what no node accepts for the next call.
func (f *Feed) send(ctx context.Context) error {
	if err := f.prepare(ctx); err != nil {
		return err
	}

	err := f.Send(func(batch []policy.Observation) error { return f.putAccepted(ctx, batch) })
	switch {
	case err == nil || cli.IsTransient(err):
	case cli.IsErrorKind(err, "invalid"): // as after a wrong clock; it would hold up all later counts
		f.DropBacklog()
	default: // a deleted endpoint is in no scope, and the backlog is not worth sending until a small call succeeds
		f.preparedAt = time.Time{}
		err = cmp.Or(f.prepare(ctx), err)
	}
	return err
}

// putAccepted sends one batch, and again without each of the laterFields that the node refuses.
func (f *Feed) putAccepted(ctx context.Context, batch []policy.Observation) error {
	err := f.put(ctx, batch)
	for range laterFields {
		for field, loss := range laterFields {
			if f.isRefused(field) || !cli.RefusesField(err, field) {
				continue
			}

			if f.refusedAt == nil {
				f.refusedAt = map[string]time.Time{}
			}
			f.refusedAt[field] = time.Now()
			f.Notify(field, errors.New(loss))
			err = f.put(ctx, batch)
		}
	}
	return err
}

// isRefused reports whether a node has recently refused a field.
func (f *Feed) isRefused(field string) bool { return time.Since(f.refusedAt[field]) < offerAgainAfter }

// put sends one batch, without the fields that were refused.
func (f *Feed) put(ctx context.Context, batch []policy.Observation) error {
	var body api.Observations
	proves := false
	for _, one := range batch {
		out := api.Observation{At: one.At, Count: one.Count, Endpoint: one.Endpoint, Service: one.Service, Source: one.Source}
		if one.Heartbeat > 0 {
			out.Heartbeat = one.Heartbeat.String()
		} else {
			out.Client = one.Client.String()
		}
		if one.HasStatus && !f.isRefused(errorsField) {
			out.Errors = &one.Errors
		}
		if p := one.Proof; p != nil && !f.isRefused(proofField) {
			out.Proof, proves = renderProof(p), true
		}
		body.Observations = append(body.Observations, out)
	}

	taken, _, err := cli.Decode[api.ObservationsTaken](cli.ReadResponse(f.Conn.PutObservations(ctx, body)))
	if err == nil && (proves || f.isRefused(proofField)) {
		f.Verifier.SetNeed(f.Source, f.need(taken.DrainedFor))
	}
	return cli.WithoutLineNumbers(err)
}

// need returns what the verdict on the feed needs, if its server has been drained for some seconds. drainedFor is nil if it is not.
func (f *Feed) need(drainedFor *float64) logproof.Need {
	switch now := time.Now(); {
	case drainedFor == nil:
		return logproof.NoVerdict
	case f.HasGone(now.Add(-time.Duration(*drainedFor*float64(time.Second))), now):
		return logproof.Proved
	}
	return logproof.Pending
}

// renderProof converts a proof to its API form.
func renderProof(p *tail.Proof) *api.LogProof {
	out := &api.LogProof{Problem: p.Problem, Unverified: p.Unverified, Waived: p.Waived}
	if p.Until != 0 {
		out.Until = time.Unix(p.Until, 0).UTC()
	}
	return out
}
