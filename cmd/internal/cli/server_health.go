package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// maxHealthPools limits the pools for which the probes of a server are printed.
const maxHealthPools = 5

// getServerHealth prints the server with an address, and its probes in each pool. Programs get its endpoints' health.
func getServerHealth(cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection, address string) error {
	ctx, out := cmd.Context(), cmd.OutOrStdout()
	servers, err := conn.ServersAt(ctx, address)
	if err != nil {
		return err
	}

	// The table is about whole servers, so it needs their endpoints that lack this address too.
	if !isStructured(g) {
		if servers.Items, err = mergedServers(ctx, conn, api.ListServersParams{Address: address}); err != nil {
			return err
		}
	}

	var failing, working []api.EndpointHealth
	for _, server := range servers.Items {
		host, _, _ := strings.Cut(server.Address, "+")
		found, _, err := cmdutil.Decode[api.HealthList](cmdutil.ReadResponse(
			conn.ListHealth(ctx, &api.ListHealthParams{Q: host})))
		if err != nil {
			return err
		}

		for _, h := range found.Items {
			switch {
			case !slices.Contains(server.Endpoints, h.Endpoint):
			case h.State == "up":
				working = append(working, h)
			default:
				failing = append(failing, h)
			}
		}
	}

	all := slices.Concat(failing, working)
	if done, err := g.PrintStructuredValue(out, map[string]any{"items": all}); done || err != nil {
		return err
	}

	printServers(out, servers.Items)
	for _, listed := range all[:min(len(all), maxHealthPools)] {
		h, _, err := cmdutil.Decode[api.EndpointHealth](cmdutil.ReadResponse(conn.GetHealth(ctx, policy.EndpointPath(listed.Endpoint))))
		if err != nil {
			return err
		}
		printPoolProbes(out, h)
	}

	if more := len(all) - maxHealthPools; more > 0 {
		fmt.Fprintf(out, "\nand %s (-o json lists them)\n", cmdutil.CountText(more, "more pool"))
	}
	return nil
}

// printPoolProbes prints what each node sees of a server in one pool.
func printPoolProbes(w io.Writer, h api.EndpointHealth) {
	if len(h.Checks) == 0 {
		fmt.Fprintf(w, "\nPool %s: not monitored\n", h.Pool)
	}

	for _, c := range h.Checks {
		fmt.Fprintf(w, "\nPool %s, monitor %s: %s\n", h.Pool, c.Monitor, cmdutil.ColourStatus(w, string(c.Verdict.Status)))
		printHoldReason(w, h.Endpoint, c.Verdict)
		printVantageReports(w, c)
		printLatestError(w, c)
	}
	printHealthNotes(w, h)
}
