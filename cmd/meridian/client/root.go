package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"
)

// Exit codes shared by all commands.
const (
	exitOK    = 0
	exitError = 1
	exitFound = 2 // the plan has changes, or the check found something
)

// groupRun is the help group of the commands that run servers.
const groupRun = "run"

// errFound ends a command with exitFound, after it has printed its findings.
var errFound error = exitCodeError{code: exitFound}

// exitCodeError ends a command with a specific exit code. If cause is nil, no error message is printed.
type exitCodeError struct {
	code  int
	cause error
}

func (e exitCodeError) Error() string { return fmt.Sprintf("exit code %d: %v", e.code, e.cause) }

// Run executes one command line of root and returns its exit code.
func Run(ctx context.Context, root *cobra.Command, args []string, in io.Reader, out, errs io.Writer) int {
	root.SetArgs(joinWatchArgs(args))
	root.SetIn(in)
	if cmd, _, err := root.Find(args); err != nil || cmd.GroupID != groupRun { // servers write logs, which quote values
		out, errs = escapingWriter{out}, escapingWriter{errs}
	}

	root.SetOut(out)
	root.SetErr(errs)
	err := root.ExecuteContext(ctx)
	if err == nil {
		return exitOK
	}

	end := exitCodeError{exitError, err}
	errors.As(err, &end)
	if end.cause != nil {
		fmt.Fprintln(errs, "Error:", strings.ReplaceAll(end.cause.Error(), "\n", "\n  "))
	}
	return end.code
}

// Command returns the root command, with the client commands and own, the commands that run nodes. commit identifies
// the source of the build, and may be empty.
func Command(version, commit string, own ...*cobra.Command) *cobra.Command {
	root := &cobra.Command{
		Use:   "meridian",
		Short: "A self-hosted global traffic manager",
		Long: `Meridian answers DNS queries with the nearest healthy region, and moves new connections off
a failed or drained region within one TTL. To try it, run meridian demo.

From three empty machines to a name that fails over (each command's --help says more):

  ns1$ sudo meridian init --region us-east        # prints a join token
  ns2$ sudo meridian join --region eu-central     # asks for the token
  ns3$ sudo meridian join --region us-west
  ns1$ meridian service create www.gtm.example.com --check https://www.example.com/healthz \
           --server us-east=192.0.2.10 --server eu-central=198.51.100.10
  ns1$ meridian notify add pagerduty              # asks for the key, and sends a test

Add the records that service create prints at your DNS provider. Then stop a server, and
watch its clients move with meridian status.

Most commands call a node's API, for which init saves a context. Elsewhere, set
MERIDIAN_ADDR and MERIDIAN_TOKEN, pass --addr and --token, or use meridian context. Flags
override the environment, which overrides the context. On any node, sudo meridian needs
no token, and is an admin.

List several addresses, separated by commas, to fail over when a node is down. A retried
write is never applied twice.

Commands that change the cluster take --dry-run and print how to undo the change. Tables
are cut to fit a terminal, but not in a pipe; -o json and -o yaml show everything. Status
words are coloured on a terminal unless NO_COLOR=1 or TERM=dumb is set.

Exit codes: 0 success, 1 error, 2 a plan has changes or a check found problems.
meridian cluster check uses monitoring plugin codes instead.`,
		Example: `  meridian demo                                          # a cluster on this machine
  meridian status                                        # are users all right?
  meridian zone import example.com.zone
  meridian plan -f meridian.yaml
  meridian apply -f meridian.yaml
  meridian describe pool/web-us-east
  meridian get health -w
  meridian explain www.example.com A --client 91.10.0.1
  meridian explain pool.endpoints.weight                 # what a field means
  meridian drain region/us-east --reason "maintenance" --for 2h
  meridian undrain region/us-east`,
		SilenceUsage: true, SilenceErrors: true,
	}

	g := &globalFlags{}
	root.PersistentPreRun = func(cmd *cobra.Command, _ []string) {
		g.dryRun, _ = cmd.Flags().GetBool("dry-run") // false if the command has no such flag
		g.warnings = cmd.ErrOrStderr()
		if cmd.Flags().Lookup("request-id") != nil {
			g.notices = cmd.ErrOrStderr()
		}
		noteBareDurations(cmd)
	}
	f := root.PersistentFlags()
	f.StringVar(&g.addr, "addr", "", "API addresses, comma-separated (MERIDIAN_ADDR; default "+defaultAddr+")")
	f.StringVar(&g.token, "token", "", "API token (MERIDIAN_TOKEN)")
	f.StringVar(&g.ca, "ca", "", "CA certificate file for an HTTPS API (MERIDIAN_CA; default: system roots)")
	f.StringVar(&g.context, "context", "", "saved context to use (MERIDIAN_CONTEXT; see meridian context)")
	f.StringVarP(&g.output, "output", "o", "table", "output format: table, json or yaml")
	f.BoolVar(&g.verbose, "verbose", false, "show when each node applied a change, and every problem in status")
	_ = root.RegisterFlagCompletionFunc("output", cobra.FixedCompletions([]string{"table", "json", "yaml"}, cobra.ShellCompDirectiveNoFileComp)) // fails only for an unknown flag
	_ = root.RegisterFlagCompletionFunc("context", func(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
		return completeContexts(cmd, nil, prefix)
	})
	add := func(id, title string, commands ...*cobra.Command) {
		root.AddGroup(&cobra.Group{ID: id, Title: title})
		for _, c := range commands {
			c.GroupID = id
			root.AddCommand(c)
		}
	}

	add(groupRun, "Run:", append(own, externalDNSCommand(g), observeCommand(g))...)
	add("see", "Inspect:", statusCommand(g), incidentsCommand(g), availabilityCommand(g), getCommand(g), describeCommand(g), explainCommand(g), residualCommand(g), probeCommand(g), digCommand(g), geoCommand(g), safetyCommand(g), capacityCommand(g), clusterCommand(g), debugCommand(g))
	add("change", "Change:", serviceCommand(g), serverCommand(g), planCommand(g), applyCommand(g), deleteCommand(g), drainCommand(g), undrainCommand(g), forceCommand(g), shareCommand(g), liftCommand(g), resumeCommand(g), switchCommand(g), zoneCommand(g), latencyCommand(g), loadCommand(g), sourceCommand(g), signalCommand(g), secretCommand(g), notifyCommand(g))
	add("rehearse", "Review and rehearse:", draftCommand(g), drillCommand(g))
	add("history", "History and backups:", historyCommand(g), diffCommand(g), undoCommand(g), rollbackCommand(g), auditCommand(g), backupCommand(g), restoreCommand(g))
	add("access", "Access:", tokenCommand(g), tsigCommand(g), userCommand(g), oidcCommand(g), contextCommand(g))
	root.AddCommand(checkCommand(g), importCommand(), versionCommand(g, version, commit))
	eachCommand(root, acceptYes)
	eachCommand(root, func(c *cobra.Command) { addRequestIDFlag(c, g) })
	eachCommand(root, wrapDurationFlags)
	return root
}

// eachCommand calls visit for c and every command below it.
func eachCommand(c *cobra.Command, visit func(*cobra.Command)) {
	visit(c)
	for _, sub := range c.Commands() {
		eachCommand(sub, visit)
	}
}
