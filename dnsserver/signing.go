package dnsserver

import (
	"errors"
	"runtime"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/dnsserver/limit"
	"github.com/meridian-gtm/meridian/dnsserver/sigcache"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// SigningConfig limits the CPU time and memory of online DNSSEC signing.
type SigningConfig struct {
	// CPUPercent is the share of CPU time that signing may take while a query waits: 1 to 100. It applies to each UDP
	// thread, and for all TCP queries together to half of the cores. Default `25`.
	CPUPercent int `json:"cpuPercent,omitempty"`
	// CacheMiB is the most memory for cached signatures: 4 to 65,536 MiB. One MiB holds about 4,000 signatures.
	// Default `256`.
	CacheMiB int `json:"cacheMiB,omitempty"`
	// Unseal decrypts a private key from the state. Without it the server cannot sign.
	Unseal func(name string, sealed []byte) ([]byte, error) `json:"-"`
}

func (c *SigningConfig) setDefaults() {
	setDefault(&c.CPUPercent, 25)
	setDefault(&c.CacheMiB, 256)
}

func (c *SigningConfig) validate(problems *apierr.Problems) {
	validateRange(problems, "/dns/signing/cpuPercent", c.CPUPercent, 1, 100)
	validateRange(problems, "/dns/signing/cacheMiB", c.CacheMiB, 4, 1<<16)
}

// signingState holds the signature cache, budgets and clock that a server's workers share for signed zones.
type signingState struct {
	cache     *sigcache.Cache
	tcpBudget *limit.Budget // shared by all TCP connections; each UDP worker has its own
	origin    atomic.Int64  // the signing time at Server.epoch, in Unix nanoseconds; 0: use the wall clock

	_         [64]byte // keeps writes to obstacles off the cache line that every worker reads
	obstacles [answer.NumObstacles]atomic.Uint64
}

func (s *signingState) init(c Config) {
	unseal := c.Signing.Unseal
	if unseal == nil {
		unseal = func(string, []byte) ([]byte, error) {
			return nil, errors.New("this server has no cluster key, which it needs to decrypt the DNSSEC signing keys")
		}
	}

	s.cache = sigcache.New(unseal, int64(c.Signing.CacheMiB)<<20)
	s.tcpBudget = limit.NewBudget(c.Signing.CPUPercent * max(1, runtime.GOMAXPROCS(0)/2))
}

// SigningTime returns the current time of the clock that dates signatures.
func (s *Server) SigningTime() time.Time { return s.signingTimeAt(time.Now(), s.now()) }

// signingTimeAt returns the signing time for the given readings of the wall and monotonic clocks.
func (s *Server) signingTimeAt(wall time.Time, mono int64) time.Time {
	if origin := s.signing.origin.Load(); origin != 0 {
		return time.Unix(0, origin+mono)
	}
	return wall
}

// SetSigningTime sets the clock that dates signatures. That clock then advances monotonically, whatever happens to the
// wall clock. The zero time switches back to the wall clock.
func (s *Server) SetSigningTime(now time.Time) {
	if now.IsZero() {
		s.signing.origin.Store(0)
	} else {
		s.signing.origin.Store(now.UnixNano() - s.now())
	}
}

// CheckSigning returns an error if the keys of any signed zone in the current view are unusable.
func (s *Server) CheckSigning() (problem error) {
	view, now := s.View(), s.SigningTime().Unix()
	if view == nil {
		return nil
	}

	var first dnszone.Name // report the first zone, so that the message is stable
	for zone, keys := range view.Signings {
		if err := s.signing.cache.CheckKeys(keys, now); err != nil && (problem == nil || zone.Zone < first) {
			problem, first = err, zone.Zone
		}
	}
	return problem
}

// noteObstacle counts a signing obstacle, and reports whether the query must wait and be retried. Only TCP queries
// wait.
func (w *worker) noteObstacle(o answer.Obstacle) (waits bool) {
	w.server.signing.obstacles[o].Add(1)
	w.mustWait = w.request.TCP && o != answer.NoKey
	if w.mustWait {
		w.tally.queries-- // it is counted when it is answered
	}
	return w.mustWait
}

// signingPollInterval is how often a waiting connection checks whether the server is closing or an NSEC3 chain is
// ready.
const signingPollInterval = 20 * time.Millisecond

// awaitSigning sends the pending responses, leaves the view, and waits until the last query can be signed. It reports
// whether the connection stays open.
func (c *tcpConn) awaitSigning(w *tcpWorker) bool {
	w.mustWait = false
	if !c.flush(w) {
		return false
	}
	c.server.views.leave(c.slot)
	return w.awaitRetry()
}

// awaitRetry waits until the last query may be retried, and returns false if it must be dropped instead. The caller
// must not be using a view.
func (w *worker) awaitRetry() bool {
	wait, outcome := signingPollInterval, &w.responder.Outcome
	if outcome.Obstacle == answer.OverBudget {
		if w.request.Budget.Debt(w.server.now()) > time.Duration(w.server.config.TCP.IdleTimeout) {
			return false // no client waits that long, and the queue must stay bounded
		}
		wait = w.request.Budget.Spend(outcome.Cost, w.server.now())
	}

	for ; wait > 0; wait -= signingPollInterval {
		time.Sleep(min(wait, signingPollInterval))
		if w.server.closing.Load() {
			return false
		}
	}

	w.refresh()
	w.waited = outcome.Obstacle == answer.OverBudget
	return true
}
