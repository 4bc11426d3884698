package cli

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
)

// The help lists commands in the order in which they were added. Cobra has only this global setting for that, so it is
// set once, before any command tree exists.
func init() { cobra.EnableCommandSorting = false }

const rootHelp = `Meridian answers DNS queries with the nearest healthy region. New connections leave a region
one TTL after it is drained, or after probes detect that it has failed. To try it, run
meridian demo.

From three empty machines to a name that fails over (each command's --help says more):

  ns1$ sudo meridian init --region us-east        # prints a join token
  ns2$ sudo meridian join --region eu-central     # asks for the token
  ns3$ sudo meridian join --region us-west
  ns1$ meridian service create www.gtm.example.com --check https://www.example.com/healthz \
           --server us-east=192.0.2.10 --server eu-central=198.51.100.10
  ns1$ meridian notify add pagerduty              # asks for the key, and sends a test

Then add the records that service create prints at your DNS provider.

Every node serves the manual at /docs, such as ` + cmdutil.DefaultAddr + `/docs. It is also at
https://github.com/meridian-gtm/meridian/tree/main/docs.`

var rootGroups = []cmdutil.HelpGroup{
	{Title: "Start", Names: "demo init join service server notify"},
	{Title: "See what is happening", Names: "status get describe explain dig probe incidents availability"},
	{Title: "Move traffic", Names: "drain undrain share force lift resume failover drill capacity residual"},
	{Title: "Configure", Names: "check plan apply delete draft safety switch import"},
	{Title: "DNS", Names: "zone tsig geo"},
	{Title: "History", Names: "history diff undo rollback audit"},
	{Title: "Run the cluster", Names: "cluster backup restore recover debug serve"},
	{Title: "Access", Names: "login logout token user oidc secret context"},
	{Title: "Send data in", Names: "sidecar observe load latency signal source externaldns"},
}

// firstCommands are the commands of a user's first month. meridian --help lists only these.
const firstCommands = "demo init join service server notify status get describe explain incidents " +
	"drain undrain failover drill capacity plan apply history undo cluster backup"

const firstHelpHead = `Meridian answers DNS queries with the nearest healthy region. To try it, run
meridian demo. To set it up, run init and join, then service create.

Usage:
  meridian COMMAND [flags]
`

const firstHelpFoot = `
More:
  meridian help --all       List all commands, and the flags that they share
  meridian COMMAND --help   Show a command's flags and examples
  meridian help scripting   Addresses, tokens, output and exit codes

Every node serves the manual at /docs, such as ` + cmdutil.DefaultAddr + `/docs.
`

// shortenHelp makes the root's help list only the first commands, unless help is given --all. The others are not hidden,
// so they are still completed, suggested and in the manual.
func shortenHelp(root *cobra.Command) {
	help, _, _ := root.Find([]string{"help"})
	if help.Flags().Lookup("all") != nil {
		return
	}

	all := help.Flags().BoolP("all", "a", false, "list all commands")
	fullHelp, fullUsage := root.HelpFunc(), root.UsageFunc()
	root.SetHelpFunc(func(c *cobra.Command, args []string) {
		if c != root || *all {
			fullHelp(c, args)
			return
		}
		printFirstHelp(c.OutOrStdout(), root)
	})

	root.SetUsageFunc(func(c *cobra.Command) error { // shown after an unknown help topic
		if c != root || *all {
			shortenSwitches(c.LocalFlags())
			shortenSwitches(c.InheritedFlags())
			return fullUsage(c)
		}
		printFirstHelp(c.OutOrStderr(), root)
		return nil
	})
}

// printFirstHelp prints the help that fits a screen.
func printFirstHelp(w io.Writer, root *cobra.Command) {
	fmt.Fprint(w, firstHelpHead)

	first, group := strings.Fields(firstCommands), ""
	for _, c := range root.Commands() {
		if !slices.Contains(first, c.Name()) {
			continue
		}

		if c.GroupID != group {
			group = c.GroupID
			fmt.Fprintf(w, "\n%s:\n", group)
		}
		fmt.Fprintf(w, "  %-9s  %s\n", c.Name(), c.Short)
	}

	fmt.Fprint(w, firstHelpFoot)
}

func scriptingTopic() *cobra.Command {
	return &cobra.Command{
		Use:   "scripting",
		Short: "Addresses, tokens, output and exit codes (meridian help scripting)",
		Long: `Most commands call a node's API, for which init saves a context. Elsewhere, set
MERIDIAN_ADDR and MERIDIAN_TOKEN, pass --addr and --token, or use meridian context. Flags
override the environment, which overrides the context. On any node, sudo meridian needs
no token, and is an admin.

List several addresses, separated by commas, to fail over when a node is down. A retried
write is never applied twice.

Commands that change the cluster take --dry-run and print how to undo the change. Tables
are cut to fit a terminal, but not in a pipe; -o json and -o yaml show everything. Status
words are coloured on a terminal unless NO_COLOR=1 or TERM=dumb is set.

Exit codes: 0 success, 1 error, 2 a preview has changes or a check found problems.
meridian cluster check uses monitoring plugin codes instead.`,
	}
}

// completeHelpTopics makes the help command complete topics too, which Cobra leaves out. The man pages are made from
// these completions.
func completeHelpTopics(root *cobra.Command) {
	root.InitDefaultHelpCmd()
	help, _, _ := root.Find([]string{"help"}) // it has just been added
	commands := help.ValidArgsFunction

	help.ValidArgsFunction = func(cmd *cobra.Command, args []string, prefix string) ([]string, cobra.ShellCompDirective) {
		names, directive := commands(cmd, args, prefix)
		for _, c := range root.Commands() {
			if len(args) == 0 && c.IsAdditionalHelpTopicCommand() && strings.HasPrefix(c.Name(), prefix) {
				names = append(names, cobra.CompletionWithDesc(c.Name(), c.Short))
			}
		}
		return names, directive
	}
}
