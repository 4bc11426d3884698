package assess

import (
	"fmt"
	"math/bits"
	"net/netip"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// The evidence that an endpoint fails most of its requests.
const (
	minErrors     = 20
	minNetworks   = 3 // a scanner may have one of each address family
	minBadPeriods = 3

	// settleTime is how long errors are not held against an endpoint after they last had another explanation.
	settleTime = 30 * time.Second
)

// Requests sums up the recent requests whose status is in an access log. Nodes exchange it as JSON.
type Requests struct {
	Count       int64 `json:"count,omitempty"`
	Errors      int64 `json:"errors,omitempty"`      // those without a response, or with a status of 500 or above
	ProxyErrors int64 `json:"proxyErrors,omitempty"` // those errors whose client may stand for many

	// Seen and Failed are hashed sets of the clients' networks, and of those that got errors.
	Seen   uint64 `json:"seen,omitempty"`
	Failed uint64 `json:"failed,omitempty"`

	// Rate and ErrorRate are per second. They weigh logs whose counts cover different times.
	Rate      float64 `json:"rate,omitempty"`
	ErrorRate float64 `json:"errorRate,omitempty"`
	// BadPeriods counts the periods of a few seconds in which most requests failed. It is 0 if the latest was good.
	BadPeriods int `json:"badPeriods,omitempty"`
}

// networkBits is the size of the hashed sets. It is prime, so that neighbouring networks get different bits.
const networkBits = 61

// A RequestCounter collects the Requests of one period.
type RequestCounter struct {
	Requests
	excess [networkBits]int64 // four times the errors, less the requests, of the networks that share each bit
}

// Record counts the requests of one client network. The networks that share a bit have failed if a quarter of all their
// requests did, so stray errors on a busy server do not fill the set.
func (r *RequestCounter) Record(client netip.Prefix, count, errors int64) {
	hash := 0
	for _, b := range client.Addr().As16() {
		hash = (hash<<8 + int(b)) % networkBits
	}

	r.Count += count
	r.Errors += errors
	r.Seen |= 1 << hash
	if mayBeProxy(client.Addr()) {
		r.ProxyErrors += errors
	}

	r.excess[hash] += 4*errors - count
	r.Failed &^= 1 << hash
	if r.excess[hash] >= 0 {
		r.Failed |= 1 << hash
	}
}

// mayBeProxy reports whether the first address of a client network is unknown, private or that of localhost.
func mayBeProxy(network netip.Addr) bool {
	return network.IsUnspecified() || policy.IsPrivateAddress(network) || network == netip.AddrFrom4([4]byte{127})
}

// Add adds the requests of another log or period.
func (r *Requests) Add(other Requests) {
	r.Count += other.Count
	r.Errors += other.Errors
	r.ProxyErrors += other.ProxyErrors
	r.Seen |= other.Seen
	r.Failed |= other.Failed
	r.Rate += other.Rate
	r.ErrorRate += other.ErrorRate
	r.BadPeriods = max(r.BadPeriods, other.BadPeriods)
}

// Percent returns the percentage of errors. measured is false if there are no requests.
func (r Requests) Percent() (percent float64, measured bool) {
	if r.Rate <= 0 {
		return 0, false
	}
	return min(100, 100*(r.ErrorRate/r.Rate)), true
}

// Describe says how many of the requests failed. There must be some.
func (r Requests) Describe() string {
	percent, _ := r.Percent()
	return fmt.Sprintf("%.0f%% of recent requests got no response, or a status of 500 or above", percent)
}

// Logged is what the access logs show of one endpoint.
type Logged struct {
	Requests
	Silent bool // one of its logs has stopped reporting

	// FailingSince is when it was found to fail most of its requests, on the state's clock, or 0 if it does not.
	FailingSince int64

	suspect     bool  // it fails most of them, but perhaps not yet for long enough
	explainedAt int64 // when its probes last explained its errors
	idleAt      int64 // when it last had errors behind a proxy without being in answers
}

// Logs is what the access logs and sidecars currently show. The zero value has measured nothing.
type Logs struct {
	Sources   map[string]Requests // by the ID of the source
	Endpoints map[string]Logged   // by ID
	Failing   []string            // the endpoints that have FailingSince, sorted
	Traffic   []Traffic           // of each log that has any
	Reporters []Reporter          // sorted by ID
	Missing   []string            // the nodes whose reports are not included, sorted
}

// JudgeRequests decides whether an endpoint fails most of its requests, given the previous result, and records that in l.
// Once it does, a quarter of them is enough, so that a rate near one half does not make the finding flap.
func (a *Assessment) JudgeRequests(endpoint string, l *Logged, previous Logged) {
	limit, wasFailing := 50, previous.FailingSince != 0
	if wasFailing {
		limit = 25
	}

	l.explainedAt, l.idleAt = previous.explainedAt, previous.idleAt
	if percent, _ := l.Percent(); percent <= float64(limit) || (!wasFailing && (l.Errors < minErrors || l.BadPeriods == 0)) {
		return
	}

	// Behind a proxy, a scanner looks like everybody else. Only an endpoint that is in answers is known to have others.
	proxied := 2*l.ProxyErrors > l.Errors
	idle := proxied && !wasFailing && !a.served(endpoint)
	if idle {
		l.idleAt = a.now
	}
	if a.failsProbes(endpoint) {
		l.explainedAt = a.now
	}

	settled := func(since int64) bool { return time.Duration(a.now-since).Abs() > settleTime }
	if idle || !settled(l.explainedAt) {
		return
	}

	// One client can send most of the requests, so the errors must also reach most of the networks.
	failed, seen := bits.OnesCount64(l.Failed), bits.OnesCount64(l.Seen)
	l.suspect = (failed >= minNetworks && 100*failed > limit*seen) || (proxied && seen-failed < minNetworks)

	switch {
	case l.suspect && wasFailing:
		l.FailingSince = previous.FailingSince
	case l.suspect && l.BadPeriods >= minBadPeriods && settled(l.idleAt):
		l.FailingSince = a.now
	}
}

// failsProbes reports whether an endpoint's probes have found it down or unreliable.
func (a *Assessment) failsProbes(endpoint string) bool {
	ids := []string{endpoint}
	return slices.ContainsFunc(a.members(ids), func(m member) bool { return !a.unnoticed(m.pool, m.index) })
}
