package sidecar

import (
	"context"
	"errors"
	"fmt"
	"os"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	// leaveMargin is how long a server waits for its clients beyond the TTL, unless Config.LeaveTimeout is set.
	leaveMargin = 2 * time.Minute

	// closeGrace is how long a server whose traffic is not measured goes on closing connections before it leaves.
	closeGrace = 15 * time.Second

	leaveInterval    = time.Second
	progressInterval = 15 * time.Second
	removeTimeout    = 30 * time.Second
)

var errNotDrained = errors.New("it could not be drained")

// A departure is the progress of leaving one pool, or of the drain for a reboot.
type departure struct {
	name   string // for people
	drain  func(context.Context) (api.FleetDrain, error)
	server *api.FleetServer // to remove afterwards; nil for a reboot

	drained bool
	left    bool  // its clients have left
	gone    bool  // it is not in the pool
	err     error // of the last call
	text    string
}

// poolDepartures returns a departure from each pool in which the server registers. Without force, a drain is refused if the
// clients have no other working server.
func (s *Sidecar) poolDepartures(force bool) (list []*departure) {
	for _, pool := range s.cfg.Pools {
		server := api.FleetServer{Pool: pool, Name: s.id.Name}
		drain := func(ctx context.Context) (api.FleetDrain, error) { return s.drainInPool(ctx, server, force) }
		list = append(list, &departure{name: policy.EndpointID(pool, server.Name), drain: drain, server: &server})
	}
	return list
}

// drainInPool asks for the server's drain in one pool. The API forces it by default.
func (s *Sidecar) drainInPool(ctx context.Context, server api.FleetServer, force bool) (api.FleetDrain, error) {
	server.Force = nil
	if !force {
		server.Force = new(false)
	}

	state, _, err := cmdutil.Decode[api.FleetDrain](cmdutil.ReadResponse(s.writes.DrainServer(ctx, server)))
	if !force && cmdutil.IsUnknownRequest(err) { // a node of the previous release knows neither the key nor the refusal
		return s.drainInPool(ctx, server, true)
	}
	return state, err
}

// Leave takes the server out of its pools, and keeps a sidecar that is running from registering it again. With force, it
// leaves even if its clients have no other working server, as at a shutdown. progress gets lines for a person.
func (s *Sidecar) Leave(ctx context.Context, force bool, progress func(string)) (err error) {
	if s.id, err = s.cfg.Identity(); err != nil {
		return err
	}

	if err = os.MkdirAll(s.cfg.Directory(), 0o755); err == nil {
		err = os.WriteFile(s.leftMarker(), nil, 0o644)
	}
	if err != nil {
		return fmt.Errorf("cannot tell the running sidecar to stay out, so nothing was changed: %w; use sudo, or the sidecar's own --dir", err)
	}

	err = s.leave(ctx, s.poolDepartures(force), progress)
	if errors.Is(err, errNotDrained) {
		_ = os.Remove(s.leftMarker()) // the server stays, so the sidecar must keep it registered
	}
	return err
}

// leave drains the server, waits until the clients have left or the time is up, and removes it from the pools in which it
// registers. A server that cannot be drained stays, so that its clients keep getting an answer.
func (s *Sidecar) leave(ctx context.Context, list []*departure, progress func(string)) (all error) {
	s.awaitClients(ctx, list, progress)
	if ctx.Err() != nil {
		return errors.New("interrupted; any drain stays until the sidecar starts again")
	}

	for _, d := range list {
		switch {
		case d.gone:
			progress(d.name + " is not registered")
		case !d.drained && d.server == nil:
			all = errors.Join(all, fmt.Errorf("%s stops while it has clients, because %w: %w", d.name, errNotDrained, d.err))
		case !d.drained:
			all = errors.Join(all, fmt.Errorf("%s stays in its pool, because %w: %w", d.name, errNotDrained, d.err))
		case !d.left:
			progress(fmt.Sprintf("the time is up, and %s may still have clients: %s", d.name, d.text))
		case d.server == nil:
			progress(d.name + " can reboot: " + d.text)
		}

		if d.drained && !d.gone && d.server != nil {
			all = errors.Join(all, s.remove(ctx, d, progress))
		}
	}
	return all
}

// awaitClients drains the server and follows the drains, until that has no more use or the time is up.
func (s *Sidecar) awaitClients(ctx context.Context, list []*departure, progress func(string)) {
	start, ttl := time.Now(), time.Duration(0)
	deadline := func() time.Time {
		if s.cfg.LeaveTimeout > 0 {
			return start.Add(time.Duration(s.cfg.LeaveTimeout))
		}
		return start.Add(min(ttl+leaveMargin, maxLeaveTimeout))
	}

	var shownAt time.Time
	for {
		for _, d := range list {
			call, cancel := context.WithDeadline(ctx, deadline())
			ttl = max(ttl, s.drain(call, d))
			cancel()
		}

		i := slices.IndexFunc(list, (*departure).isPending)
		if i < 0 {
			s.awaitClosing(ctx, list, deadline())
			return
		}

		if time.Since(shownAt) >= progressInterval {
			shownAt = time.Now()
			progress(fmt.Sprintf("waiting up to %v for %s: %s", time.Until(deadline()).Round(time.Second), list[i].name, list[i].text))
		}
		if !wait(ctx, leaveInterval, nil) || time.Now().After(deadline()) {
			return
		}
	}
}

// awaitClosing gives the job close some time, if no log tells when the clients have left. It begins only as the TTL window
// closes.
func (s *Sidecar) awaitClosing(ctx context.Context, list []*departure, deadline time.Time) {
	drained := slices.ContainsFunc(list, func(d *departure) bool { return d.drained })
	if drained && s.cfg.Has(feed.JobClose) && !s.cfg.Has(feed.JobLogs) {
		wait(ctx, min(closeGrace, time.Until(deadline)), nil)
	}
}

// isPending reports whether waiting can help. A drain that a safety rule refuses may pass once other servers have started.
func (d *departure) isPending() bool {
	hopeless := !d.drained && isFinal(d.err)
	return !d.left && !d.gone && !hopeless
}

// drain drains the server for one departure if necessary, updates d, and returns the TTL of its answers.
func (s *Sidecar) drain(ctx context.Context, d *departure) time.Duration {
	var state api.FleetDrain
	var err error
	for range s.writes.Addresses() { // one node may not know the server or the token yet
		state, err = d.drain(ctx)
		if !isFinal(err) {
			break
		}
		s.writes.PreferNext()
	}

	switch {
	case err == nil:
		d.drained, d.left, d.text, d.err = true, state.Left, state.Text, nil
	case isMissing(err):
		d.gone = true
	case ctx.Err() == nil || d.err == nil: // the cause is worth more than the deadline
		s.writes.PreferNext()
		d.err = explain(err)
		d.text = d.err.Error()
	}
	return time.Duration(state.MaxTTL) * time.Second
}

// remove deletes a drained server from one pool.
func (s *Sidecar) remove(ctx context.Context, d *departure, progress func(string)) error {
	ctx, cancel := context.WithTimeout(ctx, removeTimeout)
	defer cancel()

	for {
		_, err := cmdutil.ReadResponse(s.writes.RemoveServer(ctx, *d.server))
		if err == nil || isMissing(err) {
			progress("removed " + d.name)
			return nil
		}
		if !cmdutil.IsTransient(err) || !wait(ctx, leaveInterval, nil) {
			return fmt.Errorf("%s stays in its pool, drained, because it could not be removed: %w", d.name, explain(err))
		}
	}
}

// isMissing reports whether a node has said that a pool or its endpoint does not exist.
func isMissing(err error) bool {
	return cmdutil.IsErrorKind(err, "not-found") && !hasCode(err, message.NoRoute)
}

// isFinal reports whether err is a refusal that waiting does not end, if every node gives it.
func isFinal(err error) bool {
	return isMissing(err) || isDenied(err) || cmdutil.IsErrorKind(err, "forbidden")
}
