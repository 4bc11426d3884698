package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// checkNames fails the plan if a write would take a name out of DNS that the plan also creates, and reports whether the
// plan can go on. replaces is set if the provider itself plans a replacement.
func (r *managedResource) checkNames(ctx context.Context, w *write, replaces bool, private privateState, diags *diag.Diagnostics) bool {
	changes, complete := r.nameChanges(w)
	if len(changes) == 0 && complete {
		return true
	}

	err := r.checkRecreation(ctx, w, replaces, private, diags)
	if err == nil {
		err = r.checkZoneMove(w)
	}
	if err == nil {
		err = r.session.names.plan(ctx, r.session, changes)
	}
	if err != nil {
		diags.AddError("The plan would take a live name out of DNS", err.Error()+destroyAdvice)
		return false
	}

	if name := r.session.names.uncheckedDeletion(changes, complete); name != "" {
		diags.AddWarning("The plan deletes a name while others are not known yet",
			"The plan deletes "+name+", and has DNS names that are known only during the apply. If one of those turns out to be a deleted name, "+
				"that name may be out of DNS for a while.\n\nTo have this checked, first apply what the names depend on, with -target.")
	}
	return true
}

// checkRecreation returns an error if a write creates an object that the state has already.
//
// Terraform does not tell a provider about -replace or replace_triggered_by. It plans an update, and then a creation
// with the private state of that update, so the update leaves a mark there. The mark is valid for this run only.
func (r *managedResource) checkRecreation(ctx context.Context, w *write, replaces bool, private privateState, diags *diag.Diagnostics) error {
	if r.Name == "secondary_zone" { // its records are served while it is deleted and created again
		return nil
	}

	const key = "planned_in"
	mark, _ := json.Marshal(r.session.run) // cannot fail for a string

	if !w.creates() {
		if !w.deletes() && !replaces {
			diags.Append(private.SetKey(ctx, key, mark)...)
		}
		return nil
	}

	if found, _ := private.GetKey(ctx, key); string(found) == string(mark) {
		return fmt.Errorf("%s is replaced because of -replace or replace_triggered_by, so it would be deleted and then created again. "+
			"Leave that out: the provider makes every change to a %s in place", strings.TrimSpace("this "+r.Text+" "+w.id), r.Text)
	}

	if r.wasRead(w) && r.splitsService(ctx, w) {
		return fmt.Errorf("the plan creates service %s, but that is one of several names of a service that the state has already.\n\n%s\n\n"+
			"If the old resource does not stay, use a moved block instead", w.id, splitAdvice)
	}
	if r.wasRead(w) {
		return fmt.Errorf("the plan creates %s %s, which the state has already. If it is deleted first, the name is out of DNS in between.\n\n%s\n\n"+
			"If the resource is tainted, run `tofu untaint` or `terraform untaint`. If two resources describe it, remove one", r.Text, w.id, movedAdvice(r.Resource)+countAdvice)
	}
	return nil
}

// splitsService reports whether a new service has the ID of an existing one, but not all of its names.
func (r *managedResource) splitsService(ctx context.Context, w *write) bool {
	if r.Name != "service" {
		return false
	}

	existing, _ := findService(ctx, r.session, w.id) // empty after an error
	taken := serviceNames(w.object)
	return slices.ContainsFunc(serviceNames(existing.Object), func(name string) bool { return !slices.Contains(taken, name) })
}

// checkZoneMove returns an error if a record set keeps its name and moves into a new zone, or out of a zone to its
// parent. The inner zone answers for the name as long as it exists, so there is a gap whichever write comes first.
//
// It checks only a plan that has read the record set. In an apply, an error would leave the new zone without it.
func (r *managedResource) checkZoneMove(w *write) error {
	if r.Name != "record_set" || w.newID == "" || !r.wasRead(w) {
		return nil
	}

	from, name, _, _ := tfconfig.SplitRecordSetID(w.id) // both IDs are canonical
	to, newName, _, _ := tfconfig.SplitRecordSetID(w.newID)
	_, isNew := r.session.pending.Load(objectKey{"zone", to})

	switch {
	case name != newName:
		return nil

	case len(to) < len(from): // both contain the name, so the shorter one is the parent
		return fmt.Errorf("%s would move to the zone %s, but the zone %s answers for it until that is deleted. Use two applies:\n\n"+
			"1. Add a copy of each record set to %[2]s, as a new resource. Set force = true on the zone %[3]s.\n"+
			"2. Remove that zone, and have each of its record sets forgotten, with its label in place of OLD:\n\n%[4]s", name, to, from, removedBlock(r.Resource))

	case len(to) > len(from) && isNew:
		return fmt.Errorf("the new zone %s would answer for %s before it has the records. Create the zone together with its records, with `meridian zone import`. "+
			"Then import the zone, remove the old record sets, and import each new one, with its label in place of NEW:\n\n%s", to, name, importBlock(r.Resource, "NEW", w.newID))
	}

	return nil
}

// destroyAdvice ends every refusal. A destroy refreshes the state with an ordinary plan, which looks like any other to
// a provider.
const destroyAdvice = "\n\nIf you are destroying everything, `destroy -refresh=false` skips this check."

// handoverError returns the error for a name that one write gives up and another has, with the steps that are safe.
func handoverError(ctx context.Context, s *session, from, to nameChange) error {
	verb := "creates"
	if to.action == keepName {
		verb = "imports or keeps"
	}

	return errors.New("One resource deletes " + from.describe() + ", and another " + verb + " " + to.describe() + ". " +
		"They are applied separately and in any order, so the name could be left without an answer, and resolvers would cache that.\n\n" + handoverAdvice(ctx, s, from, to))
}

// describe returns a phrase such as "the A records of www.example.com".
func (c nameChange) describe() string {
	if c.by.resource.Name == "record_set" {
		return strings.TrimSpace("the "+c.kind) + " records of " + c.name
	}
	return "the " + c.by.resource.Text + " " + c.name
}

// handoverAdvice returns the steps that get a name from one resource to another without a gap.
func handoverAdvice(ctx context.Context, s *session, from, to nameChange) string {
	old, next := from.by.resource, to.by.resource
	switch {
	case to.action == keepName:
		return "An import does not stop the old resource from deleting the object. Have that resource forget it instead:\n\n" + removedBlock(old) +
			"\n\nOr, in place of an import block that is not applied yet:\n\n" + movedBlock(old)

	case old != next && from.isZone():
		return "Have the zone and each of its record sets forgotten instead of deleted. Meridian then serves their records until the first transfer:\n\n" + removedBlock(old)

	case old == next && from.action == retypeName:
		return "Use two applies: first change the type, and then add the other record set.\n\n" + movedAdvice(old)

	case old == next && from.splits:
		return splitAdvice

	case old == next && old.Name == "service":
		return movedAdvice(old) + countAdvice + "\n\n" + splitAdvice

	case old == next && from.kind != to.kind:
		return movedAdvice(old) + "\n\nThe provider then changes the type in one step. If several record sets become one, delete the others in an earlier apply."

	case old == next:
		return movedAdvice(old) + countAdvice

	case !from.excludes(to.claim):
		return "Use two applies: first add the new resource, and then remove the old one."

	case next.Name == "service":
		return "Set replace_records = true on the service, which then replaces the records in one step. Have the record set's resource forget them " +
			"instead of deleting them, with its label in place of OLD:\n\n" + removedBlock(old) +
			"\n\nFor one instance of a resource with count or for_each, use `tofu state rm` or `terraform state rm` instead of the block."
	}

	return keepRecordsAdvice(to, s.keptTypes(ctx, from.name))
}

// keepRecordsAdvice returns the steps from a service to a record set. kept has the types that the service can leave.
func keepRecordsAdvice(to nameChange, kept []string) string {
	zone := "ZONE"
	if name, err := dnszone.ParseName(to.zone); err == nil && to.zone != "" {
		zone = name.String()
	}

	typ := to.kind
	if len(kept) > 0 && !slices.Contains(kept, typ) {
		typ = kept[0]
	}

	advice := "Use three applies:\n\n" +
		"1. Keep the service, and set keep_records = true on it.\n" +
		"2. Remove the service, or this name from it. Its answers stay as records.\n" +
		"3. Add the record set, and import those records, with its label in place of NEW:\n\n" + importBlock(to.by.resource, "NEW", zone+"/"+to.name+"/"+typ) +
		"\n\nThe id has the type of the kept records, which `meridian zone export` shows. If the record set has another type, the provider changes it in one step."
	if to.kind == "CNAME" && len(kept) > 1 {
		advice += " If both A and AAAA records were kept, delete the AAAA records before step 3, because a CNAME cannot stand beside them."
	}
	return advice
}

func movedAdvice(r *tfconfig.Resource) string {
	return "If the name only moves to another resource, say so, with the two addresses in place of OLD and NEW:\n\n" + movedBlock(r)
}

const splitAdvice = "To move one name between two services, use two applies. First take it from the old service, with keep_records = true. " +
	"Then add it to the new one, with replace_records = true."

const countAdvice = "\n\nIf the items of a count have shifted, use for_each with the names as keys, and move each index to its key."

func movedBlock(r *tfconfig.Resource) string {
	return fmt.Sprintf("  moved {\n    from = %s.OLD\n    to   = %[1]s.NEW\n  }", r.Type())
}

func removedBlock(r *tfconfig.Resource) string {
	return fmt.Sprintf("  removed {\n    from = %s.OLD\n    lifecycle {\n      destroy = false\n    }\n  }", r.Type())
}

func importBlock(r *tfconfig.Resource, label, id string) string {
	return fmt.Sprintf("  import {\n    to = %s.%s\n    id = %s\n  }", r.Type(), label, tfconfig.Quote(id))
}
