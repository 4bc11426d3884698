package snapshot

import (
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// addRoutineReason adds a reason that only those who know DNS need. [Explanation.PlainText] leaves it out.
func (x *Explanation) addRoutineReason(format string, args ...any) {
	text := fmt.Sprintf(format, args...)
	x.Reasons, x.routine = append(x.Reasons, text), append(x.routine, text)
}

// PlainText is like [Explanation.Text] for a newcomer. It leaves out coordinates, scopes and indexes, and names branches
// in words. countryName returns the name for a country's code.
func (x *Explanation) PlainText(countryName func(code string) string, sections ...string) string {
	var b strings.Builder
	x.writeQuery(&b)

	var facts []string
	if x.Result != "answer" {
		facts = append(facts, "result    "+x.Result)
	}
	if x.Side != "" {
		facts = append(facts, "side      "+x.Side)
	}
	if x.Place != nil {
		facts = append(facts, "place     "+plainPlace(x.Place, countryName))
	}
	if len(facts) > 0 {
		fmt.Fprintf(&b, "\n  %s\n", strings.Join(facts, "\n  "))
	}

	x.writeAnswers(&b, fmt.Sprintf("cached for up to %d s (the TTL)", x.TTL))
	x.writeDistances(&b, plainBranch)
	x.writeServers(&b)
	b.WriteString(strings.Join(sections, ""))

	var reasons []string
	for _, r := range x.Reasons {
		if !slices.Contains(x.routine, r) {
			reasons = append(reasons, x.withPlainBranches(r))
		}
	}

	if len(reasons) > 0 {
		x.writeReasons(&b, reasons)
	}
	return b.String()
}

// plainPlace names a client's city and country.
func plainPlace(p *ExplainedPlace, countryName func(code string) string) string {
	switch {
	case !p.Located:
		return "not known"
	case p.Country == "":
		return placeText(p)
	case p.City != "":
		return p.City + ", " + countryName(p.Country)
	}
	return countryName(p.Country)
}

var (
	// branchPath matches the path of a branch below the root of a tree, up to the name of a pool or template.
	branchPath = regexp.MustCompile(`\b(template \S+\.)?(nearest|latency|geo|failover|weighted)(\[\d+\]|\.default)(\.template \S+\.|[\w.\[\]])*\w`)
	// lastChild splits such a path into the path of the parent, the position in it, and the rest.
	lastChild = regexp.MustCompile(`^(.*)(?:\[(\d+)\]|\.default)\.(.*)$`)
)

// withPlainBranches replaces the paths of branches in a reason by words.
func (x *Explanation) withPlainBranches(reason string) string {
	if len(x.Branches) > 0 {
		root := x.Branches[0].Path
		if rest, ok := strings.CutPrefix(reason, root); ok && rest != "" && strings.Contains(" :", rest[:1]) {
			return plainBranch(root) + branchPath.ReplaceAllStringFunc(rest, plainBranch)
		}
	}
	return branchPath.ReplaceAllStringFunc(reason, plainBranch)
}

// plainBranch names the branch with a path. A pool needs only its name.
func plainBranch(path string) string {
	own, where := path, ""
	if m := lastChild.FindStringSubmatch(path); m != nil {
		own, where = m[3], " in the default of "+plainBranch(m[1])
		if i, err := strconv.Atoi(m[2]); err == nil {
			where = fmt.Sprintf(" in choice %d of %s", i+1, plainBranch(m[1]))
		}
	}

	for strings.HasPrefix(own, "template ") && strings.Contains(own, ".") {
		_, own, _ = strings.Cut(own, ".")
	}
	if strings.HasPrefix(own, "pool") {
		return own
	}
	return fmt.Sprintf("the %q branch%s", own, where)
}
