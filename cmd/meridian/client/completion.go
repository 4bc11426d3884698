package client

import (
	"context"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/meridian/client/internal/cli"
	"github.com/meridian-gtm/meridian/web/api"
)

// kindNames returns a completion source for the objects of the named kind in getKinds.
func kindNames(name string) cli.CompletionSource {
	return func(ctx context.Context, c *cli.Connection) []string {
		if k, ok := findKind(name); ok {
			return cli.ListedNames(k.list)(ctx, c)
		}
		return nil
	}
}

// endpointNames lists all endpoints as POOL/NAME, for completion.
func endpointNames(ctx context.Context, c *cli.Connection) []string {
	return kindNames("health")(ctx, c)
}

// controlNames returns a completion source for the IDs and targets of controls with the given action, or of all
// controls if action is "".
func controlNames(action string) cli.CompletionSource {
	return func(ctx context.Context, c *cli.Connection) []string {
		list, _, err := cli.Decode[api.ControlList](cli.ReadResponse(c.ListControls(ctx)))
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
func completeEach(g *cli.GlobalFlags, from cli.CompletionSource) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
		return cli.FilterByPrefix(g.Completions(cmd.Context(), from), prefix), cobra.ShellCompDirectiveNoFileComp
	}
}
