package cli

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/web/api"
)

func serviceListCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List the services with their health",
		Long:    "List the services, as meridian get services does. For their servers, use meridian server list.",
		Example: "  meridian service list",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return runGet(cmd, g, []string{"services"}, nil, api.ListRRsetsParams{}, api.ListHealthParams{}, 0, 0)
		},
	}
}

func serviceUpdateCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	e := &serviceEdit{outline: api.EditOutline{Action: "updateService"}}
	var ttl string
	c := &cobra.Command{
		Use:   "update NAME... [--check URL] [--ttl SECONDS]",
		Short: "Change a service's health check or TTL",
		Long: `Change what a service's health check asks for, or how long resolvers cache its answers.
The nodes first try the new check on its servers.

--check sets the protocol, host, port and path, and --status the status to expect. The
monitor keeps its other settings. If other services use it for pools of their own, they
keep it, and this service gets a copy.
Services that share a pool also share its check; the command names them.
A service with several monitors must be edited by hand.

To see the current settings, use meridian service list and meridian get monitors.`,
		Example: `  meridian service update www.gtm.example.com --check https://www.example.com/ready
  meridian service update www.gtm.example.com --ttl 20 --dry-run`,
		Args: serviceNameArgs, ValidArgsFunction: completeEach(g, kindNames("services")),
		RunE: func(cmd *cobra.Command, args []string) error {
			if ttl == "" && e.outline.Check == "" {
				return errors.New("say what to change, with --check URL or --ttl SECONDS; for its servers, see meridian server --help")
			}

			if ttl != "" {
				var seconds units.Seconds
				if err := seconds.UnmarshalText([]byte(ttl)); err != nil {
					return fmt.Errorf("--ttl: %w", err)
				}
				e.outline.Ttl = new(uint32(seconds))
			}

			e.outline.Services = args
			return e.run(cmd, g)
		},
	}

	c.Flags().StringVar(&e.outline.Check, "check", "", checkUsage)
	c.Flags().StringVar(&e.outline.Status, "status", "", "with --check: "+statusUsage)
	c.Flags().StringVar(&ttl, "ttl", "", "how many `SECONDS` resolvers may cache an answer; the maximum, if the service has a range")
	e.addFlags(c, g)
	return c
}

func serviceDeleteCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	e := &serviceEdit{outline: api.EditOutline{Action: "deleteService"}, deletes: true}
	c := &cobra.Command{
		Use:   "delete NAME...",
		Short: "Delete a service, with the pools and monitor that only it used",
		Long: `Delete a service, with the pools, monitors and templates that nothing else uses. The command
lists them and asks you to confirm. Regions and zones stay. If a safety rule or a drill plan
refers to one of the objects, it names that and changes nothing.`,
		Example: "  meridian service delete old.gtm.example.com\n  meridian service delete old.gtm.example.com --keep-records --yes",
		Args:    serviceNameArgs, ValidArgsFunction: completeEach(g, kindNames("services")),
		RunE: func(cmd *cobra.Command, args []string) error {
			e.outline.Services = args
			return e.run(cmd, g)
		},
	}

	c.Flags().BoolVar(&e.outline.KeepRecords, "keep-records", false, "keep the name resolving, with its current answer as plain records")
	e.addFlags(c, g)
	return c
}

func serviceNameArgs(_ *cobra.Command, args []string) error {
	if len(args) == 0 {
		return errors.New("name the service, such as www.gtm.example.com; meridian service list shows them")
	}
	return nil
}
