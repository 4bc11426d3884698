package sidecar

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	retryInterval = 5 * time.Second // after a call that failed
	loadInterval  = 5 * time.Second // between the check-ins that carry a load

	// The limits on the time between check-ins, which a node chooses.
	minInterval = 50 * time.Millisecond
	maxInterval = time.Minute

	// moveInterval is the least time between two moves away from a node that is behind. It may be the only one in reach.
	moveInterval = 15 * time.Second
)

// keepCheckingIn checks in as often as the nodes ask, until ctx is done.
func (s *Sidecar) keepCheckingIn(ctx context.Context) {
	for {
		orders, err := s.checkIn(ctx)
		if ctx.Err() != nil {
			return
		}

		if !isUnknownServer(err) || !s.cfg.Has(feed.JobRegister) { // otherwise the registration says why
			s.problems.set("check-in", "", err)
		}
		if s.closer != nil {
			fresh := orders.Rebooting && !s.leaving.Load() // a server that has just booted has no clients to send away
			s.closer.tell(order{answered: err == nil, close: orders.Close && !fresh, drained: orders.Drained, failed: orders.Failed})
		}
		if err == nil {
			s.mayReboot.Store(orders.MayReboot)
		}
		if orders.Rebooting {
			signal(s.rebooted)
		}
		if isUnknownServer(err) || (err == nil && (orders.Leaving || !s.isListed(orders.Endpoints))) {
			signal(s.unregistered)
		}

		if !wait(ctx, s.nextCheckIn(orders, err), s.problems.news) {
			return
		}
	}
}

// nextCheckIn returns how long to wait after a check-in.
func (s *Sidecar) nextCheckIn(orders api.SidecarOrders, err error) time.Duration {
	if err != nil {
		return retryInterval
	}

	longest := maxInterval
	if s.cfg.Load {
		longest = loadInterval
	}
	return min(max(time.Duration(orders.Next*float64(time.Second)), minInterval), longest)
}

// checkIn reports the jobs. After a refusal, or a reply from a node that is behind, the next call asks another node first.
func (s *Sidecar) checkIn(ctx context.Context) (api.SidecarOrders, error) {
	report := api.SidecarReport{Server: s.id.Server, Jobs: s.jobs(), Loads: s.loads()}
	orders, res, err := cmdutil.Decode[api.SidecarOrders](cmdutil.ReadResponse(s.reports.CheckInSidecar(ctx, report)))
	if err != nil {
		s.reports.PreferNext()
		return api.SidecarOrders{}, s.explainCheckIn(err)
	}

	if res.Header.Get("X-Behind") != "" && time.Since(s.movedAt) >= moveInterval {
		s.movedAt = time.Now()
		s.reports.PreferNext()
	}

	if orders.LoadProblem != "" {
		err = errors.New(orders.LoadProblem)
	}
	s.problems.set("load", "", err) // the node has recorded it already
	return orders, nil
}

// jobs returns the state of each job.
func (s *Sidecar) jobs() (list []api.SidecarJob) {
	names := s.cfg.Jobs()
	if s.mayReboot.Load() {
		names = append(names, feed.JobReboot)
	}

	for _, name := range names {
		job := api.SidecarJob{Name: name, Problem: s.problems.of(name)}
		switch name {
		case feed.JobClose:
			job.Warning = s.closer.warning()
		case feed.JobLogs:
			job.Warning = s.verifier.Proof().Problem
		}
		list = append(list, job)
	}
	return list
}

// isListed reports whether some endpoints include this server's in each of its pools.
func (s *Sidecar) isListed(endpoints []string) bool {
	isMissing := func(pool string) bool { return !slices.Contains(endpoints, policy.EndpointID(pool, s.id.Name)) }
	return !slices.ContainsFunc(s.cfg.Pools, isMissing)
}

// hasCode reports whether err is a refusal with a code.
func hasCode(err error, code string) bool {
	refusal, ok := errors.AsType[*cmdutil.APIError](err)
	return ok && refusal.Code == code
}

// isUnknownServer reports whether a node has said that no endpoint has the server's name.
func isUnknownServer(err error) bool { return hasCode(err, message.UnknownEndpoint) }

// isDenied reports whether a node has refused the token.
func isDenied(err error) bool { return cmdutil.IsErrorKind(err, "unauthenticated") }

// An explained error has advice that suits a server, in place of a node's advice for people.
type explained struct {
	text  string
	cause error
}

func (e explained) Error() string { return e.text }
func (e explained) Unwrap() error { return e.cause }

// explain returns err, with better words if it has any.
func explain(err error) error {
	switch {
	case isDenied(err):
		return explained{"the token is unknown, revoked or expired; to enter another, run sudo meridian sidecar setup", err}
	case cmdutil.IsUnknownRequest(err):
		return explained{cmdutil.ErrOldNode.Error(), err}
	}
	return err
}

// explainCheckIn is like explain, and also knows that the node finds no server by its name alone.
func (s *Sidecar) explainCheckIn(err error) error {
	if isUnknownServer(err) && s.cfg.Server != "" && !strings.ContainsAny(s.cfg.Server, ".:/") {
		return explained{err.Error() + ". Set server (--server) to an address, a hostname or POOL/NAME; a name alone will not do", err}
	}
	return explain(err)
}
