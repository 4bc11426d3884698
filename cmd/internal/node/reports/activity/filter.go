package activity

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
)

// Limits on the lines of one class in each period.
const (
	period         = 10 * time.Second
	maxLines       = 200
	maxSourceLines = 20   // so that one client's flood does not hide the others
	maxSources     = 1000 // that are counted by themselves
)

// sourceKeys holds the keys of the fields that make up a line's source.
var sourceKeys = map[string]bool{"endpoint": true, "actor": true, "from": true}

// A Filter passes lines on to a log. It removes secrets from them, and summarizes floods of those that have an event.
type Filter struct {
	Log      *slog.Logger
	Redactor *Redactor

	mu      sync.Mutex
	tallies map[class]*tally // of this period
}

// A class is a kind of line with limits of its own, so that anonymous floods cannot hide what known actors do.
type class struct {
	event, message string
	hasActor       bool
}

// A tally counts the lines of one class, in all and by source.
type tally struct {
	logged, omitted     int
	loggedBy, omittedBy map[string]int
}

// Logger returns a logger whose lines pass through the filter.
func (f *Filter) Logger() *slog.Logger { return slog.New(handler{f.Log.Handler(), f}) }

// Run logs the summaries after each period, and once more when ctx is done.
func (f *Filter) Run(ctx context.Context) error {
	defer f.summarize()
	return timing.Every(ctx, period, f.summarize)
}

// admit counts a line, and reports whether it is within the limits.
func (f *Filter) admit(c class, source string) bool {
	f.mu.Lock()
	defer f.mu.Unlock()

	if f.tallies == nil {
		f.tallies = map[class]*tally{}
	}

	t := f.tallies[c]
	if t == nil {
		t = &tally{loggedBy: map[string]int{}, omittedBy: map[string]int{}}
		f.tallies[c] = t
	}

	if t.logged < maxLines && t.loggedBy[source] < maxSourceLines {
		t.logged++
		t.loggedBy[source]++
		return true
	}

	t.omitted++
	if len(t.omittedBy) < maxSources || t.omittedBy[source] > 0 {
		t.omittedBy[source]++
	}
	return false
}

// summarize logs what was left out, and starts a new period.
func (f *Filter) summarize() {
	f.mu.Lock()
	tallies := f.tallies
	f.tallies = nil
	f.mu.Unlock()

	for c, t := range tallies {
		if t.omitted == 0 {
			continue
		}

		sources := slices.SortedFunc(maps.Keys(t.omittedBy), func(a, b string) int {
			return cmp.Or(cmp.Compare(t.omittedBy[b], t.omittedBy[a]), cmp.Compare(a, b))
		})
		for i, source := range sources {
			sources[i] = fmt.Sprintf("%s=%d", source, t.omittedBy[source])
		}

		f.Log.LogAttrs(context.Background(), slog.LevelWarn, "similar lines were left out", f.Redactor.fields([]slog.Attr{
			slog.String("event", "summary"), slog.String("of", c.event), slog.Int("count", t.omitted), slog.Any("sources", sources),
		})...)
	}
}

// handler applies a Filter to the records of a logger.
type handler struct {
	slog.Handler
	filter *Filter
}

// Handle and the methods below implement slog.Handler.
func (h handler) Handle(ctx context.Context, r slog.Record) error {
	c := class{message: r.Message}
	var source []string
	attrs := slices.Collect(r.Attrs)
	for _, a := range attrs {
		if a.Key == "event" {
			c.event = a.Value.String()
		} else if sourceKeys[a.Key] && a.Value.String() != "" {
			source = append(source, a.Value.String())
			c.hasActor = c.hasActor || a.Key == "actor"
		}
	}

	switch {
	case c.event == "":
		for i, a := range attrs {
			if freeText[a.Key] {
				attrs[i].Value = slog.StringValue(h.filter.Redactor.text(a.Value.String()))
			}
		}
	case c.event == "local-audit", h.filter.admit(c, strings.Join(source, " ")):
		attrs = h.filter.Redactor.fields(attrs)
	default:
		return nil
	}

	clean := slog.NewRecord(r.Time, r.Level, r.Message, r.PC)
	clean.AddAttrs(attrs...)
	return h.Handler.Handle(ctx, clean)
}

func (h handler) WithAttrs(attrs []slog.Attr) slog.Handler {
	return handler{h.Handler.WithAttrs(attrs), h.filter}
}

func (h handler) WithGroup(name string) slog.Handler {
	return handler{h.Handler.WithGroup(name), h.filter}
}
