package sidecar

import (
	"context"
	"log/slog"
	"strings"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/webserver"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

const (
	// After a relapse within relapsePeriod, a server goes on closing its connections for a while when it returns, so that
	// one that flaps is not reloaded each time. That time doubles with each relapse.
	relapsePeriod = 10 * time.Minute
	minHold       = 30 * time.Second
	maxHold       = 8 * time.Minute

	// A dead server cannot reload, so the pauses between attempts grow.
	minPause = time.Second
	maxPause = 30 * time.Second

	// The configuration is inspected now and then, and more often while it lacks the sidecar's line.
	inspectInterval = 10 * time.Minute
	inspectRetry    = 10 * time.Second
)

// A webServer can be told to close its connections. See webserver.Server.
type webServer interface {
	Prepare() error
	Inspect(context.Context) error
	MayBeClosing() bool
	Advice(context.Context) []string
	Set(context.Context, webserver.Mode) error
	RepeatEvery() time.Duration
}

// An order is the result of a check-in.
type order struct {
	answered bool // a node accepted it
	close    bool
	drained  bool // a drain is why it should close
	failed   bool // its probes fail
}

// A closer makes a web server follow the orders.
type closer struct {
	web      webServer
	log      *slog.Logger
	problems *problems
	orders   chan order // holds the latest
	tasks    chan func()
	advice   atomic.Pointer[string]

	wanted webserver.Mode
	toldAt time.Time     // when it was last told to
	hold   time.Duration // how long it goes on after that

	mode       webserver.Mode // of the last reload
	unsure     bool           // a reload has failed, or an earlier process has left it closing
	reloadedAt time.Time
	pause      time.Duration // between a failed reload and the next
	inspectAt  time.Time
	doubt      string // why the last trial has had no effect
}

func newCloser(web webServer, log *slog.Logger, p *problems) *closer {
	c := &closer{web: web, log: log, problems: p, orders: make(chan order, 1), tasks: make(chan func()), unsure: web.MayBeClosing()}
	c.advice.Store(new(""))
	return c
}

// warning returns what should be changed about the server, or "".
func (c *closer) warning() string { return *c.advice.Load() }

// interrupt runs a trial of the server between two reloads, and reports whether it could before ctx was done. The trial
// returns an error if the server did not follow it, which the cluster is then told.
func (c *closer) interrupt(ctx context.Context, trial func() error) bool {
	done := make(chan struct{})
	task := func() {
		defer close(done)

		c.doubt = ""
		if err := trial(); err != nil {
			c.doubt = "at the last set-up, " + forCluster(err)
			c.log.Warn("the set-up's trial has had no effect", "error", err)
		}

		c.unsure = c.unsure || (c.mode == webserver.KeepAlive && c.web.MayBeClosing())
		c.inspectAt = time.Time{}
	}

	select {
	case c.tasks <- task:
		<-done
		return true
	case <-ctx.Done():
		return false
	}
}

// tell passes on an order, without waiting for a reload. Only one goroutine may call it.
func (c *closer) tell(o order) {
	select {
	case <-c.orders:
	default:
	}
	c.orders <- o
}

// run follows the orders until ctx is done, and then turns keep-alive on. It interrupts no reload.
func (c *closer) run(ctx context.Context) {
	lasting := context.WithoutCancel(ctx)
	for {
		c.apply(lasting, time.Now())
		c.inspect(ctx, time.Now())

		select {
		case <-ctx.Done():
			c.decide(order{}, time.Now())
			c.apply(lasting, time.Now())
			return
		case o := <-c.orders:
			c.decide(o, time.Now())
		case task := <-c.tasks:
			task()
		case <-time.After(c.nextLook()):
		}
	}
}

// nextLook returns how soon the closer has something to do without a new order.
func (c *closer) nextLook() time.Duration {
	if c.unsure || c.mode != webserver.KeepAlive {
		return minPause
	}
	return inspectRetry
}

// decide sets what the server should do after an order.
func (c *closer) decide(o order, now time.Time) {
	wasClosing := c.wanted != webserver.KeepAlive
	closing := o.answered && (o.close || (wasClosing && now.Sub(c.toldAt) < c.hold))
	if !o.answered {
		c.toldAt, c.pause = time.Time{}, 0 // what follows is no relapse, and keep-alive must not wait
	}

	begins := closing && !wasClosing
	switch {
	case begins && (o.drained || now.Sub(c.toldAt) > relapsePeriod):
		c.hold = 0
	case begins:
		c.hold = min(max(2*c.hold, minHold), maxHold)
	}

	// Only a server that has just failed closes at once. One that flaps may be serving clients again at any moment.
	wanted := webserver.KeepAlive
	switch {
	case closing && o.failed && ((begins && c.hold == 0) || c.wanted == webserver.AtOnce):
		wanted = webserver.AtOnce
	case closing:
		wanted = webserver.Gently
	}

	if wanted != c.wanted {
		c.wanted, c.pause = wanted, 0
	}
	if o.close {
		c.toldAt = now
	}
}

// apply reloads the server if that is due.
func (c *closer) apply(ctx context.Context, now time.Time) {
	every, since := c.web.RepeatEvery(), now.Sub(c.reloadedAt)
	changes := c.unsure || c.mode != c.wanted
	repeats := c.wanted != webserver.KeepAlive && every > 0 && since >= every
	if (!changes && !repeats) || since < c.pause {
		return
	}

	text := "the web server now closes its connections, so that its clients look for another"
	if c.wanted == webserver.KeepAlive {
		text = "keep-alive is on again"
	}

	err := c.web.Set(ctx, c.wanted)
	c.problems.set("reload", feed.JobClose, err)
	c.reloadedAt, c.unsure = now, err != nil
	if err != nil {
		c.pause = min(max(2*c.pause, minPause), maxPause)
		return
	}

	c.mode, c.pause = c.wanted, 0
	if changes {
		c.inspectAt = time.Time{}
		c.log.Info(text)
	}
}

// inspect checks that the server's configuration includes the sidecar's file, and looks for advice, if that is due.
func (c *closer) inspect(ctx context.Context, now time.Time) {
	if now.Before(c.inspectAt) {
		return
	}

	err := c.web.Prepare()
	if err == nil {
		err = c.web.Inspect(ctx)
	}
	if ctx.Err() != nil {
		return
	}

	advice := c.web.Advice(ctx)
	if c.doubt != "" {
		advice = append(advice, c.doubt)
	}
	if text := strings.Join(advice, "; "); *c.advice.Swap(&text) != text && text != "" {
		c.log.Warn(text)
		signal(c.problems.news)
	}

	c.problems.set("configuration", feed.JobClose, err)
	c.inspectAt = now.Add(inspectInterval)
	if err != nil {
		c.inspectAt = now.Add(inspectRetry)
	}
}
