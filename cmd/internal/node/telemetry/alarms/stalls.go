package alarms

import (
	"context"
	"log/slog"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

// StallLimit is how long the prober or the publisher may be held up before that is an alarm.
const StallLimit = 15 * time.Second

// Stalls holds why the prober and the publisher make no progress. Each is nil while it does.
type Stalls struct{ Prober, Publisher error }

// Add raises an alarm for each stall.
func (s Stalls) Add(a *policy.Alarms) {
	if s.Prober != nil {
		alarm.ProberStuck.Raise(a, "the prober is stuck, so failures may go unnoticed: %v; restart the process, after meridian debug if it is a node", s.Prober)
	}
	if s.Publisher != nil {
		alarm.PublisherStuck.Raise(a, "the publisher is stuck, so failovers and drains may not reach this node's answers: %v; run meridian debug, then restart the node", s.Publisher)
	}
}

// LogStalls logs the start and the end of each stall until ctx is done. It always returns nil.
func LogStalls(ctx context.Context, log *slog.Logger, current func() Stalls) error {
	report := func(component string, was, is error) {
		switch {
		case was == nil && is != nil:
			log.Error("the "+component+" is stuck", "cause", is)
		case was != nil && is == nil:
			log.Info("the " + component + " makes progress again")
		}
	}

	var last Stalls
	return timing.Every(ctx, time.Second, func() {
		s := current()
		report("prober", last.Prober, s.Prober)
		report("publisher", last.Publisher, s.Publisher)
		last = s
	})
}
