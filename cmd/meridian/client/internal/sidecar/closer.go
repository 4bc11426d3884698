package sidecar

import (
	"context"
	"log/slog"
	"time"

	"github.com/meridian-gtm/meridian/policy/feed"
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
	Close(context.Context) error
	KeepAlive(context.Context) error
	RepeatEvery() time.Duration
}

// An order is the result of a check-in.
type order struct {
	answered bool // a node accepted it
	close    bool
	drained  bool // a drain is why it should close
}

// A closer makes a web server follow the orders.
type closer struct {
	web      webServer
	log      *slog.Logger
	problems *problems
	orders   chan order // holds the latest

	wanted bool          // the server should be closing its connections
	toldAt time.Time     // when it was last told to
	hold   time.Duration // how long it goes on after that

	closing    bool // the last reload made it close them
	unsure     bool // a reload has failed, or an earlier process has left it closing
	reloadedAt time.Time
	pause      time.Duration // between a failed reload and the next
	inspectAt  time.Time
}

func newCloser(web webServer, log *slog.Logger, p *problems) *closer {
	return &closer{web: web, log: log, problems: p, orders: make(chan order, 1), unsure: web.MayBeClosing()}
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
		case <-time.After(c.nextLook()):
		}
	}
}

// nextLook returns how soon the closer has something to do without a new order.
func (c *closer) nextLook() time.Duration {
	if c.unsure || c.closing {
		return minPause
	}
	return inspectRetry
}

// decide sets what the server should do after an order.
func (c *closer) decide(o order, now time.Time) {
	wanted := o.answered && (o.close || (c.wanted && now.Sub(c.toldAt) < c.hold))
	if !o.answered {
		c.toldAt, c.pause = time.Time{}, 0 // what follows is no relapse, and keep-alive must not wait
	}

	switch begins := wanted && !c.wanted; {
	case begins && (o.drained || now.Sub(c.toldAt) > relapsePeriod):
		c.hold = 0
	case begins:
		c.hold = min(max(2*c.hold, minHold), maxHold)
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
	changes := c.unsure || c.closing != c.wanted
	repeats := c.wanted && every > 0 && since >= every
	if (!changes && !repeats) || since < c.pause {
		return
	}

	reload, text := c.web.KeepAlive, "keep-alive is on again"
	if c.wanted {
		reload, text = c.web.Close, "the web server now closes its connections, so that its clients look for another"
	}

	err := reload(ctx)
	c.problems.set("reload", feed.JobClose, err)
	c.reloadedAt, c.unsure = now, err != nil
	if err != nil {
		c.pause = min(max(2*c.pause, minPause), maxPause)
		return
	}

	c.closing, c.pause = c.wanted, 0
	if changes {
		c.log.Info(text)
	}
}

// inspect checks that the server's configuration includes the sidecar's file, if that is due.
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

	c.problems.set("configuration", feed.JobClose, err)
	c.inspectAt = now.Add(inspectInterval)
	if err != nil {
		c.inspectAt = now.Add(inspectRetry)
	}
}
