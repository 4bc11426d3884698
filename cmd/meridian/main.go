// Offer an X25519 key share, as browsers do. With Go's default of P-384, probes cost more, and a server without that
// curve needs a second hello, which counts towards maxLatency. go install would ignore this setting in go.mod.
//go:debug tlsdemote256ecc=0

// Command meridian runs a node or probe agent, the three-region demo, and the client commands for operators.
//
// This package only joins the commands of cmd/internal into one tree, and knows the version. Tests that run the built
// program are in cmd/test.
package main

import (
	"context"
	"os"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli"
	"github.com/meridian-gtm/meridian/cmd/internal/demo"
	"github.com/meridian-gtm/meridian/cmd/internal/serve"
	"github.com/meridian-gtm/meridian/cmd/internal/setup"
)

func main() {
	os.Exit(cli.Run(context.Background(), rootCommand(), os.Args[1:], os.Stdin, os.Stdout, os.Stderr))
}

// rootCommand returns the whole command tree: the client's commands plus those that run a node. A running node calls
// it again for its manual, so no flag may be bound to a global variable.
func rootCommand() *cobra.Command {
	version, commit := buildVersion()
	return cli.Command(version, commit, setup.InitCommand(), setup.JoinCommand(), setup.ScheduleBackupsCommand(),
		serve.Command(version, ownManual()), serve.RecoverCommand(), serve.SleepCommand(),
		demo.Command(version, ownManual()), exportManualCommand())
}
