package logfeed

import (
	"cmp"
	"context"
	"fmt"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/logproof"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/web/api"
)

// send sends the backlog. It keeps what no node accepts for the next call.
func (f *Feed) send(ctx context.Context) error {
	if err := f.prepare(ctx); err != nil {
		return err
	}

	err := f.Send(func(batch []policy.Observation) error { return f.put(ctx, batch) })
	switch {
	case err == nil || cmdutil.IsTransient(err):
	case cmdutil.IsErrorKind(err, "invalid"): // as after a wrong clock; it would hold up all later counts
		f.DropBacklog()
	default: // a deleted endpoint is in no scope, and the backlog is not worth sending until a small call succeeds
		f.preparedAt = time.Time{}
		err = cmp.Or(f.prepare(ctx), err)
	}
	return err
}

// put sends one batch.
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
		if one.HasStatus {
			out.Errors = &one.Errors
		}
		if p := one.Proof; p != nil {
			out.Proof, proves = renderProof(p), true
		}
		body.Observations = append(body.Observations, out)
	}

	taken, _, err := cmdutil.Decode[api.ObservationsTaken](cmdutil.ReadResponse(f.Conn.PutObservations(ctx, body)))
	if cmdutil.IsUnknownRequest(err) {
		return fmt.Errorf("%w: %w", cmdutil.ErrOldNode, cmdutil.WithoutLineNumbers(err))
	}
	if err == nil && proves {
		f.Verifier.SetNeed(f.Source, f.need(taken.DrainedFor))
	}
	return cmdutil.WithoutLineNumbers(err)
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
