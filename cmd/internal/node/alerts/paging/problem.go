// Package paging decides what a person is told, and when. It turns the problems that fire into one page for each cause,
// and keeps that page open until all its problems have stayed away for a while.
//
// A problem is one firing notice, such as that an endpoint is down. A page is one alert at a receiver, which may stand
// for many problems. A place is an endpoint, a pool or a region. Pages are not queued: each step compares what fires
// with what the receiver last accepted, and a page is due while the receiver lacks news.
//
// The package reads no clock and sends nothing. Start reading at [Pager.Step].
package paging

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// Timing holds the delays of a Pager.
type Timing struct {
	Gather   time.Duration // how long a new problem waits for others with the same cause
	Update   time.Duration // how long news about an accepted page waits for more news
	Standby  time.Duration // how long a place without clients must be in trouble to get a page
	Together time.Duration // problems that begin at most this far apart count as failing together
	Spread   time.Duration // how long after its latest problem a page takes further places with the same cause
	Linger   time.Duration // how long a problem must have stopped firing to be over
	Detect   time.Duration // how long the slowest monitor takes to find a failure
}

// DefaultTiming holds the delays that the manual states.
var DefaultTiming = Timing{
	Gather: 8 * time.Second, Update: 8 * time.Second, Standby: time.Minute,
	Together: 10 * time.Second, Spread: time.Minute, Linger: time.Minute,
}

// A Problem is a firing notice, with what a Pager needs to group it with others.
type Problem struct {
	notification.Notice
	Group string        // equal for all problems with one cause
	Age   time.Duration // how long the problem has lasted, if the Pager could not see it begin
	Quiet bool          // the problem keeps its page open, but opens no new page
	Parts []string      // what is wrong with the object; a further part is news, as in Extent

	// Harmed lists those of a place's Services whose clients have not found working servers. A further one is news.
	Harmed []string
}

// Facts answers the questions that cost too much to ask about every problem. A Pager asks them only when it decides on
// a page or writes its text.
type Facts interface {
	// Name returns what people call the object with a key. The endpoints of a server that fail together have one name.
	Name(key string) string
	// HasClients reports whether a place has clients, or would have some if it worked.
	HasClients(place notification.Notice) bool
	// Destinations lists where the clients of some places went, or returns "".
	Destinations(places []notification.Notice) string
	// Suspect returns the sentences about a revision that may have caused any of the problems, or "". suspect is
	// the one among them that names the revision.
	Suspect(problems []notification.Notice) (advice, suspect string)
	// Plan returns the sentences about a stored plan that would fail over any of the problems, or "".
	Plan(problems []notification.Notice) string
}

// A width is the kind of object that a problem is about. When several objects fail together, the widest stands for the
// others, as a region does for its pools.
type width int

const (
	other width = iota // an overload, a missing primary, an alarm and so on
	member
	endpoint
	pool
	region
	service
)

// widths maps the first part of a problem's key to its width.
var widths = map[string]width{
	"member": member, "endpoint": endpoint, "pool": pool, "region": region, "service": service,
}

// widthOf returns the width of a problem or page with a key such as "pool/web". An unlisted kind has the width other.
func widthOf(key string) width {
	kind, _, _ := strings.Cut(key, "/")
	return widths[kind]
}

// isPlace reports whether the object is an endpoint, a pool or a region, from which clients can move away.
func (w width) isPlace() bool { return w >= endpoint && w <= region }

// isUrgent reports whether a problem is paged without waiting for others. A service's problem leaves its clients with
// nowhere to go, and a problem of width other has already had to last before it fired.
func (w width) isUrgent() bool { return w == service || w == other }

// gravity returns a number that grows with a severity.
func gravity(severity string) int { return slices.Index(notification.Severities, severity) }

// Compare orders the notices of one cause so that the first can stand for them all: the gravest first, then the widest,
// and then by key.
func Compare(a, b *notification.Notice) int { return compare(a, b, widthOf(a.Key), widthOf(b.Key)) }

// compare is like Compare for notices whose widths are already known.
func compare(a, b *notification.Notice, widthA, widthB width) int {
	if a.Severity != b.Severity {
		return gravity(b.Severity) - gravity(a.Severity)
	}
	return cmp.Or(int(widthB-widthA), strings.Compare(a.Key, b.Key))
}

// A tracked is a problem that fires, or that stopped firing less than Timing.Linger ago.
type tracked struct {
	Problem
	width     width
	began     time.Time // when the problem began or became graver; a relapse does not reset it
	stoppedAt time.Time // when the problem stopped firing; zero while it fires
	page      *page     // nil while the problem is on no page
	told      bool      // the problem has been paged, mentioned or explained, so it needs no mention
	inherited bool      // an earlier leader sent the problem, but did not record its extent
}

func (t *tracked) fires() bool { return t.stoppedAt.IsZero() }

// isActive reports whether a problem fires and is not quiet, so that it may open a page.
func (t *tracked) isActive() bool { return t.fires() && !t.Quiet }

// update records that the problem fires. A problem that has become graver than its page leaves that page and waits for
// a new one, because an update of the old page would wake nobody.
func (t *tracked) update(v Problem, now time.Time) {
	switch {
	case t.page != nil && gravity(v.Severity) > gravity(t.page.severity):
		t.began = now
		t.moveTo(nil)
	case t.began.IsZero():
		t.began = now.Add(-v.Age)
	case t.page == nil && gravity(v.Severity) > gravity(t.Severity):
		t.began = now
	}

	t.Problem = v
	t.stoppedAt = time.Time{}
}

// moveTo takes a problem off its page, and puts it on the page to unless that is nil. In both cases the problem counts
// as told, so it gets no mention as a short failure when it ends.
func (t *tracked) moveTo(to *page) {
	if t.page != nil {
		delete(t.page.problems, t.Key)
	}

	t.page = to
	t.told = true
	t.inherited = false
	if to != nil {
		to.problems[t.Key] = t
	}
}

// byImportance orders problems as Compare orders notices.
func byImportance(a, b *tracked) int { return compare(&a.Notice, &b.Notice, a.width, b.width) }

func byStart(a, b *tracked) int { return a.began.Compare(b.began) }
