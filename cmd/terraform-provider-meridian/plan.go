package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"
	"github.com/hashicorp/terraform-plugin-framework/path"
	"github.com/hashicorp/terraform-plugin-framework/resource"
	"github.com/hashicorp/terraform-plugin-go/tftypes"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
	"github.com/meridian-gtm/meridian/web/api"
)

// planner is a store with rules of its own for a plan.
type planner interface {
	// plan adjusts the computed attributes of a creation or an update, and returns the attributes whose change replaces
	// the object.
	plan(w *write) (replacedBy []string, err error)
}

// ModifyPlan decides what a resource's change is, and previews it.
func (r *managedResource) ModifyPlan(ctx context.Context, req resource.ModifyPlanRequest, res *resource.ModifyPlanResponse) {
	w := &write{resource: r, prior: attributesOf(req.State.Raw), planned: attributesOf(req.Plan.Raw), config: attributesOf(req.Config.Raw), lastOwner: lastOwner(ctx, req.Private)}
	w.object, _ = r.objectOf(w.planned) // ValidateConfig has reported any error
	w.id = cmp.Or(w.prior.text("id"), r.ID(w.object))
	w.newID = r.renamedID(w)
	if r.session == nil {
		r.session = newSession()
	}

	var replacedBy []string
	if !w.deletes() {
		var err error
		if replacedBy, err = r.planWrite(w); err != nil {
			r.report(&res.Diagnostics, diag.SeverityError, "Invalid "+r.Text, err)
			return
		}
		for _, name := range replacedBy {
			res.RequiresReplace.Append(path.Root(name))
		}
		res.Plan.Raw = tftypes.NewValue(req.Plan.Raw.Type(), map[string]tftypes.Value(w.planned))
	}

	r.noteSuccessor(ctx, w, replacedBy != nil, res.Private, &res.Diagnostics)
	if r.session.Client == nil || !r.checkNames(ctx, w, replacedBy != nil, res.Private, &res.Diagnostics) {
		return
	}

	foreign := checkOwner(w.prior.text("owner"), r.owner(), w)
	switch {
	case !w.creates() && !w.deletes() && !w.changesAnything():
		r.report(&res.Diagnostics, diag.SeverityWarning, fmt.Sprintf("Another owner manages %s %s", r.Text, w.id), foreign)
	case foreign != nil:
		r.report(&res.Diagnostics, diag.SeverityError, fmt.Sprintf("Cannot change %s %s", r.Text, w.id), foreign)
	case r.refusesSharedPool(ctx, w, replacedBy != nil, &res.Diagnostics):
	case replacedBy != nil: // Terraform asks again for the creation, but shows no warnings of that
		deletion := &write{resource: r, id: w.id, prior: w.prior, lastOwner: w.lastOwner, replaces: true}
		r.warnOfLateRename(w, &res.Diagnostics)
		both := *w
		both.newID, both.replaces = r.ID(w.object), true
		r.warnOfDrains(ctx, &both, &res.Diagnostics)
		r.preview(ctx, deletion, &res.Diagnostics)
	default:
		if w.creates() || w.newID != "" {
			r.session.pending.Store(objectKey{r.Name, cmp.Or(w.newID, w.id)}, true)
		}
		if name := w.planned.text("provider_name"); r.Name == "region" && name != w.prior.text("provider_name") {
			r.session.pending.Store(objectKey{regionOfProvider, name}, true)
		}
		r.warnOfHiddenRecords(ctx, w, &res.Diagnostics)
		r.warnOfDrains(ctx, w, &res.Diagnostics)
		r.preview(ctx, w, &res.Diagnostics)
	}
}

// wasRead reports whether the state has an object with the write's ID, and this run has refreshed it. That is never so
// during an apply, or with -refresh=false.
func (r *managedResource) wasRead(w *write) bool {
	_, read := r.session.refreshed.Load(objectKey{r.Name, w.id})
	return read
}

// regionOfProvider stands for a resource in the key that marks a provider to which the plan adds a region.
const regionOfProvider = "region of provider"

// refusesSharedPool reports whether a write deletes a pool that holds the endpoints of another stack. That is a warning
// for a deletion. For a replacement it is an error, since the apply would fail after it had moved the pool's services.
func (r *managedResource) refusesSharedPool(ctx context.Context, w *write, replaces bool, diags *diag.Diagnostics) bool {
	if w.creates() && r.wasRead(w) { // as with -replace
		replaces = true
	}
	if r.Name != "pool" || (!replaces && !w.deletes()) {
		return false
	}

	pool, _, err := objectChanges{r.Kind}.fetch(ctx, r.session, w.id)
	r.report(diags, diag.SeverityWarning, "Cannot check pool "+w.id+" for the endpoints of other stacks", err)
	for _, e := range pool.Foreign {
		if stack, ok := strings.CutSuffix(e.Owner, tfconfig.EndpointOwnerSuffix); ok && (stack == r.session.owner || stack == w.lastOwner) {
			continue // it usually goes in the same plan
		}

		if replaces {
			r.report(diags, diag.SeverityError, "Cannot replace pool "+w.id, fmt.Errorf(
				"%w. To rename a pool that other Terraform configurations add endpoints to, add the new pool as another resource, have each configuration move its endpoints there, and then remove the old pool", foreignEndpointError(e)))
		} else {
			r.report(diags, diag.SeverityWarning, "The deletion of pool "+w.id+" will be refused", foreignEndpointError(e))
		}
		return true
	}

	return false
}

// owner returns the owner that the resource writes.
func (r *managedResource) owner() string {
	if r.Name == "endpoint" {
		return r.session.owner + tfconfig.EndpointOwnerSuffix
	}
	return r.session.owner
}

// claims reports whether an existing object must be written for its owner's sake: the provider's owner was renamed,
// someone removed it from the object, or claim_imported is set.
func (r *managedResource) claims(w *write) bool {
	_, owned := w.prior["owner"]
	current := w.prior.text("owner")
	return owned && r.session.Client != nil && current != r.owner() && (r.session.claim || w.lastOwner != "") && checkOwner(current, r.owner(), w) == nil
}

// planWrite completes w.planned for a creation or an update, and returns the attributes that force a replacement.
func (r *managedResource) planWrite(w *write) (replacedBy []string, err error) {
	if err := r.checkWildcardSpelling(w); err != nil {
		return nil, err
	}

	id := r.ID(w.object)
	w.planned.setText("id", id)
	if id == "" {
		w.planned.setUnknown("id")
	}

	if !w.creates() {
		for name, a := range r.store.attributes() {
			if a.IsComputed() {
				w.planned[name] = w.prior[name]
			}
		}

		r.keepSpelling(w)
		if r.needsReplacement(w) {
			for _, key := range r.Identity {
				replacedBy = append(replacedBy, r.Shape.Field(key).Name)
			}
		}
	}

	if _, owned := w.planned["owner"]; owned && (w.creates() || w.changesAnything() || r.claims(w)) {
		w.planned.setText("owner", r.owner())
		if r.session.Client == nil {
			w.planned.setUnknown("owner")
		}
	}

	if p, ok := r.store.(planner); ok {
		more, err := p.plan(w)
		return append(replacedBy, more...), err
	}
	return replacedBy, nil
}

// changesAnything reports whether an update differs from the prior state, if only in spelling or in type.
func (w *write) changesAnything() bool {
	for name, v := range w.planned {
		if prior := w.prior[name]; !v.Equal(prior) && !(v.IsNull() && prior.IsNull()) {
			return true
		}
	}
	return false
}

// keepSpelling plans no change if the configuration only spells the prior object differently, as after an import.
//
// Terraform plans each change again during the apply, and both plans must agree. So this leaves alone any resource that
// changes anyway, and does nothing in an apply, which it recognizes by the missing refresh.
func (r *managedResource) keepSpelling(w *write) {
	prior, _ := r.objectOf(w.prior)
	if !r.wasRead(w) || !tfconfig.IsKnown(w.object) || !r.Same(w.object, prior) {
		return
	}

	kept := maps.Clone(w.planned)
	for _, f := range r.Shape.Fields {
		if kept[f.Name].IsNull() != w.prior[f.Name].IsNull() { // Terraform insists on that
			return
		}
		kept[f.Name] = w.prior[f.Name]
	}

	if !(&write{prior: w.prior, planned: kept}).changesAnything() && !r.claims(w) {
		w.planned = kept
	}
}

// preview asks the cluster what a write would do on its own, and adds the result as warnings. It never fails the plan,
// because the plan's other changes may remove the cause of a refusal.
func (r *managedResource) preview(ctx context.Context, w *write, diags *diag.Diagnostics) {
	store, ok := r.store.(batchStore)
	if !ok || !tfconfig.IsKnown(w.object) || r.needsPending(w) {
		return
	}
	if w.creates() && r.wasRead(w) { // one half of a replacement
		return
	}

	result, err := store.preview(ctx, r.session, w)
	err = r.withImportHint(err, w)
	_, refused := errors.AsType[*refusal](err)
	switch {
	case err == nil:
		r.showWarnings(diags, w.id, warningTexts(result.Warnings, result.Sentences))
		if len(result.Effects) > 0 {
			text := effectsText(result.Effects)
			if w.replaces {
				text += " It lasts from the deletion of the old " + r.Text + " until its replacement is created. With create_before_destroy, the replacement comes first."
			}
			diags.AddWarning(fmt.Sprintf("Clients move with the change to %s %s", r.Text, w.id), text)
		}
		if text := otherEffectsText(result); text != "" {
			diags.AddWarning(fmt.Sprintf("Answers are affected by the change to %s %s", r.Text, w.id), text)
		}
	case errors.Is(err, errDrift): // the apply reports it
	case w.deletes() && !refusedAs(err, "unsafe"): // its users usually go in the same plan
	case refusedAs(err, "forbidden"), refusedAs(err, "stale"), refusedAs(err, "not-found"): // a token that only plans, or a race
	case refused || errors.Is(err, errExists) || errors.Is(err, errForeign):
		r.report(diags, diag.SeverityWarning, fmt.Sprintf("As things stand, Meridian would refuse the change to %s %s", r.Text, w.id), err)
	default:
		r.report(diags, diag.SeverityWarning, "Cannot preview a change", err)
	}
}

// needsPending reports whether a write refers to an object that the plan has yet to create. Terraform plans a resource
// after those that it depends on.
func (r *managedResource) needsPending(w *write) (found bool) {
	check := func(resource, id string) {
		_, pending := r.session.pending.Load(objectKey{resource, id})
		found = found || pending
	}
	tfconfig.Walk(w.object, "", func(key string, leaf any) {
		if to, text := r.Reference(key), fmt.Sprint(leaf); to != nil {
			id, _ := to.ParseID(text)
			check(to.Name, id)
		}
	})

	for _, t := range r.Targets(w.object) {
		check(t.Resource, t.ID)
	}

	if r.Name == "provider" && !w.deletes() {
		check(regionOfProvider, w.id)
	}
	return found
}

// effectsText describes which share of each service's clients gets another answer.
func effectsText(effects []api.Effect) string {
	const mostServices, mostRoutes = 10, 3
	var out strings.Builder
	effects = slices.SortedStableFunc(slices.Values(effects), func(a, b api.Effect) int { return cmp.Compare(a.Rank, b.Rank) })
	for _, e := range effects[:min(len(effects), mostServices)] {
		types := strings.Join(append([]string{e.Type}, e.AlsoTypes...), ", ")
		if e.Inside { // shares and countries say nothing about the operator's own networks
			fmt.Fprintf(&out, "%s %s (inside): inside sources get a different answer\n", e.Service, types)
			continue
		}

		fmt.Fprintf(&out, "%s %s: %s of its clients get a different answer\n", e.Service, types, percent(e.Moved))
		for _, r := range e.Routes[:min(len(e.Routes), mostRoutes)] {
			fmt.Fprintf(&out, "  %s -> %s (%s)\n", r.From, r.To, percent(r.Share))
		}
		if e.AtFirst != nil {
			fmt.Fprintf(&out, "  That is once the new endpoints are up. Until their first probes, %s of its clients get a different answer.\n", percent(e.AtFirst.Moved))
		}
	}

	if len(effects) > mostServices {
		fmt.Fprintf(&out, "and %d more\n", len(effects)-mostServices)
	}
	return out.String() + "\nThis is the effect of this resource alone, without the plan's other changes."
}

// otherEffectsText describes how a change affects the answers of services apart from moving clients, or returns "".
func otherEffectsText(r api.ConfigResult) string {
	services := func(n int) string {
		if n == 1 {
			return "1 service"
		}
		return fmt.Sprintf("%d services", n)
	}

	var list []string
	if r.Ttls > 0 {
		list = append(list, "The TTL of "+services(r.Ttls)+" changes.")
	}
	if r.Rechecked > 0 && slices.ContainsFunc(r.DependsOn, func(code string) bool { return code != "checks" }) {
		list = append(list, "The answers of "+services(r.Rechecked)+" may change, depending on "+strings.Join(r.DependsOn, " and ")+" that are not known yet.")
	} else if r.Rechecked > 0 {
		list = append(list, "The answers of "+services(r.Rechecked)+" may change, depending on the results of the changed health checks.")
	}

	for _, text := range r.Others {
		if !slices.Contains(r.Warnings, text) {
			list = append(list, strings.ToUpper(text[:1])+text[1:]+".")
		}
	}
	return strings.Join(list, " ")
}

func percent(share float64) string {
	if share > 0 && share < 0.001 {
		return "under 0.1%"
	}
	return strings.TrimSuffix(fmt.Sprintf("%.1f", 100*share), ".0") + "%"
}
