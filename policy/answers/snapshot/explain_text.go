package snapshot

import (
	"cmp"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// Text formats the explanation for people. Any extra sections are inserted before the reasons.
func (x *Explanation) Text(sections ...string) string {
	var b strings.Builder
	x.writeQuery(&b)

	fmt.Fprintf(&b, "\n  result    %s\n", x.Result)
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

	x.writeAnswers(&b, fmt.Sprintf("TTL %d s, scope /%d", x.TTL, x.Scope))
	x.writeDistances(&b, func(path string) string { return path })
	x.writeServers(&b)
	b.WriteString(strings.Join(sections, ""))
	x.writeReasons(&b, x.Reasons)

	fmt.Fprintf(&b, "\nstate index %d\n", x.Index)
	return b.String()
}

// writeQuery writes the line that says what is explained.
func (x *Explanation) writeQuery(b *strings.Builder) {
	fmt.Fprintf(b, "%s %s for client %s", x.Name.Display(), x.Type, x.Client)
	if len(x.Assumed) > 0 {
		fmt.Fprintf(b, ", assuming %s", strings.Join(x.Assumed, ", "))
	}
	b.WriteByte('\n')
}

// writeAnswers writes the answers with their shares, and then a line about caching.
func (x *Explanation) writeAnswers(b *strings.Builder, caching string) {
	if len(x.Distribution) == 0 {
		return
	}

	b.WriteString("\nAnswers\n")
	tenths := perMille(x.Distribution)
	for i, d := range x.Distribution {
		fmt.Fprintf(b, "  %5.1f %%  %-34s %s\n", tenths[i]/10, strings.Join(d.Answers, " "), describePools(d.Endpoints))
	}
	fmt.Fprintf(b, "  %s\n", caching)
}

// writeDistances writes the distance to each branch, which name returns the words for.
func (x *Explanation) writeDistances(b *strings.Builder, name func(path string) string) {
	if len(x.Distances) == 0 {
		return
	}

	b.WriteString("\nDistances\n")
	for _, d := range x.Distances {
		fmt.Fprintf(b, "  %8.0f km  %s%s\n", d.Km, name(d.Branch), d.note())
	}
}

// writeServers writes the state of each server.
func (x *Explanation) writeServers(b *strings.Builder) {
	if len(x.Endpoints) == 0 {
		return
	}

	b.WriteString("\nServers\n")
	for _, e := range x.Endpoints {
		fmt.Fprintf(b, "  %-22s %-20s %-8s", cmp.Or(e.server, e.Endpoint), e.pool, e.Status)
		if e.Quorum != "" {
			fmt.Fprintf(b, " from %s locations", e.Quorum)
			if e.Role != "" {
				fmt.Fprintf(b, ", %s", e.Role)
			}
		}

		if v, ok := policy.SignalBallot(e.Ballots); ok {
			fmt.Fprintf(b, " by %s (%s)", v.Vantage, v.Error)
		}
		if e.Drained != "" {
			fmt.Fprintf(b, "  drained by %s", e.Drained)
		}
		if e.Share != nil {
			fmt.Fprintf(b, "  keeps %d %% by %s", *e.Share, e.Shared)
		}
		if e.Why != "" {
			fmt.Fprintf(b, "  %s", e.Why)
		}

		if len(e.Addresses) > 1 {
			fmt.Fprintf(b, "  at %s", strings.Join(e.Addresses, " "))
		}
		if _, signal := policy.SignalBallot(e.Ballots); e.Cause != "" && !signal {
			fmt.Fprintf(b, ": %s", e.Cause)
		}
		b.WriteByte('\n')
	}
}

// writeReasons writes some reasons, with the names of servers in place of endpoint IDs.
func (x *Explanation) writeReasons(b *strings.Builder, reasons []string) {
	names := map[string]string{}
	for _, e := range x.Endpoints {
		names[e.Endpoint] = e.server
	}
	server := func(id string) string { return cmp.Or(names[id], id) }

	b.WriteString("\nWhy\n")
	for _, r := range reasons {
		fmt.Fprintf(b, "  - %s\n", wording.ReplaceEndpoints(r, server))
	}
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
