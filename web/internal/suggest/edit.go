package suggest

import (
	"errors"
	"fmt"
	"maps"
	"reflect"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/web/api"
)

// EditSuggestion is an api.EditSuggestion that holds policy types.
type EditSuggestion struct {
	api.EditSuggestion
	Changes []any `json:"changes"`
}

// An editor makes an edit on a copy of the state. The change and most of its description follow from the differences.
type editor struct {
	builder
	outline  api.EditOutline
	next     *policy.State
	services []string            // the IDs of those that the outline names
	users    map[string][]string // the services of each pool, before the edit
	deletes  []string            // object IDs, each before those that it refers to
	managed  map[string]bool     // the IDs of the changed objects that have an owner
}

// actions holds each action's method, which returns a summary, and the fields that it uses beside services and force.
var actions = map[string]struct {
	run          func(*editor) string
	needsService bool
	fields       []string
}{
	"addServer":     {(*editor).addServers, true, []string{"servers", "pool", "failover", "replaceRecords"}},
	"replaceServer": {(*editor).replaceServer, false, []string{"address", "newAddress", "replaceRecords"}},
	"removeServer":  {(*editor).removeServer, false, []string{"address"}},
	"updateService": {(*editor).updateServices, true, []string{"check", "status", "ttl"}},
	"deleteService": {(*editor).deleteServices, true, []string{"keepRecords"}},
}

// Edit returns the change that adds, replaces or removes a server, or updates or deletes services.
func Edit(c Cluster, in api.EditOutline) (*EditSuggestion, error) {
	ed := &editor{Cluster: c, outline: in, next: c.State.Clone(), users: c.State.ServicesByPool()}
	ed.managed = map[string]bool{}
	out := &EditSuggestion{}

	run := func() { out.Summary = actions[in.Action].run(ed) }
	build := func() { out.Changes = ed.batch() }
	for _, step := range []func(){ed.readOutline, run, ed.keepFamilies, ed.validate, build} {
		step()
		if len(ed.problems) > 0 {
			return nil, ed.problems[:min(len(ed.problems), maxAdvice)].Err("the change cannot be made")
		}
	}

	ed.out.Notes = limitAdvice(ed.out.Notes, "There are %d more steps like these.")
	ed.out.Warnings = limitAdvice(ed.out.Warnings, "there are %d more warnings")
	out.Services = ed.affectedServices()
	ed.warnOfSharing(out.Services)
	ed.warnOfControls()
	out.OtherServices, out.KeepFor = ed.describeDeparture(out.Services)

	out.Deletes = append([]string{}, ed.deletes...)
	out.Notes = append([]string{}, ed.out.Notes...)
	out.Warnings = append([]string{}, ed.out.Warnings...)
	return out, nil
}

// readOutline checks that the outline's fields suit its action, and looks up its services.
func (ed *editor) readOutline() {
	in := &ed.outline
	action, ok := actions[in.Action]
	if !ok {
		ed.problems.Add("/action", "%q is not an action; use one of %s", in.Action, strings.Join(sortedKeys(actions), ", "))
		return
	}

	given := map[string]bool{
		"servers": len(in.Servers) > 0, "pool": in.Pool != "", "failover": in.Failover, "address": in.Address != "",
		"newAddress": in.NewAddress != "", "check": in.Check != "", "status": in.Status != "", "ttl": in.Ttl != nil,
		"keepRecords": in.KeepRecords, "replaceRecords": in.ReplaceRecords,
	}
	for _, field := range sortedKeys(given) {
		if given[field] && !slices.Contains(action.fields, field) {
			ed.problems.Add("/"+field, "%s does not use this field", in.Action)
		}
	}

	if action.needsService && len(in.Services) == 0 {
		ed.problems.Add("/services", "name at least one service; %s", knownServices(ed.State))
	}

	for _, name := range in.Services {
		id, err := findService(ed.State, name)
		if err != nil {
			ed.problems.Add("/services", "%v", err)
			return
		}
		ed.services = append(ed.services, id)
	}
	ed.services = distinct(ed.services)
}

// findService returns the ID of the service that has a name.
func findService(s *policy.State, text string) (string, error) {
	if name, err := dnszone.ParseName(strings.TrimPrefix(strings.TrimSpace(text), "service/")); err == nil {
		if id, ok := s.SteeredBy(name)[name]; ok {
			return id, nil
		}
	}
	return "", apierr.Errorf(apierr.NotFound, "there is no service %q; %s", text, knownServices(s))
}

func knownServices(s *policy.State) string {
	if s.Services.Len() == 0 {
		return "create one with meridian service create"
	}
	return "the cluster has " + brief(slices.Collect(kindOf("service").Keys(s)))
}

// pool returns a pool as edited so far. The caller may modify its fields and those of its endpoints.
func (ed *editor) pool(name string) *policy.Pool {
	pool := ed.next.Pools.Ref(name).Spec
	pool.Endpoints = slices.Clone(pool.Endpoints)
	return &pool
}

// service returns a shallow copy of a service as edited so far.
func (ed *editor) service(id string) *policy.Service { return new(ed.next.Services.Ref(id).Spec) }

// put stores an object, unless that would change nothing.
func (ed *editor) put(kind string, object any) {
	k := kindOf(kind)
	if old, _, ok := k.Get(ed.next, k.NameOf(object)); !ok || !reflect.DeepEqual(old, object) {
		k.Set(ed.next, k.NameOf(object), object, 0)
	}
}

// delete deletes objects by their IDs, and then those that only they used.
func (ed *editor) delete(ids []string) {
	if len(ids) == 0 {
		return
	}

	drop := func(ids []string) {
		for _, id := range ids {
			kind, name, _ := strings.Cut(id, "/")
			kindOf(kind).Delete(ed.next, name)
		}
		ed.deletes = append(ed.deletes, ids...)
	}

	drop(ids)
	objects, regions := leftovers(ed.State, ed.next, ids)
	objects = slices.DeleteFunc(objects, ed.keepsMonitor)
	drop(objects)

	if len(objects) > 0 {
		ed.note("Also deletes what nothing else uses: %s.", brief(objects))
	}
	if len(regions) > 0 { // a region holds a place, latencies and a capacity, which may be wanted again
		ed.note("A region stays when its last server goes. If you no longer need it: meridian delete %s", strings.Join(regions, " "))
	}
}

// validate refuses an edit that leaves the configuration invalid, and names the objects to edit.
func (ed *editor) validate() {
	config := ed.next.Config()
	refusal, ok := errors.AsType[*apierr.Error](config.ValidateWithoutSyntax(ed.State.Feature))
	if !ok {
		return
	}

	for _, p := range refusal.Problems[:min(len(refusal.Problems), maxAdvice)] {
		object := "the configuration"
		for _, k := range policy.ObjectKinds {
			var i int
			if _, err := fmt.Sscanf(p.Pointer, "/"+k.List+"/%d", &i); err == nil {
				object = k.ID + "/" + k.Names(config)[i]
			}
		}

		switch missing := p.Missing(); {
		case missing == "":
			ed.problems.Add("", "%s would not be valid: %s", object, p.Message)
		case ed.isOnlyEmptied(missing):
			ed.problems.Add("", "%s refers to %s, which would have no servers; edit or delete %[1]s first", object, missing)
		default:
			ed.problems.Add("", "%s refers to %s, which would be gone; edit or delete %[1]s first", object, missing)
		}
	}
}

// isOnlyEmptied reports whether a target that the configuration misses after the edit has only lost its servers.
func (ed *editor) isOnlyEmptied(id string) bool {
	kind, name, _ := strings.Cut(id, "/")
	switch kind {
	case policy.TargetRegion:
		return ed.next.Regions.Has(name)
	case policy.TargetPool:
		return ed.next.Pools.Has(name)
	case policy.TargetProvider, policy.TargetAZ, policy.TargetLabel:
		return true
	}

	return false
}

// refuseOpen refuses an edit whose meaning the configuration leaves open. what says what to edit instead.
func (ed *editor) refuseOpen(why, what string) {
	ed.problems.Add("", "%s; %s, in the web UI or with meridian get config and apply", why, what)
}

// needForce refuses the edit for a reason, unless it is forced.
func (ed *editor) needForce(format string, args ...any) {
	if !ed.outline.Force {
		ed.problems.AddCoded(message.NeedsForce, "", "%s, or use --force", fmt.Sprintf(format, args...))
	}
}

func kindOf(id string) policy.ObjectKind {
	kind, _ := policy.FindObjectKind(id)
	return kind
}

// brief joins the first few names, and counts the rest.
func brief(names []string) string {
	const most = 10
	return message.List(names, most)
}

// distinct returns a sorted copy of a list without duplicates. It is never nil.
func distinct(list []string) []string {
	list = append([]string{}, list...)
	slices.Sort(list)
	return slices.Compact(list)
}

func sortedKeys[V any](m map[string]V) []string { return slices.Sorted(maps.Keys(m)) }

// keepsMonitor reports whether an ID is that of a monitor which the caller's scopes do not cover, and says so.
func (ed *editor) keepsMonitor(id string) bool {
	name, isMonitor := strings.CutPrefix(id, "monitor/")
	if !isMonitor || len(ed.Scopes) == 0 || (ed.Scopes.Allow(ed.State, id) && ed.State.Monitors.Ref(name).Spec.ExceedsScope(ed.State.Feature) == nil) {
		return false
	}

	ed.note("Monitor %s stays, because your scopes do not cover it.", name)
	return true
}
