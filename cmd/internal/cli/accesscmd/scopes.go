package accesscmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// scopeKinds are the kinds of scope that a name alone can stand for.
var scopeKinds = cmdutil.Kinds{"zone", policy.TargetService, policy.TargetRegion, policy.TargetPool, "monitor", "secret"}

// resolveScopes replaces each name alone by the only scope that it can mean, and says so, because that grants rights.
// It leaves any other text for the node to judge.
func resolveScopes(cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection, scopes []string) error {
	return cmdutil.ResolveEach(scopes, func(text string) (string, error) {
		if text == "" || strings.ContainsAny(text, "/*") {
			return text, nil
		}

		more, err := otherScopes(cmd.Context(), conn)
		if err != nil {
			return "", fmt.Errorf("cannot look up the scope %q, so write it with its kind, as in pool/NAME: %w", text, err)
		}

		scope, err := g.ResolveTarget(cmd.Context(), text, scopeKinds, more...)
		if kind, _, _ := strings.Cut(scope, "/"); slices.Contains(scopeKinds, kind) {
			fmt.Fprintf(cmd.ErrOrStderr(), "The scope %s stands for %s.\n", text, scope)
			return scope, nil
		}
		if errors.Is(err, cmdutil.ErrAmbiguous) && policy.TargetKind(cmdutil.AddressTarget(text)) != policy.TargetAddress {
			return "", err
		}
		return text, nil
	})
}

// otherScopes returns a scope for each object that can have one, but is no target.
func otherScopes(ctx context.Context, conn *cmdutil.Connection) (scopes []string, _ error) {
	for _, k := range []struct {
		kind string
		list func(context.Context, ...api.RequestEditorFn) (*http.Response, error)
	}{{"zone", conn.ListZones}, {"monitor", conn.ListMonitors}, {"secret", conn.ListSecrets}} {
		list, _, err := cmdutil.Decode[struct{ Items []struct{ Name string } }](cmdutil.ReadResponse(k.list(ctx)))
		if err != nil {
			return nil, err
		}

		for _, item := range list.Items {
			scopes = append(scopes, k.kind+"/"+item.Name)
		}
	}
	return scopes, nil
}
