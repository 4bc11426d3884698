package cli

import (
	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
)

func planCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	o := &applyOptions{}
	c := &cobra.Command{
		Use:   "plan -f FILE",
		Short: "Preview the changes that apply would make",
		Long: `Preview a configuration document without applying it. The preview shows each new object in
full, each changed field, the clients that would get a different answer, and any warnings.

Exits with 2 if there are changes and 0 if there are none. It probes nothing without
--probe. With it, it exits with 1 if a new or changed health check fails whose server
would get clients.`,
		Example: "  meridian plan -f meridian.yaml\n  meridian plan -f meridian.yaml --prune -o json",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			conn, text, err := o.load(cmd, g)
			if err != nil {
				return err
			}

			plan, err := o.preview(cmd, g, conn, text)
			if err != nil {
				return err
			}
			if len(plan.Changes) > 0 {
				return cmdutil.ErrFound
			}
			return nil
		},
	}

	o.addFlags(c)
	cmdutil.AddOverrideFlag(c, g)
	return c
}
