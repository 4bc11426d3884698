package main

import (
	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/manual"
	"github.com/meridian-gtm/meridian/docs"
)

// ownManual returns the manual of this program.
func ownManual() manual.Source {
	version, _ := buildVersion()
	return manual.Source{Pages: docs.Files, Redirects: manual.Redirects, Commands: rootCommand, Version: version}
}

// exportManualCommand is for `make site`. It is part of this program because no other has the whole command tree.
func exportManualCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "export-manual DIRECTORY",
		Short:  "Write the manual as a static website",
		Hidden: true,
		Args:   cobra.ExactArgs(1),
		RunE:   func(_ *cobra.Command, args []string) error { return manual.Export(ownManual(), args[0]) },
	}
}
