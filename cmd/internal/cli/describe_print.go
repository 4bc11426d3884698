package cli

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/web/api"
)

// print writes the description as text, section by section.
func (d *objectDescription) print(cmd *cobra.Command) error {
	w := cmd.OutOrStdout()
	fmt.Fprint(w, d.Object)
	if d.Revision != 0 { // a server in several pools has none
		fmt.Fprintf(w, ", revision %d", d.Revision)
	}
	if owner := ownerIn(d.Spec); owner != "" {
		fmt.Fprintf(w, ", managed by %s", owner)
	}

	fmt.Fprint(w, "\n\nSpec\n")
	text, err := document.EncodeValue(d.Spec, document.YAML)
	if err != nil {
		return err
	}

	for line := range bytes.Lines(text) {
		fmt.Fprintf(w, "  %s", line)
	}

	d.Detection.print(w)
	if len(d.Uses) > 0 {
		fmt.Fprintf(w, "\nUses\n  %s\n", strings.Join(d.Uses, "\n  "))
	}
	if policy.TargetKind(d.Object) != policy.TargetService {
		fmt.Fprintf(w, "\nUsed by\n  %s\n", cmp.Or(strings.Join(d.UsedBy, "\n  "), "nothing"))
	}

	if len(d.Health) > 0 {
		fmt.Fprintln(w, "\nHealth")
		k, _ := findKind("health")
		var items []json.RawMessage
		for _, h := range d.Health {
			raw, err := json.Marshal(trimSamples(h))
			if err != nil {
				return err
			}
			items = append(items, raw)
		}

		rows, err := k.rows(items)
		if err != nil {
			return err
		}

		cmdutil.PrintTableWithin(w, max(k.minWidth, cmdutil.LineWidth(w)), k.withoutIdleColumn(rows), rows)
		if d.singleEndpoint {
			if err := printEndpointHealth(w, items[0]); err != nil {
				return err
			}
		} else if rows := ballotRows(d.Health); len(rows) > 0 {
			fmt.Fprintln(w, "\nVotes at the last decision (SEEN BY above is from now)")
			cmdutil.PrintTable(w, []string{"SERVER", "MONITOR", "STATUS", "SINCE", "VOTES"}, rows)
		}
	}

	d.printControls(w)
	d.printAnswers(w)
	return nil
}

// trimSamples returns a copy of h with at most three samples per check and vantage.
func trimSamples(h api.EndpointHealth) api.EndpointHealth {
	const maxSamples = 3
	h.Checks = slices.Clone(h.Checks)
	for i := range h.Checks {
		samples := slices.Clone(h.Checks[i].Samples)
		for j := range samples {
			samples[j].Samples = samples[j].Samples[:min(maxSamples, len(samples[j].Samples))]
		}
		h.Checks[i].Samples = samples
	}
	return h
}

// ballotRows returns one table row per check, with its verdict and the vantages' votes.
func ballotRows(list []api.EndpointHealth) (rows [][]string) {
	for _, h := range list {
		for _, c := range h.Checks {
			v := c.Verdict
			rows = append(rows, []string{policy.EndpointPath(h.Endpoint), c.Monitor, string(v.Status), sinceText(v.SinceAt), cmdutil.OrDash(ballotText(v.Ballots))})
		}
	}
	return rows
}

// ballotText formats the vantages' votes on one line.
func ballotText(ballots []api.Ballot) string {
	var votes []string
	for _, b := range ballots {
		vote := b.Vantage + " " + voteText(b)
		switch {
		case b.Error == "" || b.Absent != "":
		case b.Status == "up": // too few probes had failed to change its vote
			vote += " (but last probe: " + b.Error + ")"
		default:
			vote += " (" + b.Error + ")"
		}
		votes = append(votes, vote)
	}
	return strings.Join(votes, ", ")
}

func (d *objectDescription) printControls(w io.Writer) {
	if len(d.Controls) == 0 {
		return
	}
	fmt.Fprintln(w, "\nControls")
	var rows [][]string
	for _, v := range d.Controls {
		rows = append(rows, controlRow(v))
	}
	cmdutil.PrintTable(w, controlHeading, rows)
}

// printAnswers prints the current answers. Countries that get the same answer share a row.
func (d *objectDescription) printAnswers(w io.Writer) {
	if len(d.Answers) == 0 {
		return
	}

	fmt.Fprintln(w, "\nCurrent answers by client country")
	type same struct{ service, share, answers, endpoints string }
	var order []same
	clients := map[same][]string{}
	shares := formatAnswerShares(d.Answers)
	for i, a := range d.Answers {
		var endpoints []string
		for _, e := range a.Endpoints {
			endpoints = append(endpoints, policy.EndpointPath(e))
		}
		k := same{a.Service + " " + a.Type, shares[i], cmdutil.OrDash(strings.Join(a.Answers, ",")), cmdutil.OrDash(strings.Join(endpoints, ","))}
		if clients[k] == nil {
			order = append(order, k)
		}
		clients[k] = append(clients[k], strings.TrimPrefix(a.Clients, "country/"))
	}

	var rows [][]string
	for _, k := range order {
		rows = append(rows, []string{k.service, strings.Join(clients[k], ","), k.share, k.answers, k.endpoints})
	}
	cmdutil.PrintTable(w, []string{"SERVICE", "CLIENTS", "SHARE", "ANSWER", "ENDPOINT"}, rows)
}
