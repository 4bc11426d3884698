package main

import (
	"context"
	"encoding/json"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
)

// Terraform replaces an endpoint in two writes, and neither looks harmful alone: a failing server may join working ones,
// and a deletion is not tried. So the provider tries those deletions that are part of a replacement. Terraform does not
// say which they are, so the provider keeps notes in the endpoint's private state.
const (
	successorKey = "successor"       // the batch item that creates the replacement
	refusedKey   = "deletion_failed" // a trial has refused the deletion, which is all that the next apply sees of the replacement
)

// noteSuccessor records in a plan what replaces an endpoint, for a deletion that comes before the creation.
func (r *managedResource) noteSuccessor(ctx context.Context, w *write, replaces bool, private privateState, diags *diag.Diagnostics) {
	if r.Name != "endpoint" || w.creates() { // the creation in a replacement is planned last, and must keep the note
		return
	}

	var item []byte // nil removes the note of an earlier plan
	if replaces && tfconfig.IsKnown(w.object) {
		item, _ = json.Marshal(endpointPut(r.session, w, r.ID(w.object), 0)) // cannot fail for known values
	}
	diags.Append(private.SetKey(ctx, successorKey, item)...)
}

// noteRefusal records that a trial has refused a write, if that is a deletion.
func noteRefusal(ctx context.Context, w *write, private privateState, diags *diag.Diagnostics) {
	if w.deletes() {
		diags.Append(private.SetKey(ctx, refusedKey, []byte("true"))...)
	}
}

// recallReplacement sets w.replaces and w.successor for the deletion of an endpoint.
func (r *managedResource) recallReplacement(ctx context.Context, w *write, private privateState) {
	if r.Name != "endpoint" || !w.deletes() {
		return
	}

	refused, _ := private.GetKey(ctx, refusedKey) // the keys are valid
	item, _ := private.GetKey(ctx, successorKey)
	_ = json.Unmarshal(item, &w.successor) // fails if it is absent
	w.replaces = w.successor != nil || len(refused) > 0 || r.session.replacing.Load()
}
