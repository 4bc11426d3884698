package client

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"
)

// completionTimeout limits how long shell completion waits for the API. After that, it offers no candidates.
const completionTimeout = time.Second

// completionSource returns candidates for shell completion. Each may be followed by a tab and a description.
type completionSource func(ctx context.Context, c *apiClient) []string

// completions returns a source's candidates within completionTimeout. It returns none on any error, because a shell
// cannot show errors.
func (g *globalFlags) completions(ctx context.Context, from completionSource) []string {
	ctx, cancel := context.WithTimeout(ctx, completionTimeout)
	defer cancel()
	c, err := g.connect()
	if err != nil {
		return nil
	}
	c.setTimeout(completionTimeout)
	return from(ctx, c)
}

// completeArgs returns a function that completes each positional argument from its own source.
func completeArgs(g *globalFlags, sources ...completionSource) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) >= len(sources) {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return filterByPrefix(g.completions(cmd.Context(), sources[len(args)]), prefix), cobra.ShellCompDirectiveNoFileComp
	}
}

// filterByPrefix removes the names that do not start with prefix, in place.
func filterByPrefix(names []string, prefix string) []string {
	return slices.DeleteFunc(names, func(n string) bool { return !strings.HasPrefix(n, prefix) })
}

// listedNames returns a completion source for the names of the items that fetch lists.
func listedNames(fetch func(*apiClient, context.Context) (*http.Response, error)) completionSource {
	return func(ctx context.Context, c *apiClient) []string {
		list, _, err := decode[struct {
			Items []struct {
				ID, Name, Endpoint, Target string
				CIDR                       string // places have a CIDR or an ASN
				ASN                        uint32
				Names                      []string
				Action, Reason             string // controls only
				Role                       string // tokens only
			}
		}](readResponse(fetch(c, ctx)))
		if err != nil {
			return nil
		}

		var names []string
		for _, i := range list.Items {
			name := cmp.Or(i.ID, i.Name, strings.TrimPrefix(i.Endpoint, "endpoint/"), i.Target)
			switch {
			case name != "":
			case len(i.Names) > 0:
				name = i.Names[0]
			case i.ASN != 0:
				name = fmt.Sprintf("AS%d", i.ASN)
			default:
				name = i.CIDR
			}

			switch {
			case i.Action != "":
				name += "\t" + i.Action + " " + i.Target + ": " + i.Reason
			case i.Role != "":
				name += "\t" + i.Name + ", " + i.Role
			}
			names = append(names, name)
		}

		return names
	}
}

// namesAt returns a completion source for the names of the items that the API lists at a path, such as "secrets".
func namesAt(path string) completionSource {
	return listedNames(func(c *apiClient, ctx context.Context) (*http.Response, error) { return c.get(ctx, path) })
}

// zoneNames returns the names of the cluster's zones, for shell completion.
func zoneNames(ctx context.Context, c *apiClient) []string { return namesAt("zones")(ctx, c) }

// memberNames returns the sorted names of the cluster's members, for shell completion.
func memberNames(ctx context.Context, c *apiClient) []string {
	s, err := fetchCluster(ctx, c)
	if err != nil {
		return nil
	}

	var names []string
	for _, m := range s.Members {
		names = append(names, m.Node)
	}

	slices.Sort(names)
	return names
}

// targetNames lists every target that a control can apply to, for completion.
func targetNames(ctx context.Context, c *apiClient) []string {
	targets, _ := c.targets(ctx) // completion shows no errors
	return targets
}

// completeContexts completes a context's name from the contexts file, without calling the API.
func completeContexts(_ *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
	p, _, err := readContexts()
	if err != nil || len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	var names []string
	for _, name := range slices.Sorted(maps.Keys(p.Contexts)) {
		names = append(names, name+"\t"+p.Contexts[name].Addr)
	}
	return filterByPrefix(names, prefix), cobra.ShellCompDirectiveNoFileComp
}
