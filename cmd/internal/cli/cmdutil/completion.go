package cmdutil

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

	"github.com/meridian-gtm/meridian/policy"
)

// completionTimeout limits how long shell completion waits for the API. After that, it offers no candidates.
const completionTimeout = time.Second

// CompletionSource returns candidates for shell completion. Each may be followed by a tab and a description.
type CompletionSource func(ctx context.Context, c *Connection) []string

// Completions returns a source's candidates within completionTimeout. It returns none on any error, because a shell
// cannot show errors.
func (g *GlobalFlags) Completions(ctx context.Context, from CompletionSource) []string {
	ctx, cancel := context.WithTimeout(ctx, completionTimeout)
	defer cancel()
	c, err := g.Connect()
	if err != nil {
		return nil
	}
	c.SetTimeout(completionTimeout)
	return from(ctx, c)
}

// CompleteArgs returns a function that completes each positional argument from its own source.
func CompleteArgs(g *GlobalFlags, sources ...CompletionSource) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) >= len(sources) {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return FilterByPrefix(g.Completions(cmd.Context(), sources[len(args)]), prefix), cobra.ShellCompDirectiveNoFileComp
	}
}

// FilterByPrefix removes the names that do not start with prefix, in place.
func FilterByPrefix(names []string, prefix string) []string {
	return slices.DeleteFunc(names, func(n string) bool { return !strings.HasPrefix(n, prefix) })
}

// ListedNames returns a completion source for the names of the items that fetch lists.
func ListedNames(fetch func(*Connection, context.Context) (*http.Response, error)) CompletionSource {
	return func(ctx context.Context, c *Connection) []string {
		list, _, err := Decode[struct {
			Items []struct {
				ID, Name, Endpoint, Target string
				CIDR                       string // places have a CIDR or an ASN
				ASN                        uint32
				Names                      []string
				Action, Reason             string // controls only
				Role                       string // tokens only
			}
		}](ReadResponse(fetch(c, ctx)))
		if err != nil {
			return nil
		}

		var names []string
		for _, i := range list.Items {
			name := cmp.Or(i.ID, i.Name, policy.EndpointPath(i.Endpoint), i.Target)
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

// NamesAt returns a completion source for the names of the items that the API lists at a path, such as "secrets".
func NamesAt(path string) CompletionSource {
	return ListedNames(func(c *Connection, ctx context.Context) (*http.Response, error) { return c.Get(ctx, path) })
}

// ZoneNames returns the names of the cluster's zones, for shell completion.
func ZoneNames(ctx context.Context, c *Connection) []string { return NamesAt("zones")(ctx, c) }

// MemberNames returns the sorted names of the cluster's members, for shell completion.
func MemberNames(ctx context.Context, c *Connection) []string {
	s, err := FetchCluster(ctx, c)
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

// TargetNames lists every target that a control can apply to, for completion.
func TargetNames(ctx context.Context, c *Connection) []string {
	targets, _ := c.Targets(ctx) // completion shows no errors
	return targets
}

// CompleteContexts completes a context's name from the contexts file, without calling the API.
func CompleteContexts(_ *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
	p, _, err := ReadContexts()
	if err != nil || len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	var names []string
	for _, name := range slices.Sorted(maps.Keys(p.Contexts)) {
		names = append(names, name+"\t"+p.Contexts[name].Addr)
	}
	return FilterByPrefix(names, prefix), cobra.ShellCompDirectiveNoFileComp
}
