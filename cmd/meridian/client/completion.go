package client

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/web/api"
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
	c.transport.headerTimeout = completionTimeout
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

// completeEach returns a function that completes every argument from the same source.
func completeEach(g *globalFlags, from completionSource) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
		return filterByPrefix(g.completions(cmd.Context(), from), prefix), cobra.ShellCompDirectiveNoFileComp
	}
}

// filterByPrefix removes the names that do not start with prefix, in place.
func filterByPrefix(names []string, prefix string) []string {
	return slices.DeleteFunc(names, func(n string) bool { return !strings.HasPrefix(n, prefix) })
}

// fixedNames returns a completion source for a constant list.
func fixedNames(names ...string) completionSource {
	return func(context.Context, *apiClient) []string { return slices.Clone(names) }
}

// listedNames returns a completion source for the names in the list of a resource kind.
func listedNames(k resourceKind) completionSource {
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
		}](readResponse(k.list(c, ctx)))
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

// kindNames returns a completion source for the objects of the named kind in getKinds.
func kindNames(name string) completionSource {
	return func(ctx context.Context, c *apiClient) []string {
		if k, ok := findKind(name); ok {
			return listedNames(k)(ctx, c)
		}
		return nil
	}
}

// endpointNames lists all endpoints as POOL/NAME, for completion.
func endpointNames(ctx context.Context, c *apiClient) []string { return kindNames("health")(ctx, c) }

// zoneNames returns the names of the cluster's zones, for shell completion.
func zoneNames(ctx context.Context, c *apiClient) []string { return kindNames("zones")(ctx, c) }

// tokenNames returns the cluster's tokens, for shell completion.
func tokenNames(ctx context.Context, c *apiClient) []string {
	return listedNames(resourceKind{list: (*apiClient).listTokens})(ctx, c)
}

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

// loadTargetNames lists the targets that can have a reported load, for completion.
func loadTargetNames(ctx context.Context, c *apiClient) (names []string) {
	for _, n := range targetNames(ctx, c) {
		if !strings.HasPrefix(n, "provider/") && !strings.HasPrefix(n, "az/") && !strings.HasPrefix(n, "label/") {
			names = append(names, n)
		}
	}
	return names
}

// controlNames returns a completion source for the IDs and targets of controls with the given action, or of all
// controls if action is "".
func controlNames(action string) completionSource {
	return func(ctx context.Context, c *apiClient) []string {
		list, _, err := decode[api.ControlList](readResponse(c.ListControls(ctx)))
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

// completeGet completes the kind and name arguments of get.
func completeGet(g *globalFlags, kinds []string) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) == 0 {
			return filterByPrefix(slices.Clone(kinds), prefix), cobra.ShellCompDirectiveNoFileComp
		}

		from := kindNames(args[0])
		if args[0] == "records" {
			from = zoneNames
		}
		if k, ok := findKind(args[0]); len(args) > 1 || (ok && k.get == nil) {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return filterByPrefix(g.completions(cmd.Context(), from), prefix), cobra.ShellCompDirectiveNoFileComp
	}
}

// completeExplain completes the arguments of explain: a service name or configuration field path, then a record type.
func completeExplain(g *globalFlags) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) == 1 {
			return filterByPrefix([]string{"A", "AAAA", "CNAME", "HTTPS", "MX", "NS", "SOA", "SRV", "SVCB", "TXT"}, strings.ToUpper(prefix)), cobra.ShellCompDirectiveNoFileComp
		}
		if len(args) > 1 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}

		names := filterByPrefix(g.completions(cmd.Context(), kindNames("services")), prefix)
		all, err := loadSchemas()
		if err != nil {
			return names, cobra.ShellCompDirectiveNoFileComp
		}

		path, children := "", rootFields(all)
		if i := strings.LastIndexByte(prefix, '.'); i >= 0 {
			path = prefix[:i+1]
			at, _, ok, _ := lookupField(prefix[:i])
			if !ok {
				return names, cobra.ShellCompDirectiveNoFileComp
			}
			children = at.fields(all)
		}

		for _, p := range children {
			what, _, _ := strings.Cut(p.resolve(all).Description, "\n")
			names = append(names, path+p.name+"\t"+what)
		}
		return filterByPrefix(names, prefix), cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
	}
}

// completeAssume completes the ACTION:TARGET value of explain --assume.
func completeAssume(g *globalFlags) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
		what, _, ok := strings.Cut(prefix, ":")
		if !ok {
			return filterByPrefix([]string{"down:", "up:", "failing:", "drain:", "force-up:", "force-down:", "share:"}, prefix), cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
		}
		names := g.completions(cmd.Context(), targetNames)
		for i := range names {
			names[i] = what + ":" + names[i]
		}
		return filterByPrefix(names, prefix), cobra.ShellCompDirectiveNoFileComp
	}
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

// completeAssignments completes the NAME= part of arguments such as us-east=12.5, once at least after other arguments
// are given.
func completeAssignments(g *globalFlags, after int, from completionSource) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		if len(args) < after || strings.Contains(prefix, "=") {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		names := g.completions(cmd.Context(), from)
		for i := range names {
			names[i] += "="
		}
		return filterByPrefix(names, prefix), cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
	}
}
