package probes

import (
	"cmp"
	"context"
	"log/slog"
	mathrand "math/rand/v2"
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/monitor"
	"github.com/meridian-gtm/meridian/policy/units"
)

// ReferenceInterval is the time between attempts to reach the reference targets, and the timeout of each attempt.
const ReferenceInterval = time.Second

// ReferencesConfig configures References.
type ReferencesConfig struct {
	// Targets is probing.reference in the node's configuration, as "tcp://host:port". If there are any, nothing else
	// counts. The node's operator chooses them, so no Guard applies.
	Targets []string
	// Answers returns how many of the vantage's targets were probed and how many replied; use [Prober.ReplyCounts]. It
	// matters only without Targets, and may be nil.
	Answers func() (sampled, ok int)
	// Standbys reports whether an unmonitored endpoint replies. It is the last resort when there are no Targets
	// and nothing else replies. It may be nil.
	Standbys func(context.Context) bool
	Log      *slog.Logger // nil: no log

	Rand func() float64                                                       // for tests: in [0, 1); nil: math/rand/v2
	Dial func(ctx context.Context, network, address string) (net.Conn, error) // for tests; nil: the network
}

// References distinguishes a vantage's own network outage from an outage of its targets. It connects to reliable
// reference targets, and the vantage abstains when none of them answers (I-08). Many failing endpoints alone do not
// cause that.
//
// By default the references are the cluster ports of the other members, and every endpoint that the vantage probes. Any
// reply proves that the network works, even a refusal or an error.
type References struct {
	cfg  ReferencesConfig
	dial func(ctx context.Context, network, address string) (net.Conn, error)

	trying chan struct{} // held while the standbys are tried

	mu         sync.Mutex
	targets    []*reference
	abstaining bool // as last logged
	standbys   struct {
		tried  time.Time // zero if something else has replied since
		failed bool
	}
}

// reference is a reference target and the result of the last attempt to reach it.
type reference struct {
	address   string // host:port
	tried, ok bool
}

// NewReferences returns References for cfg. It fails with an Invalid error that lists every malformed target.
func NewReferences(cfg ReferencesConfig) (*References, error) {
	if cfg.Log == nil {
		cfg.Log = slog.New(slog.DiscardHandler)
	}
	if cfg.Rand == nil {
		cfg.Rand = mathrand.Float64
	}

	r := &References{cfg: cfg, dial: (&net.Dialer{KeepAlive: -1}).DialContext, trying: make(chan struct{}, 1)}
	if cfg.Dial != nil {
		r.dial = cfg.Dial
	}

	var problems apierr.Problems
	for _, t := range cfg.Targets {
		address, ok := strings.CutPrefix(t, "tcp://")
		if host, port, err := net.SplitHostPort(address); !ok || err != nil || host == "" || port == "" {
			problems.Add("", "%q is not a reference target (an address that this node contacts to test its own network); write tcp://host:port", t)
			continue
		}
		r.targets = append(r.targets, &reference{address: address})
	}

	if err := problems.Err("probing.reference"); err != nil {
		return nil, err
	}
	return r, nil
}

// SetTargets sets the default reference targets: the other members' cluster ports, as host:port. It does nothing if the
// configuration names targets. A target that remains keeps its last result.
func (r *References) SetTargets(addresses []string) {
	if len(r.cfg.Targets) > 0 {
		return
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	old := r.targets
	r.targets = nil
	for _, a := range addresses {
		a = strings.TrimPrefix(a, "tcp://")
		if i := slices.IndexFunc(old, func(t *reference) bool { return t.address == a }); i >= 0 {
			r.targets = append(r.targets, old[i])
			continue
		}
		r.targets = append(r.targets, &reference{address: a})
	}
}

// Abstaining reports whether there are reference targets and the last attempt at each of them failed. It returns false
// while a target is still untried.
func (r *References) Abstaining() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.shouldAbstain()
}

// shouldAbstain implements Abstaining, and clears the standbys' result if anything else replies. The lock must be held.
func (r *References) shouldAbstain() bool {
	if !r.allFailed() {
		r.standbys.tried, r.standbys.failed = time.Time{}, false
		return false
	}
	return !r.hasStandbys() || r.standbys.failed
}

// hasStandbys reports whether standby endpoints serve as references, which they do only if no targets are configured.
func (r *References) hasStandbys() bool { return r.cfg.Standbys != nil && len(r.cfg.Targets) == 0 }

// TryStandbys consults the standbys if nothing else replies, at most once per ReferenceInterval. When it returns, Abstaining
// reflects the result.
func (r *References) TryStandbys(ctx context.Context) {
	if !r.hasStandbys() {
		return
	}

	select {
	case r.trying <- struct{}{}:
		defer func() { <-r.trying }()
	case <-ctx.Done():
		return
	}

	r.mu.Lock()
	due := r.allFailed() && time.Since(r.standbys.tried) >= ReferenceInterval
	r.mu.Unlock()
	if !due {
		return
	}

	ok := r.cfg.Standbys(ctx)

	r.mu.Lock()
	defer r.mu.Unlock()
	r.standbys.tried, r.standbys.failed = time.Now(), !ok
}

// allFailed reports whether there are targets and all of them failed.
func (r *References) allFailed() bool {
	failed := 0
	for _, t := range r.targets {
		if t.ok || !t.tried {
			return false
		}
		failed++
	}

	if len(r.cfg.Targets) == 0 && r.cfg.Answers != nil {
		sampled, ok := r.cfg.Answers()
		if ok > 0 {
			return false
		}
		failed += sampled
	}
	return failed > 0
}

// Run tries every target once a second, starting after a random delay of up to a second. It returns when ctx is done
// and all attempts have ended.
func (r *References) Run(ctx context.Context) error {
	phase := time.NewTimer(time.Duration(r.cfg.Rand() * float64(ReferenceInterval)))
	defer phase.Stop()

	select {
	case <-ctx.Done():
		return nil
	case <-phase.C:
	}

	ticker := time.NewTicker(ReferenceInterval)
	defer ticker.Stop()

	for {
		r.tryAll(ctx)
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
	}
}

// tryAll tries every target concurrently and records the results.
func (r *References) tryAll(ctx context.Context) {
	limited, cancel := context.WithTimeout(ctx, ReferenceInterval)
	defer cancel()

	r.mu.Lock()
	targets := slices.Clone(r.targets)
	r.mu.Unlock()

	var attempts sync.WaitGroup
	for _, t := range targets {
		attempts.Go(func() {
			conn, err := r.dial(limited, "tcp", t.address)
			if err == nil {
				conn.Close()
			}
			if ctx.Err() == nil {
				r.mu.Lock()
				t.tried, t.ok = true, err == nil
				r.mu.Unlock()
			}
		})
	}

	attempts.Wait()
	r.TryStandbys(ctx)
	r.logTransition()
}

// logTransition logs when the vantage starts or stops abstaining.
func (r *References) logTransition() {
	r.mu.Lock()
	defer r.mu.Unlock()

	now := r.shouldAbstain()
	if now == r.abstaining {
		return
	}

	r.abstaining = now
	if now {
		r.cfg.Log.Warn("no reference target responds, so this vantage abstains; check this node's network and probing.reference", "targets", len(r.targets))
		return
	}
	r.cfg.Log.Info("a reference target responds again; this vantage resumes voting")
}

// gotReply reports whether anything came back from the target, which proves that this vantage's network works. s must
// not have been inverted.
func gotReply(s *policy.Sample, m *monitor.Monitor) bool {
	switch s.Cause {
	case monitor.CauseRefused, monitor.CauseReset, monitor.CauseTLS, monitor.CauseCertificate, monitor.CauseStatus, monitor.CauseContent,
		monitor.CauseProtocol, monitor.CauseRole, monitor.CauseLag:
		return true
	}
	return s.OK || (s.Phases.Connect > 0 && !m.Connection().Datagram) // a hanging server's kernel still accepts connections
}

// AnyReplies tries the targets of checks once, subject to the Guard, and reports whether any of them replied. It only opens a TCP
// connection to the monitor's port, unless the monitor is connectionless, and never sends credentials.
func (p *Prober) AnyReplies(ctx context.Context, checks []policy.Check) bool {
	if p.cfg.Paused() != nil {
		return false
	}

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()

	var found atomic.Bool
	var attempts sync.WaitGroup
	for _, c := range checks {
		if conn := c.Monitor.Connection(); !conn.Datagram {
			// An exec monitor has no port, and a refusal is as good as a connection.
			c.Monitor = monitor.Monitor{TCP: &monitor.TCPCheck{Port: cmp.Or(conn.Port, 443)}}
		}

		c.Monitor.Timeout = units.Duration(ReferenceInterval)
		attempts.Go(func() {
			if s := p.rawSample(ctx, c, nil); gotReply(&s, &c.Monitor) {
				found.Store(true)
				cancel()
			}
		})
	}

	attempts.Wait()
	return found.Load()
}
