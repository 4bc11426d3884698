package incidents

import (
	"cmp"
	"encoding/json"
	"regexp"
	"slices"
	"sort"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	// changeWindow is how long before an incident the audit log is searched for the revisions that it names.
	changeWindow = 11 * minute
	// maxAuditRead limits the bytes of the audit log that are decoded for one timeline or directory.
	maxAuditRead = 16 << 20
)

// defaultReason matches the reasons that the `server` commands supply by default. They only repeat the action, so the
// timeline leaves them out.
var defaultReason = regexp.MustCompile(`^(Add|Remove|Replace) server [^\s,]+((,| and| with| to) [^\s,]+( more)?)*$`)

// operatorEvents returns the events for the revisions that may have caused the incident, and up to limit for what
// operators did to its services from the first failed probe until its end.
func (a *account) operatorEvents(s *policy.State, limit int) (list []api.IncidentEvent) {
	audit := readAudit(s, min(a.From-changeWindow, a.actionSpan().From))
	changes := a.changes()
	for _, c := range changes {
		e := event(a.From, "change", c.Text)
		i := slices.IndexFunc(audit.entries, func(e auditlog.Entry) bool { return e.Revision == c.Number })
		if i >= 0 && c.Number != 0 {
			e = event(audit.entries[i].Clock, "change", cmp.Or(c.Edit, legacyEdit(c.Text)))
		}

		e.Revision = int64(c.Number)
		list = append(list, e)
	}

	during := a.actionSpan()
	log := a.actions(audit, a.scope(s))
	log.Actions = slices.DeleteFunc(log.Actions, func(act action) bool {
		named := slices.ContainsFunc(changes, func(c revision) bool { return c.Number != 0 && c.Number == act.Revision })
		return named || act.At < during.From || act.At >= during.To
	})
	log.add(nil, limit)

	for _, act := range log.Actions {
		e := event(act.At, "operator", act.Text, act.Objects...)
		e.Revision = int64(act.Revision)
		list = append(list, e)
	}
	if n := len(log.Actions); log.Omitted && n > 0 {
		list = append(list, event(log.Actions[n-1].At, "omitted", "The later changes of whoever made the most are left out"))
	}
	return list
}

// actionsIn returns the actions in a part of the audit log that fall into the incident, and that concern it.
func (a *account) actionsIn(audit *auditPart, concerns func(id string) bool) (list []action) {
	for _, entry := range audit.during(a.actionSpan()) {
		routine := strings.HasPrefix(entry.Actor, "node/") && entry.Kind != "endpoint.expire"
		if routine || entry.Refused != "" {
			continue
		}

		verb, objects := actionOf(&entry, audit.controls)
		if objects = slices.DeleteFunc(objects, func(id string) bool { return !concerns(id) }); len(objects) == 0 {
			continue
		}

		act := action{At: entry.Clock, Seq: entry.Seq, Revision: entry.Revision, Writer: entry.Kind}
		act.Objects = slices.Clone(objects[:min(len(objects), maxLinked)])
		if !audit.state.IsJobToken(entry.Actor) {
			act.Writer += " " + entry.Actor
		}

		act.Text = wording.Actor(audit.state, entry.Actor) + " " + a.actionText(&entry, verb, objects)
		if entry.Reason != "" && !defaultReason.MatchString(entry.Reason) {
			act.Text += ": " + entry.Reason
		}
		list = append(list, act)
	}
	return list
}

// An auditPart holds the entries of a state's audit log from some time on.
type auditPart struct {
	state    *policy.State
	entries  []auditlog.Entry          // oldest first
	controls map[string]policy.Control // see controlsIn
	next     int64                     // the time from which entries may be lacking
}

// during returns the entries in a span.
func (p *auditPart) during(s span) []auditlog.Entry {
	first := func(at int64) int {
		return sort.Search(len(p.entries), func(i int) bool { return p.entries[i].Clock >= at })
	}
	return p.entries[first(s.From):first(max(s.From, s.To))]
}

// readAudit returns the entries from a time on, up to maxAuditRead bytes. It includes those that were kept after their
// eviction.
func readAudit(s *policy.State, from int64) *auditPart {
	p := &auditPart{state: s, next: s.Clock}
	i := sort.Search(s.Audit.Len(), func(i int) bool {
		e, _ := auditEntry(s, i)
		return e.Clock >= from
	})
	if i == 0 {
		p.entries = slices.DeleteFunc(keptEntries(s), func(e auditlog.Entry) bool { return e.Clock < from })
	}

	for total := 0; i < s.Audit.Len(); i++ {
		e, size := auditEntry(s, i)
		if total >= maxAuditRead && e.Clock > from {
			p.next = e.Clock
			break
		}

		p.entries = append(p.entries, e)
		total += size
	}

	p.controls = controlsIn(s, p.entries)
	return p
}

// auditEntry returns entry i of the audit log, counted from its oldest, and its size in bytes.
func auditEntry(s *policy.State, i int) (auditlog.Entry, int) {
	stored, _ := s.Audit.Get(auditlog.Key(s.AuditHead.First + uint64(i)))
	e, _ := stored.Decode() // an unreadable entry stays empty, and so matches no incident
	return e, len(stored.Entry)
}

// keptEntries returns the entries that were kept after their eviction from the audit log, oldest first.
func keptEntries(s *policy.State) (list []auditlog.Entry) {
	for _, stored := range s.AuditKept.Refs {
		e, _ := stored.Decode() // as in auditEntry
		list = append(list, e)
	}

	slices.SortFunc(list, func(a, b auditlog.Entry) int { return cmp.Compare(a.Seq, b.Seq) })
	return list
}

// controlsIn returns the controls in a state, and the earlier controls that the entries changed or ended. The keys are
// as in the audit log, such as "control/c1".
func controlsIn(s *policy.State, entries []auditlog.Entry) map[string]policy.Control {
	controls := map[string]policy.Control{}
	for id, c := range s.Controls.All {
		controls["control/"+id] = c
	}

	for _, e := range entries {
		for _, edit := range e.Edits {
			var c policy.Control
			if strings.HasPrefix(edit.Object, "control/") && json.Unmarshal(edit.Before, &c) == nil {
				controls[edit.Object] = c
			}
		}
	}
	return controls
}

// actionOf returns a verb for what an entry of the audit log did, such as "put a drain on", and the sorted objects of
// that verb. For a control, the object is the control's target.
func actionOf(e *auditlog.Entry, controls map[string]policy.Control) (verb string, objects []string) {
	var control policy.Control
	for _, edit := range e.Edits {
		if c, ok := controls[edit.Object]; ok {
			control = c
			objects = append(objects, c.Target)
		} else {
			objects = append(objects, edit.Whole())
		}
	}

	action := cmp.Or(string(control.Action), "rule")
	switch e.Kind {
	case "control.put":
		return "put a " + action + " on", []string{e.Object}
	case "control.delete", "drill.abort":
		return "lifted the " + action + " on", sortedSet(objects)
	case "endpoint.expire":
		return "removed a server of", sortedSet(objects)
	case "verdict.resume":
		return "resumed", []string{e.Object}
	case "revision.rollback":
		return "rolled back", sortedSet(objects)
	}
	return "changed", sortedSet(objects)
}

// actionText says what an entry of the audit log did to some sorted objects. If the entry added, removed or replaced
// servers, the text names those servers instead of using verb.
func (a *account) actionText(e *auditlog.Entry, verb string, objects []string) string {
	var removed, added []string
	for _, edit := range e.Edits {
		if !policy.IsEndpointID(edit.Object) || !has(objects, edit.Whole()) {
			continue
		}

		was := a.directory.at(edit.Object, e.Clock-1).Of(edit.Object)
		is := a.directory.at(edit.Object, e.Clock).Of(edit.Object)
		if was.Address != is.Address && was.Address != "" {
			removed = append(removed, was.Name)
		}
		if was.Address != is.Address && is.Address != "" {
			added = append(added, is.Name)
		}
	}

	switch {
	case len(removed) > 0 && len(added) > 0:
		return "replaced " + joinKind("server", sortedSet(removed)) + " with " + join(sortedSet(added))
	case len(removed) > 0:
		return "removed " + joinKind("server", sortedSet(removed))
	case len(added) > 0:
		return "added " + joinKind("server", sortedSet(added))
	}

	var names []string
	for _, id := range objects {
		names = append(names, a.directory.name(id, e.Clock-1))
	}
	return verb + " " + join(sortedSet(names))
}

// scope returns a function that reports whether an object or target has to do with the incident. That is so for the
// failed pools and addresses, for the incident's services with their templates, pools and monitors, for any target that
// has an endpoint in those pools, and for every switch.
func (a *account) scope(s *policy.State) func(id string) bool {
	known := map[string]bool{}
	for _, f := range a.causes {
		known[poolOf(f.target)] = true
		known["address/"+f.server.address] = true // the server may have been removed since
	}
	for _, service := range a.services(severity...) {
		known["service/"+service] = true
		if o := s.Services.Ref(service); o != nil {
			known["template/"+o.Spec.Steer.Template] = true
			for pool := range s.PoolsOf(&o.Spec) {
				known["pool/"+pool] = true
			}
		}
	}

	for name, o := range s.Pools.Refs {
		for i := 0; known["pool/"+name] && i < len(o.Spec.Endpoints); i++ {
			monitors, _ := o.Spec.MonitorsOf(&o.Spec.Endpoints[i]).Names()
			for _, m := range monitors {
				known["monitor/"+m] = true
			}
		}
	}

	return func(id string) bool {
		id = poolOf(id)
		if _, ok := known[id]; !ok && !strings.HasPrefix(id, "pool/") && !strings.HasPrefix(id, "service/") {
			t, err := policy.ParseTarget(id)
			known[id] = err == nil && slices.ContainsFunc(s.EndpointsOf(t), func(e string) bool {
				return known[poolOf(e)]
			})
		}
		return known[id] || strings.HasPrefix(id, "switch/")
	}
}
