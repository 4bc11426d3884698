package cmdutil

import (
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"
)

// AnnounceWait says on standard error what a command is about to wait for, and until when. A limit of 0 means none.
func AnnounceWait(cmd *cobra.Command, what string, limit time.Duration) {
	until := "There is no time limit."
	if limit > 0 {
		until = fmt.Sprintf("The time limit is %v, until %s.", limit, FormatTime(time.Now().Add(limit)))
	}
	fmt.Fprintf(cmd.ErrOrStderr(), "Waiting for %s. %s\n", what, until)
}

// ProgressOutput returns where a command prints its progress for people. That is standard error if standard output
// must stay valid JSON or YAML.
func (g *GlobalFlags) ProgressOutput(cmd *cobra.Command) io.Writer {
	if g.Output == "table" {
		return cmd.OutOrStdout()
	}
	return cmd.ErrOrStderr()
}
