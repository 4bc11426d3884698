package client

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// A helpGroup is a heading in a command's help, with the names of the subcommands below it in the order of their use.
type helpGroup struct{ title, names string }

// addGrouped adds commands to parent in the order of groups. Those that no group names come last.
func addGrouped(parent *cobra.Command, groups []helpGroup, commands ...*cobra.Command) {
	for _, g := range groups {
		parent.AddGroup(&cobra.Group{ID: g.title, Title: g.title + ":"})
		for name := range strings.FieldsSeq(g.names) {
			if i := slices.IndexFunc(commands, func(c *cobra.Command) bool { return c.Name() == name }); i >= 0 {
				commands[i].GroupID = g.title
				parent.AddCommand(commands[i])
			}
		}
	}

	for _, c := range commands {
		if !c.HasParent() {
			parent.AddCommand(c)
		}
	}
}
