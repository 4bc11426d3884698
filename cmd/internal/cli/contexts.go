package cli

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

func contextCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "context",
		Short: "Save and switch between cluster addresses and tokens",
		Long: `A context saves a cluster's addresses and token under a name. Contexts are stored with
mode 0600 in $XDG_CONFIG_HOME/meridian/config.yaml (~/.config by default), or in the file
named by MERIDIAN_CONFIG.

The context is chosen by --context, then MERIDIAN_CONTEXT, then meridian context use.
Flags and environment variables override its settings, except that --context ignores
MERIDIAN_ADDR, MERIDIAN_TOKEN and MERIDIAN_CA.

A context's token is only sent to that context's addresses.`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	c.AddCommand(contextAddCommand(g), contextUseCommand(g), contextListCommand(g), contextShowCommand(g), contextRemoveCommand(g))
	return c
}

func contextAddCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var v cmdutil.SavedContext
	c := &cobra.Command{
		Use:   "add NAME --addr ADDRESS[,ADDRESS]",
		Short: "Save a cluster's addresses and token as a context",
		Long: `Save a context. The first one you add becomes the current context.

Keep the token in its own file (--token-file) or an environment variable (--token-env). A
token file that other users can read is rejected, so use mode 0600. With --token, the
token is stored in the contexts file.`,
		Example: `  meridian context add prod --addr https://ns1.example.com:8080 --token-file ~/.meridian-prod
  meridian context add lab --addr 192.0.2.1:8080 --token-env LAB_TOKEN`,
		Args: cmdutil.ExactlyOneArg("NAME", "such as prod"),
		RunE: func(cmd *cobra.Command, args []string) error {
			if g.Addr == "" {
				return errors.New("--addr is required; separate several addresses with commas")
			}
			if _, err := cmdutil.ParseAddresses(g.Addr); err != nil {
				return err
			}

			v.Addr = g.Addr
			v.CA = g.CA
			v.Token = g.Token

			if n := len(slices.DeleteFunc([]string{v.Token, v.TokenFile, v.TokenEnv}, func(s string) bool { return s == "" })); n > 1 {
				return errors.New("use only one of --token, --token-file and --token-env")
			}

			for _, file := range []*string{&v.TokenFile, &v.CA} {
				if *file != "" {
					abs, err := filepath.Abs(*file)
					if err != nil {
						return err
					}
					*file = abs
				}
			}

			if v.TokenFile != "" {
				if err := cmdutil.CheckTokenFileMode(v.TokenFile); err != nil {
					return err
				}
			}

			p, file, err := cmdutil.ReadContexts()
			if err != nil {
				return err
			}

			name := args[0]
			if _, ok := p.Contexts[name]; ok {
				return fmt.Errorf("context %q already exists; remove it first: meridian context remove %s", name, wording.ShellQuote(name))
			}
			if p.Contexts == nil {
				p.Contexts = map[string]cmdutil.SavedContext{}
			}

			p.Contexts[name] = v
			p.Current = cmp.Or(p.Current, name)
			if err := p.Write(file); err != nil {
				return err
			}

			out := cmd.OutOrStdout()
			fmt.Fprintf(out, "Added context %s. The current context is %s.\n", name, p.Current)
			cmdutil.PrintUndo(out, "context", "remove", name)
			return nil
		},
	}

	c.Flags().StringVar(&v.TokenFile, "token-file", "", "read the token from this file each time")
	c.Flags().StringVar(&v.TokenEnv, "token-env", "", "read the token from this environment variable each time")
	return c
}

func contextUseCommand(*cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:               "use NAME",
		Short:             "Switch to another context",
		Example:           "  meridian context use prod",
		Args:              cmdutil.ExactlyOneArg("NAME", "a saved connection's name from meridian context list"),
		ValidArgsFunction: cmdutil.CompleteContexts,
		RunE: func(cmd *cobra.Command, args []string) error {
			p, file, err := cmdutil.ReadContexts()
			if err != nil {
				return err
			}
			if _, err := p.Find(args[0]); err != nil {
				return err
			}

			before := p.Current
			p.Current = args[0]
			if err := p.Write(file); err != nil {
				return err
			}

			fmt.Fprintf(cmd.OutOrStdout(), "Switched to context %s.\n", args[0])
			if before != "" && before != args[0] {
				cmdutil.PrintUndo(cmd.OutOrStdout(), "context", "use", before)
			}
			return nil
		},
	}
}

// contextView is a context as context list and context show print it. It names the token's source, but never prints the
// token.
type contextView struct {
	Name    string `json:"name"`
	Current bool   `json:"current"`
	cmdutil.SavedContext
	TokenFrom string `json:"tokenFrom"`
}

// viewContext returns the printable form of the named context.
func viewContext(c cmdutil.Contexts, name string) contextView {
	v := c.Contexts[name]
	s := contextView{Name: name, Current: name == c.Current, SavedContext: v, TokenFrom: "nowhere"}
	switch {
	case c.HasSession(name):
		s.TokenFrom = "meridian login"
	case v.TokenEnv != "":
		s.TokenFrom = "$" + v.TokenEnv
	case v.TokenFile != "":
		s.TokenFrom = abbreviateHome(v.TokenFile)
	case v.Token != "":
		s.TokenFrom = "stored in the context"
	}

	return s
}

// abbreviateHome replaces the home directory at the start of a path with ~.
func abbreviateHome(file string) string {
	home, err := os.UserHomeDir()
	if rest, ok := strings.CutPrefix(file, home+string(filepath.Separator)); err == nil && ok {
		return "~/" + rest
	}
	return file
}

func contextListCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List the contexts",
		Example: "  meridian context list",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			p, _, err := cmdutil.ReadContexts()
			if err != nil {
				return err
			}

			items, rows := []contextView{}, [][]string{}
			for _, name := range slices.Sorted(maps.Keys(p.Contexts)) {
				s := viewContext(p, name)
				used := "-"
				if s.Current {
					used = "yes"
				}
				items, rows = append(items, s), append(rows, []string{name, used, s.Addr, s.TokenFrom})
			}

			if done, err := g.PrintStructuredValue(cmd.OutOrStdout(), map[string]any{"items": items}); done || err != nil {
				return err
			}
			if len(rows) == 0 {
				fmt.Fprintln(cmd.OutOrStdout(), "There are no contexts.")
				return nil
			}

			cmdutil.PrintTable(cmd.OutOrStdout(), []string{"NAME", "USED", "ADDRESS", "TOKEN"}, rows)
			return nil
		},
	}
}

func contextShowCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:     "show [NAME]",
		Short:   "Show a context (the current one by default)",
		Long:    "Show a context's addresses, CA and token source. The token itself is never shown.",
		Example: "  meridian context show\n  meridian context show prod -o json",
		Args:    cobra.MaximumNArgs(1), ValidArgsFunction: cmdutil.CompleteContexts,
		RunE: func(cmd *cobra.Command, args []string) error {
			p, _, err := cmdutil.ReadContexts()
			if err != nil {
				return err
			}

			name := p.Current
			if len(args) > 0 {
				name = args[0]
			}
			if name == "" {
				return errors.New("no current context (saved connection to a cluster) is selected; choose one with meridian context use NAME")
			}
			if _, err := p.Find(name); err != nil {
				return err
			}

			s, out := viewContext(p, name), cmd.OutOrStdout()
			if done, err := g.PrintStructuredValue(out, s); done || err != nil {
				return err
			}

			fmt.Fprintf(out, "Context    %s\nAddress    %s\nAuthority  %s\nToken      %s\n", name, s.Addr, cmp.Or(s.CA, "system roots"), s.TokenFrom)
			return nil
		},
	}
}

func contextRemoveCommand(*cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:               "remove NAME",
		Short:             "Remove a context",
		Example:           "  meridian context remove lab",
		Args:              cmdutil.ExactlyOneArg("NAME", "a saved connection's name from meridian context list"),
		ValidArgsFunction: cmdutil.CompleteContexts,
		RunE: func(cmd *cobra.Command, args []string) error {
			p, file, err := cmdutil.ReadContexts()
			if err != nil {
				return err
			}

			v, err := p.Find(args[0])
			if err != nil {
				return err
			}

			delete(p.Contexts, args[0])
			used := p.Current == args[0]
			if used {
				p.Current = ""
			}
			if err := p.Write(file); err != nil {
				return err
			}

			out := cmd.OutOrStdout()
			fmt.Fprintf(out, "Removed context %s.\n", args[0])
			if used {
				fmt.Fprintln(out, "There is no current context now. Choose one with meridian context use NAME")
			}

			words := []string{"context", "add", args[0], "--addr", v.Addr}
			for _, o := range [][2]string{{"--ca", v.CA}, {"--token-file", v.TokenFile}, {"--token-env", v.TokenEnv}} {
				if o[1] != "" {
					words = append(words, o[0], o[1])
				}
			}

			cmdutil.PrintUndo(out, words...)
			if used && len(p.Contexts) > 0 {
				cmdutil.PrintUndo(out, "context", "use", args[0])
			}
			if v.Token != "" {
				fmt.Fprintln(out, "Its stored token was deleted too. Pass --token when you add it again.")
			}
			return nil
		},
	}
}
