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

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/impact"
	"github.com/meridian-gtm/meridian/web/api"
)

// drainCheck finds the endpoints that a change takes out of a drain. The cluster's previews find them too, but a write has no
// preview if some value is not known yet, or is a name that the plan has yet to create.
type drainCheck struct {
	load  sync.Once
	err   error
	state *policy.State // the configuration and the drains; nil if there are no drains
}

// fetch reads the drains and the configuration, once for the whole plan.
func (d *drainCheck) fetch(ctx context.Context, s *session) error {
	d.load.Do(func() {
		var list api.ControlList
		res, err := s.ListControls(ctx)
		d.err = decode(res, err, &list)

		drains := slices.DeleteFunc(list.Items, func(c api.Control) bool { return c.Action != string(policy.Drain) })
		if len(drains) == 0 {
			return
		}

		var config policy.Config
		var cluster api.ClusterStatus
		if _, d.err = s.get(ctx, &config, "config"); d.err == nil {
			_, d.err = s.get(ctx, &cluster, "cluster")
		}

		d.state = policy.NewState()
		d.state.Feature = cmp.Or(cluster.Feature, &api.FeatureStatus{}).Level
		for _, c := range drains {
			d.state.Controls.Set(c.Id, drainOf(c))
		}
		for _, kind := range policy.ObjectKinds {
			for name, object := range kind.In(&config) {
				kind.Set(d.state, name, object, 1)
			}
		}
	})
	return d.err
}

// drainOf returns what the check needs of a drain.
func drainOf(c api.Control) policy.Control {
	drain := policy.Control{ID: c.Id, Action: policy.Drain, Target: c.Target, Also: c.Also, Reason: c.Reason}
	if c.Phase != api.ControlPhaseInForce {
		drain.Phase = policy.Phase(c.Phase)
	}
	return drain
}

// after returns the configuration that a write leads to, or nil if that is not known.
func (d *drainCheck) after(r *tfconfig.Resource, w *write) *policy.State {
	next := d.state.Clone()
	if r.Name == "endpoint" {
		return withEndpoint(next, w)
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

// withEndpoint applies the write of an endpoint to s and returns s, or nil if the result is not known.
func withEndpoint(s *policy.State, w *write) *policy.State {
	poolName, name, _ := strings.Cut(w.id, "/")
	if pool, ok := s.Pools.Get(poolName); ok {
		pool.Spec.Endpoints = slices.DeleteFunc(slices.Clone(pool.Spec.Endpoints), func(e policy.Endpoint) bool { return e.Name == name })
		s.Pools.Set(poolName, pool)
	}
	if w.deletes() {
		return s
	}

	var e policy.Endpoint
	object := maps.Clone(w.object)
	delete(object, "pool")
	if tfconfig.Decode(object, &e) != nil {
		return nil
	}

	poolName, _, _ = strings.Cut(cmp.Or(w.newID, w.id), "/")
	pool, _ := s.Pools.Get(poolName)
	pool.Spec.Name = poolName
	pool.Spec.Endpoints = append(slices.Clip(pool.Spec.Endpoints), e)
	s.Pools.Set(poolName, pool)
	return s
}

// escapeText describes an endpoint that escapes a drain.
func escapeText(e impact.Escape) string {
	endpoint, from := policy.EndpointPath(e.Endpoint), policy.EndpointPath(e.From)
	drain := fmt.Sprintf("the drain %s of %s (%q)", e.Control.ID, e.Control.Target, e.Control.Reason)
	if endpoint == from {
		return fmt.Sprintf("Endpoint %s leaves %s.", endpoint, drain)
	}
	return fmt.Sprintf("Endpoint %s gets the address of %s, and is outside %s.", endpoint, from, drain)
}

// endedText describes the drains that can end between the two halves of an endpoint's replacement, because they cover
// nothing else.
func (d *drainCheck) endedText(id string) (lines []string) {
	for _, c := range d.state.Controls.Refs {
		if c.TargetsServer() && slices.Equal(d.state.EndpointsOf(c.Selection()), []string{"endpoint/" + id}) {
			lines = append(lines, fmt.Sprintf("If endpoint %s is deleted first, that can end the drain %s of %s (%q).", id, c.ID, c.Target, c.Reason))
		}
	}
	return lines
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

	var lines []string
	for _, e := range impact.EscapesOf(d.state, next) {
		lines = append(lines, escapeText(e))
		r.session.warned.Store(e.String(), true) // the preview would repeat it
	}

	certain := len(lines) > 0 && tfconfig.IsKnown(w.object)
	if len(lines) == 0 && w.replaces && r.Name == "endpoint" {
		lines = d.endedText(w.id)
	}
	if len(lines) == 0 {
		return
	}

	const most = 10
	if len(lines) > most {
		lines = append(lines[:most], fmt.Sprintf("There are %d more.", len(lines)-most))
	}

	verb := "takes"
	if !certain {
		verb = "may take"
	}

	diags.AddWarning(fmt.Sprintf("The change to %s %s %s endpoints out of an active drain", r.Text, w.id, verb), strings.Join(lines, "\n")+
		"\n\nThe drain stays, but it no longer keeps clients away from these servers if they are still in a pool. Drain them under their new target first, or apply after you undrain them.")
}
