package cli

import (
	"encoding/json"
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

func probeCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var request api.ProbeRequest
	c := &cobra.Command{
		Use:   "probe POOL/ENDPOINT|ADDRESS",
		Short: "Probe a server now and show the timings",
		Long: `Run a server's health check once and show the result. This does not mark it up or down.
Use --vantage to probe from another node. The result names the address from which the probe
left. The machine's routes choose it, so it may not be the node's own.

Exits with 2 if the probe fails.`,
		Example: `  meridian probe 192.0.2.10
  meridian probe web-us-east/a --vantage ns2`,
		ValidArgsFunction: cmdutil.CompleteArgs(g, endpointNames),
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) != 1 {
				return fmt.Errorf("probe needs one address or POOL/ENDPOINT; meridian server list shows the servers")
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			endpoint, err := g.ResolveEndpoint(cmd.Context(), args[0])
			if err != nil {
				return err
			}

			r, err := cmdutil.ReadResponse(conn.ProbeEndpoint(cmd.Context(), endpoint, request))
			if err != nil {
				return err
			}

			var p api.ProbeResult
			if err := json.Unmarshal(r.DisplayBody(), &p); err != nil {
				return err
			}

			done, err := g.PrintStructured(cmd.OutOrStdout(), r.Body)
			if err == nil && !done {
				printProbe(cmd.OutOrStdout(), p)
			}
			if err == nil && !p.Evidence.Ok {
				err = cmdutil.ErrFound
			}
			return err
		},
	}

	c.Flags().StringVar(&request.Vantage, "vantage", "", "node to probe from (default: the node you are connected to)")
	c.Flags().StringVar(&request.Monitor, "monitor", "", "monitor to use, if the server has several")
	_ = c.RegisterFlagCompletionFunc("vantage", completeEach(g, cmdutil.MemberNames)) // fails only for an unknown flag
	_ = c.RegisterFlagCompletionFunc("monitor", completeEach(g, kindNames("monitors")))
	return c
}

// printProbe prints a probe's result, with one timeline bar for each phase.
func printProbe(w io.Writer, p api.ProbeResult) {
	e := p.Evidence
	fmt.Fprintf(w, "%s from %s, monitor %s (%s): %s\n", policy.EndpointPath(p.Endpoint), p.Vantage, p.Monitor, p.Kind, probeResultText(e))
	facts := []string{cmdutil.OrDash(e.Address)}
	for _, fact := range []string{e.TlsVersion, e.Status} {
		if fact != "" {
			facts = append(facts, fact)
		}
	}

	if !e.TlsExpiry.IsZero() {
		facts = append(facts, "certificate expires "+e.TlsExpiry.UTC().Format("2006-01-02 15:04Z"))
	}

	if from := "sent from " + p.Source; p.Source != "" && !strings.Contains(e.Error, from) {
		facts = append(facts, from)
	}

	fmt.Fprintf(w, "  %s\n", strings.Join(facts, ", "))
	took, _ := time.ParseDuration(e.Took)
	at := time.Duration(0)
	bar := func(name, text string) {
		d, _ := time.ParseDuration(text)
		if d <= 0 {
			return
		}

		const width = 50
		from, long := 0, width
		if took > 0 {
			from = int(min(at, took) * width / took)
			long = min(width-from, max(1, int(d*width/took)))
		}

		fmt.Fprintf(w, "  %-10s %8s  %s%s\n", name, cmdutil.RoundDuration(text), strings.Repeat(" ", from), strings.Repeat("=", max(1, long)))
		at += d
	}

	bar("dns", e.Phases.Dns)
	bar("connect", e.Phases.Connect)
	bar("tls", e.Phases.Tls)
	bar("login", e.Phases.Login)
	bar("first byte", e.Phases.FirstByte)
	if at > 0 {
		bar("other", (took - at).String()) // the body, further queries, or the phase that failed
	}
	fmt.Fprintf(w, "  %-10s %8s\n", "took", cmdutil.RoundDuration(e.Took))
}
