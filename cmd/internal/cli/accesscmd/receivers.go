package accesscmd

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/web/api"
)

func notifyCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "notify",
		Short: "Get paged: add, list and test receivers of alerts",
		Args:  cobra.NoArgs,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	c.AddCommand(notifyAddCommand(g), notifyListCommand(g), notifyTestCommand(g), notifyDeliveriesCommand(g))
	return c
}

func notifyListCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List receivers and their delivery status",
		Example: "  meridian notify list",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cmdutil.CallAndPrint(cmd, g, func(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
				return conn.ListNotifications(ctx)
			}, func(out io.Writer, list api.ReceiverStatusList) {
				var rows [][]string
				for _, v := range list.Items {
					rows = append(rows, ReceiverRow(v))
				}
				if len(rows) == 0 {
					fmt.Fprintln(out, "There are no receivers. Add one with meridian notify add.")
					return
				}
				cmdutil.PrintTable(out, ReceiverHeading, rows)
			})
		},
	}
}

// ReceiverHeading is the heading for the rows of ReceiverRow.
var ReceiverHeading = []string{"NAME", "KIND", "LAST TOLD", "LAST FAILED", "FAILING"} // times are UTC, by the cluster's clock

// ReceiverRow returns a receiver's row in the table of meridian notify list.
func ReceiverRow(v api.ReceiverStatus) []string {
	return []string{v.Name, string(v.Kind), cmdutil.FormatTimeOrDash(v.LastSuccess), cmdutil.FormatTimeOrDash(v.LastFailure), cmdutil.OrDash(v.Failing)}
}

func notifyTestCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:   "test NAME",
		Short: "Send a test notification",
		Long: `Send one test notification from the leader, without retries. Any incident or alert it
opens is resolved immediately.

Exits with 2 if delivery fails.`,
		Example:           "  meridian notify test oncall",
		Args:              cmdutil.ExactlyOneArg("NAME", "a notification receiver's name from meridian notify list"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, cmdutil.NamesAt("notifications")),
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			d, r, err := testReceiver(cmd.Context(), conn, args[0])
			if err != nil {
				return err
			}

			out := cmd.OutOrStdout()
			failed := d.Status != api.DeliveryStatusDelivered
			if done, err := g.PrintStructured(out, r.Body); err != nil {
				return err
			} else if !done && failed {
				fmt.Fprintf(out, "Could not notify %s: %s\n", d.Receiver, d.Error)
			} else if !done {
				fmt.Fprintf(out, "Notified %s (status %d)\n", d.Receiver, d.Code)
			}

			if failed {
				return cmdutil.ErrFound
			}
			return nil
		},
	}
}

// testReceiver has the leader send a test notification.
func testReceiver(ctx context.Context, conn *cmdutil.Connection, name string) (api.Delivery, *cmdutil.Response, error) {
	conn.ExtendTimeout(ctx, time.Minute) // longer than the leader waits for a silent receiver
	return cmdutil.Decode[api.Delivery](cmdutil.ReadResponse(conn.TestNotification(ctx, name)))
}

func notifyDeliveriesCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:     "deliveries",
		Short:   "List delivered, retrying and failed notifications",
		Example: "  meridian notify deliveries",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cmdutil.CallAndPrint(cmd, g, func(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
				return conn.ListDeliveries(ctx)
			}, func(out io.Writer, list api.DeliveryList) {
				var rows [][]string
				for _, d := range list.Items {
					what := d.Text
					if d.Error != "" {
						what += " (" + d.Error + ")"
					}
					rows = append(rows, []string{cmdutil.FormatTime(d.At), d.Receiver, string(d.Status), strconv.Itoa(d.Attempts), strconv.Itoa(d.Notices), what})
				}

				if len(rows) == 0 {
					fmt.Fprintln(out, "No deliveries yet.")
					return
				}
				cmdutil.PrintTable(out, []string{"AT", "RECEIVER", "STATUS", "TRIES", "NOTICES", "WHAT"}, rows)
			})
		},
	}
}
