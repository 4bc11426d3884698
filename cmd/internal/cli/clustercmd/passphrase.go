package clustercmd

import (
	"cmp"
	"context"
	"crypto/rand"
	"fmt"
	"io"
	"maps"
	"net/http"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/backup"
	"github.com/meridian-gtm/meridian/web/api"
)

// How long and how often change-passphrase looks for the nodes' new backups.
const (
	passphraseWait = 10 * time.Second
	passphrasePoll = 250 * time.Millisecond
)

func clusterShowPassphraseCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "show-passphrase",
		Short: "Print the backup passphrase",
		Long: `Print the passphrase of every backup that has none of its own. You need it to restore one
after the loss of all nodes, so keep a copy away from the nodes and the backups. A rekey
replaces it. Keep earlier ones too, for the backups that they open.

Requires the admin role, and is audited. It needs no leader.`,
		Example: "  (umask 077; set -C; meridian cluster show-passphrase > passphrase)",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			conn.ExtendTimeout(cmd.Context(), time.Minute) // without a leader, the audit entry takes a while to fail
			shown, response, err := cmdutil.Decode[api.Passphrase](cmdutil.ReadResponse(conn.ShowPassphrase(cmd.Context(), nil)))
			if err != nil {
				return explainNoShow(err)
			}
			if done, err := g.PrintStructured(cmd.OutOrStdout(), response.Body); done || err != nil {
				return err
			}

			_, err = fmt.Fprintln(cmdutil.UnescapedWriter(cmd.OutOrStdout()), shown.Passphrase)
			return err
		},
	}

	cmdutil.AddReasonFlag(c, g)
	return c
}

func clusterPassphraseCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var source cmdutil.PassphraseSource
	var yes bool
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:   "change-passphrase",
		Short: "Change the backup passphrase on all nodes",
		Long: `Change the cluster's backup passphrase, also on nodes that are off or join later. Each
voter then takes a backup. Unless you give a passphrase, one is generated and printed.
Requires the admin role.

Old backups keep their passphrase. This cluster still opens them, but another needs the old
passphrase. Update every copy of it: meridian backup refuses it, and a node that reads it
from another file goes on using it, with a warning.

A hand-written passphrase in a node's file stays. To make that node follow the cluster, remove
backup.passphraseFile from its node.yaml. Keep the file for the backups that it opens.`,
		Example: "  meridian cluster change-passphrase\n  meridian cluster change-passphrase --passphrase-file passphrase --yes",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			var text string
			if source.Prompt || cmd.Flags().Changed("passphrase-file") { // the environment would have the old one
				text, err = source.Read(cmd)
				if err = cmp.Or(err, backup.CheckPassphrase(text)); err != nil {
					return err
				}
			}

			var result passphraseResult
			if dryRun.Enabled { // it prints the request
				text = "(hidden)"
			} else if text == "" {
				text = rand.Text()
				result.Generated = text
			}

			const impact = "new backups get the new passphrase, and the cluster cannot go back to the present one"
			send := func() (*http.Response, error) {
				return conn.PutPassphrase(cmd.Context(), nil, api.PassphraseWrite{Passphrase: text})
			}
			if done, err := dryRun.Preview(cmd, g, conn, send, impact); done || err != nil {
				return err
			}
			if err := cmdutil.Confirm(cmd, yes, "This is permanent: "+impact+"."); err != nil {
				return err
			}

			if result.Written, _, err = cmdutil.Decode[api.Written](cmdutil.ReadResponse(send())); err != nil {
				return err
			}
			return result.print(cmd, g, conn)
		},
	}

	source.AddFileFlag(c)
	c.Flag("passphrase-file").Usage = "read the new passphrase from this file"
	c.Flags().BoolVar(&source.Prompt, "passphrase", false, "prompt for the new passphrase")
	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddYesFlag(c, &yes)
	cmdutil.AddReasonFlag(c, g)
	return c
}

// passphraseResult is the output of change-passphrase.
type passphraseResult struct {
	api.Written
	Generated string `json:"passphrase,omitempty"`
}

// print prints the result, and then waits for the nodes. A generated passphrase is alone on standard output.
func (r passphraseResult) print(cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection) error {
	out := cmd.OutOrStdout()
	structured, err := g.PrintStructuredValue(out, r)
	switch {
	case err != nil:
		return err
	case structured:
		out = io.Discard
	case r.Generated != "":
		fmt.Fprintln(out, r.Generated)
		out = cmd.ErrOrStderr()
	}

	fmt.Fprintln(out, "The backup passphrase is set. Keep a copy away from the nodes, and keep the old one for old backups.")
	g.PrintWriteStatus(out, r.Nodes, r.Unpublished, r.Warnings)

	members, err := awaitNewPassphrase(cmd.Context(), conn, r.Index)
	if err != nil {
		fmt.Fprintf(out, "warning: cannot tell which nodes use it (see meridian cluster check): %v\n", err)
	}

	slices.SortFunc(members, func(a, b api.MemberStatus) int { return cmp.Compare(a.Node, b.Node) })
	edgesByUse := map[string][]string{}
	for _, m := range members {
		switch use := passphraseUse(m, r.Index); {
		case m.Edge:
			edgesByUse[use] = append(edgesByUse[use], m.Node)
		case !m.Agent:
			fmt.Fprintf(out, "  %s: %s\n", m.Node, use)
		}
	}

	for _, use := range slices.Sorted(maps.Keys(edgesByUse)) {
		fmt.Fprintf(out, "  %s: %s\n", cmdutil.EdgeList(edgesByUse[use]), use)
	}

	cmdutil.PrintNoUndo(out, "a replaced passphrase only opens old backups")
	return nil
}

// awaitNewPassphrase returns the members once the reachable ones have written a new backup, or passphraseWait has passed.
// index is that of the change.
func awaitNewPassphrase(ctx context.Context, conn *cmdutil.Connection, index uint64) ([]api.MemberStatus, error) {
	pending := func(m api.MemberStatus) bool {
		return m.Reachable && m.Backups != nil && (m.Applied < index || !m.Backups.Current)
	}
	deadline := time.Now().Add(passphraseWait)

	for {
		status, err := cmdutil.FetchCluster(ctx, conn)
		if err != nil || !slices.ContainsFunc(status.Members, pending) || time.Now().After(deadline) {
			return status.Members, err
		}
		time.Sleep(passphrasePoll)
	}
}

// passphraseUse says what a node has done with the passphrase that was set at a log index.
func passphraseUse(m api.MemberStatus, index uint64) string {
	switch b := m.Backups; {
	case !m.Reachable:
		return "not reached; it learns of the change when it returns"
	case b == nil:
		return "takes no scheduled backups"
	case b.Passphrase == policy.PassphraseOwn:
		return "keeps the hand-written passphrase in " + b.PassphraseFile
	case b.Passphrase == policy.PassphraseNone:
		return "uses no passphrase; upgrade it"
	case b.Passphrase == policy.PassphraseRetired:
		return "still uses the old passphrase; put the new one into " + b.PassphraseFile
	case m.Applied < index || !b.Current:
		return "has not written a backup with it yet; see meridian cluster check"
	default:
		return "wrote " + b.File
	}
}
