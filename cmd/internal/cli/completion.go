package cli

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/web/api"
)

// kindNames returns a completion source for the objects of the named kind in getKinds.
func kindNames(name string) cmdutil.CompletionSource {
	return func(ctx context.Context, c *cmdutil.Connection) []string {
		if k, ok := findKind(name); ok {
			return cmdutil.ListedNames(k.list)(ctx, c)
		}
		return nil
	}
}

// endpointNames lists all endpoints as POOL/NAME, for completion.
func endpointNames(ctx context.Context, c *cmdutil.Connection) []string {
	return kindNames("health")(ctx, c)
}

// controlNames returns a completion source for the IDs and targets of controls with the given action, or of all
// controls if action is "".
func controlNames(action string) cmdutil.CompletionSource {
	return func(ctx context.Context, c *cmdutil.Connection) []string {
		list, _, err := cmdutil.Decode[api.ControlList](cmdutil.ReadResponse(c.ListControls(ctx)))
		if err != nil {
			return nil
		}

		var names []string
		for _, v := range list.Items {
			if action == "" || v.Action == action {
				names = append(names, v.Target+"\t"+v.Reason, v.Id+"\t"+v.Action+" "+v.Target+": "+v.Reason)
			}
		}
		return names
	}
}

// completeEach returns a function that completes every argument from the same source.
func completeEach(g *cmdutil.GlobalFlags, from cmdutil.CompletionSource) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
		return cmdutil.FilterByPrefix(g.Completions(cmd.Context(), from), prefix), cobra.ShellCompDirectiveNoFileComp
	}
}
