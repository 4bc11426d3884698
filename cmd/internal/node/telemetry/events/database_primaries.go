package events

import (
	"fmt"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// emitPrimaries emits events for pools whose primary changed, was lost or is contested, and for handovers. They say
// nothing of where writers are sent, which only the answers show.
func (log *Log) emitPrimaries(old, next *policy.State) {
	emit := func(pool string, data any, format string, args ...any) {
		log.Emit(notification.Event{Type: "primary", Index: next.Index, Object: "pool/" + pool, Data: data, Text: "pool " + pool + ": " + fmt.Sprintf(format, args...)})
	}
	for name, is := range next.Primaries.All {
		was, known := old.Primaries.Get(name)
		switch {
		case is.Endpoint != was.Endpoint && is.Endpoint != "" && is.Before != "" && !is.Assumed && !is.MultiPrimary:
			emit(name, is, "%s was promoted; the previous primary was %s", is.Endpoint, is.Before)
		case is.Endpoint != was.Endpoint && is.Endpoint != "":
			emit(name, is, "%s", is.Describe())
		case is.Lost != 0 && was.Lost == 0 && known && is.Endpoint == "":
			emit(name, is, "there is no primary; the last one is no longer in the pool")
		case is.Lost != 0 && was.Lost == 0 && known:
			emit(name, is, "there is no primary")
		case is.Lost == 0 && was.Lost != 0 && is.Assumed:
			emit(name, is, "%s", is.Describe())
		case is.Lost == 0 && was.Lost != 0:
			emit(name, is, "%s is the primary again", is.Endpoint)
		}

		if is.Alarmed && !was.Alarmed {
			emit(name, is, "%s. %s", is.DescribeClaims(), is.Advice())
		} else if was.Alarmed && !is.Alarmed && is.Lost == 0 {
			emit(name, is, "only %s claims to be the primary", is.Endpoint)
		}
	}

	for name, h := range next.Handovers.All {
		was, _ := old.Handovers.Get(name)
		switch {
		case h.Told && !was.Told:
			emit(name, h, "%s is drained (%s), and no new primary has been promoted yet", h.From, h.Control)
		case h.Phase == was.Phase:
		case h.Phase == policy.HandoverLowering:
			emit(name, h, "%s is drained; services use their minimum TTL before the switchover", h.From)
		case h.Phase == policy.HandoverSwitching:
			emit(name, h, "requested a switchover from %s to %s", h.From, h.To)
		case h.Problem != "":
			emit(name, h, "the switchover from %s failed: %s", h.From, h.Problem)
		default:
			emit(name, h, "%s is drained (%s) but stays the primary until another server is promoted", h.From, h.Control)
		}
	}
}
