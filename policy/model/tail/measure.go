package tail

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/message"
)

// Lookback is how many seconds of data from before a drain [Measure] may use.
const Lookback = 600

const (
	baselinePeriod = 60 // seconds before the drain that give its usual rate

	// Requests are averaged over a period in which the target used to get minRequests, so that a pause between two
	// requests does not look like their end.
	minRequests = 20
	minPeriod   = 5  // seconds
	idlePeriod  = 30 // seconds at most, if the usual rate is zero or unknown

	maxPoints = 120  // in a curve
	maxBins   = 3600 // for finding milestones
)

// Query asks for the tail of some endpoints. Times are Unix seconds.
type Query struct {
	Start     int64      `json:"start"`         // when traffic began to move
	End       int64      `json:"end,omitempty"` // when the endpoints came back; 0 if they have not
	Endpoints []Endpoint `json:"endpoints"`
	Skipped   int        `json:"-"` // how many more are left out, because they are known to be switched off

	// ForReport is set if the tail is only recorded. No proof was asked for, so only a known problem counts against a log.
	ForReport bool `json:"-"`
	// LostNodes lists the nodes without which logs still count as complete, because their site has been given up.
	LostNodes []string `json:"-"`
}

// SkipsAll reports whether all the endpoints are known to be switched off, so that there is nothing to measure.
func (q Query) SkipsAll() bool { return q.Skipped > 0 && len(q.Endpoints) == 0 }

// Endpoint says which series measure one drained endpoint.
type Endpoint struct {
	ID    string   `json:"id"`
	Names []string `json:"names,omitempty"` // its names in logs
	Loads []string `json:"loads,omitempty"` // the load targets that contain it and are drained as a whole, widest first
	Since int64    `json:"since,omitempty"` // when an earlier control took it out; 0 if it served until the query's start
}

// StartOf returns when traffic began to leave one of the query's endpoints.
func (q Query) StartOf(e Endpoint) int64 { return cmp.Or(e.Since, q.Start) }

// Measure computes a tail at the time now, from the series that belong to the query. If there are both requests and
// loads, it draws the one that shows more traffic. A series without samples stands for a source that is known but
// silent. Measure returns nil if no source has reported at all.
func Measure(q Query, all []Series, now int64) *Curve {
	if q.End != 0 {
		now = min(now, q.End)
	}

	rows := measureRows(q, all, now)
	if rows == nil {
		return nil
	}

	c := measureTotal(q, all, now)
	if c == nil {
		c = &Curve{Source: Requests, Start: q.Start, Through: q.Start}
	}
	c.Rows, c.Problem = rows, rows[0].Problem
	return c
}

// clip returns s without the data from after the query's end. It drops the sample that spans the end, which may include
// returning traffic. The exception is a falling load reported in the final second: a drill may have ended because of
// that report, and returning traffic could only have raised it.
func (q Query) clip(s Series) Series {
	if q.End == 0 {
		return s
	}

	n := s.search(q.End)
	if s.Load && n > 0 && n < len(s.Samples) {
		if last := s.Samples[n]; last.To == q.End+1 && last.rate() < s.Samples[n-1].rate() {
			n++
		}
	}

	s.Samples = s.Samples[:n]
	s.Expires = min(s.Expires, s.End()+MaxSilence)
	return s
}

// measureTotal computes the curve of all endpoints together, or nil if there is no data from around the drain.
func measureTotal(q Query, all []Series, now int64) *Curve {
	logs, loads := map[string][]*Series{}, map[string][]*Series{}
	for _, s := range all {
		s.Samples = spread(s.Samples)
		s = q.clip(s)

		switch {
		case (s.End() <= q.Start-baselinePeriod && s.Expires < q.Start) || len(s.Samples) == 0: // it had stopped by then
		case s.Load:
			loads[s.Name] = append(loads[s.Name], &s)
		default:
			logs[s.Name] = append(logs[s.Name], &s)
		}
	}

	requests := measure(q, now, Requests, func(e Endpoint) (found []*Series) {
		for _, name := range e.Names {
			found = append(found, logs[name]...)
		}
		return found
	})

	load := measure(q, now, Load, func(e Endpoint) (found []*Series) {
		for _, name := range slices.Backward(e.Loads) {
			if s := loads[name]; s != nil && (found == nil || s[0].Expires >= now) {
				found = s
			}
		}
		return found
	})
	return slower(requests, load)
}

// slower returns the curve in which more traffic remains, with the later of each milestone. Logs miss open connections,
// and a load may miss requests, so traffic has left only when both say so. A curve in the state Unknown is not drawn.
func slower(requests, load *Curve) *Curve {
	switch {
	case requests == nil, requests.State() == Unknown && load.State() != Unknown:
		return load
	case load.State() == Unknown:
		return requests
	}

	c, other := requests, load
	if load.remaining() > requests.remaining() {
		c, other = load, requests
	}
	if other.Problem == "" && len(other.Points) > 0 {
		c.Gone50 = later(c.Gone50, other.Gone50)
		c.Gone90 = later(c.Gone90, other.Gone90)
		c.Gone99 = later(c.Gone99, other.Gone99)
	}
	return c
}

// remaining returns the share of the traffic that remains. Traffic without an earlier rate is above every share.
func (c *Curve) remaining() float64 {
	if share, known := c.Share(); known {
		return share
	}
	return math.Inf(1)
}

// later returns the later of two milestones, or nil if either has not been reached.
func later(a, b *int64) *int64 {
	if a == nil || b == nil {
		return nil
	}
	return new(max(*a, *b))
}

// measure computes a tail from one kind of data. sources returns the series of an endpoint.
func measure(q Query, now int64, kind string, sources func(Endpoint) []*Series) *Curve {
	var fresh, stale group
	var lacking []string
	seen := map[*Series]bool{}
	for _, e := range q.Endpoints {
		found := sources(e)
		complete := len(found) > 0
		for _, s := range found {
			current := s.Expires >= now && s.End() > q.Start+1
			complete = complete && current
			switch {
			case seen[s]:
			case current:
				fresh = append(fresh, s)
			default:
				stale = append(stale, s)
			}
			seen[s] = true
		}

		if !complete {
			lacking = append(lacking, e.ID)
		}
	}

	if len(seen) == 0 {
		return nil
	}

	c := &Curve{Source: kind, Start: q.Start}
	if len(lacking) > 0 {
		c.Problem = "no fresh data for " + message.List(lacking, 3)
	}

	g := fresh
	if len(g) == 0 {
		g = stale
	}

	c.Through, c.Before = min(g.end(), now), g.baseline(q.Start)
	bin, period := int64(1), int64(1)
	if kind == Requests {
		bin = g.curveWidth(q.Start, c.Before)
		period = max(bin, minPeriod)
	}

	if rate, ok := g.mean(c.Through-period, c.Through); ok && len(fresh) > 0 {
		c.Rate = &rate
	} else if c.Problem == "" {
		c.Problem = fmt.Sprintf("the data does not cover the last %v yet", time.Duration(period)*time.Second)
	}

	if c.Before != nil && *c.Before > 0 {
		c.Points = g.points(c, bin, maxPoints)
		if len(lacking) == 0 || len(fresh) == 0 {
			fine := g.points(c, bin, maxBins)
			c.Gone50 = c.milestone(fine, 0.5)
			c.Gone90 = c.milestone(fine, 0.1)
			c.Gone99 = c.milestone(fine, 0.01)
		}
	}
	return c
}

// group is a list of series whose rates add up.
type group []*Series

// end returns the time up to which every series has data.
func (g group) end() int64 {
	end := g[0].End()
	for _, s := range g {
		end = min(end, s.End())
	}
	return end
}

// mean returns the total rate between two times, or false if a series lacks more than a fifth of them.
func (g group) mean(from, to int64) (total float64, ok bool) {
	for _, s := range g {
		rate, known := s.mean(from, to)
		if 5*known < 4*(to-from) {
			return 0, false
		}
		total += rate
	}
	return total, true
}

// baseline returns the total rate before start, or nil if a series has no data from then.
func (g group) baseline(start int64) *float64 {
	total := 0.0
	for _, s := range g {
		before := Series{Samples: s.Samples[:s.search(start)]}
		rate, known := before.mean(start-baselinePeriod, start)
		if known == 0 {
			rate, known = s.mean(start-Lookback, start)
		}
		if known == 0 {
			return nil
		}
		total += rate
	}

	return &total
}

// points returns up to limit points from the start of c to its end, at least width seconds apart. Periods without data
// have none.
func (g group) points(c *Curve, width, limit int64) (list []Point) {
	width = max(width, (c.Through-c.Start+limit-2)/(limit-1))
	list = []Point{{Share: 1}}
	for to := c.Start + width; to < c.Through+width && c.Start+width <= c.Through; to += width {
		end := min(to, c.Through) // the last bin overlaps its predecessor
		if rate, ok := g.mean(end-width, end); ok {
			list = append(list, Point{From: end - width - c.Start, To: end - c.Start, Share: rate / *c.Before})
		}
	}
	return list
}

// milestone returns the seconds after which the share stayed at or below level, or nil if it has not yet.
func (c *Curve) milestone(points []Point, level float64) *int64 {
	if share, known := c.Share(); known && share > level {
		return nil
	}

	var since *int64
	for i, p := range slices.Backward(points) {
		if p.Share > level {
			break
		}
		since = new(max(p.From, points[i-1].To)) // the first point is above every level
		if p.To-p.From > minPeriod {
			// The average over a long period shows only that the traffic had fallen by its end.
			since = &p.To
		}
	}

	return since
}
