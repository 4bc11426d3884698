package tail

import (
	"fmt"
	"slices"
	"strings"
)

// The results of a verdict, besides Unknown.
const (
	Safe   = "safe"   // the target can be powered off
	Quiet  = "quiet"  // its traffic has left, but a caveat keeps it from being safe
	Unsafe = "unsafe" // it still gets clients, or may get them again
)

// Limit says how much traffic may remain in each row.
type Limit struct {
	Share float64 // of the row's rate before the drain; the row must be below it
	Floor float64 // a rate, in the row's own unit, that passes whatever its share is
}

// DefaultLimit applies unless the operator gives another.
var DefaultLimit = Limit{Share: SafeShare}

// NewLimit returns the limit for a percentage, such as "1%", and a floor. Without a valid percentage, its share is
// SafeShare.
func NewLimit(percentage string, floor float64) Limit {
	if share, ok := ParseShare(percentage); ok {
		return Limit{Share: share, Floor: floor}
	}
	return Limit{Share: SafeShare, Floor: floor}
}

// Facts holds what is known about a drain besides its traffic, as phrases for people.
type Facts struct {
	Obstacles []string // why clients are still sent to the target
	Doubts    []string // what could not be checked
	Caveats   []string // why the target may be needed although its traffic has left
	Notes     []string // what is worth saying, but does not change the result
	Lasting   bool     // one of the caveats does not end by itself
}

// AddLasting adds a caveat that only a change of the configuration or of a drain ends.
func (f *Facts) AddLasting(caveat string) {
	f.Caveats = append(f.Caveats, caveat)
	f.Lasting = true
}

// Verdict says whether a drained target can be powered off.
type Verdict struct {
	Result  string // Safe, Quiet, Unsafe or Unknown
	Text    string // the reasons, on one line
	Limit   Limit
	Rows    []Row // those that stand in the way come first
	Lasting bool  // the result is Quiet, and waiting will not make it Safe
}

// Left reports whether the traffic is proved to have left.
func (v *Verdict) Left() bool { return v.Result == Safe || v.Result == Quiet }

// Judge returns the verdict on the endpoints of a query. c is the query's curve, or nil if there is no data. The result
// is Unknown unless something proves it: Safe needs rows for every endpoint, all of them fresh, complete and below the
// limit, and no facts against it.
func Judge(q Query, c *Curve, l Limit, facts Facts) Verdict {
	v := Verdict{Result: Unknown, Limit: l}
	var rows []Row
	if c != nil {
		rows = c.Rows
	}

	listed := map[string]bool{}
	byState := map[string][]Row{}
	for _, r := range rows {
		listed[r.Endpoint] = true
		byState[r.State(l)] = append(byState[r.State(l)], r)
	}

	for _, e := range q.Endpoints {
		if !listed[e.ID] {
			byState[Unknown] = append(byState[Unknown], unmeasured(e.ID))
		}
	}

	flowing := byState[Flowing]
	unknown := byState[Unknown]
	gone := byState[Gone]
	v.Rows = slices.Concat(flowing, unknown, gone)
	reasons := slices.Concat(facts.Obstacles, facts.Doubts)
	if len(flowing) > 0 {
		reasons = append(reasons, flowing[0].describe()+andMore(flowing))
	}

	proof := "its servers are down, and drains have kept their clients away"
	if len(gone) > 0 {
		proof = gone[0].describe()
	}

	switch {
	case len(rows) == 0 && !q.SkipsAll():
		reasons = append(reasons, "traffic not measured")
	case len(unknown) > 0:
		reasons = append(reasons, "traffic unknown: "+unknown[0].Problem+andMore(unknown))
	}

	switch {
	case len(facts.Obstacles)+len(flowing) > 0:
		v.Result = Unsafe
	case len(reasons) > 0:
	case len(facts.Caveats) > 0:
		v.Result, v.Lasting = Quiet, facts.Lasting
		reasons = []string{proof}
	default:
		v.Result = Safe
		reasons = []string{proof}
	}

	if v.Left() {
		facts.Notes = slices.Concat(facts.Notes, unverifiedNote(gone))
	}

	v.Text = strings.Join(slices.Concat(reasons, facts.Caveats, facts.Notes), "; ")
	return v
}

// describe says how much traffic a row with a rate shows, and where.
func (r *Row) describe() string {
	where := r.Endpoint
	if r.Kind == Load {
		where = r.Target
	}
	return r.curve().describeRate() + " at " + where
}

// andMore returns the end of a phrase that describes only the first of some rows.
func andMore(rows []Row) string {
	if len(rows) == 1 {
		return ""
	}
	return fmt.Sprintf(" (1 of %d such rows)", len(rows))
}

// Heading names the columns of [Row.Cells].
var Heading = []string{"ENDPOINT", "SOURCE", "BEFORE", "NOW", "AGE", "COMPLETE", "STATE"}

// Cells returns the row as text, for a table.
func (r *Row) Cells(l Limit) []string {
	number := func(v *float64) string {
		if v == nil {
			return "-"
		}
		return brief(*v)
	}

	age, complete := "-", "no"
	if r.Age != nil {
		age = seconds(*r.Age).String()
	}
	if r.Complete {
		complete = "yes"
	}

	return []string{strings.TrimPrefix(r.Endpoint, "endpoint/"), strings.TrimPrefix(r.Source(), "the "), number(r.Before), number(r.Rate), age, complete, r.State(l)}
}

// Distrust marks the rows of logs as incomplete, because some nodes that may have more of their counts are unreachable.
func (c *Curve) Distrust(nodes []string) {
	for i := range c.Rows {
		if r := &c.Rows[i]; r.Kind == Requests && r.Complete {
			r.Complete = false
			r.Problem = "cannot reach " + strings.Join(nodes, ", ") + ", which may have more logs (" + ConfirmAdvice(nodes) + ")"
		}
	}
	slices.SortFunc(c.Rows, worstFirst)
	c.Problem = c.Rows[0].Problem
}

// ConfirmAdvice says how to end a wait that some unreachable nodes hold up.
func ConfirmAdvice(nodes []string) string {
	subject := "it is"
	if len(nodes) > 1 {
		subject = "they are"
	}
	return "if " + subject + " off, run meridian cluster confirm-stopped " + strings.Join(nodes, " ")
}
