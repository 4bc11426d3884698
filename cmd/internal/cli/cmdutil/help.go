package cmdutil

import (
	"slices"
	"strings"

	"github.com/spf13/cobra"
)

// A HelpGroup is a heading in a command's help, with the names of the subcommands below it in the order of their use.
type HelpGroup struct{ Title, Names string }

// AddGrouped adds commands to parent in the order of groups. Those that no group names come last.
func AddGrouped(parent *cobra.Command, groups []HelpGroup, commands ...*cobra.Command) {
	for _, g := range groups {
		parent.AddGroup(&cobra.Group{ID: g.Title, Title: g.Title + ":"})
		for name := range strings.FieldsSeq(g.Names) {
			if i := slices.IndexFunc(commands, func(c *cobra.Command) bool { return c.Name() == name }); i >= 0 {
				commands[i].GroupID = g.Title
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
