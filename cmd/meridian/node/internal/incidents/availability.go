package incidents

import (
	"time"

	"github.com/meridian-gtm/meridian/policy/apierr"
	"github.com/meridian-gtm/meridian/policy/assess"
	"github.com/meridian-gtm/meridian/web/api"
)

const day = 24 * time.Hour

// A tally holds the time that a service spent in each state.
type tally map[assess.State]time.Duration

// render returns the tally of a period in its API form. Whatever it does not account for is unknown.
func (t tally) render(from, to time.Time) api.AvailabilityPeriod {
	working := t[assess.StateUp] + t[assess.StateFallback]
	known := working + t[assess.StateDegraded] + t[assess.StateDown]
	p := api.AvailabilityPeriod{
		From: from, To: to, Up: t[assess.StateUp].Seconds(), Fallback: t[assess.StateFallback].Seconds(),
		Degraded: t[assess.StateDegraded].Seconds(), Down: t[assess.StateDown].Seconds(), Unknown: (to.Sub(from) - known).Seconds(),
	}
	if known > 0 {
		p.Available = new(float64(working) / float64(known))
	}
	return p
}

// Availability returns this node's record of a service over a period that ends now, in total and by day in UTC. The
// service may have been deleted since.
func (r *Recorder) Availability(service string, period time.Duration) (api.Availability, error) {
	to := r.now().Truncate(time.Millisecond)
	from := to.Add(-period).Truncate(time.Millisecond)
	total, days := tally{}, map[int64]tally{}
	err := r.states.Periods(service, from, to, func(state string, from, to time.Time) {
		total[assess.State(state)] += to.Sub(from)
		eachDay(from, to, func(number int64, from, to time.Time) {
			if days[number] == nil {
				days[number] = tally{}
			}
			days[number][assess.State(state)] += to.Sub(from)
		})
	})

	v := api.Availability{Service: service, Node: r.Node, Total: total.render(from, to)}
	if err != nil {
		return v, apierr.Errorf(apierr.Unavailable, "%s cannot read its history: %v; ask another node", r.Node, err)
	}
	if len(total) == 0 && !r.State().Services.Has(service) {
		return v, apierr.Errorf(apierr.NotFound, "there is no service %q, and %s has no record of one in this period", service, r.Node)
	}

	eachDay(from, to, func(number int64, from, to time.Time) { v.Days = append(v.Days, days[number].render(from, to)) })
	return v, nil
}

// eachDay splits a period at each midnight in UTC, and visits the parts with the numbers of their days.
func eachDay(from, to time.Time, visit func(number int64, from, to time.Time)) {
	for from.Before(to) {
		end := from.Truncate(day).Add(day)
		if end.After(to) {
			end = to
		}
		visit(from.UnixNano()/int64(day), from, end)
		from = end
	}
}
