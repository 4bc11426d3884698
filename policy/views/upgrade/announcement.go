package upgrade

import (
	"fmt"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// An Announcement is the leader's decision to tell the receivers what a level will change.
//
// It must work at the level before, so it is no kind of change of its own. It is the request ID of a change that does
// nothing, which every node of either release keeps for the next change.MaxRequests writes.
type Announcement struct {
	Level    int
	Clock    int64  // of the state
	Revision uint64 // of the configuration that the leader previewed
	Index    uint64 // of its change, once that is committed
}

// The request IDs of announcements. Those of the API cannot contain a slash.
const (
	requestPrefix = "upgrade/%d/"
	requestFormat = requestPrefix + "%016x/%d"
)

// Change returns the change that records the announcement.
func (a Announcement) Change(actor string) change.Change {
	return change.Change{Request: fmt.Sprintf(requestFormat, a.Level, a.Clock, a.Revision), Actor: actor, Body: change.PutNotified{}}
}

// LastAnnouncement returns the latest announcement of a level that a state still has, or the zero value.
func LastAnnouncement(s *policy.State, level int) (last Announcement) {
	prefix := fmt.Sprintf(requestPrefix, level)
	s.Requests.Ascend(prefix, func(id string, o policy.Outcome) bool {
		if !strings.HasPrefix(id, prefix) {
			return false
		}

		a := Announcement{Index: o.Index}
		if _, err := fmt.Sscanf(id, requestFormat, &a.Level, &a.Clock, &a.Revision); err == nil && a.Index > last.Index {
			last = a
		}
		return true
	})
	return last
}

// Delivered reports whether every receiver has been sent the announcement, or has been given up on.
func (a Announcement) Delivered(s *policy.State) bool {
	for name := range s.Receivers.Refs {
		if index, _ := s.Notified.Get(name); index < a.Index {
			return false
		}
	}
	return true
}
