package incidents

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/assess"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/web/api"
)

// maxMoves limits the moves of one effect.
const maxMoves = 32

// An observation is one look at what the node serves.
type observation struct {
	snap     *snapshot.Snapshot
	now      time.Time
	afterGap bool // the node did not watch just before
	cutOff   bool // the node does not follow the cluster

	countries map[snapshot.Clients][]string
	suspects  *assess.Suspects
}

// clockTime converts a reading of the state's clock.
func clockTime(clock int64) time.Time { return time.Unix(0, clock).UTC() }

// isRecent reports whether something at the given time may have happened since the previous observation.
func (o *observation) isRecent(at time.Time) bool { return o.now.Sub(at) <= maxStep }

// onset returns when trouble that is new to the recorder began: with the last of its failures, unless the node has seen
// clients unaffected since then. outage may be nil.
func (o *observation) onset(outage *assess.Outage, failures ...assess.Failure) time.Time {
	var last int64
	if outage != nil {
		last = outage.Since
	}
	for _, f := range failures {
		last = max(last, f.Since)
	}

	if at := clockTime(last); last != 0 && at.Before(o.now) && (o.afterGap || o.isRecent(at)) {
		return at
	}
	return o.now
}

// changeBefore returns a sentence about the revision that came just before the trouble of a target, or "".
func (o *observation) changeBefore(began time.Time, target string, services []string) string {
	if o.suspects == nil {
		o.suspects = assess.SuspectsIn(o.snap.State)
	}
	_, text := o.suspects.Before(began, target, services[:min(len(services), maxNamed)])
	return text
}

// effectOf returns what an impact means for clients, without its services and times.
func (o *observation) effectOf(x *assess.Impact) effect {
	e := effect{State: x.State}
	if out := x.Outage; out != nil {
		e.Outage, e.Clients = out.Code, clientsOf(out)
		if len(out.Detail.Holding) > 0 {
			e.Held = out.Detail.Holding[0].Target
		}
	}
	if x.State == assess.StateDown {
		return e
	}

	for _, d := range x.Moves {
		for i, to := range d.To {
			m := api.IncidentMove{From: "pool " + d.From.Pool, To: "pool " + to.Pool, Countries: o.countriesOf(d.Clients(i))}
			if d.From.Region != to.Region {
				m.From, m.To = cmp.Or(d.From.Region, m.From), cmp.Or(to.Region, m.To)
			}
			e.Moves = append(e.Moves, m)
		}
	}

	slices.SortFunc(e.Moves, compareMoves)
	e.Moves = slices.CompactFunc(e.Moves, func(a, b api.IncidentMove) bool { return compareMoves(a, b) == 0 })
	e.Moves = e.Moves[:min(len(e.Moves), maxMoves)]
	return e
}

func compareMoves(a, b api.IncidentMove) int {
	return cmp.Or(strings.Compare(a.From, b.From), strings.Compare(a.To, b.To), slices.Compare(a.Countries, b.Countries))
}

// countriesOf is like Snapshot.Countries, but does the work once for all services.
func (o *observation) countriesOf(clients snapshot.Clients) []string {
	if o.countries == nil {
		o.countries = map[snapshot.Clients][]string{}
	}

	list, ok := o.countries[clients]
	if !ok {
		list = o.snap.Countries(clients)
		o.countries[clients] = list
	}
	return list
}

// clientsOf names the clients that have an outage, or returns "" for all.
func clientsOf(o *assess.Outage) string {
	switch d := o.Detail; {
	case d.Inside:
		return "inside clients"
	case d.Fenced:
		return "the clients of a fenced branch"
	case d.Kind != "":
		return d.Kind + " clients"
	}
	return ""
}
