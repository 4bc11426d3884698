package main

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/meridian-gtm/meridian/cmd/meridian/tfconfig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// drainCheck finds the endpoints that a change takes out of a drain. A drain names a target, such as a region or a
// label, so an endpoint escapes it by moving or by being renamed, although the drain itself stays.
type drainCheck struct {
	load   sync.Once
	err    error
	drains []api.Control
	state  *policy.State // the configuration; nil if there are no drains
}

// fetch reads the active drains and the configuration, once for the whole plan.
func (d *drainCheck) fetch(ctx context.Context, s *session) error {
	d.load.Do(func() {
		var list api.ControlList
		res, err := s.ListControls(ctx)
		d.err = decode(res, err, &list)

		d.drains = slices.DeleteFunc(list.Items, func(c api.Control) bool {
			return c.Action != string(policy.Drain) || slices.Contains([]policy.Phase{policy.Planned, policy.Imminent, policy.Refused}, policy.Phase(c.Phase))
		})
		if len(d.drains) == 0 {
			return
		}

		var config policy.Config
		_, d.err = s.get(ctx, &config, "config")
		d.state = policy.NewState()
		for _, kind := range policy.ObjectKinds {
			for name, object := range kind.In(&config) {
				kind.Set(d.state, name, object, 1)
			}
		}
	})
	return d.err
}

// after returns the configuration that a write leads to, or nil if that is not known.
func (d *drainCheck) after(r *tfconfig.Resource, w *write) *policy.State {
	next := d.state.Clone()
	if r.Name == "endpoint" {
		poolName, name, _ := strings.Cut(w.id, "/")
		pool, _ := next.Pools.Get(poolName)
		pool.Spec.Endpoints = slices.DeleteFunc(slices.Clone(pool.Spec.Endpoints), func(e policy.Endpoint) bool { return e.Name == name })
		if !w.deletes() {
			var e policy.Endpoint
			object := maps.Clone(w.object)
			delete(object, "pool")
			if tfconfig.Decode(object, &e) != nil {
				return nil
			}
			pool.Spec.Endpoints = append(pool.Spec.Endpoints, e)
		}

		next.Pools.Set(poolName, pool)
		return next
	}

	if w.deletes() {
		r.Kind.Delete(next, w.id)
		return next
	}

	object := w.object
	if stored, _, ok := r.Kind.Get(next, w.id); ok && r.Name == "pool" { // the write keeps the endpoints of other owners
		object = maps.Clone(object)
		endpoints, _ := object["endpoints"].([]any)
		for _, e := range tfconfig.SplitOwner(tfconfig.ObjectOf(stored)).Foreign {
			delete(e.Object, "pool")
			endpoints = append(slices.Clip(endpoints), e.Object)
		}
		object["endpoints"] = endpoints
	}

	v := r.Kind.New()
	if tfconfig.Decode(object, v) != nil {
		return nil
	}
	if w.newID != "" {
		r.Kind.Delete(next, w.id)
	}

	r.Kind.Set(next, cmp.Or(w.newID, w.id), v, 1)
	return next
}

// drainedEndpoint is an endpoint that a drain covers.
type drainedEndpoint struct {
	drain    *api.Control
	endpoint *policy.Endpoint
}

// drained returns the endpoints in a configuration that the drains cover, by POOL/NAME.
func (d *drainCheck) drained(state *policy.State) map[string]drainedEndpoint {
	found := map[string]drainedEndpoint{}
	for i, c := range d.drains {
		target, err := policy.ParseTarget(c.Target)
		if err != nil {
			continue
		}
		for pool, e := range state.CoveredEndpoints(target) {
			found[pool.Name+"/"+e.Name] = drainedEndpoint{&d.drains[i], e}
		}
	}

	return found
}

// escapes describes each endpoint that is drained now, and that is no longer drained in next or whose address is served
// there under another name.
func (d *drainCheck) escapes(next *policy.State) (lines []string) {
	before, after := d.drained(d.state), d.drained(next)
	was, will := undrainedAddresses(d.state, before), undrainedAddresses(next, after)
	for _, id := range slices.Sorted(maps.Keys(before)) {
		e := before[id]
		drain := fmt.Sprintf("the drain %s of %s (%q)", e.drain.Id, e.drain.Target, e.drain.Reason)
		if _, stays := after[id]; !stays {
			lines = append(lines, fmt.Sprintf("Endpoint %s leaves %s.", id, drain))
		}

		for _, address := range addressesOf(e.endpoint) {
			if to := will[address]; to != "" && to != id && was[address] == "" {
				lines = append(lines, fmt.Sprintf("Endpoint %s gets %s, the address of %s, and is outside %s.", to, address, id, drain))
			}
		}
	}

	return lines
}

// undrainedAddresses returns, for each address and host name, an endpoint that has it and is not drained.
func undrainedAddresses(state *policy.State, drained map[string]drainedEndpoint) map[string]string {
	found := map[string]string{}
	for name, pool := range state.Pools.All {
		for i, e := range pool.Spec.Endpoints {
			if id := name + "/" + e.Name; drained[id].drain == nil {
				for _, address := range addressesOf(&pool.Spec.Endpoints[i]) {
					found[address] = id
				}
			}
		}
	}

	return found
}

func addressesOf(e *policy.Endpoint) (list []string) {
	for _, a := range e.Addrs() {
		list = append(list, a.String())
	}
	if e.Hostname != "" {
		list = append(list, e.Hostname.String())
	}
	return list
}

// warnOfDrains warns if a write takes an endpoint out of an active drain.
func (r *managedResource) warnOfDrains(ctx context.Context, w *write, diags *diag.Diagnostics) {
	if !slices.Contains([]string{"region", "pool", "endpoint", "template", "service"}, r.Name) {
		return
	}

	d := &r.session.drains
	if err := d.fetch(ctx, r.session); err != nil {
		r.report(diags, diag.SeverityWarning, "Cannot check the plan against active drains", err)
		return
	} else if d.state == nil {
		return
	}

	known := *w
	known.object = tfconfig.WithoutUnknown(w.object) // an unknown address must not hide a new region
	next := d.after(r.Resource, &known)
	if next == nil {
		return
	}

	lines := d.escapes(next)
	if len(lines) == 0 {
		return
	}

	const most = 10
	if len(lines) > most {
		lines = append(lines[:most], fmt.Sprintf("There are %d more.", len(lines)-most))
	}

	verb := "takes"
	if !tfconfig.IsKnown(w.object) {
		verb = "may take"
	}

	diags.AddWarning(fmt.Sprintf("The change to %s %s %s endpoints out of an active drain", r.Text, w.id, verb), strings.Join(lines, "\n")+
		"\n\nThe drain stays, but it no longer keeps clients away from these servers if they are still in a pool. Drain them under their new target first, or apply after the drain is lifted.")
}
