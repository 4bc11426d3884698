package cli

import (
	"bytes"
	"context"
	"fmt"
	"io"
	"net/http"
	"regexp"
	"slices"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/web/api"
)

// draftIDPattern matches the ID of a stored draft.
var draftIDPattern = regexp.MustCompile(`^d\d+$`)

// capacityCommand returns meridian capacity, which predicts the loads after the loss of a region or provider.
func capacityCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var params api.GetCapacityParams
	var draft string
	c := &cobra.Command{
		Use:   "capacity [TARGET...]",
		Short: "Predict the loads after losing a region or provider",
		Long: `For each region and provider, or each TARGET, show what happens if it is lost: who moves
where, how much farther they travel, and the load of each survivor against its capacity.

  ok          at most at the low watermark
  tight       above the low watermark
  overloaded  above the high watermark
  stranded    some clients have nowhere to go, or stay on a lost server that has no monitor
  unknown     a load or a capacity is missing; see meridian load set

Clients are weighted by your request counts, else by DNS queries, else by population.
Exits with 2 if any result is overloaded, stranded or unknown.`,
		Example: `  meridian capacity
  meridian capacity us-east --at peak
  meridian capacity --assume drain:eu-central
  meridian capacity --draft new-region.yaml`,
		RunE: func(cmd *cobra.Command, args []string) error {
			resolve := func(text string) (string, error) { return g.ResolveTarget(cmd.Context(), text, nil) }
			if err := cmdutil.ResolveEach(args, resolve); err != nil {
				return err
			}
			if err := g.ResolveClauses(cmd.Context(), params.Assume, cmdutil.Assumptions); err != nil {
				return err
			}

			if len(args) > 0 { // an empty list would be sent as one empty target
				params.Lose = args
			}

			call := func(ctx context.Context, c *cmdutil.Connection) (*http.Response, error) {
				return c.GetCapacity(ctx, &params)
			}
			if draftIDPattern.MatchString(draft) {
				params.Draft = draft
			} else if draft != "" {
				text, err := cmdutil.ReadText(cmd, draft)
				if err != nil {
					return err
				}
				call = func(ctx context.Context, c *cmdutil.Connection) (*http.Response, error) {
					return c.PlanCapacityWithBody(ctx, &api.PlanCapacityParams{Lose: params.Lose, At: params.At, Assume: params.Assume}, "application/yaml", bytes.NewReader(text))
				}
			}

			conn, err := g.Connect()
			if err != nil {
				return err
			}

			report, r, err := cmdutil.Decode[api.CapacityReport](cmdutil.ReadResponse(call(cmd.Context(), conn)))
			if err != nil {
				return err
			}

			if done, err := g.PrintStructured(cmd.OutOrStdout(), r.Body); err != nil {
				return err
			} else if !done {
				var sole, out map[string]string
				if draft == "" { // a draft may move regions to other providers
					sole = soleRegions(report.Losses, providersOf(cmd.Context(), conn))
				}
				if len(params.Assume) == 0 { // an assumption may contradict the present states
					out = targetsOut(cmd.Context(), conn)
				}
				printCapacity(cmd.OutOrStdout(), report, sole, out)
				warnOfErrors(cmd, conn)
			}

			troubled := func(f api.Forecast) bool { return f.Result != capacity.OK && f.Result != capacity.Tight }
			if slices.ContainsFunc(report.Losses, troubled) || (report.Change != nil && troubled(*report.Change)) {
				return cmdutil.ErrFound
			}
			return nil
		},
	}

	c.Flags().StringVar(&params.At, "at", "now", "loads to use: now, or peak for the week's worst hour")
	c.Flags().StringVar(&draft, "draft", "", "predict as if this document (- for standard input) or draft (d17) were applied")
	c.Flags().StringArrayVar(&params.Assume, "assume", nil, "simulate down:TARGET, up:TARGET, failing:TARGET=PERCENT or drain:TARGET (repeatable)")
	_ = c.RegisterFlagCompletionFunc("assume", completeAssume(g)) // fails only for an unknown flag
	_ = c.RegisterFlagCompletionFunc("at", cobra.FixedCompletions([]string{"now", "peak"}, cobra.ShellCompDirectiveNoFileComp))
	_ = c.MarkFlagFilename("draft", "yaml", "yml", "json")
	return c
}

// providersOf returns the provider of each region that has one, both as targets. It is empty if they cannot be read.
func providersOf(ctx context.Context, conn *cmdutil.Connection) map[string]string {
	regions, _, _ := cmdutil.Decode[struct {
		Items []struct{ Name, Provider string }
	}](cmdutil.ReadResponse(conn.ListRegions(ctx)))

	providers := map[string]string{}
	for _, r := range regions.Items {
		if r.Provider != "" {
			providers["region/"+r.Name] = "provider/" + r.Provider
		}
	}
	return providers
}

// targetsOut returns the state of each region and pool that is down or drained now. It is empty if they cannot be read.
func targetsOut(ctx context.Context, conn *cmdutil.Connection) map[string]string {
	out := map[string]string{}
	add := func(target string, state api.EndpointState, label *api.StateLabel) {
		if state == "down" || state == "drained" {
			out[target] = stateText(state, label)
		}
	}

	list, _, _ := cmdutil.Decode[api.PoolHealthList](cmdutil.ReadResponse(conn.ListPoolHealth(ctx)))
	for _, h := range list.Items {
		add("region/"+h.Region, h.RegionState, h.RegionLabel)
		add("pool/"+h.Pool, h.PoolState, h.PoolLabel)
	}
	return out
}

// warnOfErrors warns of the servers that fail requests, because a forecast that sends them more clients can still be ok.
// It prints nothing if the status cannot be read.
func warnOfErrors(cmd *cobra.Command, conn *cmdutil.Connection) {
	status, _, _ := cmdutil.Decode[api.StatusReport](cmdutil.ReadResponse(conn.GetStatus(cmd.Context(), nil)))
	for _, p := range status.Problems {
		if p.Kind == "failing-requests" || p.Kind == "unreliable" {
			fmt.Fprintf(cmd.ErrOrStderr(), "warning: these forecasts judge load, and not errors. %s (see meridian status)\n", p.Summary)
		}
	}
}

// soleRegions maps each provider among the losses that has only one region to that region, if it is among them too.
// Losing either is the same.
func soleRegions(losses []api.Forecast, providers map[string]string) map[string]string {
	regions := map[string][]string{}
	for region, provider := range providers {
		regions[provider] = append(regions[provider], region)
	}

	sole := map[string]string{}
	for _, f := range losses {
		own := regions[f.Lost]
		if len(own) == 1 && slices.ContainsFunc(losses, func(g api.Forecast) bool { return g.Lost == own[0] }) {
			sole[f.Lost] = own[0]
		}
	}
	return sole
}

// printCapacity prints a report. It names the providers in sole beside their regions, instead of repeating those. out
// has the states of the targets that take no clients now, which a forecast calls only drained even if they are down.
func printCapacity(w io.Writer, r api.CapacityReport, sole, out map[string]string) {
	alias := map[string]string{}
	for provider, region := range sole {
		alias[region] = provider
	}
	r.Losses = slices.DeleteFunc(slices.Clone(r.Losses), func(f api.Forecast) bool { return sole[f.Lost] != "" })

	if len(r.Losses) == 0 {
		fmt.Fprintln(w, "No region has a server. To add one, see meridian explain region.")
	}
	if r.Change != nil {
		cmdutil.PrintForecast(w, "Before any loss", withStates(*r.Change, out), true)
	}

	for i := range r.Losses {
		f, title := &r.Losses[i], "If "+r.Losses[i].Lost+" is lost"
		if i > 0 || r.Change != nil {
			fmt.Fprintln(w)
		}

		if !f.At.IsZero() {
			title += " at the peak of " + cmdutil.FormatTime(f.At)
		} else if r.Peak {
			title += " now, as no recorded hour is worse"
		}
		cmdutil.PrintForecast(w, title, withStates(*f, out), true)
		if state := out[f.Lost]; state != "" {
			fmt.Fprintf(w, "  It is already %s.\n", state)
		}
		if provider := alias[f.Lost]; provider != "" {
			fmt.Fprintf(w, "  The same holds for %s, which has no other region.\n", provider)
		}
	}

	if len(r.Missing) > 0 {
		fmt.Fprintf(w, "\nThe counts of %s are missing.\n", cmdutil.ShortList(r.Missing))
	}
}

// withStates returns a copy of a forecast in which the drained targets have their states from out.
func withStates(f api.Forecast, out map[string]string) *api.Forecast {
	f.Targets = slices.Clone(f.Targets)
	for i, t := range f.Targets {
		if t.Result == capacity.Drained && out[t.Target] != "" {
			f.Targets[i].Result = out[t.Target]
		}
	}
	return &f
}
