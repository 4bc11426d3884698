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
const completionPatience = time.Second

// completionSource returns candidates for shell completion. Each may be followed by a tab and a description.
type source func(ctx context.Context, c *client) []string

// completions returns a source's candidates within completionTimeout. It returns none on any error, because a shell
// cannot show errors.
func (g *globals) names(ctx context.Context, from source) []string {
	ctx, cancel := context.WithTimeout(ctx, completionPatience)
	defer cancel()
	c, err := g.connect()
	if err != nil {
		return nil
	}
	c.rotation.patience = completionPatience
	return from(ctx, c)
}

// completeArgs returns a function that completes each positional argument from its own source.
func complete(g *globals, sources ...source) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, begun string) ([]string, cobra.ShellCompDirective) {
		if len(args) >= len(sources) {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return starting(g.names(cmd.Context(), sources[len(args)]), begun), cobra.ShellCompDirectiveNoFileComp
	}
}

// completeEach returns a function that completes every argument from the same source.
func completeEach(g *globals, from source) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, begun string) ([]string, cobra.ShellCompDirective) {
		return starting(g.names(cmd.Context(), from), begun), cobra.ShellCompDirectiveNoFileComp
	}
}

// filterByPrefix removes the names that do not start with prefix, in place.
func starting(names []string, begun string) []string {
	return slices.DeleteFunc(names, func(n string) bool { return !strings.HasPrefix(n, begun) })
}

// fixedNames returns a completion source for a constant list.
func fixed(names ...string) source {
	return func(context.Context, *client) []string { return slices.Clone(names) }
}

// listedNames returns a completion source for the names in the list of a resource kind.
func listed(k kind) source {
	return func(ctx context.Context, c *client) []string {
		list, _, err := decode[struct {
			Items []struct {
				ID, Name, Endpoint, Target string
				CIDR                       string // places have a CIDR or an ASN
				ASN                        uint32
				Names                      []string
				Action, Reason             string // controls only
				Role                       string // tokens only
			}
		}](read(k.list(c, ctx)))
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
func kindNames(name string) source {
	return func(ctx context.Context, c *client) []string {
		if k, ok := kindNamed(name); ok {
			return listed(k)(ctx, c)
		}
		return nil
	}
}

// endpointNames lists all endpoints as POOL/NAME, for completion.
func endpointNames(ctx context.Context, c *client) []string { return kindNames("health")(ctx, c) }

func zoneNames(ctx context.Context, c *client) []string { return kindNames("zones")(ctx, c) }

func tokenNames(ctx context.Context, c *client) []string {
	return listed(kind{list: (*client).listTokens})(ctx, c)
}

func memberNames(ctx context.Context, c *client) []string {
	s, _, err := decode[api.ClusterStatus](read(c.GetCluster(ctx)))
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
func targetNames(ctx context.Context, c *client) []string {
	cfg, err := c.config(ctx)
	if err != nil {
		return nil
	}
	found := map[string]bool{}
	for _, r := range cfg.Regions {
		found["region/"+r.Name] = true
		if r.Provider != "" {
			found["provider/"+r.Provider] = true
		}
		for _, az := range r.AZs {
			found["az/"+r.Name+"/"+az] = true
		}
	}
	for i := range cfg.Pools {
		p := &cfg.Pools[i]
		found["pool/"+p.Name] = true
		for j := range p.Endpoints {
			found["endpoint/"+p.Name+"/"+p.Endpoints[j].Name] = true
			for k, v := range p.Endpoints[j].Labels {
				found["label/"+k+"="+v] = true
			}
		}
	}
	for i := range cfg.Services {
		found["service/"+cfg.Services[i].ID()] = true
	}
	return slices.Sorted(maps.Keys(found))
}

// loadTargetNames lists the targets that can have a reported load, for completion.
func loadNames(ctx context.Context, c *client) (names []string) {
	for _, n := range targetNames(ctx, c) {
		if !strings.HasPrefix(n, "provider/") && !strings.HasPrefix(n, "az/") && !strings.HasPrefix(n, "label/") {
			names = append(names, n)
		}
	}
	return names
}

// controlNames returns a completion source for the IDs and targets of controls with the given action, or of all
// controls if action is "".
func drainedNames(action string) source {
	return func(ctx context.Context, c *client) []string {
		list, _, err := decode[api.ControlList](read(c.ListControls(ctx)))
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
func completeGet(g *globals, kinds []string) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, begun string) ([]string, cobra.ShellCompDirective) {
		if len(args) == 0 {
			return starting(slices.Clone(kinds), begun), cobra.ShellCompDirectiveNoFileComp
		}
		from := kindNames(args[0])
		if args[0] == "records" {
			from = zoneNames
		}
		if k, ok := kindNamed(args[0]); len(args) > 1 || ok && k.one == nil {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		return starting(g.names(cmd.Context(), from), begun), cobra.ShellCompDirectiveNoFileComp
	}
}

// completeExplain completes the arguments of explain: a service name or configuration field path, then a record type.
func completeExplain(g *globals) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, begun string) ([]string, cobra.ShellCompDirective) {
		if len(args) == 1 {
			return starting([]string{"A", "AAAA", "CNAME", "HTTPS", "MX", "NS", "SOA", "SRV", "SVCB", "TXT"}, strings.ToUpper(begun)), cobra.ShellCompDirectiveNoFileComp
		}
		if len(args) > 1 {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		names := starting(g.names(cmd.Context(), kindNames("services")), begun)
		all, err := schemas()
		if err != nil {
			return names, cobra.ShellCompDirectiveNoFileComp
		}
		path, children := "", objectKinds(all)
		if i := strings.LastIndexByte(begun, '.'); i >= 0 {
			path = begun[:i+1]
			at, _, ok, _ := fieldAt(begun[:i])
			if !ok {
				return names, cobra.ShellCompDirectiveNoFileComp
			}
			children = at.fields(all)
		}
		for _, p := range children {
			what, _, _ := strings.Cut(p.resolved(all).Description, "\n")
			names = append(names, path+p.name+"\t"+what)
		}
		return starting(names, begun), cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
	}
}

// completeAssume completes the ACTION:TARGET value of explain --assume.
func completeAssume(g *globals) cobra.CompletionFunc {
	return func(cmd *cobra.Command, _ []string, begun string) ([]string, cobra.ShellCompDirective) {
		what, _, ok := strings.Cut(begun, ":")
		if !ok {
			return starting([]string{"down:", "up:", "drain:", "force-up:", "force-down:", "share:"}, begun), cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
		}
		names := g.names(cmd.Context(), targetNames)
		for i := range names {
			names[i] = what + ":" + names[i]
		}
		return starting(names, begun), cobra.ShellCompDirectiveNoFileComp
	}
}

// completeContexts completes a context's name from the contexts file, without calling the API.
func completeContexts(_ *cobra.Command, args []string, begun string) ([]string, cobra.ShellCompDirective) {
	p, _, err := readContexts()
	if err != nil || len(args) > 0 {
		return nil, cobra.ShellCompDirectiveNoFileComp
	}
	var names []string
	for _, name := range slices.Sorted(maps.Keys(p.Contexts)) {
		names = append(names, name+"\t"+p.Contexts[name].Addr)
	}
	return starting(names, begun), cobra.ShellCompDirectiveNoFileComp
}

// completeAssignments completes the NAME= part of arguments such as us-east=12.5, once at least after other arguments
// are given.
func completeAssignments(g *globals, after int, from source) cobra.CompletionFunc {
	return func(cmd *cobra.Command, args []string, begun string) ([]string, cobra.ShellCompDirective) {
		if len(args) < after || strings.Contains(begun, "=") {
			return nil, cobra.ShellCompDirectiveNoFileComp
		}
		names := g.names(cmd.Context(), from)
		for i := range names {
			names[i] += "="
		}
		return starting(names, begun), cobra.ShellCompDirectiveNoFileComp | cobra.ShellCompDirectiveNoSpace
	}
}
