package cli

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/web/api"
)

// switchCommand returns meridian switch, which manages the switches that gate safety rules.
func switchCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "switch",
		Short: "Manage the switches that gate safety rules",
		Args:  cobra.NoArgs,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	c.AddCommand(switchSetCommand(g, "on", true), switchSetCommand(g, "off", false), switchListCommand(g), switchDeleteCommand(g))
	return c
}

// switchSetCommand returns switch on or switch off.
func switchSetCommand(g *cmdutil.GlobalFlags, word string, on bool) *cobra.Command {
	var reason string
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:   word + " NAME --reason TEXT",
		Short: "Turn a switch " + word,
		Long: "Turn a switch " + word + `. A safety rule with gate: NAME allows changes to the drains,
shares and forced states that it covers only while that switch is on.`,
		Example: "  meridian switch " + word + " change-window --reason CHG-4711",
		Args:    cmdutil.ExactlyOneArg("NAME", "such as change-window"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if strings.TrimSpace(reason) == "" {
				return errors.New("changing a switch needs a reason: add --reason TEXT for the next person on call (a safety switch allows or blocks traffic changes, such as drains)")
			}
			if err := apierr.CheckLabel(args[0]); err != nil {
				return err
			}

			conn, err := g.Connect()
			if err != nil {
				return err
			}

			call := func() (*http.Response, error) {
				return conn.PutSwitch(cmd.Context(), args[0], nil, api.SwitchPut{On: on, Reason: reason})
			}
			if dryRun.Enabled {
				impact, err := switchImpact(cmd, conn, args[0])
				if err != nil {
					return err
				}
				_, err = dryRun.Preview(cmd, g, conn, call, impact)
				return err
			}

			undoArgs, err := switchUndoCommand(cmd, conn, args[0])
			if err != nil {
				return err
			}
			return cmdutil.SendWrite(cmd, g, call, "Switch "+args[0]+" is "+word+".", func(out io.Writer) { cmdutil.PrintUndo(out, undoArgs...) })
		},
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	c.Flags().StringVar(&reason, "reason", "", "reason, shown to other operators and in the audit log (required)")
	return c
}

// fetchSwitches fetches all switches, keyed by name.
func fetchSwitches(cmd *cobra.Command, conn *cmdutil.Connection) (map[string]api.Switch, error) {
	list, _, err := cmdutil.Decode[api.SwitchList](cmdutil.ReadResponse(conn.ListSwitches(cmd.Context())))
	found := map[string]api.Switch{}
	for _, v := range list.Items {
		found[v.Name] = v
	}
	return found, err
}

// switchUndoCommand returns the command line that restores a switch to its current state.
func switchUndoCommand(cmd *cobra.Command, conn *cmdutil.Connection, name string) ([]string, error) {
	all, err := fetchSwitches(cmd, conn)
	v, ok := all[name]
	switch {
	case !ok:
		return []string{"switch", "delete", name}, err
	case v.On:
		return []string{"switch", "on", name, "--reason", v.Reason}, err
	}
	return []string{"switch", "off", name, "--reason", v.Reason}, err
}

// switchImpact describes the safety rules that a switch gates.
func switchImpact(cmd *cobra.Command, conn *cmdutil.Connection, name string) (string, error) {
	cfg, err := conn.Config(cmd.Context())
	if err != nil {
		return "", err
	}

	var rules []string
	for i := range cfg.SafetyRules {
		if cfg.SafetyRules[i].Gate == name {
			rules = append(rules, cfg.SafetyRules[i].Name)
		}
	}

	if len(rules) == 0 {
		return "no safety rule uses switch " + name, nil
	}
	return cmdutil.CountText(len(rules), "safety rule") + " (" + cmdutil.ShortList(rules) + ") gated by switch " + name, nil
}

func switchListCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List the switches",
		Example: "  meridian switch list",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cmdutil.CallAndPrint(cmd, g, func(ctx context.Context, c *cmdutil.Connection) (*http.Response, error) { return c.ListSwitches(ctx) }, printSwitches)
		},
	}
}

func printSwitches(out io.Writer, list api.SwitchList) {
	if len(list.Items) == 0 {
		fmt.Fprintln(out, "No switches have been set, so all are off.")
		return
	}

	var rows [][]string
	for _, v := range list.Items {
		is := "off"
		if v.On {
			is = "on"
		}
		rows = append(rows, []string{v.Name, is, cmp.Or(v.ActorName, v.Actor), cmdutil.FormatTime(v.At), cmdutil.OrDash(strings.Join(v.Rules, ", ")), v.Reason})
	}
	cmdutil.PrintTable(out, []string{"NAME", "IS", "BY", "SINCE", "RULES", "REASON"}, rows)
}

func switchDeleteCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:     "delete NAME",
		Short:   "Delete a switch",
		Long:    "Delete a switch. A deleted switch counts as off. You cannot delete one that a safety rule uses.",
		Example: "  meridian switch delete change-window",
		Args:    cmdutil.ExactlyOneArg("NAME", "a safety switch's name from meridian switch list"),
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			call := func() (*http.Response, error) { return conn.DeleteSwitch(cmd.Context(), args[0], nil) }
			impact, err := switchImpact(cmd, conn, args[0])
			if err != nil {
				return err
			}
			if done, err := dryRun.Preview(cmd, g, conn, call, impact); done || err != nil {
				return err
			}

			undoArgs, err := switchUndoCommand(cmd, conn, args[0])
			if err != nil {
				return err
			}
			return cmdutil.SendWrite(cmd, g, call, "Deleted switch "+args[0]+".", func(out io.Writer) { cmdutil.PrintUndo(out, undoArgs...) })
		},
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddReasonFlag(c, g)
	return c
}
