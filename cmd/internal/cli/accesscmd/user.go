package accesscmd

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

func userCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "user",
		Short: "Manage users who log in with a password",
		Args:  cobra.NoArgs,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	c.AddCommand(userAddCommand(g), userListCommand(g), userSetCommand(g), userPasswordCommand(g), userRemoveCommand(g))
	return c
}

// userRoles lists the roles that a user can have, the least privileged first. Only tokens can have the others.
var userRoles = []string{policy.RoleViewer, policy.RoleOperator, policy.RoleEditor, policy.RoleAdmin}

// userNameHint describes a valid user name in errors.
const userNameHint = "letters, digits, dots, dashes and underscores"

func userAddCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var role string
	var scopes []string
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:   "add NAME --role ROLE",
		Short: "Create a user",
		Long: `Create a user who can log in to the web UI and the CLI. The password needs at least 12
characters. On a terminal you get a hidden prompt; otherwise the first line of standard
input is used.

Users have the same roles and scopes as tokens, except the node role. See meridian token
create --help.`,
		Example: "  meridian user add anna --role editor --scope zone/example.com\n  pwgen -s 20 1 | meridian user add bert --role viewer",
		Args:    cmdutil.ExactlyOneArg("NAME", userNameHint),
		RunE: func(cmd *cobra.Command, args []string) error {
			if !slices.Contains(userRoles, role) {
				return fmt.Errorf("--role is required; choose one of %s", strings.Join(userRoles, ", "))
			}

			conn, err := g.Connect()
			if err != nil {
				return err
			}

			if err := resolveScopes(cmd, g, conn, scopes); err != nil {
				return err
			}

			user := api.UserWrite{Name: args[0], Role: api.Role(role), Scopes: scopes, Password: cmdutil.SecretPlaceholder}
			call := func() (*http.Response, error) { return conn.CreateUser(cmd.Context(), nil, user) }
			if done, err := dryRun.Preview(cmd, g, conn, call); done {
				return err
			}
			if user.Password, err = cmdutil.ReadPassword(cmd, "Password for "+args[0]); err != nil {
				return err
			}
			return cmdutil.SendWrite(cmd, g, call, "Created user "+args[0]+".", func(out io.Writer) { cmdutil.PrintUndo(out, "user", "remove", args[0]) })
		},
	}

	c.Flags().StringVar(&role, "role", "", "viewer, operator, editor or admin")
	c.Flags().StringArrayVar(&scopes, "scope", nil, "limit changes to this scope, such as zone/example.com (repeatable; default: no limit)")
	_ = c.RegisterFlagCompletionFunc("role", cobra.FixedCompletions(userRoles, cobra.ShellCompDirectiveNoFileComp)) // fails only for an unknown flag
	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddReasonFlag(c, g)
	return c
}

// userNames lists the users with their roles, for completion.
func userNames(ctx context.Context, c *cmdutil.Connection) []string {
	list, _, err := cmdutil.Decode[api.UserList](cmdutil.ReadResponse(c.ListUsers(ctx)))
	if err != nil {
		return nil
	}
	var names []string
	for _, u := range list.Items {
		names = append(names, u.Name+"\t"+string(u.Role))
	}
	return names
}

func userListCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List the users",
		Example: "  meridian user list",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cmdutil.CallAndPrint(cmd, g, func(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
				return conn.ListUsers(ctx)
			}, func(out io.Writer, list api.UserList) {
				var rows [][]string
				for _, u := range list.Items {
					state := "may log in"
					if u.Disabled {
						state = "disabled"
					}
					rows = append(rows, []string{u.Name, string(u.Role), cmdutil.OrDash(strings.Join(u.Scopes, " ")), state, fmt.Sprint(u.Sessions), cmdutil.FormatTimeOrDash(u.PasswordAt), cmp.Or(u.CreatedByName, u.CreatedBy, "-")})
				}
				cmdutil.PrintTable(out, []string{"NAME", "ROLE", "SCOPES", "STATE", "SESSIONS", "PASSWORD", "BY"}, rows)
			})
		},
	}
}

func userSetCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var role string
	var disable, enable bool
	var flags leaverFlags
	c := &cobra.Command{
		Use:   "set NAME --role ROLE | --disable | --enable",
		Short: "Change a user's role, or disable or enable the user",
		Long: `Change a user's role while keeping their scopes, or disable or enable the user. Disabling
ends their sessions and blocks login until you enable them again.` + leaverHelp,
		Example:           "  meridian user set anna --role operator\n  meridian user set anna --disable --reason \"on leave\"",
		Args:              cmdutil.ExactlyOneArg("NAME", "from meridian user list"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, userNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case flags.revoke && (!disable || role != ""):
				return errors.New("--revoke-tokens needs --disable, and cannot be combined with --role")
			case role == "" && !disable && !enable:
				return errors.New("nothing to change: pass --role ROLE, --disable or --enable")
			case role != "" && !slices.Contains(userRoles, role):
				return fmt.Errorf("%q is not a user role; choose one of %s", role, strings.Join(userRoles, ", "))
			}

			conn, err := g.Connect()
			if err != nil {
				return err
			}

			old, err := findUser(cmd.Context(), conn, args[0])
			if err != nil {
				return err
			}

			to := api.UserUpdate{}
			done := []string{}
			undoArgs := []string{"user", "set", old.Name}
			if role != "" {
				to.Role, to.Scopes = api.Role(role), old.Scopes // omitting the scopes would clear them
				done = append(done, "now has the role "+role)
				undoArgs = append(undoArgs, "--role", string(old.Role))
			}

			if disable || enable {
				to.Disabled = &disable
				undoFlag := "--enable"
				if old.Disabled {
					undoFlag = "--disable"
				}
				undoArgs = append(undoArgs, undoFlag)
			}

			if disable {
				done = append(done, "is disabled and logged out")
			} else if enable {
				done = append(done, "can log in")
			}

			call := func() (*http.Response, error) { return conn.UpdateUser(cmd.Context(), old.Name, nil, to) }
			summary := "User " + old.Name + " " + strings.Join(done, ", and ") + "."
			undo := func(out io.Writer) { cmdutil.PrintUndo(out, undoArgs...) }
			if disable {
				impact := userLogoutImpact(old.Name, "loses access")
				return flags.run(cmd, g, conn, departure{actor: "user/" + old.Name, plain: call, impact: impact, done: summary, undo: undo})
			}

			if done, err := flags.dryRun.Preview(cmd, g, conn, call); done {
				return err
			}
			return cmdutil.SendWrite(cmd, g, call, summary, undo)
		},
	}

	c.Flags().StringVar(&role, "role", "", "viewer, operator, editor or admin")
	c.Flags().BoolVar(&disable, "disable", false, "block login and end the user's sessions")
	c.Flags().BoolVar(&enable, "enable", false, "allow login again")
	c.MarkFlagsMutuallyExclusive("disable", "enable")
	_ = c.RegisterFlagCompletionFunc("role", cobra.FixedCompletions(userRoles, cobra.ShellCompDirectiveNoFileComp)) // fails only for an unknown flag
	flags.add(c, g)
	return c
}

// findUser fetches the named user, or returns an error that lists the existing ones.
func findUser(ctx context.Context, conn *cmdutil.Connection, name string) (api.User, error) {
	list, _, err := cmdutil.Decode[api.UserList](cmdutil.ReadResponse(conn.ListUsers(ctx)))
	if err != nil {
		return api.User{}, err
	}

	var names []string
	for _, u := range list.Items {
		if u.Name == name {
			return u, nil
		}
		names = append(names, u.Name)
	}
	return api.User{}, fmt.Errorf("there is no user %q; available: %s", name, cmp.Or(cmdutil.ShortList(names), "none"))
}

func userPasswordCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:               "passwd NAME",
		Short:             "Change a user's password and end their sessions",
		Example:           "  meridian user passwd anna",
		Args:              cmdutil.ExactlyOneArg("NAME", "from meridian user list"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, userNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			to := api.UserUpdate{Password: cmdutil.SecretPlaceholder}
			call := func() (*http.Response, error) { return conn.UpdateUser(cmd.Context(), args[0], nil, to) }
			if done, err := dryRun.Preview(cmd, g, conn, call, userLogoutImpact(args[0], "gets a new password")); done {
				return err
			}
			if to.Password, err = cmdutil.ReadPassword(cmd, "New password for "+args[0]); err != nil {
				return err
			}

			return cmdutil.SendWrite(cmd, g, call, "User "+args[0]+" has a new password and is logged out everywhere.", func(out io.Writer) {
				cmdutil.PrintNoUndo(out, "the old password cannot be recovered; set it again with meridian user passwd "+wording.ShellQuote(args[0]))
			})
		},
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddReasonFlag(c, g)
	return c
}

// userLogoutImpact describes a change that also ends a user's sessions.
func userLogoutImpact(name, what string) string {
	return "user " + name + " " + what + " and is logged out everywhere"
}

func userRemoveCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var flags leaverFlags
	c := &cobra.Command{
		Use:               "remove NAME",
		Short:             "Remove a user and end their sessions",
		Long:              "Remove a user and end their sessions. --revoke-tokens also works after the removal." + leaverHelp,
		Example:           "  meridian user remove anna",
		Args:              cmdutil.ExactlyOneArg("NAME", "from meridian user list"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, userNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			return flags.run(cmd, g, conn, departure{
				actor:  "user/" + args[0],
				remove: true,
				plain:  func() (*http.Response, error) { return conn.DeleteUser(cmd.Context(), args[0], nil) },
				impact: userLogoutImpact(args[0], "loses access"),
				done:   "Removed user " + args[0] + ".",
				undo: func(out io.Writer) {
					cmdutil.PrintNoUndo(out, "create the user again with meridian user add "+wording.ShellQuote(args[0])+" --role ROLE")
				},
			})
		},
	}

	flags.add(c, g)
	return c
}
