package logproof

import (
	"net/http"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/accesslog"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/marker"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/shipper"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/webserver"
)

const (
	// grace is how much later than the slowest so far a mark may arrive before it is missing.
	grace = 2 * time.Second
	// prompt is the longest delay of a log without a buffer. Each is read once a second.
	prompt = 1500 * time.Millisecond
	// runLength is how many marks in a row must have arrived after one was missing.
	runLength = 5
	// keepMarks is how long a mark is looked for, and so the longest delay of a log that can be verified.
	keepMarks = 15 * time.Minute
)

// A mark is a marked request that was sent.
type mark struct {
	id      string
	target  marker.Target
	source  netip.Addr
	sentAt  time.Time
	status  int      // of its response; 0 while it has none
	logs    []string // in which it has appeared
	arrived bool     // and one of those has more than errors
}

// A trail is the marks of one target.
type trail struct {
	marks   []*mark       // oldest first
	delay   time.Duration // the longest that one took to arrive
	firstAt time.Time     // when the first was sent
}

// A standing is what the marks of one target show.
type standing struct {
	until      time.Time     // all lines from before then have arrived; zero if that is not known
	missingFor time.Duration // since the first was sent of the latest marks that are missing
	lost       bool          // a later one has overtaken such a mark
	onlyErrors bool          // the missing ones are in a log that has shown nothing but errors
	logs       []string      // those of the last mark that arrived
}

// A ledger compares the marks that were sent with those that the logs show.
type ledger struct {
	mu       sync.Mutex
	survey   webserver.Survey
	byID     map[string]*mark
	trails   map[marker.Target]*trail
	showsIDs bool            // some log has shown the ID of a mark
	succeeds map[string]bool // the logs that have shown a success
}

func newLedger() *ledger {
	return &ledger{byID: map[string]*mark{}, trails: map[marker.Target]*trail{}, succeeds: map[string]bool{}}
}

// reset forgets all marks.
func (l *ledger) reset() {
	l.mu.Lock()
	defer l.mu.Unlock()

	clear(l.byID)
	clear(l.trails)
	l.showsIDs = false
}

// setSurvey says what the server's configuration shows.
func (l *ledger) setSurvey(survey webserver.Survey) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.survey = survey
}

// Sending implements [marker.Observer].
func (l *ledger) Sending(id string, target marker.Target, source netip.Addr) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if l.trails[target] == nil {
		l.trails[target] = &trail{firstAt: time.Now()}
	}

	t := l.trails[target]
	for len(t.marks) > 0 && time.Since(t.marks[0].sentAt) > keepMarks {
		delete(l.byID, t.marks[0].id)
		t.marks = t.marks[1:]
	}

	l.byID[id] = &mark{id: id, target: target, source: source, sentAt: time.Now()}
	t.marks = append(t.marks, l.byID[id])
}

// Answered implements [marker.Observer].
func (l *ledger) Answered(id string, status int) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if m := l.byID[id]; m != nil {
		m.status = status
	}
}

// see notes a line, and reports whether it is that of a mark.
func (l *ledger) see(line shipper.Line, r accesslog.Request) bool {
	l.mu.Lock()
	defer l.mu.Unlock()

	if r.Status >= http.StatusOK && r.Status < http.StatusMultipleChoices {
		l.succeeds[line.Log] = true
	}

	m := l.byID[line.Mark]
	l.showsIDs = l.showsIDs || m != nil
	if line.Mark == "" && !l.showsIDs && !r.Probe {
		m = l.resembling(line.Log, r)
	}
	if m == nil {
		return false
	}

	m.logs = append(m.logs, line.Log)
	if m.arrived || l.mayHideSuccesses(line.Log, r) {
		return true
	}

	t := l.trails[m.target]
	m.arrived = true
	t.delay = max(t.delay, time.Since(m.sentAt))
	return true
}

// mayHideSuccesses reports whether a log that has a request may still leave out those that succeed.
func (l *ledger) mayHideSuccesses(log string, r accesslog.Request) bool {
	switch {
	case l.succeeds[log] || l.survey.Filter == webserver.AllStatuses:
		return false
	case l.survey.Filter == webserver.SomeStatuses:
		return r.Status != 0 || r.Unanswered
	}
	return r.Status >= http.StatusBadRequest || r.Unanswered
}

// resembling returns the oldest mark that a request may be, in a log with neither the query nor the User-Agent, or nil.
func (l *ledger) resembling(log string, r accesslog.Request) (oldest *mark) {
	for target, t := range l.trails {
		if (r.Path != "" && r.Path != target.Path) || t.marks[0].source != r.Client {
			continue
		}

		// A mark that a later one has overtaken is lost, so the search ends at the last one that was seen.
		for _, m := range slices.Backward(t.marks) {
			if slices.Contains(m.logs, log) {
				break
			}
			if (r.Status == 0 || m.status == 0 || r.Status == m.status) && (oldest == nil || m.sentAt.Before(oldest.sentAt)) {
				oldest = m
			}
		}
	}
	return oldest
}

// isUnseen reports whether a target has had marks for some time, and none has arrived.
func (l *ledger) isUnseen(target marker.Target) bool {
	l.mu.Lock()
	defer l.mu.Unlock()

	t := l.trails[target]
	return t != nil && t.delay == 0 && time.Since(t.firstAt) > grace
}

// standing returns what the marks of a target show now.
//
// Each worker of a server may have a buffer of its own, so a mark does not vouch for the lines that others have written
// before it. It does so only once the log's longest delay has passed since it was sent. The first marks may
// meet buffers that are about to be flushed, so unless the configuration gives that delay, they must go on for longer than it.
func (l *ledger) standing(target marker.Target) (s standing) {
	l.mu.Lock()
	defer l.mu.Unlock()

	t := l.trails[target]
	if t == nil {
		return s
	}

	delay, earliest := t.delay, t.firstAt.Add(t.delay+grace)
	if flush := l.survey.Flush; flush > 0 && delay > prompt && delay <= flush+grace {
		delay, earliest = max(delay, flush), t.firstAt
	}

	run, overtaken := 0, false
	for _, m := range slices.Backward(t.marks) {
		age := time.Since(m.sentAt)
		switch {
		case m.arrived && age >= delay && s.until.IsZero():
			s.until, s.logs = m.sentAt, m.logs
		case !m.arrived && m.status != 0 && age > delay+grace:
			s.missingFor, s.lost, s.onlyErrors = age, s.lost || overtaken, m.logs != nil
			run = 0
		}

		if m.arrived {
			overtaken = true
			run++
		}
		if (run >= runLength && !s.until.IsZero() && age > 2*delay+grace) || (m.arrived && s.missingFor > 0) {
			break
		}
	}

	if s.missingFor > 0 || s.until.Before(earliest) {
		s.until = time.Time{}
	}
	return s
}
