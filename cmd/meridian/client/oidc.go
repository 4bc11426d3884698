package client

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/document"
)

func oidcCommand(g *globals) *cobra.Command {
	c := &cobra.Command{
		Use:   "oidc",
		Short: "Manage single sign-on with OpenID Connect",
		Long: `Let people log in through an OpenID Connect provider, and map its groups and email
addresses to roles. Only admins can change these settings. They are separate from the
configuration document.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	c.AddCommand(oidcShow(g), oidcSet(g), oidcDelete(g))
	return c
}

func oidcShow(g *globals) *cobra.Command {
	return &cobra.Command{
		Use:     "show",
		Short:   "Print the OIDC settings in the format that set accepts",
		Example: "  meridian oidc show > oidc.yaml",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return present(cmd, g, func(ctx context.Context, conn *client) (*http.Response, error) {
				return conn.GetOIDC(ctx)
			}, func(out io.Writer, v json.RawMessage) { fmt.Fprint(out, yamlOf(v)) })
		},
	}
}

// formatYAML encodes v as YAML. On failure, it returns the error as a YAML comment.
func yamlOf(v any) string {
	text, err := document.EncodeValue(v, document.YAML)
	if err != nil {
		return fmt.Sprintf("# %v\n", err)
	}
	return string(text)
}

// oidcLogoutImpact describes the effect of changing the OIDC settings on current sessions.
const oidcGoes = "all OIDC users are logged out"

func oidcSet(g *globals) *cobra.Command {
	var file string
	var rehearse *dry
	c := &cobra.Command{
		Use:   "set -f FILE",
		Short: "Configure OIDC login",
		Long: `Configure OIDC login from a YAML or JSON file. Run meridian explain oidc to list the
fields. All OIDC users are logged out, because their roles may have changed.`,
		Example: "  meridian oidc set -f oidc.yaml",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			text, err := readText(cmd, file)
			if err != nil {
				return err
			}
			var to policy.OIDC
			if err = document.DecodeInto(text, file, &to); err == nil {
				err = document.Locate(text, file, to.Check()) // check before marshalling drops an empty list
			}
			if err != nil {
				return err
			}
			body, err := json.Marshal(to)
			if err != nil {
				return err
			}
			conn, err := g.connect()
			if err != nil {
				return err
			}
			call := func() (*http.Response, error) {
				return conn.PutOIDCWithBody(cmd.Context(), nil, "application/json", bytes.NewReader(body))
			}
			if done, err := rehearse.show(cmd, g, conn, call, oidcGoes); done {
				return err
			}
			back, err := undoOIDC(cmd.Context(), conn)
			if err != nil {
				return err
			}
			return changed(cmd, g, call, "OIDC login now uses "+to.Issuer+". Existing OIDC sessions have ended.", back)
		},
	}
	c.Flags().StringVarP(&file, "file", "f", "", "settings in YAML or JSON (- for standard input)")
	rehearse = dryFlag(c)
	reasonFlag(c, g)
	return c
}

func oidcDelete(g *globals) *cobra.Command {
	var rehearse *dry
	var yes bool
	c := &cobra.Command{
		Use:     "delete",
		Short:   "Turn off OIDC login",
		Example: "  meridian oidc show > oidc.yaml && meridian oidc delete",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			conn, err := g.connect()
			if err != nil {
				return err
			}
			call := func() (*http.Response, error) { return conn.DeleteOIDC(cmd.Context(), nil) }
			goes := oidcGoes + " and cannot log in again"
			if done, err := rehearse.show(cmd, g, conn, call, goes); done {
				return err
			}
			back, err := undoOIDC(cmd.Context(), conn)
			if err != nil {
				return err
			}
			if err := Confirm(cmd, yes, "This takes effect immediately: "+goes+"."); err != nil {
				return err
			}
			return changed(cmd, g, call, "Turned off OIDC login.", back)
		},
	}
	rehearse = dryFlag(c)
	yesFlag(c, &yes)
	reasonFlag(c, g)
	return c
}

// prepareOIDCUndo reads the current OIDC settings and returns a function that prints how to restore them.
func undoOIDC(ctx context.Context, conn *client) (func(io.Writer), error) {
	r, err := read(conn.GetOIDC(ctx))
	if isKind(err, "not-found") {
		return func(out io.Writer) { undo(out, "oidc", "delete") }, nil
	}
	if err != nil {
		return nil, err
	}
	return func(out io.Writer) {
		noUndo(out, "save the previous settings below to a file and run meridian oidc set -f FILE\n"+yamlOf(json.RawMessage(r.body)))
	}, nil
}
