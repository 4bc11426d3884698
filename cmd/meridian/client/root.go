package client

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// Exit codes shared by all commands.
const (
	exitOK    = 0
	exitError = 1
	exitFound = 2 // the plan has changes, or the check found something
)

// writesLogs annotates the commands that run servers. Their logs quote values, so their output is not escaped.
const writesLogs = "writes-logs"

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
	if cmd, _, err := root.Find(args); err != nil || cmd.Annotations[writesLogs] == "" {
		out, errs = escapingWriter{out}, escapingWriter{errs}
	}

	root.SetOut(out)
	root.SetErr(errs)
	completeHelpTopics(root)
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
		Long:  rootHelp,
		Example: `  meridian status                                        # are users all right?
  meridian drain region/us-east --reason "maintenance" --for 2h
  meridian explain pool.endpoints.weight                 # what a field means`,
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
	f.BoolVar(&g.verbose, "verbose", false, "show when each node applied a change, and more problems in status")
	_ = root.RegisterFlagCompletionFunc("output", cobra.FixedCompletions([]string{"table", "json", "yaml"}, cobra.ShellCompDirectiveNoFileComp)) // fails only for an unknown flag
	_ = root.RegisterFlagCompletionFunc("context", func(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
		return completeContexts(cmd, nil, prefix)
	})

	servers := slices.Concat(own, []*cobra.Command{externalDNSCommand(g), observeCommand(g)})
	for _, c := range servers {
		if c.Annotations == nil {
			c.Annotations = map[string]string{}
		}
		c.Annotations[writesLogs] = "true"
	}

	addGrouped(root, rootGroups, append(servers,
		serviceCommand(g), serverCommand(g), notifyCommand(g),
		statusCommand(g), getCommand(g), describeCommand(g), explainCommand(g), digCommand(g), probeCommand(g), incidentsCommand(g), availabilityCommand(g),
		drainCommand(g), undrainCommand(g), shareCommand(g), forceCommand(g), liftCommand(g), resumeCommand(g), drillCommand(g), capacityCommand(g), residualCommand(g),
		checkCommand(g), planCommand(g), applyCommand(g), deleteCommand(g), draftCommand(g), safetyCommand(g), switchCommand(g), importCommand(),
		zoneCommand(g), tsigCommand(g), geoCommand(g),
		historyCommand(g), diffCommand(g), undoCommand(g), rollbackCommand(g), auditCommand(g),
		clusterCommand(g), backupCommand(g), restoreCommand(g), debugCommand(g),
		tokenCommand(g), userCommand(g), oidcCommand(g), secretCommand(g), contextCommand(g),
		loadCommand(g), latencyCommand(g), signalCommand(g), sourceCommand(g),
		versionCommand(g, version, commit), scriptingTopic(),
	)...)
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
