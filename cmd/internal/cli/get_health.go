package cli

import (
	"cmp"
	"encoding/json"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// healthNote says which drains, shares and forced states cover an endpoint, and whether its clients are still returning.
func healthNote(h api.EndpointHealth) string {
	var notes []string
	switch ids := strings.Join(h.Controls, ","); {
	case h.Label != nil && ids != "":
		notes = append(notes, h.Label.Text+" ("+ids+")")
	case h.Label != nil:
		notes = append(notes, h.Label.Text)
	case ids != "":
		notes = append(notes, "under "+ids)
	}

	if slices.ContainsFunc(h.Checks, func(c api.CheckHealth) bool { return c.Circuit == "half-open" }) {
		notes = append(notes, "recovering")
	}
	return cmdutil.OrDash(strings.Join(notes, "; "))
}

// stateSince returns when an endpoint's state began, or the zero time if the node does not tell. A server that is down
// and drained has been so since the later of the two.
func stateSince(h api.EndpointHealth) time.Time {
	switch drained := h.Effective == "drained"; {
	case drained && h.Measured == "down" && h.Since.After(h.DrainedSince):
		return h.Since
	case drained:
		return h.DrainedSince
	case string(h.Effective) != string(h.Measured): // Since dates the measured status
		return time.Time{}
	}
	return cmp.Or(h.DegradedSince, h.Since)
}

// sinceText formats the start of a state, which may be unknown.
func sinceText(at time.Time) string {
	if at.IsZero() {
		return "-"
	}
	return cmdutil.FormatDay(at, "15:04:05Z")
}

// noteDrainedAndDown says how many servers that are down a filter has left out, because their state is drained.
func noteDrainedAndDown(cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection, filter api.ListHealthParams) {
	given := filter.State
	if states := strings.Split(given, ","); !slices.Contains(states, "down") || slices.Contains(states, "drained") {
		return
	}

	w := cmd.ErrOrStderr()
	if cmd.Flags().Changed("watch") && !isStructured(g) { // each refresh clears the screen
		w = cmd.OutOrStdout()
	}

	filter.State = "drained"
	list, _, err := cmdutil.Decode[api.HealthList](cmdutil.ReadResponse(conn.ListHealth(cmd.Context(), &filter)))
	down := slices.DeleteFunc(list.Items, func(h api.EndpointHealth) bool {
		if h.Label != nil { // unlike Measured, it knows a healthy standby
			return h.Label.DrainedDown == 0
		}
		return h.Measured != "down"
	})

	switch {
	case cmd.Context().Err() != nil:
	case err != nil:
		fmt.Fprintf(w, "Not listed: drained servers, which may be down too. To list them, use --state %s,drained\n", given)
	case len(down) == 1:
		fmt.Fprintf(w, "Not listed: 1 drained server that is down too. To list it, use --state %s,drained\n", given)
	case len(down) > 1:
		fmt.Fprintf(w, "Not listed: %d drained servers that are down too. To list them, use --state %s,drained\n", len(down), given)
	}
}

// agreementText formats, for each check, how many vantages currently agree with its verdict. It counts reports, because
// ballots date from the moment of the verdict, when a majority was enough.
func agreementText(h api.EndpointHealth) string {
	var list []string
	for _, c := range h.Checks {
		agree := 0
		for _, r := range c.Reports {
			if r.Fresh && !r.Abstaining && r.Status == c.Verdict.Status {
				agree++
			}
		}
		list = append(list, fmt.Sprintf("%d/%d", agree, max(len(c.Verdict.Ballots), len(c.Reports))))
	}

	if len(list) == 0 {
		return "-"
	}
	return strings.Join(list, ",") + " nodes"
}

// printEndpointHealth prints the details of one endpoint's health from a JSON response: its verdicts, reports, samples
// and recent changes.
func printEndpointHealth(w io.Writer, body []byte) error {
	var h api.EndpointHealth
	if err := json.Unmarshal(body, &h); err != nil {
		return err
	}

	printHealthNotes(w, h)
	for _, c := range h.Checks {
		v := c.Verdict
		fmt.Fprintf(w, "\nMonitor %s: %s", c.Monitor, cmdutil.ColourStatus(w, string(v.Status)))
		if v.Status == "up" && v.Ramp < 100 {
			fmt.Fprintf(w, " with %d %% of its clients", v.Ramp)
		}
		if v.Penalty != "" {
			fmt.Fprintf(w, ", flap penalty %s", v.Penalty)
		}

		fmt.Fprintln(w)
		printHoldReason(w, h.Endpoint, v)
		printVantageReports(w, c)
		printLatestError(w, c)
		printSamples(w, c)
		printVerdictChanges(w, "Changes seen by this node", c.History)
	}

	return nil
}

// printHealthNotes prints what is known of an endpoint apart from its checks.
func printHealthNotes(w io.Writer, h api.EndpointHealth) {
	if h.Why != "" {
		fmt.Fprintf(w, "\n%s: %s\n", cmdutil.ColourStatus(w, string(h.Effective)), h.Why)
	}
	if h.DrainReason != "" {
		fmt.Fprintf(w, "\nDrained since %s: %s\n", cmdutil.FormatTime(h.DrainedSince), h.DrainReason)
	}
	if h.FailureRate != nil && h.PoolFailureRate != nil && *h.FailureRate+*h.PoolFailureRate > 0 {
		fmt.Fprintf(w, "\n%d%% of its recent probes failed, and %d%% of its pool's\n", *h.FailureRate, *h.PoolFailureRate)
	}
	if h.Requests != nil {
		fmt.Fprintf(w, "\nErrors in its access logs: %s\n", errorsText(h.Requests))
	}
	if h.Warning != "" {
		fmt.Fprintf(w, "\nWarning: %s\n", h.Warning)
	}

	if r := h.Resolved; r.Name != "" {
		if len(r.Addresses) > 0 {
			fmt.Fprintf(w, "\n%s resolves to %s (since %s, TTL up to %d s)\n", r.Name, strings.Join(r.Addresses, ", "), cmdutil.FormatDay(r.Since, "15:04:05Z"), r.Ttl)
		} else if r.Problem == "" {
			fmt.Fprintf(w, "\n%s is not resolved yet\n", r.Name)
		}
		if r.Problem != "" {
			fmt.Fprintf(w, "%s\n", r.Problem)
		}
	}

	if len(h.AddressHealth) > 0 {
		fmt.Fprintln(w)
	}
	for _, a := range h.AddressHealth {
		fmt.Fprintln(w, "Address", addressText(a))
	}
}

// printHealthWarnings prints what the table of endpoints has no room for: why they fail or are drained, the unreliable
// pools and endpoints, hostname resolution errors and warnings. It says each thing once.
func printHealthWarnings(w io.Writer, items []json.RawMessage) error {
	var causes, notes []string
	endpoints := map[string][]string{} // by cause
	noted := map[string]bool{}
	note := func(key, text string) {
		if key != "" && !noted[key] {
			noted[key] = true
			notes = append(notes, text)
		}
	}

	for _, item := range items {
		var h api.EndpointHealth
		if err := json.Unmarshal(item, &h); err != nil {
			return err
		}

		for _, cause := range append(addressTroubles(h), h.Cause, drainText(h), loggedErrorsText(h)) {
			if cause != "" && endpoints[cause] == nil {
				causes = append(causes, cause)
			}
			endpoints[cause] = append(endpoints[cause], policy.EndpointPath(h.Endpoint))
		}

		note(h.Resolved.Problem, h.Resolved.Problem)
		note(unreliableText(h))
		note(h.Warning, "Warning: "+h.Warning)
	}

	for _, cause := range causes {
		fmt.Fprintf(w, "%s: %s\n", cmdutil.ShortList(endpoints[cause]), cause)
	}
	for _, text := range notes {
		fmt.Fprintln(w, text)
	}
	return nil
}

// addressText says whether an address works, and why not.
func addressText(a api.AddressHealth) string {
	text := a.Address + " is " + string(a.Status)
	if a.Unverified {
		text = a.Address + " is unverified"
	}
	if a.Cause != "" {
		text += " (" + a.Cause + ")"
	}
	return text
}

// addressTroubles describes the addresses that are down or unverified, unless their whole endpoint is down.
func addressTroubles(h api.EndpointHealth) (list []string) {
	for _, a := range h.AddressHealth {
		if h.Measured == "up" && (a.Status == "down" || a.Unverified) {
			list = append(list, addressText(a))
		}
	}
	return list
}

// loggedErrorsText returns the share of errors in an endpoint's access logs, or "" if it is below 1% or not known.
func loggedErrorsText(h api.EndpointHealth) string {
	if h.Requests == nil || h.Requests.ErrorPercent < 1 {
		return ""
	}
	return fmt.Sprintf("%.0f%% of recent requests got no response, or a status of 500 or above", h.Requests.ErrorPercent)
}

// drainText returns the reason for an endpoint's drain, or "" if it is not drained.
func drainText(h api.EndpointHealth) string {
	if h.DrainReason == "" {
		return ""
	}
	return "drained (" + h.DrainReason + ")"
}

// voteText returns a ballot's status, or the reason why the vantage did not vote.
func voteText(b api.Ballot) string {
	if b.Absent != "" {
		return b.Absent
	}
	return string(b.Status)
}

// printHoldReason prints why a check is held down although the vantages see it up, and lists its rival endpoints.
func printHoldReason(w io.Writer, endpoint string, v api.Verdict) {
	switch {
	case v.Resumed:
		fmt.Fprintln(w, "resumed: returns to service once the nodes agree it is up")
	case v.Waits == policy.WaitsForOperator:
		fmt.Fprintf(w, "waiting for an operator: meridian resume %s --reason TEXT\n", policy.EndpointPath(endpoint))
	case v.Waits == policy.WaitsForPenalty:
		fmt.Fprintln(w, "waiting for its flap penalty to end: until then it is served only if nothing else is available")
	case v.Waits == policy.WaitsForRival:
		fmt.Fprintln(w, "waiting for a rival to go down: this monitor allows only one server per pool to be up")
	}

	if len(v.Rivals) > 0 {
		rivals := make([]string, len(v.Rivals))
		for i, id := range v.Rivals {
			rivals[i] = policy.EndpointPath(id)
		}
		fmt.Fprintf(w, "rivals: %s\n", strings.Join(rivals, ", "))
	}
}

// printVantageReports prints each vantage's current opinion of a check, next to its ballot.
func printVantageReports(w io.Writer, c api.CheckHealth) {
	if len(c.Reports) == 1 && strings.HasPrefix(c.Reports[0].Vantage, policy.SignalVantagePrefix) {
		printSignal(w, c.Reports[0])
		return
	}

	ballots := map[string]string{}
	for _, b := range c.Verdict.Ballots {
		ballots[b.Vantage] = voteText(b)
	}

	var rows [][]string
	for _, v := range c.Reports {
		opinion := string(v.Status)
		switch {
		case v.Abstaining:
			opinion = "abstains"
		case !v.Fresh:
			opinion += " (old)"
		}

		if v.Against > 0 {
			opinion += fmt.Sprintf(" (%d against)", v.Against)
		}
		rows = append(rows, []string{v.Vantage, opinion, cmdutil.OrDash(ballots[v.Vantage]), cmdutil.OrDash(cmdutil.RoundDuration(v.Latency)), cmdutil.RoundDuration(v.Age) + " ago", cmdutil.OrDash(v.Error)})
	}

	if len(rows) > 0 {
		cmdutil.PrintTable(w, []string{"FROM", "SEES", "VOTED", "LATENCY", "REPORTED", "LAST ERROR"}, rows)
	}
	if v := c.Verdict; len(rows) > 0 && len(ballots) > 0 && !v.SinceAt.IsZero() {
		fmt.Fprintf(w, "VOTED is from the last decision, and not from now. The check has been %s since %s.\n", v.Status, sinceText(v.SinceAt))
	}
}

// printSignal prints the state of a signal, which takes the place of vantage reports for a signal monitor.
func printSignal(w io.Writer, v api.HealthVoice) {
	status, given := string(v.Status), cmdutil.RoundDuration(v.Age)+" ago"
	switch {
	case v.Status == "unknown":
		status, given = "-", "never"
	case !v.Fresh:
		status += " (stale)"
	}
	cmdutil.PrintTable(w, []string{"SIGNAL", "SAYS", "GIVEN", "WHY"}, [][]string{{strings.TrimPrefix(v.Vantage, policy.SignalVantagePrefix), status, given, cmdutil.OrDash(v.Error)}})
}

// printLatestError prints the error of a check's newest failed probe in full, because it may end with its remedy.
func printLatestError(w io.Writer, c api.CheckHealth) {
	var latest api.Evidence
	vantage := ""
	for _, v := range c.Samples {
		for _, s := range v.Samples {
			if !s.Ok && s.Error != "" && (vantage == "" || s.At.After(latest.At)) {
				latest, vantage = s, v.Vantage
			}
		}
	}

	if vantage != "" {
		fmt.Fprintf(w, "\nLatest error, from %s at %s: %s\n", vantage, formatTimeOfDay(latest.At), latest.Error)
	}
}

// printSamples prints the timings of each vantage's latest probes.
func printSamples(w io.Writer, c api.CheckHealth) {
	var rows [][]string
	for _, v := range c.Samples {
		if v.Error != "" {
			rows = append(rows, []string{v.Vantage, "-", "-", "-", "-", "-", "-", v.Error})
		}

		for _, s := range v.Samples {
			p := s.Phases
			rows = append(rows, []string{
				v.Vantage, s.At.UTC().Format("15:04:05.0Z"), cmdutil.RoundDuration(s.Took), cmdutil.OrDash(cmdutil.RoundDuration(p.Dns)), cmdutil.OrDash(cmdutil.RoundDuration(p.Connect)),
				cmdutil.OrDash(cmdutil.RoundDuration(p.Tls)), cmdutil.OrDash(cmdutil.RoundDuration(p.FirstByte)), probeResultText(s) + certificateExpiryNote(s),
			})
		}
	}

	if len(rows) > 0 {
		fmt.Fprintln(w, "\nLast samples")
		cmdutil.PrintTable(w, []string{"FROM", "AT", "TOOK", "DNS", "CONNECT", "TLS", "1ST BYTE", "RESULT"}, rows)
	}
}

// probeResultText returns "ok" or the probe's error.
func probeResultText(s api.Evidence) string {
	switch {
	case s.Ok:
		return "ok"
	case s.Error != "":
		return s.Error
	}
	return "failed"
}

// certificateExpiryNote returns a note if the probed server's certificate expires within 30 days and a quarter of its
// lifetime, or else "".
func certificateExpiryNote(s api.Evidence) string {
	if s.TlsExpiry.IsZero() || s.TlsExpiry.Sub(s.At) > min(30*24*time.Hour, s.TlsExpiry.Sub(s.TlsIssued)/4) {
		return ""
	}
	return ", certificate expires " + s.TlsExpiry.UTC().Format("2006-01-02")
}

// edgeText returns the status after a change, and says if the clients were only beginning to return.
func edgeText(e api.VerdictEdge) string {
	if e.Circuit == "half-open" {
		return string(e.Status) + " (recovering)"
	}
	return string(e.Status)
}

func printVerdictChanges(w io.Writer, title string, edges []api.VerdictEdge) {
	var rows [][]string
	for _, e := range edges {
		rows = append(rows, []string{e.At.UTC().Format("2006-01-02 15:04:05Z"), string(e.Was), edgeText(e), cmdutil.OrDash(ballotText(e.Ballots))})
	}
	if len(rows) > 0 {
		fmt.Fprintln(w, "\n"+title)
		cmdutil.PrintTable(w, []string{"AT", "WAS", "IS", "VOTES"}, rows)
	}
}

// unreliableText describes an unreliable endpoint, or its pool if that is unreliable as a whole. Both results are "" for
// other endpoints. A pool's rate can differ between its endpoints, so only the subject identifies it.
func unreliableText(h api.EndpointHealth) (subject, text string) {
	subject, rate := "Server "+policy.EndpointPath(h.Endpoint), h.FailureRate
	if h.Unreliable == "pool" {
		subject, rate = "Pool "+h.Pool, h.PoolFailureRate
	}

	switch {
	case h.Unreliable == "":
		return "", ""
	case rate == nil:
		return subject, subject + " is unreliable."
	}
	return subject, fmt.Sprintf("%s is unreliable: %d%% of its recent probes failed.", subject, *rate)
}
