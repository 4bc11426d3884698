package incidents

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
)

// logRenewal is how far ahead the action log of an incident that lasts is dated, and so how often it is renewed.
const logRenewal = 24 * 60 * minute

// An action is something that an operator or a program did during an incident, according to the audit log.
type action struct {
	At       int64    `json:"at"`
	Seq      uint64   `json:"seq"` // of its entry
	Revision uint64   `json:"revision,omitempty"`
	Writer   string   `json:"writer"` // the actor and the kind of change, with the tokens of jobs as one actor
	Text     string   `json:"text"`
	Objects  []string `json:"objects"`
}

// compareActions orders actions by time. It returns 0 for two records of the same entry.
func compareActions(a, b action) int {
	return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(a.Seq, b.Seq))
}

// An actionLog holds the actions of one incident, which the audit log may not keep for as long. Its span covers all the
// incident's periods, and its gravity is the worst of theirs, so that it is evicted after them.
type actionLog struct {
	Incident string `json:"incident"` // the ID at the time
	span
	Gravity int      `json:"gravity,omitempty"`
	Actions []action `json:"actions"`           // oldest first
	Omitted bool     `json:"omitted,omitempty"` // there were more
}

// add adds the actions that the log lacks. Beyond limit, the writers with the most actions lose their latest, so that a
// busy program does not hide what people did.
func (l *actionLog) add(actions []action, limit int) {
	all := slices.Concat(l.Actions, actions)
	slices.SortStableFunc(all, compareActions)
	all = slices.CompactFunc(all, func(a, b action) bool { return compareActions(a, b) == 0 })

	l.Actions = all
	if len(all) <= limit {
		return
	}

	var turns [][]action // each writer's first action, then each one's second, and so on
	counts := map[string]int{}
	for _, a := range all {
		turn := counts[a.Writer]
		counts[a.Writer]++
		if turn == len(turns) {
			turns = append(turns, nil)
		}
		turns[turn] = append(turns[turn], a)
	}

	l.Actions = slices.Clone(slices.Concat(turns...)[:limit])
	l.Omitted = true
	slices.SortFunc(l.Actions, compareActions)
}

// storedActions returns what all nodes have stored under the incident's ID, as one log.
func (a *account) storedActions() (log actionLog) {
	for _, l := range a.story.logs {
		if l.Incident == a.id {
			log.To = max(log.To, l.To)
			log.Gravity = max(log.Gravity, l.Gravity)
			log.Omitted = log.Omitted || l.Omitted
			log.add(l.Actions, maxEvents)
		}
	}
	return log
}

// actions returns the incident's actions, from the stored logs and from a part of the audit log. concerns is the incident's
// scope. The logs of other IDs count too, because an ID changes when earlier periods arrive or are evicted.
func (a *account) actions(audit *auditPart, concerns func(id string) bool) actionLog {
	during := a.actionSpan()
	log := a.storedActions()

	var more []action
	for _, l := range a.story.logs {
		if l.Incident == a.id || !l.overlaps(during) {
			continue
		}
		for _, act := range l.Actions {
			if during.From <= act.At && act.At < during.To && slices.ContainsFunc(act.Objects, concerns) {
				more = append(more, act)
			}
		}
	}

	log.add(append(more, a.actionsIn(audit, concerns)...), maxEvents)
	return log
}

// actionSpan returns the time from the incident's first failed probe until its end.
func (in *incident) actionSpan() span {
	from := in.From
	for _, p := range in.failures {
		if p.Since >= in.From {
			from = earliest(from, p.First)
		}
	}
	return span{from, in.To + 1}
}

// An extent changes whenever an incident may need more actions, or needs them for longer.
type extent struct {
	during  span  // as in actionSpan
	until   int64 // as in actionLog
	gravity int   // likewise
	periods int   // a new one may widen the scope
}

// extent returns the incident's extent as of now.
func (in *incident) extent(now int64) extent {
	x := extent{during: in.actionSpan(), periods: len(in.failures) + len(in.effects)}
	for _, p := range slices.Concat(in.failures, in.effects) {
		x.until = max(x.until, min(p.To+1, (now/logRenewal+2)*logRenewal))
		x.gravity = max(x.gravity, gravity(p.State))
	}
	return x
}

// A bookmark says from when the audit log has yet to be read for an incident.
type bookmark struct {
	extent
	next int64
}

// actionStep returns the periodic task that stores actions.
func (r *Recorder) actionStep() timing.Step {
	return timing.Step{Interval: copyInterval, Do: func(ctx context.Context) {
		r.Yield(ctx)
		began := time.Now()
		r.storeActions()
		timing.Sleep(ctx, min(restFactor*time.Since(began), maxRest))
	}}
}

// storeActions copies the incidents' new actions from the audit log into the archive.
func (r *Recorder) storeActions() {
	defer r.survive()

	s := r.State()
	if s == nil || s.Audit.Len() == 0 || !r.Current() {
		return
	}

	st, now := r.archive.story(), r.now()
	newest, _ := auditEntry(s, s.Audit.Len()-1)

	var due []*incident
	from := forever
	marks := make(map[string]bookmark, len(st.incidents))
	for _, in := range st.incidents {
		mark := r.bookmarks[in.id]
		if x := in.extent(now); x != mark.extent {
			mark = bookmark{x, x.during.From}
		}

		marks[in.id] = mark
		if mark.next < mark.during.To && mark.next <= newest.Clock {
			due = append(due, in)
			from = min(from, mark.next)
		}
	}

	r.bookmarks = marks
	if len(due) == 0 {
		return
	}

	audit := readAudit(s, from)
	for _, in := range due {
		mark := marks[in.id]
		a := &account{incident: *in, story: st, directory: r.directoryOf(s), now: now, causes: failuresIn(in.failures)}
		if stored := a.storedActions(); len(stored.Actions) > 0 || len(audit.during(mark.during)) > 0 {
			r.storeLog(a.actions(audit, a.scope(s)), stored, in.id, mark.extent)
		}

		mark.next = max(mark.next, audit.next)
		marks[in.id] = mark
	}
}

// storeLog stores the actions of the incident with an ID, unless the stored ones are as good.
func (r *Recorder) storeLog(log, stored actionLog, id string, x extent) {
	same := slices.EqualFunc(log.Actions, stored.Actions, func(a, b action) bool { return compareActions(a, b) == 0 })
	if len(log.Actions) == 0 || (same && log.Omitted == stored.Omitted && stored.To >= x.until && stored.Gravity >= x.gravity) {
		return
	}

	log.Incident = id
	log.span = span{x.during.From, max(log.To, x.until)}
	log.Gravity = max(log.Gravity, x.gravity)

	seg := &segment{Name: r.archive.ownHead().Name + "-actions-" + id, Node: r.Node, Actions: &log}
	seg.Version = r.archive.version(seg.Name) + 1
	r.archive.add(seg.seal())
}
