package cli

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/accesscmd"
	"github.com/meridian-gtm/meridian/cmd/internal/cli/clustercmd"
	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/cli/drillcmd"
	"github.com/meridian-gtm/meridian/cmd/internal/cli/feedcmd"
	"github.com/meridian-gtm/meridian/cmd/internal/cli/sidecarcmd"
	"github.com/meridian-gtm/meridian/cmd/internal/cli/zonecmd"
)

// writesLogs annotates the commands that run servers. Their logs quote values, so their output is not escaped.
const writesLogs = "writes-logs"

// Run executes one command line of root and returns its exit code.
func Run(ctx context.Context, root *cobra.Command, args []string, in io.Reader, out, errs io.Writer) int {
	root.SetIn(in)
	if cmd, _, err := root.Find(args); err != nil || cmd.Annotations[writesLogs] == "" {
		out, errs = cmdutil.EscapedWriter(out), cmdutil.EscapedWriter(errs)
	}

	root.SetOut(out)
	root.SetErr(errs)
	completeHelpTopics(root)
	shortenHelp(root)
	err := executeOrGuess(root, cmdutil.JoinWatchArgs(args), func(args []string) error {
		root.SetArgs(args)
		return root.ExecuteContext(ctx)
	})
	if err == nil {
		return cmdutil.ExitOK
	}

	end := cmdutil.ExitCodeError{Code: cmdutil.ExitError, Cause: err}
	errors.As(err, &end)
	if end.Cause != nil {
		fmt.Fprintln(root.ErrOrStderr(), "Error:", strings.ReplaceAll(end.Cause.Error(), "\n", "\n  "))
	}
	return end.Code
}

// Command returns the root command, with the client commands and own, the commands that run nodes. commit identifies
// the source of the build, and may be empty.
func Command(version, commit string, own ...*cobra.Command) *cobra.Command {
	root := &cobra.Command{
		Use:   "meridian",
		Short: "A self-hosted global traffic manager",
		Long:  rootHelp,
		Example: `  meridian status                                        # are users all right?
  meridian drain us-east --reason "maintenance" --for 2h
  meridian explain pool.endpoints.weight                 # what a field means`,
		SilenceUsage: true, SilenceErrors: true,
	}

	cmdutil.SetVersion(version)
	g := cmdutil.AddGlobalFlags(root)
	servers := slices.Concat(own, []*cobra.Command{externalDNSCommand(g), feedcmd.Observe(g)})
	for _, c := range servers {
		if c.Annotations == nil {
			c.Annotations = map[string]string{}
		}
		c.Annotations[writesLogs] = "true"
	}

	commands := []*cobra.Command{
		serviceCommand(g), serverCommand(g), sidecarcmd.Command(g),
		statusCommand(g), getCommand(g), describeCommand(g), explainCommand(g), probeCommand(g),
		incidentsCommand(g), availabilityCommand(g),
		drainCommand(g), undrainCommand(g), shareCommand(g), forceCommand(g), liftCommand(g), resumeCommand(g),
		capacityCommand(g), residualCommand(g),
		checkCommand(g), planCommand(g), applyCommand(g), deleteCommand(g), draftCommand(g),
		safetyCommand(g), switchCommand(g), importCommand(), geoCommand(g),
		historyCommand(g), diffCommand(g), undoCommand(g), rollbackCommand(g), auditCommand(g),
		contextCommand(g), versionCommand(g, version, commit), scriptingTopic(),
	}

	cmdutil.AddGrouped(root, rootGroups, slices.Concat(
		servers,
		commands,
		zonecmd.Commands(g, getZones),
		accesscmd.Commands(g),
		feedcmd.Commands(g),
		clustercmd.Commands(g),
		drillcmd.Commands(g),
	)...)
	eachCommand(root, g.FinishCommand)
	return root
}

// eachCommand calls visit for c and every command below it.
func eachCommand(c *cobra.Command, visit func(*cobra.Command)) {
	visit(c)
	for _, sub := range c.Commands() {
		eachCommand(sub, visit)
	}
}

// Confirm prints a warning and asks the user whether to continue. It returns nil if yes is set or the user agrees.
// Without a terminal, it fails unless yes is set.
func Confirm(cmd *cobra.Command, yes bool, impact string) error {
	return cmdutil.Confirm(cmd, yes, impact)
}
