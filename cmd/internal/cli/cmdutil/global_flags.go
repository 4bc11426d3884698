package cmdutil

import (
	"io"

	"github.com/spf13/cobra"
)

// DefaultAddr is the address of the API if no flag, variable or context gives one.
const DefaultAddr = "http://127.0.0.1:8080"

// GlobalFlags holds the flags that all client commands share, and the Connection built from them.
type GlobalFlags struct {
	Addr    string // --addr
	Token   string // --token
	CA      string // --ca
	Output  string // --output: table, json or yaml
	context string // --context

	socket   string   // a node's Unix socket, tried before Addr
	Reason   string   // --reason, for the audit log
	Override []string // safety rules that the change may break
	Verbose  bool     // --verbose
	DryRun   bool     // --dry-run, in the commands that have it

	BreakGlass bool      // Token is a node's break-glass token
	warnings   io.Writer // for the warning that a node is behind; may be nil

	requestID string    // --request-id
	notices   io.Writer // for messages about retries; nil in commands that do not retry

	conn *Connection // cached by Connect
}

// AddGlobalFlags adds the global flags to root. The result has their values once a command runs.
func AddGlobalFlags(root *cobra.Command) *GlobalFlags {
	g := &GlobalFlags{}
	root.PersistentPreRun = func(cmd *cobra.Command, _ []string) {
		g.DryRun, _ = cmd.Flags().GetBool("dry-run") // false if the command has no such flag
		g.warnings = cmd.ErrOrStderr()
		if cmd.Flags().Lookup("request-id") != nil {
			g.notices = cmd.ErrOrStderr()
		}
		noteBareDurations(cmd)
	}

	f := root.PersistentFlags()
	f.StringVar(&g.Addr, "addr", "", "API addresses, comma-separated (MERIDIAN_ADDR; default "+DefaultAddr+")")
	f.StringVar(&g.Token, "token", "", "API token (MERIDIAN_TOKEN)")
	f.StringVar(&g.CA, "ca", "", "CA certificate file for an HTTPS API (MERIDIAN_CA; default: system roots)")
	f.StringVar(&g.context, "context", "", "saved context to use (MERIDIAN_CONTEXT; see meridian context)")
	f.StringVarP(&g.Output, "output", "o", "table", "output format: table, json or yaml")
	f.BoolVar(&g.Verbose, "verbose", false, "show more detail, such as when each node applied a change, or the DNS behind explain")
	_ = root.RegisterFlagCompletionFunc("output", cobra.FixedCompletions([]string{"table", "json", "yaml"}, cobra.ShellCompDirectiveNoFileComp)) // fails only for an unknown flag
	_ = root.RegisterFlagCompletionFunc("context", func(cmd *cobra.Command, _ []string, prefix string) ([]string, cobra.ShellCompDirective) {
		return CompleteContexts(cmd, nil, prefix)
	})

	return g
}

// FinishCommand gives a command what all have in common: --yes, --request-id if it writes, durations that may lack a
// unit, and errors that name a node that is too old. The command must have its own flags and its RunE already.
func (g *GlobalFlags) FinishCommand(c *cobra.Command) {
	acceptYes(c)
	addRequestIDFlag(c, g)
	wrapDurationFlags(c)
	g.explainOldNode(c)
}
