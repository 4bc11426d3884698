package events

import (
	"math"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// emitShedding emits events for pools and regions that start or stop shedding, pass a multiple of 10%, cannot shed
// enough, or lose or regain their load reports.
func (log *Log) emitShedding(old, next *policy.State) {
	tenths := func(v policy.Shedding) float64 { return math.Ceil(v.Share * 10) }
	for target, v := range next.Sheds.All {
		if was, ok := old.Sheds.Get(target); !ok || v.Stale != was.Stale || v.Overloaded != was.Overloaded || tenths(v) != tenths(was) {
			log.Emit(notification.Event{Type: "shedding", Index: next.Index, Object: target, Data: v, Text: v.Text()})
		}
	}

	for target, was := range old.Sheds.All {
		if next.Sheds.Has(target) {
			continue
		}
		text := target + " no longer sheds clients"
		if was.Share == 0 {
			text = target + " is no longer reported as overloaded"
		}
		log.Emit(notification.Event{Type: "shedding", Index: next.Index, Object: target, Text: text})
	}
}
