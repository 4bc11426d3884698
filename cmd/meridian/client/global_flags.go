package client

import (
	"io"

	"github.com/spf13/cobra"
)

const defaultAddr = "http://127.0.0.1:8080"

// globalFlags holds the flags that all client commands share, and the API client built from them.
type globalFlags struct {
	addr, token, ca, output, context string

	socket   string   // a node's Unix socket, tried before addr
	reason   string   // --reason, for the audit log
	override []string // safety rules that the change may break
	verbose  bool     // --verbose
	dryRun   bool     // --dry-run, in the commands that have it

	breakGlass bool      // token is a node's break-glass token
	warnings   io.Writer // for the warning that a node is behind; may be nil

	requestID string    // --request-id
	notices   io.Writer // for messages about retries; nil in commands that do not retry

	conn *apiClient // cached by connect
}

// addGlobalFlags adds the global flags to root. The result has their values once a command runs.
func addGlobalFlags(root *cobra.Command) *globalFlags {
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

	return g
}

// finishCommand gives a command what all have in common: --yes, --request-id if it writes, and durations that may lack
// a unit. The command must have its own flags already.
func (g *globalFlags) finishCommand(c *cobra.Command) {
	acceptYes(c)
	addRequestIDFlag(c, g)
	wrapDurationFlags(c)
}
