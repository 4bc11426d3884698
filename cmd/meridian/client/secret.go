package client

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

func secretCommand(g *globals) *cobra.Command {
	c := &cobra.Command{
		Use:   "secret",
		Short: "Manage credentials and who may use them",
		Args:  cobra.NoArgs,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	c.AddCommand(secretSet(g), secretDelete(g), secretBind(g), secretUnbind(g), secretAccess(g))
	return c
}

func secretSet(g *globals) *cobra.Command {
	var file string
	var binding *api.SecretBinding
	var rehearse *dry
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
		Args: exactly("NAME", "such as db-password"), ValidArgsFunction: complete(g, kindNames("secrets")),
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := policy.CheckLabel(args[0]); err != nil {
				return err
			}
			conn, err := g.connect()
			if err != nil {
				return err
			}
			value, err := credential(cmd, file)
			if err != nil {
				return err
			}
			list, _, err := decode[api.SecretList](read(conn.ListSecrets(cmd.Context())))
			if err != nil {
				return err
			}
			existed := slices.ContainsFunc(list.Items, func(s api.SecretName) bool { return s.Name == args[0] })
			out := cmd.OutOrStdout()
			if rehearse.on { // the real request would reveal the value
				return rehearseSecret(cmd, g, conn, args[0], orNoBinding(binding), existed)
			}
			result, r, err := decode[api.WriteResult](read(conn.PutSecret(cmd.Context(), args[0], nil, api.SecretWrite{Value: value, Binding: orNoBinding(binding)})))
			if err != nil {
				return plain(err)
			}
			if done, err := g.structured(out, r.body); done || err != nil {
				return err
			}
			fmt.Fprintf(out, "Saved secret %s.\n", args[0])
			printAfter(out, result.Nodes, result.Unpublished, result.Warnings)
			if existed {
				noUndo(out, "the old value cannot be recovered; set it again from your own copy")
			} else {
				undo(out, "secret", "delete", args[0])
			}
			return nil
		},
	}
	binding, rehearse = bindingFlags(c), dryFlag(c)
	reasonFlag(c, g)
	c.Flags().StringVarP(&file, "file", "f", "-", "read the value from this file (- for standard input)")
	return c
}

// readSecretValue reads a secret from a file or standard input, without trailing newlines. On a terminal, the input is
// hidden.
func credential(cmd *cobra.Command, file string) (string, error) {
	if f, ok := cmd.InOrStdin().(*os.File); ok && file == "-" && onTerminal(f) {
		fmt.Fprint(cmd.ErrOrStderr(), "Value (not shown): ")
		value, err := term.ReadPassword(int(f.Fd()))
		fmt.Fprintln(cmd.ErrOrStderr())
		return string(value), err
	}
	text, err := readText(cmd, file)
	value := strings.TrimRight(string(text), "\r\n")
	if err == nil && !utf8.ValidString(value) {
		return "", errors.New("the value must be UTF-8 text; convert certificates and keys to PEM with openssl x509 or openssl pkcs12 -nodes")
	}
	if err == nil && value == "" {
		return "", errNoValue
	}
	return value, err
}

// previewSecretWrite implements secret set --dry-run. It prints the request with a placeholder for the value.
func rehearseSecret(cmd *cobra.Command, g *globals, conn *client, name string, binding *api.SecretBinding, existed bool) error {
	cfg, err := conn.config(cmd.Context())
	if err != nil {
		return err
	}
	what := "creates a new secret"
	if existed {
		what = "replaces the existing secret"
	}
	_, err = (&dry{on: true}).show(cmd, g, conn, func() (*http.Response, error) {
		return conn.PutSecret(cmd.Context(), name, nil, api.SecretWrite{Value: notShown, Binding: binding})
	}, what+"; "+secretUses(&cfg, name))
	return err
}

// secretUsersText describes the monitors that use a secret.
func secretUses(cfg *policy.Config, name string) string {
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
	return count(len(monitors), "monitor") + " (" + some(monitors) + ") would use it"
}

func secretDelete(g *globals) *cobra.Command {
	var yes bool
	var rehearse *dry
	c := &cobra.Command{
		Use:     "delete NAME",
		Short:   "Delete a secret",
		Long:    "Delete a secret, after confirmation. You cannot delete one that is in use.",
		Example: "  meridian secret delete db-password",
		Args:    exactly("NAME", "from meridian get secrets"), ValidArgsFunction: complete(g, kindNames("secrets")),
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.connect()
			if err != nil {
				return err
			}
			cfg, err := conn.config(cmd.Context())
			if err != nil {
				return err
			}
			goes := "secret " + args[0] + "; " + secretUses(&cfg, args[0])
			call := func() (*http.Response, error) { return conn.DeleteSecret(cmd.Context(), args[0], nil) }
			if done, err := rehearse.show(cmd, g, conn, call, goes); done || err != nil {
				return err
			}
			if err := Confirm(cmd, yes, "This deletes "+goes+"."); err != nil {
				return err
			}
			return changed(cmd, g, call, "Deleted secret "+args[0]+".", func(out io.Writer) {
				noUndo(out, "the old value cannot be recovered; set it again from your own copy")
			})
		},
	}
	rehearse = dryFlag(c)
	yesFlag(c, &yes)
	reasonFlag(c, g)
	return c
}

var errNoValue = errors.New("the value is empty; give it on standard input, or with --file")
