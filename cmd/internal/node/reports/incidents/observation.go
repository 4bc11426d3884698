package incidents

import (
	"cmp"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/drains/window"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

// An observation is one look at what the node serves. It is the input of the tracker.
type observation struct {
	snap     *snapshot.Snapshot
	previous *snapshot.Snapshot // the snapshot of the last observation; nil if there is none
	removals []window.Removal   // what left the answers between previous and snap
	now      int64              // on the state's clock
	ahead    time.Duration      // how far the wall clock is ahead of the state's
	behind   bool               // the node is not up to date, or uses its own verdicts

	// Recorder.assess sets these fields. It runs only if the assessment may have changed.
	assessment *assess.Assessment
	impacts    []*assess.Impact
	servers    wording.Servers

	// These fields cache the work of countriesOf, servicesOf and changeBefore.
	countries map[snapshot.Clients][]string
	names     map[*snapshot.ServiceRef][]string
	suspects  *assess.Suspects
}

// clock converts a time of the wall clock to the state's clock. It returns 0 for the zero time.
func (o *observation) clock(t time.Time) int64 {
	if t.IsZero() {
		return 0
	}
	return t.Add(-o.ahead).UnixNano()
}

// servicesOf returns the names of a removal's services. Removals that share a list of services also share the result.
func (o *observation) servicesOf(r *window.Removal) []string {
	if o.names == nil {
		o.names = map[*snapshot.ServiceRef][]string{}
	}

	key := &r.Services[0]
	if o.names[key] == nil {
		for _, svc := range r.Services {
			o.names[key] = append(o.names[key], svc.ID)
		}
	}
	return o.names[key]
}

// changeBefore returns the revision that may have caused the trouble of a target, or of the services if target is "".
// The result's Text is "" if no revision is suspect.
func (o *observation) changeBefore(began int64, target string, services []string) revision {
	if o.suspects == nil {
		o.suspects = assess.SuspectsIn(o.snap.State)
	}

	found := o.suspects.Find(clockTime(began), target, services[:min(len(services), maxNamed)])
	return revision{Number: found.Revision, Text: found.String(), Edit: found.Edit}
}

// changeBehind is like changeBefore for an impact. For a mere failover, it suspects only revisions that concern the
// pools that clients left. It searches those pools again, because a pool's failure may be older than the revision that
// made it matter, and then the failure's own period does not name that revision.
func (o *observation) changeBehind(x *assess.Impact, began int64, services []string) (r revision) {
	if x.Outage != nil || fails(x.State) {
		return o.changeBefore(began, "", services)
	}

	searched := map[string]bool{}
	for _, f := range x.Failures {
		if r.Text == "" && isCause(x, f) && !searched[f.Site.Pool] {
			searched[f.Site.Pool] = true
			r = o.changeBefore(began, "pool/"+f.Site.Pool, services)
		}
	}
	return r
}

// effectOf returns what an impact means for clients. A move is named by its regions if the clients changed region, and
// otherwise by its pools. A service that is down gets no moves.
func (o *observation) effectOf(x *assess.Impact) effect {
	e := effect{State: x.State}
	if out := x.Outage; out != nil {
		e.Outage = out.Code
		e.Clients = clientsOf(out)
		if len(out.Detail.Holding) > 0 {
			e.Held = out.Detail.Holding[0].Target
		}
	}
	if x.State == assess.StateDown {
		return e
	}

	var list []api.IncidentMove
	for _, d := range x.Moves {
		for i, to := range d.To {
			m := api.IncidentMove{
				From:      "pool " + d.From.Pool,
				To:        "pool " + to.Pool,
				Countries: o.countriesOf(d.Clients(i)),
			}
			if d.From.Region != to.Region {
				m.From = cmp.Or(d.From.Region, m.From)
				m.To = cmp.Or(to.Region, m.To)
			}
			list = append(list, m)
		}
	}

	e.Moves = encodeMoves(list)
	return e
}

// countriesOf is like Snapshot.Countries, but caches the result, because many services have the same groups of clients.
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

// clientsOf names the clients that have an outage, or returns "" if all clients have it.
func clientsOf(o *assess.Outage) string {
	switch d := o.Detail; {
	case d.Inside:
		return "inside clients"
	case d.Fenced:
		return "the clients of a fenced branch"
	case d.Moving:
		return "some clients"
	case d.Kind != "":
		return d.Kind + " clients"
	}
	return ""
}
