package accesscmd

import (
	"fmt"
	"io"
	"net/http"
	"slices"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/web/api"
)

func secretCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "secret",
		Short: "Manage credentials and who may use them",
		Args:  cobra.NoArgs,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	c.AddCommand(secretSetCommand(g), secretDeleteCommand(g), secretBindCommand(g), secretUnbindCommand(g), secretAccessCommand(g))
	return c
}

func secretSetCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var file string
	var binding *api.SecretBinding
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:   "set NAME",
		Short: "Create or replace a secret",
		Long: `Store a credential that monitors can refer to by name. It is encrypted with the cluster's
key and cannot be read back.

The value comes from standard input or --file, with trailing newlines removed. On a
terminal, your input is hidden.

For a monitor's ca, store the CA certificates as PEM. For clientCertificate, store the
certificate, any intermediates and the unencrypted key. For pin, store each server's own
certificate or public key.

With --use or --to, also bind the secret as meridian secret bind does. Otherwise it keeps
its binding.`,
		Example: `  meridian secret set db-password < password.txt
  cat client.crt client.key | meridian secret set db-client
  meridian secret set db-password`,
		Args:              cmdutil.ExactlyOneArg("NAME", "such as db-password"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, cmdutil.NamesAt("secrets")),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := apierr.CheckLabel(args[0]); err != nil {
				return err
			}

			conn, err := g.Connect()
			if err != nil {
				return err
			}

			value, err := cmdutil.ReadSecretValue(cmd, file)
			if err != nil {
				return err
			}

			list, _, err := cmdutil.Decode[api.SecretList](cmdutil.ReadResponse(conn.ListSecrets(cmd.Context())))
			if err != nil {
				return err
			}

			existed := slices.ContainsFunc(list.Items, func(s api.SecretName) bool { return s.Name == args[0] })
			out := cmd.OutOrStdout()
			if dryRun.Enabled { // the real request would reveal the value
				return previewSecretWrite(cmd, g, conn, args[0], bindingOrNil(binding), existed)
			}

			result, r, err := cmdutil.Decode[api.WriteResult](cmdutil.ReadResponse(conn.PutSecret(cmd.Context(), args[0], nil, api.SecretWrite{Value: value, Binding: bindingOrNil(binding)})))
			if err != nil {
				return cmdutil.WithoutPositions(err)
			}
			if done, err := g.PrintStructured(out, r.Body); done || err != nil {
				return err
			}

			fmt.Fprintf(out, "Saved secret %s.\n", args[0])
			g.PrintWriteStatus(out, result.Nodes, result.Unpublished, result.Warnings)
			if existed {
				cmdutil.PrintNoUndo(out, "the old value cannot be recovered; set it again from your own copy")
			} else {
				cmdutil.PrintUndo(out, "secret", "delete", args[0])
			}
			return nil
		},
	}

	binding, dryRun = addBindingFlags(c), cmdutil.AddDryRunFlag(c)
	cmdutil.AddReasonFlag(c, g)
	c.Flags().StringVarP(&file, "file", "f", "-", "read the value from this file (- for standard input)")
	return c
}

// previewSecretWrite implements secret set --dry-run. It prints the request with a placeholder for the value.
func previewSecretWrite(cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection, name string, binding *api.SecretBinding, existed bool) error {
	cfg, err := conn.Config(cmd.Context())
	if err != nil {
		return err
	}

	what := "creates a new secret"
	if existed {
		what = "replaces the existing secret"
	}

	_, err = (&cmdutil.DryRunner{Enabled: true}).Preview(cmd, g, conn, func() (*http.Response, error) {
		return conn.PutSecret(cmd.Context(), name, nil, api.SecretWrite{Value: cmdutil.SecretPlaceholder, Binding: binding})
	}, what+"; "+secretUsersText(&cfg, name))
	return err
}

// secretUsersText describes the monitors that use a secret.
func secretUsersText(cfg *policy.Config, name string) string {
	var monitors []string
	for i := range cfg.Monitors {
		for _, ref := range cfg.Monitors[i].Secrets() {
			if ref.Secret == name && !slices.Contains(monitors, cfg.Monitors[i].Name) {
				monitors = append(monitors, cfg.Monitors[i].Name)
			}
		}
	}

	if len(monitors) == 0 {
		return "no monitor uses it"
	}
	return cmdutil.CountText(len(monitors), "monitor") + " (" + cmdutil.ShortList(monitors) + ") would use it"
}

func secretDeleteCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var yes bool
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:   "delete NAME",
		Short: "Delete a secret",
		Long: `Delete a secret, after confirmation. You cannot delete one that is in use. Changing a key in
the web UI stores a new secret, so delete the old one here.`,
		Example:           "  meridian secret delete db-password",
		Args:              cmdutil.ExactlyOneArg("NAME", "a secret's name from meridian get secrets"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, cmdutil.NamesAt("secrets")),
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			cfg, err := conn.Config(cmd.Context())
			if err != nil {
				return err
			}

			impact := "secret " + args[0] + "; " + secretUsersText(&cfg, args[0])
			call := func() (*http.Response, error) { return conn.DeleteSecret(cmd.Context(), args[0], nil) }
			if done, err := dryRun.Preview(cmd, g, conn, call, impact); done || err != nil {
				return err
			}
			if err := cmdutil.Confirm(cmd, yes, "This deletes "+impact+"."); err != nil {
				return err
			}

			return cmdutil.SendWrite(cmd, g, call, "Deleted secret "+args[0]+".", func(out io.Writer) {
				cmdutil.PrintNoUndo(out, "the old value cannot be recovered; set it again from your own copy")
			})
		},
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddYesFlag(c, &yes)
	cmdutil.AddReasonFlag(c, g)
	return c
}
