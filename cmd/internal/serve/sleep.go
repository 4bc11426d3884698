package serve

import (
	"time"

	"github.com/spf13/cobra"
)

// SleepCommand returns meridian sleep, which is the Helm chart's preStop hook before Kubernetes 1.30. Those versions cannot
// sleep by themselves, and the image has no other program.
func SleepCommand() *cobra.Command {
	return &cobra.Command{
		Use:    "sleep DURATION",
		Short:  "Do nothing for some time",
		Hidden: true,
		Args:   cobra.ExactArgs(1),
		RunE: func(_ *cobra.Command, args []string) error {
			d, err := time.ParseDuration(args[0])
			if err == nil {
				time.Sleep(d)
			}
			return err
		},
	}
}
