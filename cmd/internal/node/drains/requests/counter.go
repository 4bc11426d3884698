package requests

import (
	"cmp"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/views/assess"
)

const (
	periodLength = 5 * time.Second

	// A summary covers the latest minPeriods periods with requests, and more until it has minRequests, up to maxAge.
	minPeriods  = 4
	minRequests = 40
	maxAge      = 5 * time.Minute

	// staleAfter is how long counts stay current, beyond the interval of their log's heartbeats.
	staleAfter = 30 * time.Second

	maxLogs = 2 * feed.MaxSources // a log for one service has its heartbeats under a second key
)

// A logKey identifies the requests that are counted together.
type logKey struct {
	Endpoint string `json:"endpoint"` // an ID, address or host name
	Source   string `json:"source,omitempty"`
	Service  string `json:"service,omitempty"`
}

// A period holds the requests of a few seconds.
type period struct {
	start time.Time
	assess.RequestCounter
}

// periods lists periods, newest first.
type periods []period

// A logCounts holds the recent requests of one log.
type logCounts struct {
	periods   periods // of the requests with a status
	traffic   periods // of all requests
	heartbeat time.Duration
	latest    time.Time // of its requests and heartbeats
}

// A summary is what one node has of one log that is reporting.
type summary struct {
	logKey
	assess.Requests

	// Traffic is the latest rate of all requests, per second. None of them is older than TrafficAge.
	Traffic    float64       `json:"traffic,omitempty"`
	TrafficAge time.Duration `json:"trafficAge,omitempty"`
}

// A counter counts the requests that are reported to this node.
type counter struct {
	mu   sync.Mutex
	logs map[logKey]*logCounts
}

// add counts an observation by its own time, so that a backlog does not look current.
func (c *counter) add(o *policy.Observation, now time.Time) {
	at := o.At
	if at.After(now) {
		at = now
	}

	key := logKey{o.Endpoint, o.Source, o.Service}
	if o.Heartbeat > 0 {
		key.Service = ""
	}

	c.mu.Lock()
	defer c.mu.Unlock()

	if now.Sub(at) > maxAge || (c.logs[key] == nil && len(c.logs) >= maxLogs) {
		return
	}
	if c.logs[key] == nil {
		c.logs[key] = &logCounts{}
	}

	l := c.logs[key]
	l.heartbeat = cmp.Or(o.Heartbeat, l.heartbeat)
	if at.After(l.latest) {
		l.latest = at
	}
	if o.Count > 0 {
		l.traffic.at(at).Count += int64(o.Count)
		l.traffic = l.traffic[:min(len(l.traffic), minPeriods+int(l.heartbeat/periodLength))]
	}
	if o.HasStatus {
		l.periods.at(at).Record(o.Client, int64(o.Count), int64(o.Errors))
	}
}

// at returns the period that includes a time, and creates it if necessary.
func (list *periods) at(when time.Time) *period {
	start := when.Truncate(periodLength)
	i, found := slices.BinarySearchFunc(*list, start, func(p period, t time.Time) int { return t.Compare(p.start) })
	if !found {
		*list = slices.Insert(*list, i, period{start: start})
	}
	return &(*list)[i]
}

// summaries returns a summary of each log that is reporting, and forgets the other logs.
func (c *counter) summaries(now time.Time) (list []summary) {
	c.mu.Lock()
	defer c.mu.Unlock()

	for key, l := range c.logs {
		if whole := c.logs[logKey{Endpoint: key.Endpoint, Source: key.Source}]; whole != nil {
			l.heartbeat = whole.heartbeat
		}

		if now.Sub(l.latest).Abs() > staleAfter+l.heartbeat { // the clock may have been set back
			delete(c.logs, key)
			continue
		}

		one := summary{logKey: key, Requests: l.sum(now)}
		one.Traffic, one.TrafficAge = l.latestTraffic(now)
		list = append(list, one)
	}
	return list
}

// sum adds up the latest periods, and drops the others. It stops at a gap, so that the errors from before the clients
// left are not held against an endpoint when they return.
func (l *logCounts) sum(now time.Time) (all assess.Requests) {
	from, bad := now, 0
	for i, p := range l.periods {
		enough := i >= minPeriods && all.Count >= minRequests
		if enough || now.Sub(p.start) > maxAge || from.Sub(p.start) > staleAfter+l.heartbeat {
			l.periods = l.periods[:i]
			break
		}

		from = p.start
		all.Add(p.Requests)
		if 2*p.Errors > p.Count && (i == 0 || bad > 0) {
			bad++
		}
	}

	seconds := max(now.Sub(from), periodLength, l.heartbeat).Seconds()
	all.Rate = float64(all.Count) / seconds
	all.ErrorRate = float64(all.Errors) / seconds
	all.BadPeriods = bad
	return all
}

// latestTraffic returns the rate of requests over the latest period or heartbeat interval that has been reported in full,
// if that is recent, and the greatest age that they can have.
func (l *logCounts) latestTraffic(now time.Time) (rate float64, age time.Duration) {
	latest := slices.IndexFunc(l.traffic, func(p period) bool { return now.Sub(p.start) > periodLength+time.Second })
	if latest < 0 || now.Sub(l.traffic[latest].start) > minPeriods*periodLength+l.heartbeat {
		return 0, 0
	}

	span, count := max(periodLength, l.heartbeat.Round(periodLength)), int64(0)
	for _, p := range l.traffic[latest:] {
		if l.traffic[latest].start.Sub(p.start) < span {
			count += p.Count
			age = now.Sub(p.start) + l.heartbeat
		}
	}
	return float64(count) / span.Seconds(), age
}
