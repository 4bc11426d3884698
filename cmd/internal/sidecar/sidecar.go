package sidecar

import (
	"context"
	"io"
	"log/slog"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/logfeed"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/logproof"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

const (
	// reportTimeout is how long a node has to answer a report, before the next is tried.
	reportTimeout = 3 * time.Second
	// writeTimeout is the same for a change, which needs a leader.
	writeTimeout = 15 * time.Second
)

// A Sidecar does the jobs of one server.
type Sidecar struct {
	cfg Config
	log *slog.Logger
	id  Identity // set before any job starts

	startedAt time.Time
	running   bool // it does its jobs, and does not just serve a Checker

	reports, writes *cmdutil.Connection
	problems        *problems
	verifier        *logproof.Verifier
	feeds           []*logfeed.Feed
	closer          *closer       // nil without the job
	unregistered    chan struct{} // asks for a registration
	rebooted        chan struct{} // asks for the end of a reboot's drain
	mayReboot       atomic.Bool   // as of the last check-in that was answered
	leaving         atomic.Bool

	// These belong to the check-ins.
	floors  map[*logfeed.Feed]loadFloor
	movedAt time.Time // when a node that is behind was last left
}

// New returns a sidecar for valid settings. It sends nothing yet.
func New(cfg Config, log *slog.Logger) (_ *Sidecar, err error) {
	s := &Sidecar{cfg: cfg, log: log, problems: newProblems(log), startedAt: time.Now()}
	s.unregistered = make(chan struct{}, 1)
	s.rebooted = make(chan struct{}, 1)

	if s.reports, err = cmdutil.ConnectTo(cfg.Addr, cfg.Token, cfg.CA); err != nil {
		return nil, err
	}
	if s.writes, err = cmdutil.ConnectTo(cfg.Addr, cfg.Token, cfg.CA); err != nil {
		return nil, err
	}

	s.reports.SetTimeout(reportTimeout)
	s.writes.SetTimeout(writeTimeout)
	if cfg.Has(feed.JobClose) {
		s.closer = newCloser(cfg.Web(), log, s.problems)
	}
	return s, nil
}

// Run does the jobs until ctx is done, and then turns keep-alive back on. Once leave is closed, it takes the server out of
// its pools, and returns the result of that. stdin is for the log "-".
func (s *Sidecar) Run(ctx context.Context, stdin io.Reader, leave <-chan struct{}) error {
	var jobs sync.WaitGroup
	defer jobs.Wait()

	ctx, stop := context.WithCancel(ctx)
	defer stop()

	if web := s.cfg.Web(); web.Kind != "" && !web.CanInspect() {
		line, where := web.Line()
		s.log.Warn("without --web-server-config, the sidecar cannot check that "+where+" has its line", "line", line)
	}
	if s.closer != nil {
		jobs.Go(func() { s.closer.run(ctx) })
	}
	if !s.awaitIdentity(ctx, leave) {
		return nil
	}

	s.log.Info("started", "server", s.id.Server, "jobs", strings.Join(s.cfg.Jobs(), ","))
	s.running = true
	s.verifier = s.newVerifier()
	s.feeds = s.newFeeds(stdin)
	for _, f := range s.feeds {
		jobs.Go(func() { _ = f.Run(ctx) }) // a persistent feed returns no error
	}
	jobs.Go(func() { s.verifier.Run(ctx) })
	jobs.Go(func() { s.keepCheckingIn(ctx) })
	jobs.Go(func() { s.serveChecks(ctx) })

	staying, stopStaying := context.WithCancel(ctx)
	defer stopStaying()

	var registrar sync.WaitGroup
	defer registrar.Wait()
	registrar.Go(func() { s.keepReturning(staying) })
	if s.cfg.Has(feed.JobRegister) {
		registrar.Go(func() { s.stayRegistered(staying) })
	}

	select {
	case <-ctx.Done():
		return nil
	case <-leave:
	}

	s.leaving.Store(true)
	stopStaying()
	registrar.Wait()

	list := s.poolDepartures(true) // a shutdown cannot be called off
	if s.mayReboot.Load() {
		list = append(list, s.rebootDeparture())
	}
	return s.leave(ctx, list, func(text string) { s.log.Info(text) })
}

// awaitIdentity sets s.id, and reports whether it could before the sidecar was stopped. A machine may get its address late.
func (s *Sidecar) awaitIdentity(ctx context.Context, leave <-chan struct{}) bool {
	for {
		var err error
		s.id, err = s.cfg.Identity()
		s.problems.set("address", "", err)
		if err == nil {
			return true
		}

		select {
		case <-ctx.Done():
			return false
		case <-leave:
			return false
		case <-time.After(retryInterval):
		}
	}
}

// wait waits for some time or a value from wake, which may be nil. It reports whether ctx is still running.
func wait(ctx context.Context, d time.Duration, wake <-chan struct{}) bool {
	select {
	case <-ctx.Done():
	case <-wake:
	case <-time.After(d):
	}
	return ctx.Err() == nil
}

// signal sends on a channel with room for one value, unless it is full.
func signal(c chan<- struct{}) {
	select {
	case c <- struct{}{}:
	default:
	}
}
