package clustercmd

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

const rekeyImpact = `This replaces the cluster's CA and keys, the backup passphrase and the admin token bootstrap.
All sessions end, and existing tokens no longer admit members. It cannot be undone.`

// roleEdge is the role of an edge in a rekey's status.
const roleEdge = "edge"

type rekeyStep struct {
	name policy.RekeyStep
	text string
}

var rekeySteps = []rekeyStep{
	{policy.RekeyMembers, "each member replaces its own key"},
	{policy.RekeyDistribute, "the nodes fetch the new cluster key"},
	{policy.RekeySwitch, "the members change to the new CA and cluster key"},
	{policy.RekeyReseal, "all stored values are sealed anew"},
}

func printRekeyStep(out io.Writer, i int) {
	fmt.Fprintf(out, "Step %d of %d, %s: %s.\n", i+1, len(rekeySteps), rekeySteps[i].name, rekeySteps[i].text)
}

// printRekeyMembers prints who would get the new keys.
func printRekeyMembers(out io.Writer, s api.RekeyStatus) {
	if s.Generation > 0 {
		fmt.Fprintf(out, "The last rekey finished at %s.\n", cmdutil.FormatTime(s.FinishedAt))
	}

	var rows [][]string
	for _, m := range rekeyOrder(s.Members) {
		reached := "yes"
		if m.Silent {
			reached = "no"
		}
		rows = append(rows, []string{m.Node, cmdutil.OrDash(m.Region), m.Role, m.Cluster, reached})
	}

	fmt.Fprintln(out, "These members get the new keys, so check that each is yours, and in your hands:")
	cmdutil.PrintTable(out, []string{"NODE", "REGION", "ROLE", "ADDRESS", "REACHED"}, rows)

	var silentEdges []string
	for _, m := range s.Members {
		switch {
		case !m.Silent || s.Refusal != "":
		case m.Role == roleEdge:
			silentEdges = append(silentEdges, m.Node)
		default:
			fmt.Fprintf(out, "warning: %s is silent, and gets the new keys when it returns. If it may be in other hands, "+
				"first run meridian cluster remove %[1]s\n", m.Node)
		}
	}

	if len(silentEdges) > 0 {
		fmt.Fprintf(out, "warning: no answer from %s. A silent edge gets the new keys when it returns. If one may be in other hands, "+
			"first run meridian cluster remove EDGE\n", cmdutil.EdgeList(silentEdges))
	}
	if s.LeftOut > 0 {
		fmt.Fprintf(out, "warning: the rekey removes %s that did not rejoin after meridian recover. Such a node stops serving DNS\n"+
			"when it returns, and must join with an empty data directory. First wait for any that you want to keep.\n", cmdutil.CountText(s.LeftOut, "node"))
	}
	fmt.Fprintln(out)
}

// rekeyOrder returns the members with the edges last, and the silent ones first among those. None is left out, because a
// stranger among them would get the new keys.
func rekeyOrder(members []api.RekeyMember) []api.RekeyMember {
	rank := func(m api.RekeyMember) int {
		switch {
		case m.Role != roleEdge:
			return 0
		case m.Silent:
			return 1
		}
		return 2
	}
	return slices.SortedStableFunc(slices.Values(members), func(a, b api.RekeyMember) int { return rank(a) - rank(b) })
}

// printRekeyRisks warns of the ways in which a thief could get the new keys too.
func printRekeyRisks(out io.Writer, conn *cmdutil.Connection, exposed []api.Exposure) {
	var admins, addresses []string
	for _, e := range exposed {
		for _, item := range e.Items {
			if (e.Kind == "token" || e.Kind == "user") && item.Role == policy.RoleAdmin {
				admins = append(admins, e.Kind+" "+item.Name)
			}
		}
	}
	if len(admins) > 0 {
		fmt.Fprintf(out, "warning: these admins can still admit a node afterwards, so first replace any that a thief may have: %s\n", strings.Join(admins, ", "))
	}

	for _, u := range conn.Addresses() {
		addresses = append(addresses, u.Redacted())
	}
	if len(addresses) > 1 {
		fmt.Fprintf(out, "warning: the new token may be sent to each of these addresses, so none may be a lost node's: %s\n", strings.Join(addresses, ", "))
	}
}

// printRekeyBackups says where the new passphrase and the nodes' new backups are.
func printRekeyBackups(out io.Writer, members []api.RekeyMember) {
	if i := slices.IndexFunc(members, func(m api.RekeyMember) bool { return m.PassphraseFile != "" }); i >= 0 {
		fmt.Fprintf(out, "\nThe backup passphrase has changed. Copy it from meridian cluster show-passphrase or %s on %s,\nand keep the old one for older backups.\n",
			members[i].PassphraseFile, members[i].Node)
	} else {
		fmt.Fprintln(out, "\nThe backup passphrase has changed. Copy it from meridian cluster show-passphrase,\nand keep the old one for older backups.")
	}

	for _, m := range members {
		if m.Backup != "" {
			fmt.Fprintf(out, "%s wrote the backup %s.\n", m.Node, m.Backup)
		} else if m.TakesBackups {
			fmt.Fprintf(out, "warning: %s has not written a new backup yet; see meridian cluster check\n", m.Node)
		}
	}
}

func printExposures(out io.Writer, list []api.Exposure) {
	fmt.Fprintln(out, "\nA rekey does not replace the following, which a thief still knows or may have made.")
	for i, e := range list {
		fmt.Fprintf(out, "\n%d. %s\n", i+1, e.Advice)
		for _, item := range e.Items {
			if item.Detail != "" {
				item.Name += " (" + item.Detail + ")"
			}

			fmt.Fprintf(out, "   %s\n", item.Name)
			for _, command := range item.Commands {
				fmt.Fprintf(out, "     %s\n", command)
			}
		}
	}
}
