package cli

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

// objectKindIDs returns the sorted KIND prefixes of object IDs, such as "pool".
func objectKindIDs() (list []string) {
	for _, k := range policy.ObjectKinds {
		list = append(list, k.ID)
	}
	slices.Sort(list)
	return list
}

func deleteCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var dryRun, yes bool
	o := &applyOptions{prune: true, hasRevision: true, copied: true, noProbe: true}
	kinds := objectKindIDs()
	c := &cobra.Command{
		Use:   "delete KIND/NAME...",
		Short: "Delete configuration objects",
		Long: `Delete configuration objects as one atomic change. The command shows which answers would
change and asks you to confirm. If other objects still use one, it names them and fails.
Identify a place by its network or AS number, and a server in one pool as endpoint/POOL/NAME.
A name alone will do if only one object has it.
Deleting a pool that holds the servers of other owners needs --force.
To delete a service with its pools and monitor, use meridian service delete.

` + strings.Join(wrapText("KIND is one of "+strings.Join(kinds, ", "), 90), "\n") + `.

--keep-records turns a service back into plain records in the same revision, so its names
never stop resolving. They get what a client without a location gets now.

To bring the objects back, run the meridian undo command that this one prints. For zones
use meridian zone delete, and for records meridian zone unset.`,
		Example: `  meridian delete service/api.example.com pool/api-us-east pool/api-eu-central
  meridian delete service/www.example.com --keep-records
  meridian delete drill-plan/weekly --reason "replaced by monthly"
  meridian delete place/198.51.100.0/24 --yes`,
		Args: cobra.MatchAll(cobra.MinimumNArgs(1), kindWithSlash), ValidArgsFunction: completeDelete(g, kinds),
		RunE: func(cmd *cobra.Command, args []string) error { return deleteObjects(cmd, g, args, o, dryRun, yes) },
	}

	c.Flags().BoolVar(&dryRun, "dry-run", false, "preview the changes and exit with 0")
	c.Flags().BoolVar(&o.force, "force", false, cmdutil.ForceUsage)
	o.records.addKeep(c)
	cmdutil.AddYesFlag(c, &yes)
	cmdutil.AddReasonFlag(c, g)
	cmdutil.AddOverrideFlag(c, g)
	return c
}

// deleteObjects removes objects from the current configuration and applies the result.
func deleteObjects(cmd *cobra.Command, g *cmdutil.GlobalFlags, objects []string, o *applyOptions, dryRun, yes bool) error {
	conn, err := g.Connect()
	if err != nil {
		return err
	}

	r, err := cmdutil.ReadResponse(conn.GetConfig(cmd.Context(), cmdutil.WithHeader("Accept", "application/json")))
	if err != nil {
		return err
	}

	var cfg policy.Config
	if err := json.Unmarshal(r.Body, &cfg); err != nil {
		return err
	}

	resolve := func(text string) (string, error) { return objectToDelete(cmd.Context(), conn, &cfg, text) }
	if err := cmdutil.ResolveEach(objects, resolve); err != nil {
		return err
	}
	if err := checkLastEndpoints(&cfg, objects); err != nil {
		return err
	}

	owned := ownedAmong(&cfg, objects)
	for _, object := range objects {
		kind, name, ok := strings.Cut(object, "/")
		dropped, known := policy.FindObjectKind(kind)
		switch {
		case kind == policy.TargetEndpoint && strings.Contains(name, "/"):
		case kind == "zone" && ok:
			return fmt.Errorf("this command does not delete zones; to delete a zone, run meridian zone delete %s", name)
		case !ok || !known || kind != dropped.ID || name == "": // the API also accepts safetyRule, but this command only safety-rule
			return fmt.Errorf("%q is not a valid KIND/NAME; the kinds are %s", object, strings.Join(objectKindIDs(), ", "))
		case !dropped.Remove(&cfg, dropped.Plain(name)):
			return fmt.Errorf("there is no %s", object)
		}
	}

	if len(owned) > 0 || slices.ContainsFunc(objects, policy.IsEndpointID) {
		return deleteByName(cmd, g, conn, deletionBatch(objects, o), owned, dryRun, yes)
	}

	text, err := json.Marshal(cfg)
	if err != nil {
		return err
	}

	revision, err := strconv.ParseUint(cmdutil.UnquoteETag(r.Revision()), 10, 64)
	if err != nil {
		return err
	}

	// Apply the reduced document at the revision that was read, so that concurrent additions are not pruned.
	o.revision = revision
	if dryRun {
		err = o.previewDocument(cmd, g, conn, text)
	} else {
		err = o.applyDocument(cmd, g, conn, text, yes)
	}

	if cmdutil.BreaksMaxRemoved(err) { // a document does not show the rule that the objects were named
		return deleteByName(cmd, g, conn, deletionBatch(objects, o), nil, dryRun, yes)
	}
	return explainStillInUse(err, text)
}

// objectIDs returns the IDs of the zones, and of the objects and endpoints in a configuration.
func objectIDs(ctx context.Context, conn *cmdutil.Connection, cfg *policy.Config) []string {
	ids := slices.DeleteFunc(cfg.Targets(), func(id string) bool { return !policy.IsEndpointID(id) })
	for _, kind := range policy.ObjectKinds {
		for name := range kind.In(cfg) {
			ids = append(ids, kind.ID+"/"+name)
		}
	}
	return append(ids, listedIDs(ctx, conn, "zone")...)
}

// objectToDelete returns the ID of the only object with a name. It returns text that has a slash, or names nothing, as
// it is.
func objectToDelete(ctx context.Context, conn *cmdutil.Connection, cfg *policy.Config, text string) (string, error) {
	if strings.Contains(text, "/") {
		return text, nil
	}

	id, err := cmdutil.OnlyNamed(text, objectIDs(ctx, conn, cfg))
	if (id == "" && conn.HostnameTarget(ctx, text) != "") || cmdutil.AddressTarget(text) != text {
		return "", fmt.Errorf("to remove a server, run meridian server remove %s", wording.ShellQuote(text))
	}
	return cmp.Or(id, text), err
}

// kindWithSlash refuses a kind that is an argument of its own, as in delete pool web, where it might be taken for a name.
func kindWithSlash(_ *cobra.Command, args []string) error {
	if _, words := findSubject(args); words > 0 {
		return fmt.Errorf("%q is a kind, not an object; write KIND/NAME, as in pool/web", args[0])
	}
	return nil
}

// explainStillInUse rewrites an API error to name the objects that still refer to a deleted one. The original error
// points into text, a generated document that the user has not seen.
func explainStillInUse(err error, text []byte) error {
	var r *cmdutil.APIError
	var doc map[string][]struct {
		Name, CIDR string
		Names      []string
	}
	if !errors.As(err, &r) || json.Unmarshal(text, &doc) != nil {
		return err
	}

	for i, p := range r.Problems {
		if p.Code == message.InUse { // the node has named them
			r.Problems[i] = api.Mistake{Message: p.Message}
			continue
		}

		parts := strings.SplitN(p.Pointer, "/", 4) // "", list name, index, remainder
		if len(parts) < 3 {
			continue
		}

		if n, bad := strconv.Atoi(parts[2]); bad == nil && n < len(doc[parts[1]]) {
			o := doc[parts[1]][n]
			name := cmp.Or(append([]string{o.Name, o.CIDR}, o.Names...)...)
			r.Detail = "cannot delete objects that are still in use"
			r.Problems[i] = api.Mistake{Message: fmt.Sprintf("%s, in %s: %s", name, parts[1], p.Message)}
		}
	}

	return err
}

// completeDelete returns the completion of delete's arguments: first KIND/, then the names of that kind.
func completeDelete(g *cmdutil.GlobalFlags, kinds []string) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
		kind, _, ok := strings.Cut(prefix, "/")
		if !ok {
			return cmdutil.FilterByPrefix(withTrailingSlashes(kinds), prefix), cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
		}
		names := g.Completions(cmd.Context(), kindNames(kind+"s"))
		for i := range names {
			names[i] = kind + "/" + names[i]
		}
		return cmdutil.FilterByPrefix(names, prefix), cobra.ShellCompDirectiveNoFileComp
	}
}

func withTrailingSlashes(kinds []string) []string {
	out := slices.Clone(kinds)
	for i := range out {
		out[i] += "/"
	}
	return out
}
