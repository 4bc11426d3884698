package snapshot

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/wording"
)

// Text formats the explanation for people. Any extra sections are inserted before the reasons.
func (x *Explanation) Text(sections ...string) string {
	names := map[string]string{}
	for _, e := range x.Endpoints {
		names[e.Endpoint] = e.server
	}
	server := func(id string) string { return cmp.Or(names[id], id) }

	var b strings.Builder
	fmt.Fprintf(&b, "%s %s for client %s", x.Name.Display(), x.Type, x.Client)
	if len(x.Assumed) > 0 {
		fmt.Fprintf(&b, ", assuming %s", strings.Join(x.Assumed, ", "))
	}

	fmt.Fprintf(&b, "\n\n  result    %s\n", x.Result)
	if x.Side != "" {
		fmt.Fprintf(&b, "  side      %s\n", x.Side)
	}

	if x.Place != nil {
		where := "not known"
		if x.Place.Located {
			where = placeText(x.Place)
		}
		fmt.Fprintf(&b, "  place     %s\n  source    %s\n", where, x.Place.Source)
	}

	if len(x.Distribution) > 0 {
		b.WriteString("\nAnswers\n")
		tenths := perMille(x.Distribution)
		for i, d := range x.Distribution {
			fmt.Fprintf(&b, "  %5.1f %%  %-34s %s\n", tenths[i]/10, strings.Join(d.Answers, " "), describePools(d.Endpoints))
		}
		fmt.Fprintf(&b, "  TTL %d s, scope /%d\n", x.TTL, x.Scope)
	}

	if len(x.Distances) > 0 {
		b.WriteString("\nDistances\n")
		for _, d := range x.Distances {
			fmt.Fprintf(&b, "  %8.0f km  %s", d.Km, d.Branch)
			b.WriteString(d.note())
			b.WriteByte('\n')
		}
	}

	if len(x.Endpoints) > 0 {
		b.WriteString("\nServers\n")
		for _, e := range x.Endpoints {
			fmt.Fprintf(&b, "  %-22s %-20s %-8s", server(e.Endpoint), e.pool, e.Status)
			if e.Quorum != "" {
				fmt.Fprintf(&b, " from %s locations", e.Quorum)
				if e.Role != "" {
					fmt.Fprintf(&b, ", %s", e.Role)
				}
			}

			if v, ok := policy.SignalBallot(e.Ballots); ok {
				fmt.Fprintf(&b, " by %s (%s)", v.Vantage, v.Error)
			}
			if e.Drained != "" {
				fmt.Fprintf(&b, "  drained by %s", e.Drained)
			}
			if e.Share != nil {
				fmt.Fprintf(&b, "  keeps %d %% by %s", *e.Share, e.Shared)
			}
			if e.Why != "" {
				fmt.Fprintf(&b, "  %s", e.Why)
			}

			if len(e.Addresses) > 1 {
				fmt.Fprintf(&b, "  at %s", strings.Join(e.Addresses, " "))
			}
			if _, signal := policy.SignalBallot(e.Ballots); e.Cause != "" && !signal {
				fmt.Fprintf(&b, ": %s", e.Cause)
			}
			b.WriteByte('\n')
		}
	}

	b.WriteString(strings.Join(sections, "") + "\nWhy\n")
	for _, r := range x.Reasons {
		fmt.Fprintf(&b, "  - %s\n", wording.ReplaceEndpoints(r, server))
	}

	fmt.Fprintf(&b, "\nstate index %d\n", x.Index)
	return b.String()
}

// describePools names the pools of some endpoints, or returns "" for none.
func describePools(endpoints []string) string {
	var pools []string
	for _, id := range endpoints {
		pool := policy.PoolOf(id)
		pools = append(pools, "pool "+pool)
	}

	slices.Sort(pools)
	return strings.Join(slices.Compact(pools), ", ")
}

// perMille rounds shares to tenths of a percent and keeps their sum: the largest remainders round up.
func perMille(shares []Share) []float64 {
	whole := make([]float64, len(shares))
	rests := make([]float64, len(shares))
	order := make([]int, len(shares))
	spare := 0.0
	for i := range shares {
		whole[i], rests[i] = math.Modf(shares[i].Probability * 1000)
		spare, order[i] = spare+rests[i], i
	}

	slices.SortStableFunc(order, func(a, b int) int { return cmp.Compare(rests[b], rests[a]) })
	for rank, i := range order {
		if float64(rank) < math.Round(spare) {
			whole[i]++
		}
	}
	return whole
}

// note returns the latency and bias details that follow a leg's distance. If anything was measured, ranking uses
// milliseconds instead of kilometres.
func (l BranchDistance) note() string {
	switch {
	case l.Ms > 0 && l.Biased != l.Ms && l.Networks == 0:
		return fmt.Sprintf("  (%.1f ms, %s; %.1f ms with bias)", l.Ms, l.Source, l.Biased)
	case l.Ms > 0:
		return fmt.Sprintf("  (%.1f ms, %s)", l.Ms, l.Source)
	case l.Source != "":
		return "  (" + l.Source + ")"
	case l.Biased != l.Km:
		return fmt.Sprintf("  (%.0f km with bias)", l.Biased)
	}

	return ""
}
