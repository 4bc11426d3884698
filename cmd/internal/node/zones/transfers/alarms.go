package transfers

import (
	"context"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
)

// maxAlarms is how many zones are named for one kind of problem. One dead server can affect thousands.
const maxAlarms = 10

// SecondaryProblems describes the secondaries that lag. It asks the other nodes only if this one has seen any.
func (o *Outgoing) SecondaryProblems(ctx context.Context, s *policy.State) (list []string) {
	zones := o.Lagging()
	if len(zones) == 0 {
		return nil
	}

	ctx, cancel := context.WithTimeout(ctx, time.Second) // like the other calls for the cluster's status
	defer cancel()

	for _, status := range o.Transfers(ctx, s, zones[:min(len(zones), maxAlarms)]) {
		list = append(list, edition.SecondaryProblems(status, time.Now())...)
	}

	if len(zones) > maxAlarms {
		list = append(list, "the secondaries of more zones lag; see meridian zone transfer status")
	}
	return list
}

// AddExpiredSignatures adds an alarm for the secondary zones whose primaries' signatures have expired.
func AddExpiredSignatures(s *policy.State, now time.Time, a *policy.Alarms) {
	count := 0
	for _, f := range s.Fetched.Refs {
		if text := edition.ExpiredSignatures(s, f, now); text != "" {
			count++
			if count <= maxAlarms {
				alarm.SignaturesExpired.Raise(a, "%s", text)
			}
		}
	}

	if count > maxAlarms {
		alarm.SignaturesExpired.Mild().Raise(a, "signatures have expired in %d secondary zones in total; see meridian zone secondary status", count)
	}
}
