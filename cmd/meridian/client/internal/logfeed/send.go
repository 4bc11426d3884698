package logfeed

import (
	"cmp"
	"context"
	"errors"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/client/internal/cli"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// offerErrorsAfter is how long counts of errors are left out after a node has refused them.
const offerErrorsAfter = 15 * time.Second

// send sends the backlog. It keeps what no node accepts for the next call.
func (f *Feed) send(ctx context.Context) error {
	if err := f.prepare(ctx); err != nil {
		return err
	}

	err := f.Send(func(batch []policy.Observation) error {
		withErrors := time.Since(f.refusedAt) >= offerErrorsAfter
		err := f.put(ctx, batch, withErrors)
		if withErrors && refusesErrors(err) {
			f.refusedAt = time.Now()
			f.Notify("errors", errors.New("a node of an earlier release does not accept counts of errors, so they are not measured until it is upgraded"))
			err = f.put(ctx, batch, false)
		}
		return err
	})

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

// put sends one batch, with or without its counts of errors.
func (f *Feed) put(ctx context.Context, batch []policy.Observation, withErrors bool) error {
	var body api.Observations
	for _, one := range batch {
		out := api.Observation{At: one.At, Count: one.Count, Endpoint: one.Endpoint, Service: one.Service, Source: one.Source}
		if one.Heartbeat > 0 {
			out.Heartbeat = one.Heartbeat.String()
		} else {
			out.Client = one.Client.String()
		}
		if withErrors && one.HasStatus {
			out.Errors = &one.Errors
		}
		body.Observations = append(body.Observations, out)
	}

	_, err := cli.ReadResponse(f.Conn.PutObservations(ctx, body))
	return cli.WithoutLineNumbers(err)
}

// refusesErrors reports whether err refuses the field "errors" of an observation. The node has then recorded nothing.
func refusesErrors(err error) bool {
	if refusal, ok := errors.AsType[*cli.APIError](err); ok {
		for _, p := range refusal.Problems {
			if strings.HasSuffix(p.Pointer, "/errors") {
				return true
			}
		}
	}
	return false
}
