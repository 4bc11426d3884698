package accesscmd

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/web/api"
)

// leaverHelp ends the help of the commands that take away a person's access.
const leaverHelp = `

The tokens that the person created, also through other tokens, are listed. They stay valid
unless you pass --revoke-tokens, because pipelines may use them. --dry-run lists them first.`

// leaverFlags are the flags of those commands.
type leaverFlags struct {
	revoke, yes bool
	dryRun      *cmdutil.DryRunner
}

func (f *leaverFlags) add(c *cobra.Command, g *cmdutil.GlobalFlags) {
	c.Flags().BoolVar(&f.revoke, "revoke-tokens", false, "also revoke the tokens that the person created")
	f.dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddYesFlag(c, &f.yes)
	cmdutil.AddReasonFlag(c, g)
}

// A departure is a write that takes away a person's access.
type departure struct {
	actor  string
	remove bool                           // deletes the user
	plain  func() (*http.Response, error) // makes the write without revoking tokens, at any feature level; may be nil
	impact string
	done   string
	undo   func(io.Writer)
}

// run previews, confirms and sends a departure, and reports what the person leaves behind.
func (f *leaverFlags) run(cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection, d departure) error {
	call := d.plain
	if call == nil || f.revoke {
		call = func() (*http.Response, error) {
			return conn.EndAccess(cmd.Context(), nil, api.AccessEnd{Actor: d.actor, Remove: d.remove, RevokeTokens: f.revoke})
		}
	}

	var held *api.Holdings
	refresh := func() error {
		latest, _, err := cmdutil.Decode[api.Holdings](cmdutil.ReadResponse(conn.GetHoldings(cmd.Context(), &api.GetHoldingsParams{Actor: d.actor})))
		if err == nil {
			held = &latest
		}
		return err
	}
	if err := refresh(); err != nil && f.revoke { // otherwise, ending the access matters more than the list
		return err
	}

	var typo []string
	if d.plain == nil && held != nil && held.Sessions == 0 && len(held.Tokens) == 0 {
		d.done = "There was nothing to end."
		typo = []string{d.actor + " has no session and no token; check the name with meridian audit"}
	}

	tokens := f.describeTokens(held)
	impact := append([]string{d.impact}, tokens...)
	if done, err := f.dryRun.Preview(cmd, g, conn, call, slices.Concat(impact, typo, describeDoubts(held))...); done {
		return err
	}

	if d.remove || f.revoke {
		if err := cmdutil.Confirm(cmd, f.yes, "This is permanent: "+strings.Join(impact, ";\n  ")+"."); err != nil {
			return err
		}
	}
	if f.revoke && !f.yes && refresh() == nil && !slices.Equal(tokens, f.describeTokens(held)) {
		return errors.New("their tokens have changed since that list, so nothing was done; repeat the command, or pass --yes")
	}

	result, _, err := cmdutil.Decode[api.WriteResult](cmdutil.ReadResponse(call()))
	if err != nil {
		return err
	}
	if !f.revoke {
		_ = refresh() // fails for admins who end their own access, and they get the earlier list
	}

	out := cmd.OutOrStdout()
	result.Warnings = append(result.Warnings, append(typo, describeDoubts(held)...)...)
	report := struct {
		api.WriteResult
		Holdings      *api.Holdings `json:"holdings,omitempty"`
		TokensRevoked bool          `json:"tokensRevoked"`
	}{result, held, f.revoke}
	if done, err := g.PrintStructuredValue(out, report); done || err != nil {
		return err
	}

	fmt.Fprintln(out, d.done)
	f.printTokens(out, held)
	g.PrintWriteStatus(out, result.Nodes, result.Unpublished, result.Warnings)
	d.undo(out)
	return nil
}

// describeTokens says what will become of each token that the person created. held may be nil.
func (f *leaverFlags) describeTokens(held *api.Holdings) (lines []string) {
	if held == nil {
		return nil
	}

	fate := "stays valid without --revoke-tokens"
	if f.revoke {
		fate = "stops working"
	}

	for _, t := range held.Tokens {
		lines = append(lines, fmt.Sprintf("their token %s (%s, %s) %s", t.Id, t.Name, t.Role, fate))
	}
	return lines
}

// printTokens prints the tokens that the person created, and what has become of them. held may be nil.
func (f *leaverFlags) printTokens(out io.Writer, held *api.Holdings) {
	switch {
	case held == nil || len(held.Tokens) == 0:
		return
	case f.revoke:
		fmt.Fprintln(out, "Permanently revoked the tokens that they created:")
	default:
		fmt.Fprintln(out, "They created these tokens, which stay valid. To revoke them, repeat the command with --revoke-tokens.")
	}

	var rows [][]string
	for _, t := range held.Tokens {
		rows = append(rows, []string{t.Id, t.Name, string(t.Role), cmp.Or(t.CreatedByName, t.CreatedBy), cmdutil.FormatTimeOrDash(t.ExpiresAt)})
	}
	cmdutil.PrintTable(out, []string{"ID", "NAME", "ROLE", "BY", "EXPIRES"}, rows)
}

// describeDoubts says what else the person may hold. held is nil if the node cannot tell.
func describeDoubts(held *api.Holdings) (lines []string) {
	if held == nil {
		return []string{"the node could not list the tokens that they created, which stay valid; check meridian token list"}
	}

	var names []string
	for _, t := range held.Untraced {
		names = append(names, t.Name)
	}

	if len(names) > 0 {
		lines = append(lines, "it is not known who holds these tokens, which stay valid: "+strings.Join(names, ", "))
	}
	if len(held.Users) > 0 {
		lines = append(lines, "they created these users, and may know their passwords and tokens: "+strings.Join(held.Users, ", "))
	}
	return lines
}

func oidcEndAccessCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var flags leaverFlags
	c := &cobra.Command{
		Use:   "end-access NAME",
		Short: "End the sessions of somebody who uses single sign-on",
		Long: `End a person's sessions on every node, in browsers and command lines. First disable the
person at your provider, or they can log in again. NAME is their email address, or
sub/SUBJECT. For an unknown name, the command only warns.` + leaverHelp,
		Example: "  meridian oidc end-access anna@example.com --revoke-tokens",
		Args:    cmdutil.ExactlyOneArg("NAME", "such as anna@example.com"),
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			name := strings.TrimPrefix(args[0], "oidc/")
			return flags.run(cmd, g, conn, departure{
				actor:  "oidc/" + name,
				impact: name + " is logged out everywhere",
				done:   "Ended the sessions of " + name + ".",
				undo: func(out io.Writer) {
					cmdutil.PrintNoUndo(out, "they can log in again, unless your provider refuses them")
				},
			})
		},
	}

	flags.add(c, g)
	return c
}
