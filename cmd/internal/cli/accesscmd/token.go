package accesscmd

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/web/api"
)

func tokenCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "token",
		Short: "Create, list and revoke API tokens",
		Args:  cobra.NoArgs,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	c.AddCommand(tokenCreateCommand(g), tokenListCommand(g), tokenRevokeCommand(g))
	return c
}

func tokenCreateCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var role, lifetime string
	var scopes []string
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:   "create NAME --role ROLE",
		Short: "Create an API token",
		Long: `Create an API token. It is printed only once; the cluster stores just its hash.

  viewer        can read everything except tokens, and preview changes
  operator      can also drain, resume, probe, and report latency, load and signals
  editor        can also change the configuration and zones
  admin         can also manage tokens, secrets and members
  node          can only join nodes and agents to the cluster
  agent         can only join agents, which do not get the cluster's keys
  drain-status  can only ask whether a server is drained
  observer      can also send request counts and, only within its scopes, loads
  sidecar       can only do the jobs of meridian sidecar, within its scopes

Scopes limit what an operator, editor or observer can change, but not reading. A scope is
zone/NAME, service/NAME, region/NAME (including its availability zones and servers) or
pool/NAME (including its servers). Wildcards match a whole kind (pool/*), a prefix
(pool/us-*) or subdomains (zone/*.example.com). A scoped editor also needs secret/NAME to
attach that secret to a pool or a switchover, or to change where it is sent, but not to use
it as a ca or pin. A name alone, such as us-east, will do if only one object has it.

monitor/NAME allows what service create --check writes, at no faster rate, unless a pool
outside the scopes uses the monitor. With service/ and pool/ scopes, that is enough for
service create in existing regions and an existing zone.

A sidecar needs a region or a pool. With pool/NAME it can also register there, for which it
needs the secrets that the pool's monitors send. It changes only the servers of its fleet,
which has the token's name. To take over another token's fleet, add fleet/NAME. With
reboot/POOL, the other servers of that pool can drain themselves for a reboot.`,
		Example: "  meridian token create dns-ci --role editor --scope zone/example.com\n  meridian token create ci --role editor --expires-in 2160h\n  meridian token create grafana --role viewer\n  meridian token create web --role sidecar --scope 'region/*'",
		Args:    cmdutil.ExactlyOneArg("NAME", "such as ci"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if role == "" {
				return fmt.Errorf("--role is required; choose one of %s", strings.Join(policy.TokenRoles, ", "))
			}
			if !slices.Contains(policy.TokenRoles, role) {
				return fmt.Errorf("--role %q is not one of %s", role, strings.Join(policy.TokenRoles, ", "))
			}

			body := api.TokenWrite{Name: args[0], Role: api.Role(role), Scopes: scopes}
			if lifetime != "" {
				var d units.Duration
				if err := d.UnmarshalText([]byte(lifetime)); err != nil || d <= 0 {
					return fmt.Errorf("--expires-in %q is not a positive duration, such as 2160h", lifetime)
				}
				body.ExpiresIn = d.String()
			}

			conn, err := g.Connect()
			if err != nil {
				return err
			}

			if err := resolveScopes(cmd, g, conn, body.Scopes); err != nil {
				return err
			}

			call := func() (*http.Response, error) { return conn.CreateToken(cmd.Context(), nil, body) }
			if done, err := dryRun.Preview(cmd, g, conn, call); done || err != nil {
				return err
			}

			created, r, err := cmdutil.Decode[api.TokenMade](cmdutil.ReadResponse(call()))
			if err != nil {
				return err
			}

			out := cmd.OutOrStdout()
			if done, err := g.PrintStructured(out, r.Body); done || err != nil {
				return err
			}

			fmt.Fprintln(out, created.Token)
			until := "never expires"
			if !created.ExpiresAt.IsZero() {
				until = "expires " + cmdutil.FormatTime(created.ExpiresAt)
			}

			fmt.Fprintf(cmd.ErrOrStderr(), "Created token %s (%s). Copy it now: it will not be shown again.\n", created.Id, until)
			if role == policy.RoleSidecar {
				fmt.Fprintln(cmd.ErrOrStderr(), "On each server, run this with the URLs of all nodes: sudo meridian sidecar setup --addr URL,URL,URL")
			}
			cmdutil.PrintUndo(cmd.ErrOrStderr(), "token", "revoke", created.Id)
			return nil
		},
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddReasonFlag(c, g)
	c.Flags().StringVar(&role, "role", "", "viewer, operator, editor, admin, node, agent, sidecar, drain-status or observer")
	c.Flags().StringArrayVar(&scopes, "scope", nil, "limit changes to this scope, such as zone/example.com (repeatable; default: no limit)")
	c.Flags().StringVar(&lifetime, "expires-in", "", "lifetime, 1m to 87600h (default: never expires)")
	_ = c.RegisterFlagCompletionFunc("role", cobra.FixedCompletions(policy.TokenRoles, cobra.ShellCompDirectiveNoFileComp)) // fails only for an unknown flag
	return c
}

func tokenListCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "List tokens (without their values)",
		Long: `List tokens, without their values. ADMITS says who can join the cluster with a token: all
members, or only agents. Tokens from before a rekey admit nobody.`,
		Example: "  meridian token list",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cmdutil.CallAndPrint(cmd, g, func(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
				return conn.ListTokens(ctx)
			}, func(out io.Writer, list api.TokenList) {
				var rows [][]string
				slices.SortStableFunc(list.Items, func(a, b api.Token) int { return strings.Compare(a.Name, b.Name) })
				listed, folded := foldExpiredJobs(list.Items)
				for _, t := range listed {
					expires := cmdutil.FormatTimeOrDash(t.ExpiresAt)
					if t.Expired {
						expires += " (expired)"
					}
					rows = append(rows, []string{t.Id, cmdutil.OrDash(t.Name), string(t.Role), cmdutil.OrDash(strings.Join(t.Scopes, " ")), cmdutil.FormatTimeOrDash(t.CreatedAt), cmp.Or(t.CreatedByName, t.CreatedBy, "-"), expires, cmdutil.OrDash(t.Admits)})
				}
				cmdutil.PrintTable(out, []string{"ID", "NAME", "ROLE", "SCOPES", "CREATED", "BY", "EXPIRES", "ADMITS"}, rows)
				if folded > 0 {
					fmt.Fprintf(out, "%d tokens that lived under a day have expired; -o json lists them.\n", folded)
				}
			})
		},
	}
}

// foldExpiredJobs returns some tokens without the expired ones that lived under a day, and the number of those. It leaves
// a few alone, because only pipelines make many.
func foldExpiredJobs(tokens []api.Token) (listed []api.Token, folded int) {
	const few = 10

	listed = slices.DeleteFunc(slices.Clone(tokens), func(t api.Token) bool {
		return t.Expired && t.ExpiresAt.Sub(t.CreatedAt) < 24*time.Hour
	})
	if folded = len(tokens) - len(listed); folded <= few {
		return tokens, 0
	}
	return listed, folded
}

func tokenRevokeCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var yes bool
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:   "revoke ID|NAME",
		Short: "Revoke a token on every node",
		Long: `Revoke a token on every node. Nodes that cannot be reached are listed, and accept it until
they reconnect. If several tokens share a name, give the ID.`,
		Example:           "  meridian token revoke 0a1b2c3d",
		Args:              cmdutil.ExactlyOneArg("ID or NAME", "from meridian token list"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, tokenNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			list, _, err := cmdutil.Decode[api.TokenList](cmdutil.ReadResponse(conn.ListTokens(cmd.Context())))
			if err != nil {
				return err
			}

			id, err := tokenID(list.Items, args[0])
			if err != nil {
				return withOwnToken(cmd.Context(), conn, list.Items, args[0], err)
			}

			call := func() (*http.Response, error) { return conn.RevokeToken(cmd.Context(), id, nil) }
			i := slices.IndexFunc(list.Items, func(t api.Token) bool { return t.Id == id })
			if i < 0 && dryRun.Enabled {
				return fmt.Errorf("there is no token %q; see meridian token list", id)
			}
			if i < 0 { // let the API report the unknown token
				_, err := cmdutil.ReadResponse(call())
				return err
			}

			impact := fmt.Sprintf("token %s (%s, %s) stops working on every node", id, cmp.Or(list.Items[i].Name, "unnamed"), list.Items[i].Role)
			if done, err := dryRun.Preview(cmd, g, conn, call, impact); done || err != nil {
				return err
			}
			if err := cmdutil.Confirm(cmd, yes, "This is permanent: "+impact+"."); err != nil {
				return err
			}

			return cmdutil.SendWrite(cmd, g, call, "Revoked token "+id+".", func(out io.Writer) {
				cmdutil.PrintNoUndo(out, "create a new token with meridian token create NAME --role "+string(list.Items[i].Role))
			})
		},
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddYesFlag(c, &yes)
	cmdutil.AddReasonFlag(c, g)
	return c
}

// tokenID returns the ID of the token with a name, preferring one that has not expired. It returns an ID, or an unknown
// name, as it is. Several valid tokens can share a name after a restore below feature.AgentTokens, which is an error.
func tokenID(tokens []api.Token, name string) (string, error) {
	var valid, expired []string
	for _, t := range tokens {
		switch {
		case t.Id == name:
			return name, nil
		case t.Name != name || name == "":
		case t.Expired:
			expired = append(expired, t.Id)
		default:
			valid = append(valid, t.Id)
		}
	}

	if len(valid) > 1 {
		return "", fmt.Errorf("%d tokens are named %q, so give the ID of the one to revoke: %s", len(valid), name, strings.Join(valid, " or "))
	}
	return slices.Concat(valid, expired, []string{name})[0], nil
}

// withOwnToken adds the ID of the caller's token to an error, if it is one of those with a name.
func withOwnToken(ctx context.Context, conn *cmdutil.Connection, tokens []api.Token, name string, err error) error {
	self, _, _ := cmdutil.Decode[struct{ Actor string }](cmdutil.ReadResponse(conn.GetSession(ctx)))
	if slices.ContainsFunc(tokens, func(t api.Token) bool { return t.Id == self.Actor && t.Name == name }) {
		return fmt.Errorf("%w\nYou are using %s now", err, self.Actor)
	}
	return err
}

// tokenNames returns the cluster's tokens, for shell completion.
func tokenNames(ctx context.Context, c *cmdutil.Connection) []string {
	return cmdutil.NamesAt("tokens")(ctx, c)
}
