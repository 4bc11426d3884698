package clustercmd

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
	"github.com/meridian-gtm/meridian/web/api"
)

func clusterCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "cluster",
		Short: "Inspect the cluster, finish an upgrade or remove a member",
		Args:  cobra.NoArgs,
		RunE:  func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}
	c.AddCommand(clusterStatusCommand(g), clusterCheckCommand(g), clusterStepDownCommand(g), clusterUpgradeCommand(g),
		clusterConfirmStoppedCommand(g), clusterRemoveCommand(g), clusterShowPassphraseCommand(g),
		clusterPassphraseCommand(g), clusterRekeyCommand(g))
	return c
}

func clusterStatusCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var w *cmdutil.Watcher
	c := &cobra.Command{
		Use:   "status",
		Short: "Show the leader and the state of each member",
		Long: `Show the leader, the active feature level and each member, as seen by the node you query.
Problems, such as nodes whose state has diverged, are listed at the top. Of the edges,
only those with a problem are listed, unless you pass --verbose.

  REACHED      whether the queried node can reach the member
  APPLIED      the last Raft index the member applied
  ANSWERS BY   the Raft index its DNS answers are based on
  HEARD        when it was last heard from
  CLOCK        how far its clock is ahead of the queried node's
  CERTIFICATE  when its cluster certificate expires`,
		Example: "  meridian cluster status\n  meridian cluster status --addr http://192.0.2.2:8080 -o json\n  meridian cluster status -w",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return w.Run(cmd, g, func() error {
				conn, err := g.Connect()
				if err != nil {
					return err
				}

				status, r, err := cmdutil.Decode[api.ClusterStatus](cmdutil.ReadResponse(conn.GetCluster(cmd.Context())))
				if err != nil {
					return err
				}
				if done, err := g.PrintStructured(cmd.OutOrStdout(), r.Body); done || err != nil {
					return err
				}

				printClusterStatus(cmd.OutOrStdout(), status, g.Verbose)
				printCanaryWarnings(cmd.Context(), cmd.OutOrStdout(), conn)
				return nil
			})
		},
	}

	w = cmdutil.AddWatchFlag(c)
	return c
}

// printCanaryWarnings prints a warning for each running canary, naming the nodes that serve its draft.
func printCanaryWarnings(ctx context.Context, out io.Writer, conn *cmdutil.Connection) {
	drafts, _, err := cmdutil.Decode[api.DraftList](cmdutil.ReadResponse(conn.ListDrafts(ctx, cmdutil.OnlyOpen)))
	if err != nil {
		return // the status is useful without this
	}

	for _, v := range drafts.Items {
		if v.Canary != nil && v.Canary.State == "running" {
			fmt.Fprintf(out, "warning: a canary on %s serves draft %s (%s) until %s: meridian draft show %s\n",
				strings.Join(v.Canary.Nodes, ", "), v.Id, v.Title, cmdutil.FormatTime(v.Canary.EndsAt), v.Id)
		}
	}
}

const evictionCaveat = "A node that is cut off or in other hands may keep answering, and drains no longer wait for it.\n" +
	"Take it out of your NS records, the delegation and your lists of API addresses now"

func clusterRemoveCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var yes, force, evict bool
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:   "remove NODE",
		Short: "Permanently remove a node or an agent",
		Long: `Permanently remove a node or an agent, by name or ID. It no longer counts toward the Raft
quorum or votes on health. The machine can rejoin with an empty data directory.

Stop a node first. You cannot remove a node that was heard from in the last 10 seconds, or
the node you are connected to. Agents can be removed while they run.

The removal is also refused while the node's DNS address answers for your zones, because
drains would no longer wait for it. Use --force if another server has taken that address.

--evict removes a node that still runs, even the leader or one of two voters, unless the
rest would have no working majority. The node stops serving DNS when it hears of it.

A removed node's disk still holds the cluster's keys. Wipe it, or run meridian cluster rekey.`,
		Example:           "  meridian cluster remove ns3\n  meridian cluster remove ns3 --evict --reason \"break-in\"",
		Args:              cmdutil.ExactlyOneArg("NODE", "a cluster member's name or ID, from meridian cluster status"),
		ValidArgsFunction: cmdutil.CompleteArgs(g, cmdutil.MemberNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			var params api.RemoveMemberParams
			if force {
				params.Force = &force
			}
			if evict {
				params.Evict = &evict
				dryRun.Validate = func() error {
					if err := conn.CheckVersion(cmd.Context()); err != nil { // the oldest nodes ignore dryRun
						return err
					}

					preview := params
					preview.DryRun = new(true)
					_, err := cmdutil.ReadResponse(conn.RemoveMember(cmd.Context(), args[0], &preview))
					return err
				}
			}

			call := func() (*http.Response, error) { return conn.RemoveMember(cmd.Context(), args[0], &params) }
			status, err := cmdutil.FetchCluster(cmd.Context(), conn)
			if err != nil {
				return err
			}

			if args[0] == status.Node || args[0] == status.Id { // a node cannot remove itself
				conn.PreferNext()
			}

			if impact := memberRemovalImpact(status, args[0]); impact != "" { // for an unknown member, the API's error is better
				if evict {
					impact += ". " + evictionCaveat
				}
				if done, err := dryRun.Preview(cmd, g, conn, call, impact); done || err != nil {
					return err
				}
				if err := cmdutil.Confirm(cmd, yes, "This is permanent: "+impact+"."); err != nil {
					return err
				}
			} else if dryRun.Enabled {
				return fmt.Errorf("there is no member %q; see meridian cluster status", args[0])
			}

			return cmdutil.SendWrite(cmd, g, call, "Removed "+args[0]+" from the cluster.", func(out io.Writer) {
				printAfterRemoval(out, status, args[0])
				if evict {
					fmt.Fprintln(out, evictionCaveat+".")
				}
				cmdutil.PrintNoUndo(out,
					"to rejoin as a new member, empty its data directory and start it with MERIDIAN_TOKEN")
			})
		},
	}

	c.Flags().BoolVar(&force, "force", false, "remove the node although its DNS address still answers")
	c.Flags().BoolVar(&evict, "evict", false, "remove the node although it still runs")
	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddYesFlag(c, &yes)
	cmdutil.AddReasonFlag(c, g)
	return c
}

// printAfterRemoval says what is left to do about a removed node. s is the status from before its removal.
func printAfterRemoval(out io.Writer, s api.ClusterStatus, name string) {
	i := slices.IndexFunc(s.Members, func(m api.MemberStatus) bool { return m.Node == name || m.Id == name })
	if i < 0 {
		return
	}
	if s.Members[i].Agent {
		fmt.Fprintln(out, "If it may be in other hands, revoke its token, and change the secrets of its probes.")
		return
	}

	fmt.Fprintln(out, "Its disk still holds the cluster's keys. Wipe it, or run meridian cluster rekey.")
	switch m := s.Members[i]; {
	case m.Edge:
		fmt.Fprintf(out, "Withdraw its anycast routes. If zones list it, run meridian zone nameservers --remove %s\n", m.Node)
	case !m.Witness:
		fmt.Fprintf(out, "If zones list it, run meridian zone nameservers once it is replaced.\n"+
			"To take it out of them instead: meridian zone nameservers --remove %s\n", m.Node)
	}
}

// memberRemovalImpact describes the effect of removing a member. It returns "" if there is no such member.
func memberRemovalImpact(s api.ClusterStatus, name string) string {
	i := slices.IndexFunc(s.Members, func(m api.MemberStatus) bool { return m.Node == name || m.Id == name })
	if i < 0 {
		return ""
	}

	voters, agents := 0, 0
	for _, m := range s.Members {
		if m.Voter {
			voters++
		}
		if m.Agent {
			agents++
		}
	}

	m, work := s.Members[i], "serving DNS"
	if m.Witness {
		work = "probing"
	}

	switch {
	case m.Agent:
		return fmt.Sprintf("%s (%s) stops probing, leaving %s",
			m.Node, cmdutil.OrDash(m.Region), cmdutil.CountText(agents-1, "agent"))
	case m.Edge:
		return fmt.Sprintf("%s (%s) stops serving DNS; it is an edge, so the voters are unaffected", m.Node, cmdutil.OrDash(m.Region))
	case m.Voter:
		return fmt.Sprintf("%s (%s) stops %s and voting, leaving %s; changes will need %d of them up", m.Node, cmdutil.OrDash(m.Region), work, cmdutil.CountText(voters-1, "voter"), (voters-1)/2+1)
	}
	return fmt.Sprintf("%s (%s) stops %s; it is not a voter", m.Node, cmdutil.OrDash(m.Region), work)
}

func printClusterStatus(w io.Writer, s api.ClusterStatus, allEdges bool) {
	leader := "no leader"
	if s.Leader != "" {
		leader = "leader " + s.Leader
	}

	event := "last leader contact"
	if age, _ := time.ParseDuration(s.StateAge); age > 0 && s.Leader != "" {
		event = "last up to date"
	}
	fmt.Fprintf(w, "%s, term %d; reported by %s (%s), %s %s ago\n", leader, s.Term, s.Node, s.Role, event, cmdutil.RoundDuration(s.StateAge))
	slices.SortFunc(s.Members, func(a, b api.MemberStatus) int { return strings.Compare(a.Node, b.Node) })
	critical, warnings := splitAlarms(s)
	printAlarms(w, critical, warnings)
	printFailureTolerance(w, s)

	for _, a := range s.Alarms {
		if a.Code == alarm.RekeyRunning.Code {
			fmt.Fprintln(w, a.Text)
		}
	}

	if f := s.Feature; f != nil {
		fmt.Fprintln(w, featureLevelText(*f))
	}

	listed := membersToList(s, allEdges)
	printEdgeSummary(w, s, listed)

	var rows, machines [][]string
	for _, m := range listed {
		role := "voter"
		reach := "yes"
		applied := "-"
		published := "-"
		switch {
		case m.Node == s.Leader:
			role = "leader"
		case m.Agent:
			role = "agent"
		case m.Edge:
			role = "edge"
		case !m.Voter:
			role = "non-voter"
		}

		if !m.Reachable {
			reach = "no"
		} else if !m.Agent {
			applied = strconv.FormatUint(m.Applied, 10)
			published = strconv.FormatUint(m.Published.Index, 10)
		}

		dns := cmdutil.OrDash(strings.Join(m.Dns, ","))
		if m.Witness {
			dns = "none (witness)"
		}
		if m.Stopped != "" && m.Edge {
			reach = "no (stopped)"
		}
		if m.Stopped != "" && (allEdges || !m.Edge) {
			fmt.Fprintln(w, m.Stopped)
		}

		rows = append(rows, []string{m.Node, cmdutil.OrDash(m.Region), role, reach, applied, published, cmdutil.RoundDuration(m.LastHeard) + " ago", dns})
		machines = append(machines, []string{m.Node, cmdutil.OrDash(m.Version), clockOffsetText(m), certificateExpiryText(m.Certificate)})
	}

	cmdutil.PrintTable(w, []string{"NODE", "REGION", "ROLE", "REACHED", "APPLIED", "ANSWERS BY", "HEARD", "DNS"}, rows)
	fmt.Fprintln(w)
	cmdutil.PrintTable(w, []string{"NODE", "VERSION", "CLOCK", "CERTIFICATE"}, machines)
}

// clockOffsetText formats how far a member's clock is ahead of the queried node's.
func clockOffsetText(m api.MemberStatus) string {
	if m.Clock == nil {
		return "-"
	}
	sign := "+"
	if strings.HasPrefix(m.Clock.Difference, "-") {
		sign = ""
	}
	return sign + cmdutil.RoundDuration(m.Clock.Difference)
}

// certificateExpiryText formats the date on which a node's certificate expires.
func certificateExpiryText(c *api.NodeCertificate) string {
	if c == nil {
		return "-"
	}
	return "expires " + c.Expires.UTC().Format(time.DateOnly)
}
