package accesscmd

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/url"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/web/api"
)

// approvalPoll is the time between two questions whether a code has been approved.
const approvalPoll = time.Second

func loginCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:   "login",
		Short: "Log in as yourself, by typing a code into the web UI",
		Long: `Show a code, and wait until you have typed it into the web UI, in a browser on any machine.
Commands then act as you, with your role and scopes. The session ends 12 hours after you
logged in to the web UI, or after an idle hour.

The session is saved beside the contexts, and is sent only to the addresses that you logged
in to, or those of their context. It takes precedence over a context's token, but not over
--token or MERIDIAN_TOKEN. sudo meridian never uses it.`,
		Example: "  meridian login --addr https://gtm.example.com\n  meridian login --context prod",
		Args:    cobra.NoArgs,
		RunE:    func(cmd *cobra.Command, _ []string) error { return logIn(cmd, g) },
	}
}

func logIn(cmd *cobra.Command, g *cmdutil.GlobalFlags) error {
	ctx, out, prompt := cmd.Context(), cmd.OutOrStdout(), cmd.ErrOrStderr()
	login, err := g.Login()
	if err != nil {
		return err
	}

	conn, err := login.Connect()
	if err != nil {
		return err
	}

	begun, _, err := cmdutil.Decode[api.CLILogin](cmdutil.ReadResponse(conn.BeginCLILogin(ctx)))
	if cmdutil.IsErrorKind(err, "unauthenticated") { // as for any route that a node does not know
		return errors.New("the node runs an older version that lacks meridian login; upgrade the cluster, or use a token")
	}
	if err != nil {
		return err
	}

	life := time.Duration(begun.ExpiresInSeconds) * time.Second
	fmt.Fprintf(prompt, "In a browser on any machine, open %s\nand type this code within %.0f minutes:\n\n    %s\n\n",
		codePage(begun, conn.LastAddress()), life.Minutes(), begun.Code)

	session, r, err := cmdutil.Decode[api.Session](awaitApproval(ctx, conn, begun.Secret, life, prompt))
	if err != nil {
		return err
	}
	if err := login.Save(begun.Secret); err != nil {
		return fmt.Errorf("cannot save the session: %w; set MERIDIAN_CONFIG to a file in a directory of yours, and log in again", err)
	}

	if err := login.EndEarlier(ctx); err != nil {
		fmt.Fprintln(prompt, "warning: ending your previous session:", err)
	}
	if advice := login.Advice(); advice != "" {
		defer fmt.Fprintln(prompt, advice)
	}
	if done, err := g.PrintStructured(out, r.Body); done || err != nil {
		return err
	}

	rights := strings.Join(append([]string{string(session.Role)}, session.Scopes...), ", ")
	fmt.Fprintf(out, "Logged in as %s (%s) until %s, or until you are idle for an hour.\n", session.Actor, rights, cmdutil.FormatTimeOrDash(session.ExpiresAt))
	return nil
}

// codePage says where to type the code. node is the address that issued it.
func codePage(begun api.CLILogin, node *url.URL) string {
	switch {
	case begun.Url != "":
		return begun.Url
	case node.Scheme == "unix":
		return "the page /cli of the web UI"
	}
	return node.JoinPath("cli").Redacted() + " (or /cli on any node)"
}

// awaitApproval returns the response with the session that secret becomes. It keeps asking after errors, because any node
// can answer once the code is approved. It shows each error once.
func awaitApproval(ctx context.Context, conn *cmdutil.Connection, secret string, life time.Duration, warnings io.Writer) (*cmdutil.Response, error) {
	shown := map[string]bool{}
	deadline := time.Now().Add(life + 5*approvalPoll) // an approval at the last moment takes time to commit
	for {
		select {
		case <-time.After(approvalPoll):
		case <-ctx.Done():
			return nil, errors.New("cancelled; no session was saved")
		}

		r, err := cmdutil.ReadResponse(conn.CollectCLILogin(ctx, api.CLISecret{Secret: secret}))
		switch {
		case err == nil && len(r.Body) > 0:
			return r, nil
		case time.Now().After(deadline):
			return nil, errors.Join(errors.New("the code has expired; run meridian login again"), err)
		case err != nil && ctx.Err() == nil && !shown[err.Error()]:
			shown[err.Error()] = true
			fmt.Fprintln(warnings, "warning: cannot ask whether the code is approved; still trying:", err)
		}
	}
}

func logoutCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:   "logout",
		Short: "End the session from meridian login",
		Long: `End the session on every node, and delete it from this machine. Your browser stays logged
in. If the cluster cannot end it, the command fails, but still deletes it here.`,
		Example: "  meridian logout",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			login, err := g.Login()
			if err != nil {
				return err
			}
			if err := login.EndEarlier(cmd.Context()); err != nil {
				return err
			}

			out := cmd.OutOrStdout()
			if done, err := g.PrintStructuredValue(out, map[string]bool{"ended": login.HasSession()}); done || err != nil {
				return err
			}

			if login.HasSession() {
				fmt.Fprintf(out, "Logged out of %s.\n", login.Addr())
			} else {
				fmt.Fprintf(out, "You are not logged in to %s.\n", login.Addr())
			}
			if hint := cmdutil.SessionsHint(); hint != "" {
				fmt.Fprintln(out, hint)
			}
			return nil
		},
	}
}
