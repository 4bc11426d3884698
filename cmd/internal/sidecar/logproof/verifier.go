// Package logproof shows that a server's access logs are live, so that their silence can prove that its traffic has gone.
// While a verdict is pending, it sends the server marked requests, and looks for them in the logs (ledger.go). Where it can
// send none, it looks for the nodes' probes (probes.go). Start with [Verifier].
package logproof

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/accesslog"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/marker"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/shipper"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/webserver"
	"github.com/meridian-gtm/meridian/policy/model/tail"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	// phase is how long after the start of each second the marks are sent. The logs are read at its start.
	phase = 200 * time.Millisecond

	maxSites    = 500
	maxPerRound = 50 // marks in one second

	// The targets are chosen again now and then, sooner if a site has none, and sooner still if no site has any. That
	// is all that is sent once the traffic is proved to have gone.
	chooseInterval = 2 * time.Minute
	chooseMissing  = 30 * time.Second
	chooseNone     = 3 * time.Second

	// maxFailures is how many marks in a row may get no response before the targets are chosen again.
	maxFailures = 3
	// waiveAfter is how long nothing must have been answered before the proof is waived. That covers a quick restart.
	waiveAfter = 3 * time.Second
)

// A Need says how many marks a verdict needs.
type Need int

// The needs, the least first.
const (
	NoVerdict Need = iota // the server is not drained
	Proved                // its traffic has gone. More marks would keep up a load that the user's own metrics report.
	Pending               // one mark a second
)

// Options are the settings of a [Verifier].
type Options struct {
	// Describe returns what the cluster and the web server's configuration say about the server.
	Describe func(context.Context) (marker.Server, webserver.Survey, error)

	Logs     []string // those that are followed
	Services []string // whose logs they are; nil if one is for all
	NoMarks  bool     // only probes may be used
}

// A Verifier proves that the logs of one server are live.
type Verifier struct {
	Options
	ledger *ledger
	probes probeLog

	wake     chan struct{}
	proof    atomic.Pointer[tail.Proof]
	failures atomic.Int32 // the marks in a row that got no response

	mu    sync.Mutex
	needs map[string]Need // by source; without those that have none

	// These belong to the goroutine that sends the marks.
	server      marker.Server
	survey      webserver.Survey
	skipped     []api.ServerSite // those without a followed log, or beyond maxSites
	choices     []marker.Choice  // nil before the first
	describedAt time.Time
	describeErr error
	chosenAt    time.Time
	answeredAt  time.Time // when a site last had a target, or the marks began
	next        int       // the target whose turn it is
}

// New returns a verifier. It sends nothing yet.
func New(o Options) *Verifier {
	v := &Verifier{Options: o, ledger: newLedger(), wake: make(chan struct{}, 1), needs: map[string]Need{}}
	v.probes.byPath = map[string]probeTrail{}
	v.proof.Store(&tail.Proof{})
	return v
}

// Witness notes a line of a log, and reports whether it is that of a marked request.
func (v *Verifier) Witness(line shipper.Line, r accesslog.Request) bool {
	if line.Probe {
		v.probes.see(line, r)
	}
	return v.ledger.see(line, r) || line.Mark != ""
}

// SetNeed says what the verdict on one source needs.
func (v *Verifier) SetNeed(source string, need Need) {
	v.mu.Lock()
	defer v.mu.Unlock()

	if need == NoVerdict {
		delete(v.needs, source)
		return
	}

	v.needs[source] = need
	select {
	case v.wake <- struct{}{}:
	default:
	}
}

// Need returns the greatest need of any source.
func (v *Verifier) Need() (need Need) {
	v.mu.Lock()
	defer v.mu.Unlock()

	for _, one := range v.needs {
		need = max(need, one)
	}
	return need
}

// Proof returns the current proof. It covers only the lines that were read before the call.
func (v *Verifier) Proof() tail.Proof { return *v.proof.Load() }

// Run sends marks whenever a verdict is pending, until ctx is done.
func (v *Verifier) Run(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-v.wake:
			v.verifyWhile(ctx, func() bool { return v.Need() != NoVerdict })
			v.proof.Store(&tail.Proof{})
		}
	}
}

// verifyWhile sends marks and updates the proof every second, for as long as a function returns true.
func (v *Verifier) verifyWhile(ctx context.Context, goOn func() bool) {
	ctx, cancel := context.WithCancel(ctx)

	var requests sync.WaitGroup
	defer requests.Wait()
	defer cancel()

	v.ledger.reset()
	v.choices, v.describedAt, v.answeredAt = nil, time.Time{}, time.Now()

	for ctx.Err() == nil && goOn() {
		if !v.chooseIfDue(ctx) && v.Need() != Proved {
			v.sendRound(ctx, &requests)
		}

		v.proof.Store(new(v.judge()))
		select {
		case <-ctx.Done():
		case <-time.After(time.Until(time.Now().Truncate(time.Second).Add(time.Second + phase))):
		}
	}
}

// targets returns the targets of all sites.
func (v *Verifier) targets() (list []marker.Target) {
	for _, c := range v.choices {
		list = append(list, c.Targets...)
	}
	return list
}

// standIn returns the target to ask for beside one whose marks have not appeared. ok is false if there is none.
func (v *Verifier) standIn(target marker.Target) (_ marker.Target, ok bool) {
	other, ok := v.server.Instead(target)
	return other, ok && v.ledger.isUnseen(target)
}

// standing returns what the marks show for a target, or for its stand-in if that has done better.
func (v *Verifier) standing(target marker.Target) standing {
	if other, ok := v.standIn(target); ok {
		if s := v.ledger.standing(other); !s.until.IsZero() {
			return s
		}
	}
	return v.ledger.standing(target)
}

// chooseIfDue chooses the targets again if that is due, and reports whether it did. That sends a mark to each.
func (v *Verifier) chooseIfDue(ctx context.Context) bool {
	interval := chooseInterval
	switch {
	case v.choices == nil || v.failures.Load() >= maxFailures:
		interval = 0
	case v.targets() == nil:
		interval = chooseNone
	case slices.ContainsFunc(v.choices, func(c marker.Choice) bool { return c.Targets == nil }):
		interval = chooseMissing
	}

	if time.Since(v.chosenAt) < interval || !v.describe(ctx) {
		return false
	}

	v.choices = make([]marker.Choice, len(v.server.Sites))
	for i, site := range v.server.Sites {
		v.choices[i] = marker.Choice{Site: site, Err: errSwitchedOff}
	}
	if !v.NoMarks {
		v.choices = marker.Sender{Observer: v.ledger}.Choose(ctx, v.server)
	}

	v.chosenAt = time.Now()
	v.failures.Store(0)
	return true
}

// describe brings what is known about the server up to date, and reports whether anything is.
func (v *Verifier) describe(ctx context.Context) bool {
	if time.Since(v.describedAt) < chooseInterval {
		return true
	}

	server, survey, err := v.Describe(ctx)
	v.describeErr = err
	if err != nil {
		return !v.describedAt.IsZero()
	}

	all := server.Sites
	server.Sites, v.skipped = nil, nil
	for _, site := range all {
		if (v.Services == nil || slices.Contains(v.Services, site.Service)) && len(server.Sites) < maxSites {
			server.Sites = append(server.Sites, site)
		} else {
			v.skipped = append(v.skipped, site)
		}
	}

	v.server, v.survey, v.describedAt = server, survey, time.Now()
	v.ledger.setSurvey(survey)
	return true
}

// sendRound starts a mark for each target whose turn it is.
func (v *Verifier) sendRound(ctx context.Context, requests *sync.WaitGroup) {
	targets := v.targets()
	for _, target := range targets {
		if other, ok := v.standIn(target); ok {
			targets = append(targets, other)
		}
	}

	for range min(len(targets), maxPerRound) {
		v.next = (v.next + 1) % len(targets)
		target := targets[v.next]
		requests.Go(func() {
			if _, err := (marker.Sender{Observer: v.ledger}).Send(ctx, target); err != nil {
				v.failures.Add(1)
			} else {
				v.failures.Store(0)
			}
		})
	}
}
