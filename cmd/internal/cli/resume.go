package cli

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/wording"
	"github.com/meridian-gtm/meridian/web/api"
)

// resumeCommand returns meridian resume, which lets an endpoint recover that a monitor with resume: manual holds down.
func resumeCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var reason string
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:   "resume POOL/ENDPOINT|ADDRESS --reason TEXT",
		Short: "Return a server to service after a manual hold",
		Long: `A monitor with resume: manual keeps a failed server down until you resume it. The
server then returns to service once the nodes agree it is up. The next failure holds
it again. One command covers all of its monitors in one pool, and you can run it before the
server has recovered.

Other servers recover automatically. To end a drain, use meridian undrain.`,
		Example:           `  meridian resume db-eu/a --reason "data verified"`,
		Args:              cmdutil.ExactlyOneArg("POOL/ENDPOINT", "a server's name from meridian get health"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, endpointNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			if strings.TrimSpace(reason) == "" {
				return errors.New("resuming a server needs a reason: add --reason TEXT for the next person on call")
			}

			conn, err := g.Connect()
			if err != nil {
				return err
			}

			endpoint, err := g.ResolveEndpoint(cmd.Context(), args[0])
			if err != nil {
				return err
			}

			call := func() (*http.Response, error) {
				return conn.ResumeEndpoint(cmd.Context(), endpoint, nil, api.ResumeRequest{Reason: reason})
			}
			if dryRun.Enabled {
				h, _, err := cmdutil.Decode[api.EndpointHealth](cmdutil.ReadResponse(conn.GetHealth(cmd.Context(), endpoint)))
				if err != nil {
					return err
				}
				_, err = dryRun.Preview(cmd, g, conn, call, fmt.Sprintf("%s (measured: %s, effective: %s)", policy.EndpointPath(h.Endpoint), h.Measured, h.Effective))
				return err
			}

			name := policy.EndpointPath(endpoint)
			done := fmt.Sprintf("Resumed %s. It returns to service once the nodes agree it is up. Reason: %s", name, reason)
			return cmdutil.SendWrite(cmd, g, call, done, func(out io.Writer) {
				fmt.Fprintf(out, "Follow it: meridian get health %s -w\n", wording.ShellQuote(name))
				cmdutil.PrintNoUndo(out, "to keep it out of service, run meridian drain endpoint/"+name+" --reason TEXT")
			})
		},
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	c.Flags().StringVar(&reason, "reason", "", "reason, shown to other operators and in the audit log (required)")
	return c
}
