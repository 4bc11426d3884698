package cli

import (
	"cmp"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/web/api"
)

// ownedAmong returns a sentence for each of the objects and endpoints that has an owner, or holds endpoints that do.
func ownedAmong(cfg *policy.Config, objects []string) (notes []string) {
	for _, object := range objects {
		id, name, _ := strings.Cut(object, "/")
		if kind, ok := policy.FindObjectKind(id); ok {
			name = kind.Plain(name)
			for found, v := range kind.In(cfg) {
				if found != name {
					continue
				}
				if owner := kind.OwnerOf(v); owner != nil {
					notes = append(notes, fmt.Sprintf("%s is managed by %s, which may create it again", object, *owner))
				} else if owners := kind.OwnersIn(v); len(owners) > 0 {
					notes = append(notes, fmt.Sprintf("%s has endpoints that are managed by %s", object, strings.Join(owners, ", ")))
				}
			}
		} else if policy.IsEndpointID(object) {
			pool, endpoint := policy.SplitEndpointID(object)
			for i := range cfg.Pools {
				p := &cfg.Pools[i]
				if j := p.EndpointIndex(endpoint); p.Name == pool && j >= 0 && p.Endpoints[j].Owner != nil {
					notes = append(notes, fmt.Sprintf("%s is managed by %s, which may create it again", object, *p.Endpoints[j].Owner))
				}
			}
		}
	}

	return notes
}

// checkLastEndpoints refuses to empty a pool that has no owner. The API's refusal is written for tools that manage pools.
func checkLastEndpoints(cfg *policy.Config, objects []string) error {
	for _, pool := range cfg.Pools {
		stays := func(e policy.Endpoint) bool { return !slices.Contains(objects, policy.EndpointID(pool.Name, e.Name)) }
		if pool.Owner == nil && len(pool.Endpoints) > 0 && !slices.ContainsFunc(pool.Endpoints, stays) {
			return fmt.Errorf("cannot delete the last endpoint of pool %s; add another server first, or use "+
				"meridian server remove ADDRESS --service NAME, which also deletes the pool and takes it out of the service", pool.Name)
		}
	}
	return nil
}

// deletionBatch returns the changes that delete objects and endpoints. Each change must leave a valid configuration, so
// kinds that refer to others go first, and endpoints go just before pools.
func deletionBatch(objects []string, o *applyOptions) (batch api.Changes) {
	rank := func(object string) int {
		if policy.IsEndpointID(object) {
			return 2*slices.IndexFunc(policy.ObjectKinds, func(k policy.ObjectKind) bool { return k.ID == "pool" }) + 1
		}
		return 2 * slices.IndexFunc(policy.ObjectKinds, func(k policy.ObjectKind) bool { return strings.HasPrefix(object, k.ID+"/") })
	}

	for _, object := range slices.SortedStableFunc(slices.Values(objects), func(a, b string) int { return cmp.Compare(rank(b), rank(a)) }) {
		var item api.ChangeItem
		id, name, _ := strings.Cut(object, "/")
		if kind, ok := policy.FindObjectKind(id); ok {
			item.DeleteObject = &api.ObjectRef{Object: kind.Name + "/" + kind.Plain(name), Force: o.force, KeepRecords: o.records.keep}
		} else {
			pool, endpoint, _ := strings.Cut(name, "/")
			item.DeleteEndpoint = &api.EndpointRef{Pool: pool, Name: endpoint}
		}
		batch.Changes = append(batch.Changes, item)
	}

	return batch
}

// deleteByName previews a batch of deletions, asks for confirmation, and applies it. A document that omits an endpoint
// or an object would not delete it if it has an owner. owned holds the sentences from ownedAmong.
func deleteByName(cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection, batch api.Changes, owned []string, dryRun, yes bool) error {
	ctx, out := cmd.Context(), cmd.OutOrStdout()
	conn.ExtendTimeout(ctx, time.Minute) // computing the effect on answers is slow
	plan, planned, err := cmdutil.Decode[api.ConfigResult](cmdutil.ReadResponse(conn.PlanChanges(ctx, nil, batch)))
	if err != nil {
		return cmdutil.WithoutPositions(err)
	}

	plan.Warnings = append(plan.Warnings, owned...)
	if dryRun {
		done, err := g.PrintStructured(out, planned.Body)
		if !done && err == nil {
			cmdutil.PrintPlan(out, plan)
		}
		return err
	}

	var question strings.Builder
	question.WriteString(cmdutil.ProtectionWarnings(plan) + "This deletes " + cmp.Or(cmdutil.DeletionSummary(plan), cmdutil.CountText(len(batch.Changes), "endpoint")))
	for _, note := range slices.Concat(owned, cmdutil.WarningsWithCode(message.ServiceEmpty, plan)) {
		question.WriteString("; " + note)
	}

	if err := cmdutil.Confirm(cmd, yes, question.String()+"."); err != nil {
		return err
	}

	var params api.PostChangesParams
	deletesObject := func(item api.ChangeItem) bool { return item.DeleteObject != nil }
	if !yes || slices.ContainsFunc(batch.Changes, deletesObject) { // servers that leave together must not refuse each other
		params.IfMatch = planned.Revision()
	}

	result, r, err := cmdutil.Decode[api.ChangesResult](cmdutil.ReadResponse(conn.PostChanges(ctx, &params, batch)))
	if err != nil {
		return cmdutil.WithoutPositions(err)
	}
	if done, err := g.PrintStructured(out, r.Body); done || err != nil {
		return err
	}

	cmdutil.PrintChangesInFull(out, plan.Changes)
	fmt.Fprintf(out, "Applied %s as revision %d.\n", cmdutil.ChangeCountText(plan), result.Revision)
	g.PrintWriteStatus(out, result.Nodes, result.Unpublished, append(result.Warnings, owned...))
	cmdutil.PrintUndo(out, "undo", strconv.FormatUint(result.Revision, 10))
	return nil
}
