package cmdutil

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/web/api"
)

// Limits on the effects that a preview prints.
const (
	maxPrintedEffects = 10 // services with the same effect count as one
	maxPrintedRoutes  = 4  // of one effect
)

// OtherEffects holds what a change does apart from moving clients.
type OtherEffects struct {
	Records   int      // DNS records that change
	TTLs      int      // services whose TTL changes
	Rechecked int      // services whose answers depend on results that are not known yet
	DependsOn []string // the kinds of those results
	Others    []string // descriptions of the rest
}

func otherEffectsOf(plan api.ConfigResult) OtherEffects {
	return OtherEffects{plan.Records, plan.Ttls, plan.Rechecked, plan.DependsOn, plan.Others}
}

// text describes the effect of a change that moves no client of a service.
func (o OtherEffects) text() string {
	parts := o.parts()
	switch {
	case o.Rechecked > 0:
		return strings.Join(slices.Insert(parts, 0, o.recheckedText()), "; ")
	case o.TTLs > 0 || len(o.Others) > 0:
		return "No clients move; " + strings.Join(parts, "; ")
	case o.Records > 0:
		return "No steered answer changes; " + strings.Join(parts, "; ")
	}
	return "No DNS answers change"
}

// parts describes each of the certain effects.
func (o OtherEffects) parts() []string {
	list := slices.Clone(o.Others)
	if o.TTLs > 0 {
		list = append(list, "the TTL of "+CountText(o.TTLs, "service")+" changes")
	}

	if o.Records == 1 {
		list = append(list, "1 DNS record changes")
	} else if o.Records > 1 {
		list = append(list, fmt.Sprintf("%d DNS records change", o.Records))
	}
	return list
}

func (o OtherEffects) recheckedText() string {
	words := map[string]string{"checks": "the results of the changed health checks", "lookups": "the addresses of the new hostnames", "loads": "the load that is shed"}

	var causes []string
	for _, code := range o.DependsOn {
		causes = append(causes, cmp.Or(words[code], code))
	}
	return "The answers of " + CountText(o.Rechecked, "service") + " may change, depending on " + strings.Join(causes, " and ")
}

// PrintWarningsAndEffects prints the warnings of a preview, and the share of each service's clients that would get a
// different answer.
func PrintWarningsAndEffects(w io.Writer, warnings []string, effects []api.Effect, other OtherEffects) {
	PrintWarnings(w, warnings)
	if len(warnings) > 0 {
		fmt.Fprintln(w)
	}

	unsaid := slices.DeleteFunc(slices.Clone(other.Others), func(text string) bool { return slices.Contains(warnings, text) })
	if len(effects) == 0 {
		if len(unsaid) < len(other.Others) {
			other.Others = append(unsaid, "other answers change, as the warnings say")
		}
		fmt.Fprintf(w, "%s.\n", other.text())
		return
	}

	other.Others = unsaid
	PrintEffects(w, effects)
	for _, text := range other.parts() {
		fmt.Fprintf(w, "  Also, %s.\n", text)
	}
	if other.Rechecked > 0 {
		fmt.Fprintf(w, "  %s.\n", other.recheckedText())
	}
}

// PrintEffects prints effects in order of importance. Services with the same effect share their lines.
func PrintEffects(w io.Writer, effects []api.Effect) {
	type lines struct{ types, text string }
	var order []lines
	services := map[lines][]string{}
	for _, e := range byRank(effects) {
		key := lines{strings.Join(append([]string{e.Type}, e.AlsoTypes...), ", "), effectText(e)}
		if services[key] == nil {
			order = append(order, key)
		}
		services[key] = append(services[key], e.Service)
	}

	fmt.Fprintf(w, "Effect on answers (%s):\n", effectSources(effects))
	more := 0
	for i, key := range order {
		switch names := services[key]; {
		case i >= maxPrintedEffects:
			more += len(names)
		case len(names) == 1:
			fmt.Fprintf(w, "  %s %s: %s", names[0], key.types, key.text)
		default:
			fmt.Fprintf(w, "  Each of %s (%s): %s", ShortList(names), key.types, key.text)
		}
	}

	if more > 0 {
		fmt.Fprintf(w, "  and %s (-o json lists them)\n", CountText(more, "more effect"))
	}
}

// byRank returns a copy of effects with the most important first.
func byRank(effects []api.Effect) []api.Effect {
	return slices.SortedStableFunc(slices.Values(effects), func(a, b api.Effect) int { return cmp.Compare(a.Rank, b.Rank) })
}

// effectText returns the lines that describe an effect, after the name of its service.
func effectText(e api.Effect) string {
	label := func(name string) string {
		if name == "nothing" {
			return "no answer"
		}
		return cmp.Or(e.Labels[name], name)
	}

	var b strings.Builder
	b.WriteString(movedText(e.Moved, e.Unanswered, e.Inside))
	if e.AtFirst != nil {
		b.WriteString(" once the new servers are up")
	}
	b.WriteByte('\n')

	for i, r := range e.Routes {
		if i == maxPrintedRoutes {
			fmt.Fprintf(&b, "      and %s\n", CountText(len(e.Routes)-i, "smaller move"))
			break
		}

		fmt.Fprintf(&b, "      %s -> %s", label(r.From), label(r.To))
		if !e.Inside && len(e.Routes) > 1 { // shares and countries say nothing about the operator's own networks
			fmt.Fprintf(&b, ": %s", FormatPercent(r.Share))
		}
		if !e.Inside && len(r.Countries) > 0 {
			fmt.Fprintf(&b, ", most from %s", strings.Join(r.Countries, ", "))
		}
		b.WriteByte('\n')
	}

	if f := e.AtFirst; f != nil {
		fmt.Fprintf(&b, "    until their first probes: %s", movedText(f.Moved, f.Unanswered, e.Inside))
		if len(f.Moves) > 0 {
			fmt.Fprintf(&b, ", such as %s -> %s", label(f.Moves[0].From), label(f.Moves[0].To))
		}
		b.WriteByte('\n')
	}
	return b.String()
}

// movedText says which share of a service's clients gets a different answer, and which part of that gets none.
func movedText(moved, unanswered float64, inside bool) string {
	switch {
	case moved == 0:
		return "no clients move"
	case inside && unanswered > 0:
		return "inside sources lose their answer"
	case inside:
		return "inside sources get a different answer"
	case unanswered == 0:
		return FormatPercent(moved) + " of its clients get a different answer"
	case FormatPercent(unanswered) == FormatPercent(moved):
		return FormatPercent(moved) + " of its clients lose their answer"
	}
	return fmt.Sprintf("%s of its clients lose their answer, and %s get a different one", FormatPercent(unanswered), FormatPercent(moved-unanswered))
}

// peakMoved returns the share of clients that an effect moves, at first or later, whichever is larger.
func peakMoved(e api.Effect) float64 {
	if e.AtFirst != nil {
		return max(e.Moved, e.AtFirst.Moved)
	}
	return e.Moved
}

// effectSources describes the weights behind effects.
func effectSources(effects []api.Effect) string {
	sources := slices.DeleteFunc(slices.Clone(capacity.Sources), func(source string) bool {
		return !slices.ContainsFunc(effects, func(e api.Effect) bool { return e.Source == source })
	})
	return "clients " + capacity.DescribeSources(sources)
}
