package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

func serverCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "server",
		Short: "List, add, replace and remove the servers behind your services",
		Long: `A server is a machine or load balancer that your services send clients to. These commands
find it by its address, or by a name that only one pool has, and edit all its pools for you,
in one change that meridian undo reverses.

To take a server out for a while, use meridian drain ADDRESS. For Meridian's own nodes, see
meridian cluster and meridian serve.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	c.AddCommand(serverListCommand(g), serverAddCommand(g), serverReplaceCommand(g), serverRemoveCommand(g))
	return c
}

func serverListCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var filter api.ListServersParams
	c := &cobra.Command{
		Use:   "list [ADDRESS]",
		Short: "List servers with their region, health and services",
		Long: `List each server once, with the services that use its address. HEALTH is degraded if it is down
for only some of them; --service shows what one of them sees. JOBS shows what the server's
sidecar does, and whether it is silent or failing.`,
		Example: "  meridian server list\n  meridian server list --service www.gtm.example.com\n  meridian server list 192.0.2.10 -o json",
		Args:    cobra.MaximumNArgs(1), ValidArgsFunction: cmdutil.CompleteArgs(g, serverAddresses),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if filter.Address, err = resolveServer(cmd.Context(), g, cmp.Or(args...)); err != nil {
				return err
			}
			return listServers(cmd, g, filter)
		},
	}

	c.Flags().StringVar(&filter.Service, "service", "", "list only the servers of the service with this `NAME`")
	_ = c.RegisterFlagCompletionFunc("service", completeEach(g, kindNames("services")))
	return c
}

// listServers prints the servers that pass a filter. Programs get the list that is not merged, which they rely on.
func listServers(cmd *cobra.Command, g *cmdutil.GlobalFlags, filter api.ListServersParams) error {
	if isStructured(g) {
		return cmdutil.CallAndPrint(cmd, g, func(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
			return conn.ListServers(ctx, &filter)
		}, func(io.Writer, api.ServerList) {}) // no table is printed
	}

	conn, err := g.Connect()
	if err != nil {
		return err
	}

	servers, err := mergedServers(cmd.Context(), conn, filter)
	if err != nil {
		return err
	}

	printServers(cmd.OutOrStdout(), servers)
	return nil
}

// isStructured reports whether the output is for a program.
func isStructured(g *cmdutil.GlobalFlags) bool { return g.Output == "json" || g.Output == "yaml" }

// mergedServers returns each server that passes a filter and has an address or a hostname.
func mergedServers(ctx context.Context, conn *cmdutil.Connection, filter api.ListServersParams) ([]api.ServerSummary, error) {
	filter.Merged = new(true)
	list, _, err := cmdutil.Decode[api.ServerList](cmdutil.ReadResponse(conn.ListServers(ctx, &filter)))
	return slices.DeleteFunc(list.Items, func(s api.ServerSummary) bool { return s.Address == "" }), err
}

func printServers(w io.Writer, servers []api.ServerSummary) {
	hasJobs := slices.ContainsFunc(servers, func(s api.ServerSummary) bool { return s.Jobs != nil })

	heading := []string{"SERVER", "REGION", "HEALTH", "SERVICES", "WHY"}
	if hasJobs {
		heading = append(heading, "JOBS")
	}

	var rows [][]string
	var owners []string
	for _, s := range servers {
		row := []string{s.Address, cmdutil.OrDash(s.Region), stateText(s.State, s.Label), cmdutil.OrDash(cmdutil.ShortList(s.Services)), cmdutil.OrDash(s.Why)}
		if hasJobs {
			row = append(row, jobsText(s.Jobs))
		}

		rows = append(rows, row)
		owners = append(owners, strings.Join(s.Owners, ", "))
	}
	cmdutil.PrintTable(w, addOwnerColumn(heading, rows, owners), rows)

	for _, s := range servers {
		if s.Jobs != nil && s.Jobs.State == "failing" {
			fmt.Fprintf(w, "%s: %s\n", s.Address, s.Jobs.Problem)
		}
		if s.Jobs != nil && s.Jobs.Warning != "" {
			fmt.Fprintf(w, "%s: warning: %s\n", s.Address, s.Jobs.Warning)
		}
	}
}

// jobsText lists a server's jobs, with their state unless they work. jobs may be nil.
func jobsText(jobs *api.ServerJobs) string {
	switch {
	case jobs == nil:
		return "-"
	case jobs.State == "working":
		return cmdutil.OrDash(strings.Join(jobs.Names, ", "))
	case len(jobs.Names) == 0:
		return jobs.State
	case jobs.State == "failing" && jobs.Failing != nil:
		working := slices.DeleteFunc(slices.Clone(jobs.Names), func(name string) bool { return slices.Contains(jobs.Failing, name) })
		return strings.Join(append(working, "failing ("+strings.Join(jobs.Failing, ", ")+")"), ", ")
	}
	return fmt.Sprintf("%s (%s)", jobs.State, strings.Join(jobs.Names, ", "))
}

// resolveServer returns the addresses or the hostname of the server that text names, with or without its pool. Text that
// is an address or a server's hostname stays as it is, and so does an unknown hostname, for the node to judge.
func resolveServer(ctx context.Context, g *cmdutil.GlobalFlags, text string) (string, error) {
	if text == "" || (cmdutil.LooksLikeHost(text) && cmdutil.AddressTarget(text) != text) {
		return text, nil
	}

	conn, err := g.Connect()
	if err != nil {
		return "", err
	}
	if cmdutil.LooksLikeHost(text) && conn.HostnameTarget(ctx, text) != "" {
		return text, nil
	}

	target, err := g.ResolveTarget(ctx, text, cmdutil.Kinds{policy.TargetEndpoint, policy.TargetAddress})
	switch address, isAddress := strings.CutPrefix(target, "address/"); {
	case isAddress:
		return address, nil
	case err != nil && cmdutil.LooksLikeHost(text) && !errors.Is(err, cmdutil.ErrAmbiguous):
		return text, nil
	case err != nil:
		return "", err
	}

	list, _, err := cmdutil.Decode[api.ServerList](cmdutil.ReadResponse(conn.ListServers(ctx, nil)))
	if err != nil {
		return "", err
	}

	for _, s := range list.Items {
		if s.Address != "" && slices.Contains(s.Endpoints, target) {
			return s.Address, nil
		}
	}
	return "", fmt.Errorf("%s is not a server with an address; see meridian server list", target)
}

// resolveServerToEdit is like resolveServer, but refuses POOL/NAME if the edit would reach further entries, which the
// user has not named.
func resolveServerToEdit(ctx context.Context, g *cmdutil.GlobalFlags, text string) (string, error) {
	address, err := resolveServer(ctx, g, text)
	if err != nil || !strings.Contains(text, "/") || policy.TargetKind(text) == policy.TargetAddress {
		return address, err
	}

	conn, err := g.Connect()
	if err != nil {
		return "", err
	}

	ids, err := conn.EndpointsAt(ctx, "address/"+address)
	if len(ids) > 1 {
		return "", fmt.Errorf("%s has the address %s, which would change all of %s; give that address instead, with --service for only one service", text, address, cmdutil.ShortList(ids))
	}
	return address, err
}

// serverAddresses lists the servers, for completion.
func serverAddresses(ctx context.Context, conn *cmdutil.Connection) (addresses []string) {
	list, _, _ := cmdutil.Decode[api.ServerList](cmdutil.ReadResponse(conn.ListServers(ctx, nil)))
	for _, s := range list.Items {
		addresses = append(addresses, s.Address)
	}
	return addresses
}

func serverAddCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	e := &serviceEdit{outline: api.EditOutline{Action: "addServer"}}
	var places []string
	c := &cobra.Command{
		Use:   "add REGION=ADDRESS... --service NAME",
		Short: "Add a server to services, in a new or existing region",
		Long: `Add a server to one or more services. The nodes first probe it with each service's check.

ADDRESS is an IP address or a hostname. Join the addresses of one server with "+". If the
service has one of them already, that server gains the others, which is how to add IPv6.

A region is your name for a location; meridian server list shows those in use. One that is
new to the service gets a pool with the service's monitor. It takes the clients nearest to
it, or comes last if the service fails over in order. Its place comes from --place, from
its name, or else from the address.

A new server copies the weight, monitors and probe port that the pool's servers share, but
not their az, labels or records. A pool with switchover must be edited by hand, and so must
a steering tree with weighted, geo or nested branches that gains a region.`,
		Example: `  meridian server add us-west=203.0.113.10 --service www.gtm.example.com
  meridian server add us-east=192.0.2.10+2001:db8::10 --service www.gtm.example.com
  meridian server add dc2=198.51.100.20 --place dc2=FRA \
      --service www.gtm.example.com --service api.gtm.example.com`,
		ValidArgsFunction: cobra.NoFileCompletions,
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if len(args) == 0 {
				return errors.New("name the server and its service, as in: us-west=203.0.113.10 --service www.gtm.example.com")
			}
			if e.outline.Servers, err = parseServers("server", args, places); err != nil {
				return err
			}
			return e.run(cmd, g)
		},
	}

	c.Flags().StringArrayVar(&places, "place", nil, placeUsage)
	c.Flags().StringVar(&e.outline.Pool, "pool", "", "the pool to add it to, if the service has several in the region")
	c.Flags().BoolVar(&e.outline.Failover, "failover", false, "make a service's second region a standby, instead of using the nearest")
	e.addServiceFlag(c, g, "the `NAME` of a service to add it to; repeatable")
	e.addReplaceRecordsFlag(c)
	e.addFlags(c, g)
	return c
}

func serverReplaceCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	e := &serviceEdit{outline: api.EditOutline{Action: "replaceServer"}}
	c := &cobra.Command{
		Use:   "replace OLD NEW",
		Short: "Change a server's address in every service",
		Long: `Replace a server's IP address or hostname in every service that has it. The nodes first
probe the new one. The server keeps its region, weight and other settings, and any address
that OLD does not name; join several with "+".

Resolvers cache answers, so the command says how long the old address must keep working.
A drain of the old address does not cover the new one; the command warns of that.`,
		Example: `  meridian server replace 192.0.2.10 192.0.2.20
  meridian server replace 192.0.2.10 192.0.2.20 --service www.gtm.example.com --dry-run
  meridian server replace 192.0.2.10+2001:db8::10 192.0.2.20+2001:db8::20`,
		ValidArgsFunction: cmdutil.CompleteArgs(g, serverAddresses),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if len(args) != 2 {
				return errors.New("give the old and the new address, as in: meridian server replace 192.0.2.10 192.0.2.20")
			}

			if e.outline.Address, err = resolveServerToEdit(cmd.Context(), g, args[0]); err != nil {
				return err
			}

			e.outline.NewAddress = args[1]
			return e.run(cmd, g)
		},
	}

	e.addServiceFlag(c, g, "replace it only in the service with this `NAME`; repeatable")
	e.addReplaceRecordsFlag(c)
	e.addFlags(c, g)
	return c
}

func serverRemoveCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	e := &serviceEdit{outline: api.EditOutline{Action: "removeServer"}, deletes: true}
	c := &cobra.Command{
		Use:   "remove ADDRESS",
		Short: "Remove a server from every service",
		Long: `Remove a server, with all its addresses, from every service that has it. The command shows
which clients move, asks you to confirm, and says how long the server must keep working.

The last server of a region takes its pool along. That of a service cannot be removed; use
meridian service delete. To take a server out only for a while, use meridian drain ADDRESS.`,
		Example:           "  meridian server remove 192.0.2.11\n  meridian server remove 192.0.2.11 --service www.gtm.example.com --yes",
		Args:              cmdutil.ExactlyOneArg("ADDRESS", "from meridian server list"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, serverAddresses),
		RunE: func(cmd *cobra.Command, args []string) (err error) {
			if e.outline.Address, err = resolveServerToEdit(cmd.Context(), g, args[0]); err != nil {
				return err
			}
			return e.run(cmd, g)
		},
	}

	e.addServiceFlag(c, g, "remove it only from the service with this `NAME`; repeatable")
	e.addFlags(c, g)
	return c
}
