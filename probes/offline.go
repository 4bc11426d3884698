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
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

// ReferenceInterval is the time between attempts to reach the reference targets, and the timeout of each attempt.
const ReferenceInterval = time.Second

// ReferencesConfig configures References.
type ReferencesConfig struct {
	// Targets is probing.reference in the node's configuration, as "tcp://host:port". If there are any, replies from
	// the vantage's own region do not count. The node's operator chooses them, so no Guard applies.
	Targets []string
	// Answers returns how many of the vantage's targets were probed and how many replied; use [Prober.ReplyCounts]. It
	// matters only without Targets, and may be nil.
	Answers func() (sampled, ok int)
	// Standbys reports whether an unmonitored endpoint replies. It is the last resort when there are no Targets
	// and nothing else replies. It may be nil.
	Standbys func(context.Context) bool
	// Distant reports whether an endpoint in another region replies. It replaces Standbys when there are Targets, and may
	// be nil.
	Distant func(context.Context) bool
	Log     *slog.Logger // nil: no log

	Rand func() float64                                                       // for tests: in [0, 1); nil: math/rand/v2
	Dial func(ctx context.Context, network, address string) (net.Conn, error) // for tests; nil: the network
}

// References distinguishes a vantage's own network outage from an outage of its targets. It connects to reliable
// reference targets, and the vantage abstains when none of them answers (I-08). Many failing endpoints alone do not
// cause that.
//
// By default the references are the cluster ports of the other members, and every endpoint that the vantage probes. Any
// reply proves that the network works, even a refusal or an error. With configured targets, only the members and
// endpoints in other regions count beside them, so that a region that is cut off can tell.
type References struct {
	cfg  ReferencesConfig
	dial func(ctx context.Context, network, address string) (net.Conn, error)

	trying chan struct{} // held while the standbys are tried

	mu         sync.Mutex
	targets    []*reference // the configured ones, and then the members
	abstaining bool         // as last logged
	standbys   struct {
		tried  time.Time // zero if something else has replied since
		failed bool
	}
}

// reference is a reference target and the result of the last attempt to reach it.
type reference struct {
	address   string // host:port
	tried, ok bool
	failures  int // in a row
}

// goneAfter is the number of failures in a row after which a configured target is reported.
const goneAfter = 8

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

// SetPeers makes the other nodes reference targets of a vantage in the given region. If the configuration names targets,
// only the nodes that are known to be in other regions count. A target that remains keeps its last result.
func (r *References) SetPeers(region string, nodes []policy.Member) {
	var addresses []string
	for _, m := range nodes {
		if len(r.cfg.Targets) == 0 || inOtherRegion(m.Region, region) {
			addresses = append(addresses, m.Cluster)
		}
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	old := r.targets[len(r.cfg.Targets):]
	r.targets = slices.Clone(r.targets[:len(r.cfg.Targets)])
	for _, a := range addresses {
		a = strings.TrimPrefix(a, "tcp://")
		if i := slices.IndexFunc(old, func(t *reference) bool { return t.address == a }); i >= 0 {
			r.targets = append(r.targets, old[i])
			continue
		}
		r.targets = append(r.targets, &reference{address: a})
	}
}

// HasTargets reports whether there is a configured target or another member to connect to.
func (r *References) HasTargets() bool {
	r.mu.Lock()
	defer r.mu.Unlock()
	return len(r.targets) > 0
}

// AddNotes adds a note to a for each configured target that stays unreachable.
func (r *References) AddNotes(a *policy.Alarms) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for _, t := range r.targets[:len(r.cfg.Targets)] {
		if t.failures >= goneAfter {
			alarm.ReferenceUnreachable.Raise(a, "the reference target tcp://%s is unreachable; if it has gone away, replace it in probing.reference", t.address)
		}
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
	return r.lastResort() == nil || r.standbys.failed
}

// lastResort returns the function that tries endpoints when nothing else replies, or nil.
func (r *References) lastResort() func(context.Context) bool {
	if len(r.cfg.Targets) > 0 {
		return r.cfg.Distant
	}
	return r.cfg.Standbys
}

// TryStandbys consults Standbys or Distant if nothing else replies, at most once per ReferenceInterval. When it returns, Abstaining
// reflects the result.
func (r *References) TryStandbys(ctx context.Context) {
	try := r.lastResort()
	if try == nil {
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

	ok := try(ctx)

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
				t.failures++
				if t.ok {
					t.failures = 0
				}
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

// AnyDistantReplies is like AnyReplies for endpoints outside a region: a few of those that are probed, and the standbys.
func (p *Prober) AnyDistantReplies(ctx context.Context, region string, standbys []policy.Check) bool {
	checks := p.distantChecks(region)
	for _, c := range standbys {
		if isDistant(&c, region) {
			checks = append(checks, c)
		}
	}
	return p.AnyReplies(ctx, checks)
}

// maxDistant limits the checks that distantChecks returns.
const maxDistant = 16

// distantChecks returns checks of endpoints outside a region. It prefers targets that replied to their last probe, and
// takes from each region in turn.
func (p *Prober) distantChecks(region string) (list []policy.Check) {
	defer p.lockFor("choosing endpoints in other regions")()

	replying, silent := map[string][]*task{}, map[string][]*task{}
	for _, t := range p.tasks {
		group := silent
		if t.job.replied {
			group = replying
		}
		if r := t.check.Region; t == t.job.tasks[0] && len(group[r]) < maxDistant && isDistant(&t.check, region) {
			group[r] = append(group[r], t)
		}
	}

	for _, group := range []map[string][]*task{replying, silent} {
		for turn := range maxDistant {
			for _, tasks := range group {
				if turn < len(tasks) && len(list) < maxDistant {
					list = append(list, tasks[turn].check)
				}
			}
		}
	}
	return list
}

// isDistant reports whether a check's target is known to be outside a region. A monitor's own target could be anywhere.
func isDistant(c *policy.Check, region string) bool {
	elsewhere := c.Monitor.Target != nil && c.Monitor.Target.Address.IsValid()
	return inOtherRegion(c.Region, region) && !elsewhere
}

// inOtherRegion reports whether two regions are both known, and differ.
func inOtherRegion(a, b string) bool { return a != "" && b != "" && a != b }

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
