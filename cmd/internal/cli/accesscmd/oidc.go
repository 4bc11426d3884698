package accesscmd

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/document"
)

func oidcCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "oidc",
		Short: "Manage single sign-on with OpenID Connect",
		Long: `Let people log in through an OpenID Connect provider, and map its groups and email
addresses to roles. Only admins can change these settings. They are separate from the
configuration document.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	c.AddCommand(oidcShowCommand(g), oidcSetCommand(g), oidcDeleteCommand(g), oidcEndAccessCommand(g))
	return c
}

func oidcShowCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:     "show",
		Short:   "Print the OIDC settings in the format that set accepts",
		Example: "  meridian oidc show > oidc.yaml",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cmdutil.CallAndPrint(cmd, g, func(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
				return conn.GetOIDC(ctx)
			}, func(out io.Writer, v json.RawMessage) { fmt.Fprint(out, formatYAML(v)) })
		},
	}
}

// formatYAML encodes v as YAML. On failure, it returns the error as a YAML comment.
func formatYAML(v any) string {
	text, err := document.EncodeValue(v, document.YAML)
	if err != nil {
		return fmt.Sprintf("# %v\n", err)
	}
	return string(text)
}

// oidcLogoutImpact describes the effect of changing the OIDC settings on current sessions.
const oidcLogoutImpact = "all OIDC users are logged out"

func oidcSetCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var file string
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:   "set -f FILE",
		Short: "Configure OIDC login",
		Long: `Configure OIDC login from a YAML or JSON file. Run meridian explain oidc to list the
fields. All OIDC users are logged out, because their roles may have changed.`,
		Example: "  meridian oidc set -f oidc.yaml",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			text, err := cmdutil.ReadText(cmd, file)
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

			conn, err := g.Connect()
			if err != nil {
				return err
			}

			call := func() (*http.Response, error) {
				return conn.PutOIDCWithBody(cmd.Context(), nil, "application/json", bytes.NewReader(body))
			}
			if done, err := dryRun.Preview(cmd, g, conn, call, oidcLogoutImpact); done {
				return err
			}

			printUndoHint, err := prepareOIDCUndo(cmd.Context(), conn)
			if err != nil {
				return err
			}
			return cmdutil.SendWrite(cmd, g, call, "OIDC login now uses "+to.Issuer+". Existing OIDC sessions have ended.", printUndoHint)
		},
	}

	c.Flags().StringVarP(&file, "file", "f", "", "settings in YAML or JSON (- for standard input)")
	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddReasonFlag(c, g)
	return c
}

func oidcDeleteCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var dryRun *cmdutil.DryRunner
	var yes bool
	c := &cobra.Command{
		Use:     "delete",
		Short:   "Turn off OIDC login",
		Example: "  meridian oidc show > oidc.yaml && meridian oidc delete",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			call := func() (*http.Response, error) { return conn.DeleteOIDC(cmd.Context(), nil) }
			impact := oidcLogoutImpact + " and cannot log in again"
			if done, err := dryRun.Preview(cmd, g, conn, call, impact); done {
				return err
			}

			printUndoHint, err := prepareOIDCUndo(cmd.Context(), conn)
			if err != nil {
				return err
			}
			if err := cmdutil.Confirm(cmd, yes, "This takes effect immediately: "+impact+"."); err != nil {
				return err
			}
			return cmdutil.SendWrite(cmd, g, call, "Turned off OIDC login.", printUndoHint)
		},
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddYesFlag(c, &yes)
	cmdutil.AddReasonFlag(c, g)
	return c
}

// prepareOIDCUndo reads the current OIDC settings and returns a function that prints how to restore them.
func prepareOIDCUndo(ctx context.Context, conn *cmdutil.Connection) (func(io.Writer), error) {
	r, err := cmdutil.ReadResponse(conn.GetOIDC(ctx))
	if cmdutil.IsErrorKind(err, "not-found") {
		return func(out io.Writer) { cmdutil.PrintUndo(out, "oidc", "delete") }, nil
	}
	if err != nil {
		return nil, err
	}

	return func(out io.Writer) {
		cmdutil.PrintNoUndo(out, "save the previous settings below to a file and run meridian oidc set -f FILE\n"+formatYAML(json.RawMessage(r.Body)))
	}, nil
}
