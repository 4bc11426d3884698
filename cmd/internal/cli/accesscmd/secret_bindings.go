package accesscmd

import (
	"context"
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

// addBindingFlags adds --use and --to, and returns the binding that they fill.
func addBindingFlags(c *cobra.Command) *api.SecretBinding {
	b := new(api.SecretBinding)
	c.Flags().StringSliceVar(&b.Uses, "use", nil, "allow only these uses: probe, switchover, notification, drill, certificate, ca or oidc")
	c.Flags().StringArrayVar(&b.Destinations, "to", nil, "allow only this network, host or URL (repeatable)")
	return b
}

// bindingOrNil returns b, or nil if b has no limits.
func bindingOrNil(b *api.SecretBinding) *api.SecretBinding {
	if len(b.Uses)+len(b.Destinations) == 0 {
		return nil
	}
	return b
}

// secretBindCommand returns meridian secret bind, which limits a secret to some uses and destinations.
func secretBindCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var binding *api.SecretBinding
	var current bool
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:   "bind NAME",
		Short: "Limit a secret to some uses and destinations",
		Long: `Replace a secret's binding. Any change that would use the secret in another way is then
rejected, whoever makes it. Only admins can change a binding, and it must include all
current uses.

The uses are probe (a monitor's password or headers), switchover, notification, drill,
certificate (a client certificate), ca (a ca or pin) and oidc.

A destination is a network, an address, a host name or *.DOMAIN, each with an optional
port, or the exact URL of a hook. If Meridian serves a host's name, also list the addresses
that the name may have.`,
		Example: `  meridian secret bind db-password --use probe --to 10.0.1.0/24:5432
  meridian secret bind hook-key --to https://alerts.example.com/meridian
  meridian secret bind db-password --current`,
		Args:              cmdutil.ExactlyOneArg("NAME", "a secret's name from meridian get secrets"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, cmdutil.NamesAt("secrets")),
		RunE: func(cmd *cobra.Command, args []string) error {
			if !current && bindingOrNil(binding) == nil {
				return errors.New("say how the secret may be used: give --use for its purposes, --to for the hosts it may be sent to, or --current to allow only what it does now; to remove all limits, run meridian secret unbind")
			}

			conn, err := g.Connect()
			if err != nil {
				return err
			}

			old, err := fetchSecretAccess(cmd.Context(), conn, args[0])
			if err != nil {
				return err
			}

			if current {
				if err := addCurrentUses(binding, old); err != nil {
					return err
				}
			}

			call := func() (*http.Response, error) { return conn.BindSecret(cmd.Context(), args[0], nil, *binding) }
			if done, err := dryRun.Preview(cmd, g, conn, call, "secret "+args[0]); done || err != nil {
				return err
			}
			return cmdutil.WithoutLineNumbers(cmdutil.SendWrite(cmd, g, call, fmt.Sprintf("Bound secret %s: %s.", args[0], bindingText(binding)), bindingUndoPrinter(old)))
		},
	}

	binding, dryRun = addBindingFlags(c), cmdutil.AddDryRunFlag(c)
	c.Flags().BoolVar(&current, "current", false, "allow the uses and destinations that the secret has now")
	cmdutil.AddReasonFlag(c, g)
	return c
}

// addCurrentUses extends b with the secret's current uses and destinations. It fails if the result would not limit the
// secret.
func addCurrentUses(b *api.SecretBinding, secret api.SecretAccess) error {
	if len(secret.Uses) == 0 {
		return fmt.Errorf("--current limits a secret to its present uses, but nothing uses secret %s yet; list the allowed uses and hosts with --use and --to instead", secret.Name)
	}

	for _, u := range secret.Uses {
		if !slices.Contains(b.Uses, u.Use) {
			b.Uses = append(b.Uses, u.Use)
		}
		if u.Destination != "" && !slices.Contains(b.Destinations, u.Destination) {
			b.Destinations = append(b.Destinations, u.Destination)
		}
	}

	if len(b.Destinations) == 0 && slices.ContainsFunc(b.Uses, func(use string) bool { return use != "ca" && use != "oidc" }) {
		return fmt.Errorf("--current limits a secret to the hosts it is sent to now, but secret %s has no destination yet; add --to with the hosts or networks to allow", secret.Name)
	}
	return nil
}

func secretUnbindCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:               "unbind NAME",
		Short:             "Remove a secret's binding",
		Long:              "Remove a secret's binding. Editors without scopes, or with a scope for the secret, can then\nsend it anywhere.",
		Example:           "  meridian secret unbind db-password",
		Args:              cmdutil.ExactlyOneArg("NAME", "a secret's name from meridian get secrets"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, cmdutil.NamesAt("secrets")),
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			old, err := fetchSecretAccess(cmd.Context(), conn, args[0])
			if err != nil {
				return err
			}

			call := func() (*http.Response, error) { return conn.UnbindSecret(cmd.Context(), args[0], nil) }
			if done, err := dryRun.Preview(cmd, g, conn, call, "secret "+args[0]); done || err != nil {
				return err
			}
			return cmdutil.SendWrite(cmd, g, call, "Secret "+args[0]+" has no binding now.", bindingUndoPrinter(old))
		},
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddReasonFlag(c, g)
	return c
}

// bindingUndoPrinter returns a function that prints the command which restores a secret's old binding.
func bindingUndoPrinter(old api.SecretAccess) func(io.Writer) {
	return func(out io.Writer) {
		if old.Binding == nil {
			cmdutil.PrintUndo(out, "secret", "unbind", old.Name)
			return
		}

		words := []string{"secret", "bind", old.Name}
		for _, use := range old.Binding.Uses {
			words = append(words, "--use", use)
		}
		for _, to := range old.Binding.Destinations {
			words = append(words, "--to", to)
		}
		cmdutil.PrintUndo(out, words...)
	}
}

// fetchSecretAccess returns the binding, uses and holders of the named secret.
func fetchSecretAccess(ctx context.Context, conn *cmdutil.Connection, name string) (api.SecretAccess, error) {
	list, _, err := cmdutil.Decode[api.SecretAccessList](cmdutil.ReadResponse(conn.ListSecretAccess(ctx)))
	if err != nil {
		return api.SecretAccess{}, err
	}
	i := slices.IndexFunc(list.Items, func(s api.SecretAccess) bool { return s.Name == name })
	if i < 0 {
		return api.SecretAccess{}, fmt.Errorf("there is no secret %q; see meridian get secrets", name)
	}
	return list.Items[i], nil
}

// secretAccessCommand returns meridian secret access, which lists each secret with the identities that could redirect
// it.
func secretAccessCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:   "access",
		Short: "List each secret with who could redirect it",
		Long: `List each secret with its binding, where it is sent, and the tokens, users, OIDC roles and
TSIG keys that could send it elsewhere. Treat those as able to read it, unless the binding
confines them to destinations that they do not control.`,
		Example: "  meridian secret access\n  meridian secret access -o json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cmdutil.CallAndPrint(cmd, g, func(ctx context.Context, c *cmdutil.Connection) (*http.Response, error) {
				return c.ListSecretAccess(ctx)
			}, printSecretAccess)
		},
	}
}

func printSecretAccess(w io.Writer, list api.SecretAccessList) {
	if len(list.Items) == 0 {
		fmt.Fprintln(w, "No secrets. Add one: meridian secret set NAME")
	}

	for i, s := range list.Items {
		if i > 0 {
			fmt.Fprintln(w)
		}

		fmt.Fprintf(w, "secret %s\n  Binding: %s\n  Used by:\n", s.Name, bindingText(s.Binding))
		if len(s.Uses) == 0 {
			fmt.Fprintln(w, "    nothing")
		}

		for _, u := range s.Uses {
			text := u.Use
			if u.Destination != "" {
				text += " to " + u.Destination
			}
			if u.Via != "" {
				text += " via " + u.Via
			}
			fmt.Fprintf(w, "    %s: %s\n", u.Object, text)
		}

		fmt.Fprintln(w, "  Could redirect it:")
		for _, h := range s.Holders {
			fmt.Fprintf(w, "    %s %s: %s\n", h.Kind, h.Name, holderText(h))
		}
	}

	if !list.Enforced {
		cmdutil.PrintWarnings(w, []string{"scopes and bindings do not protect secrets until the cluster is at feature level 12; see meridian cluster upgrade"})
	}
}

// holderText describes why a token, user, role or key could redirect a secret.
func holderText(h api.SecretHolder) string {
	text := h.Why
	switch h.Why {
	case "scope":
		text = "has a scope for it"
	case "update-grant":
		text = "can update a destination's name"
	}

	if h.Confined {
		text += ", within the binding"
	}
	return text
}

// bindingText formats a secret's binding as "USES to DESTINATIONS", or "none" for nil.
func bindingText(b *api.SecretBinding) string {
	if b == nil {
		return "none"
	}

	uses, destinations := "any use", "any destination"
	if len(b.Uses) > 0 {
		uses = strings.Join(b.Uses, ", ")
	}
	if len(b.Destinations) > 0 {
		destinations = strings.Join(b.Destinations, ", ")
	}
	return uses + " to " + destinations
}
