package zonecmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/model/tsigkey"
	"github.com/meridian-gtm/meridian/web/api"
)

const grantHelp = `A key can update only what its grants cover. Keys for zone transfers need no grants.
A grant is a full name, followed by record types. Without any, a new grant covers all
types but NS, SOA and DS:

  host.example.com          that name
  'host.example.com A,AAAA' only its addresses
  '*.dyn.example.com'       all names below dyn.example.com
  'name:*.example.com'      the wildcard record alone
  subtree:example.com       example.com and all names below it
  acme:example.com          TXT records at any _acme-challenge name in example.com`

func tsigCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "tsig",
		Short: "Manage the keys for dynamic updates and zone transfers",
		Args:  cobra.NoArgs,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	c.AddCommand(tsigCreateCommand(g), tsigImportCommand(g), tsigListCommand(g), tsigSetCommand(g), tsigRollCommand(g), tsigRetireCommand(g), tsigDeleteCommand(g))
	return c
}

// tsigNames returns the names of the cluster's TSIG keys, for shell completion.
func tsigNames(ctx context.Context, c *cmdutil.Connection) []string {
	return cmdutil.NamesAt("tsig-keys")(ctx, c)
}

// addTSIGPermissionFlags adds the flags that limit a key's dynamic updates.
func addTSIGPermissionFlags(c *cobra.Command, key *api.TSIGKeyWrite) {
	c.Flags().StringArrayVar(&key.Grants, "grant", nil, "what the key may update, such as acme:example.com (repeatable)")
	c.Flags().IntVar(&key.UpdatesPerMinute, "updates-per-minute", tsigkey.DefaultUpdateRate, "rate limit on each node")
	c.Flags().BoolVar(&key.SkipReview, "skip-review", false, "exempt the key's updates from review rules")
}

func tsigListCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List TSIG keys (without their secrets)",
		Example: "  meridian tsig list",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cmdutil.CallAndPrint(cmd, g, func(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
				return conn.ListTSIGKeys(ctx)
			}, func(out io.Writer, list api.TSIGKeyList) {
				var rows [][]string
				for _, k := range list.Items {
					state := "active"
					if k.Rolling {
						state = "rolling"
					}
					rows = append(rows, []string{
						k.Name, k.Algorithm, state, strconv.Itoa(k.UpdatesPerMinute), cmdutil.OrDash(cmdutil.ShortList(k.UsedBy)), cmdutil.OrDash(describeGrants(k)),
					})
				}
				cmdutil.PrintTable(out, []string{"NAME", "ALGORITHM", "STATE", "UPDATES/MIN", "USED BY", "GRANTS"}, rows)
			})
		},
	}
}

// describeGrants returns a key's grants on one line, and marks those that cover more than a new one would.
func describeGrants(k api.TSIGKey) string {
	list := slices.Clone(k.Grants)
	for i, grant := range list {
		if slices.Contains(k.WideGrants, grant) {
			list[i] += " (also NS, SOA and DS)"
		}
	}
	return strings.Join(list, "; ")
}

// findTSIGKey connects to the API and looks up a TSIG key by name.
func findTSIGKey(cmd *cobra.Command, g *cmdutil.GlobalFlags, name string) (*cmdutil.Connection, api.TSIGKey, error) {
	conn, err := g.Connect()
	if err != nil {
		return nil, api.TSIGKey{}, err
	}

	list, _, err := cmdutil.Decode[api.TSIGKeyList](cmdutil.ReadResponse(conn.ListTSIGKeys(cmd.Context())))
	if err != nil {
		return nil, api.TSIGKey{}, err
	}

	for _, k := range list.Items {
		if strings.EqualFold(k.Name, strings.TrimSuffix(name, ".")) {
			return conn, k, nil
		}
	}
	return nil, api.TSIGKey{}, fmt.Errorf("TSIG key %s does not exist; see meridian tsig list", name)
}

func tsigSetCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var to api.TSIGKeyWrite
	var none bool
	c := &cobra.Command{
		Use:               "set NAME",
		Short:             "Change a key's grants or rate limit",
		Long:              "Change what a key may update. --grant replaces all of its grants.\n\n" + grantHelp,
		Example:           "  meridian tsig set certbot --grant acme:example.com --grant acme:example.net\n  meridian tsig set dhcp --updates-per-minute 600",
		Args:              cmdutil.ExactlyOneArg("NAME", "from meridian tsig list"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, tsigNames),
	}

	dryRun := cmdutil.AddDryRunFlag(c)
	cmdutil.AddReasonFlag(c, g)
	addTSIGPermissionFlags(c, &to)
	c.Flags().BoolVar(&none, "no-grants", false, "remove all grants")
	c.MarkFlagsMutuallyExclusive("grant", "no-grants")

	c.RunE = func(cmd *cobra.Command, args []string) error {
		var edit api.TSIGKeyEdit
		if none || len(to.Grants) > 0 {
			edit.Grants = new(append([]string{}, to.Grants...))
		}
		if cmd.Flags().Changed("updates-per-minute") {
			edit.UpdatesPerMinute = &to.UpdatesPerMinute
		}
		if cmd.Flags().Changed("skip-review") {
			edit.SkipReview = &to.SkipReview
		}
		if edit == (api.TSIGKeyEdit{}) {
			return errors.New("nothing to change; pass --grant, --no-grants, --updates-per-minute or --skip-review")
		}

		conn, old, err := findTSIGKey(cmd, g, args[0])
		if err != nil {
			return err
		}

		call := func() (*http.Response, error) { return conn.EditTSIGKey(cmd.Context(), old.Name, nil, edit) }
		if done, err := dryRun.Preview(cmd, g, conn, call); done || err != nil {
			return err
		}
		return cmdutil.SendWrite(cmd, g, call, "Changed TSIG key "+old.Name+".", func(out io.Writer) { cmdutil.PrintUndo(out, tsigUndoCommand(old, edit)...) })
	}
	return c
}

// tsigUndoCommand returns the command line that undoes an edit of a TSIG key.
func tsigUndoCommand(old api.TSIGKey, edit api.TSIGKeyEdit) []string {
	words := []string{"tsig", "set", old.Name}
	if edit.Grants != nil {
		for _, grant := range old.Grants {
			words = append(words, "--grant", grant)
		}
		for _, grant := range old.WideGrants {
			if !slices.Contains(*edit.Grants, grant) { // it would return as a new grant
				words = append(words, "--grant", grant+" NS,SOA,DS")
			}
		}
		if len(old.Grants) == 0 {
			words = append(words, "--no-grants")
		}
	}

	if edit.UpdatesPerMinute != nil {
		words = append(words, "--updates-per-minute", strconv.Itoa(old.UpdatesPerMinute))
	}
	if edit.SkipReview != nil {
		words = append(words, "--skip-review="+strconv.FormatBool(old.SkipReview))
	}
	return words
}

// tsigRetireCommand returns meridian tsig retire, which stops accepting a rolled key's old secret.
func tsigRetireCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return tsigRemovalCommand(g, &cobra.Command{
		Use:     "retire NAME",
		Short:   "End a roll: stop accepting a key's old secret",
		Example: "  meridian tsig retire certbot",
	}, "the old secret of TSIG key ", func(ctx context.Context, conn *cmdutil.Connection, key api.TSIGKey) (*http.Response, error) {
		if !key.Rolling {
			return nil, fmt.Errorf("TSIG key %[1]s has no old secret to retire, only its current one; to replace that secret, first run: meridian tsig roll %[1]s", key.Name)
		}
		return conn.RetireTSIGSecret(ctx, key.Name, nil)
	})
}

func tsigDeleteCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return tsigRemovalCommand(g, &cobra.Command{
		Use:     "delete NAME",
		Short:   "Delete a TSIG key",
		Long:    "Delete a TSIG key, after confirmation. You cannot delete one that a zone transfer uses.",
		Example: "  meridian tsig delete certbot",
	}, "TSIG key ", func(ctx context.Context, conn *cmdutil.Connection, key api.TSIGKey) (*http.Response, error) {
		return conn.DeleteTSIGKey(ctx, key.Name, nil)
	})
}

// tsigRemovalCommand makes c a command that confirms and then destroys a key or its old secret with remove.
func tsigRemovalCommand(g *cmdutil.GlobalFlags, c *cobra.Command, what string, remove func(context.Context, *cmdutil.Connection, api.TSIGKey) (*http.Response, error)) *cobra.Command {
	var yes bool
	dryRun := cmdutil.AddDryRunFlag(c)
	cmdutil.AddYesFlag(c, &yes)
	cmdutil.AddReasonFlag(c, g)
	c.Args = cmdutil.ExactlyOneArg("NAME", "from meridian tsig list")
	c.ValidArgsFunction = cmdutil.CompleteArgs(g, tsigNames)

	c.RunE = func(cmd *cobra.Command, args []string) error {
		conn, key, err := findTSIGKey(cmd, g, args[0])
		if err != nil {
			return err
		}

		impact := what + key.Name + " stops working on every node"
		call := func() (*http.Response, error) { return remove(cmd.Context(), conn, key) }
		if done, err := dryRun.Preview(cmd, g, conn, call, impact); done || err != nil {
			return err
		}
		if err := cmdutil.Confirm(cmd, yes, "This is permanent: "+impact+"."); err != nil {
			return err
		}
		return cmdutil.SendWrite(cmd, g, call, "Deleted "+what+key.Name+".", func(out io.Writer) { cmdutil.PrintNoUndo(out, "the secret cannot be recovered") })
	}
	return c
}
