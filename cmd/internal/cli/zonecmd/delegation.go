package zonecmd

import (
	"fmt"
	"io"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/web/api"
)

// zoneDelegationCommand returns meridian zone delegation, which shows what the UI's Delegation page does.
func zoneDelegationCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var params api.GetDelegationParams
	c := &cobra.Command{
		Use:   "delegation ZONE",
		Short: "Check that the parent zone delegates a zone to your nodes",
		Long: `Have a node ask the parent zone's servers for the zone's NS, glue and DS records, compare
them with the zone, and ask each delegated nameserver whether it serves the zone, over
both UDP and TCP.

Exits with 0 if the delegation is correct, 2 if there is something to fix, and 1 if the
check could not be completed.`,
		Example:           "  meridian zone delegation example.com\n  meridian zone delegation example.com --resolver 9.9.9.9",
		Args:              cmdutil.ExactlyOneArg("ZONE", "from meridian zone list"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, cmdutil.ZoneNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			d, r, err := cmdutil.Decode[api.Delegation](cmdutil.ReadResponse(
				conn.GetDelegation(cmd.Context(), args[0], &params)))
			if err != nil {
				return err
			}

			done, err := g.PrintStructured(cmd.OutOrStdout(), r.Body)
			if err != nil {
				return err
			}
			if !done {
				printDelegation(cmd.OutOrStdout(), d)
			}

			switch d.State {
			case dnszone.DelegationOK:
				return nil
			case dnszone.DelegationWarnings:
				return cmdutil.ErrFound
			}
			return fmt.Errorf("cannot check the delegation of %s: %s", d.Zone, d.Problem)
		},
	}

	c.Flags().StringVar(&params.Resolver, "resolver", "", "IP address of the resolver that finds the parent zone (default: the node's)")
	return c
}

// printDelegation prints the delegated nameservers, and then the verdict.
func printDelegation(w io.Writer, d api.Delegation) {
	var rows [][]string
	for _, s := range d.Servers {
		serves, serial := "no", "-"
		if s.Answers {
			serves, serial = "yes", strconv.FormatUint(uint64(s.Serial), 10)
		} else if strings.HasPrefix(s.Error, "not checked") {
			serves = "not checked"
		}
		rows = append(rows, []string{s.Name, strings.Join(s.Addresses, ", "), serves, serial})
	}
	if len(rows) > 0 {
		cmdutil.PrintTable(w, []string{"NAMESERVER", "ADDRESSES", "SERVES THE ZONE", "SERIAL"}, rows)
	}

	for _, p := range d.Parents {
		if p.Error != "" {
			fmt.Fprintf(w, "note: no answer from the parent's server %s: %s\n", cmdutil.Escape(p.Name), cmdutil.Escape(p.Error))
		}
	}

	switch d.State {
	case dnszone.DelegationOK:
		fmt.Fprintf(w, "The delegation of %s is correct.\n", d.Zone)
	case dnszone.DelegationWarnings:
		fmt.Fprintf(w, "The delegation of %s has %s to fix:\n", d.Zone, cmdutil.CountText(len(d.Warnings), "problem"))
		for _, text := range d.Warnings {
			fmt.Fprintln(w, "-", cmdutil.Escape(text))
		}
	}
}
