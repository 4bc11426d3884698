package main

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/web/api"
)

// A new endpoint has no verdict until it has been probed, and steering prefers endpoints that are known to be up. So a
// write that hands clients over to new endpoints waits for their verdicts, or the clients would go elsewhere meanwhile.
//
// An endpoint that works is up after its first probes, so the wait lasts for one interval and a margin. It does not
// last for the several intervals that it takes to find an endpoint down.
const (
	verdictMargin  = 3 * time.Second
	maxVerdictWait = 2 * time.Minute
)

// awaitVerdicts waits for the endpoints that take over clients with a write. It only warns if that fails.
func (r *managedResource) awaitVerdicts(ctx context.Context, w *write, diags *diag.Diagnostics) {
	pools, err := r.poolsTakingOver(ctx, w)
	var unknown []string
	if err == nil && len(pools) > 0 {
		unknown, err = r.session.awaitPools(ctx, pools)
	}

	if ctx.Err() != nil { // the write reports the interrupt
		return
	}

	r.report(diags, diag.SeverityWarning, fmt.Sprintf("Cannot wait for health checks before the change to %s %s", r.Text, w.id), err)
	if len(unknown) == 0 {
		return
	}

	const most = 10
	unknown = message.Shorten(unknown, most)

	diags.AddWarning(fmt.Sprintf("The change to %s %s goes ahead without health verdicts", r.Text, w.id),
		"These endpoints did not pass their health checks in time: "+strings.Join(unknown, ", ")+".\n\n"+
			"Until they do, their clients may be sent elsewhere. `meridian get health POOL/ENDPOINT` shows the probes.")
}

// poolsTakingOver returns the pools that an update adds to a service or a template. For the deletion of an endpoint, it
// returns the endpoint's pool if this apply has added to that.
func (r *managedResource) poolsTakingOver(ctx context.Context, w *write) ([]string, error) {
	s := r.session
	if r.Name == "endpoint" {
		pool, _, _ := strings.Cut(w.id, "/")
		if w.creates() {
			s.extended.Store(pool, true)
			s.awaited.Delete(pool)
		} else if _, ok := s.extended.Load(pool); ok && w.deletes() {
			return []string{pool}, nil
		}
	}

	if (r.Name != "service" && r.Name != "template") || w.creates() || w.deletes() {
		return nil, nil
	}

	prior, _ := r.objectOf(w.prior) // it was validated before it was stored
	before, after := map[objectKey]bool{}, map[objectKey]bool{}
	if err := s.addSteered(ctx, prior, before); err != nil {
		return nil, err
	}

	maps.Copy(after, before)
	if err := s.addSteered(ctx, w.object, after); err != nil {
		return nil, err
	}

	var pools []string
	for key := range after {
		if key.resource == "pool" && !before[key] {
			pools = append(pools, key.id)
		}
	}
	return pools, nil
}

// addSteered adds to found the pools and templates that a service or a template uses, directly or through templates.
func (s *session) addSteered(ctx context.Context, o tfconfig.Object, found map[objectKey]bool) (err error) {
	tfconfig.Walk(o, "", func(key string, leaf any) {
		name, _ := leaf.(string)
		if err != nil || name == "" || (key != "pool" && key != "template") || found[objectKey{key, name}] {
			return
		}

		found[objectKey{key, name}] = true
		if key == "template" {
			var template tfconfig.Owned
			if template, _, err = (objectChanges{tfconfig.Find(key).Kind}).fetch(ctx, s, name); err == nil {
				err = s.addSteered(ctx, template.Object, found)
			}
		}
	})
	return err
}

// awaitPools waits until the monitored endpoints of the pools have a verdict, and returns those that get none in time.
// All writes share one deadline for each pool, so that their waits do not add up.
func (s *session) awaitPools(ctx context.Context, pools []string) ([]string, error) {
	for {
		asked := time.Now()
		var health struct {
			Items []struct {
				Endpoint, Pool, Measured string
				Checks                   []struct{ Monitor string }
			}
		}

		res, err := s.ListHealth(ctx, &api.ListHealthParams{Pool: strings.Join(pools, ",")})
		if err := decode(res, err, &health); err != nil {
			return nil, err
		}

		var unknown []string
		monitors := map[string][]string{} // of the unknown endpoints, by pool
		for _, e := range health.Items {
			if e.Measured != "unknown" || len(e.Checks) == 0 {
				continue
			}
			unknown = append(unknown, policy.EndpointPath(e.Endpoint))
			for _, c := range e.Checks {
				if !slices.Contains(monitors[e.Pool], c.Monitor) {
					monitors[e.Pool] = append(monitors[e.Pool], c.Monitor)
				}
			}
		}

		waiting := false
		for pool, names := range monitors {
			deadline, err := s.verdictDeadline(ctx, pool, names)
			if err != nil {
				return nil, err
			}
			waiting = waiting || asked.Before(deadline)
		}

		if !waiting {
			return unknown, nil
		}

		select {
		case <-ctx.Done():
			return nil, errInterrupted
		case <-time.After(250 * time.Millisecond):
		}
	}
}

// verdictDeadline returns the end of the wait for a pool with the given monitors. The first call starts the wait.
func (s *session) verdictDeadline(ctx context.Context, pool string, monitors []string) (time.Time, error) {
	if deadline, ok := s.awaited.Load(pool); ok {
		return deadline.(time.Time), nil
	}

	var interval time.Duration
	for _, name := range monitors {
		var m monitor.Monitor
		if _, err := s.get(ctx, &m, "monitors", name); err != nil {
			return time.Time{}, err
		}
		if m.Signal == nil { // a signal needs no probe
			interval = max(interval, time.Duration(m.WithDefaults().Interval))
		}
	}

	deadline, _ := s.awaited.LoadOrStore(pool, time.Now().Add(min(interval+verdictMargin, maxVerdictWait)))
	return deadline.(time.Time), nil
}
