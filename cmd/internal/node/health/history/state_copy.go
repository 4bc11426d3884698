package history

import (
	"errors"
	"sort"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// Known calls visit, in any order, for the periods whose states come from a node that was up to date.
func (l *StateLog) Known(visit func(policy.Period)) error {
	listed := false
	return l.read(func(line stateLine, continues bool) {
		listed = line.kind == lineAll || (listed && continues)
		if listed && line.kind == lineHeld && line.holds() {
			visit(line.period())
		}
	})
}

// Export returns the states in some periods, which must be sorted and apart, for another node's Import. It stops once it
// has more than limit bytes.
func (l *StateLog) Export(wanted []policy.Period, limit int) (text []byte, err error) {
	var last int64
	kind, changes := lineAll, map[string]string{} // of the line that must precede the next period

	err = l.read(func(line stateLine, continues bool) {
		if !continues {
			kind, changes = lineAll, map[string]string{}
		}

		i := sort.Search(len(wanted), func(i int) bool { return wanted[i].To.UnixMilli() > line.from })
		for ; continues && line.holds() && len(text) <= limit && i < len(wanted) && wanted[i].From.UnixMilli() < line.to; i++ {
			from, to := max(line.from, wanted[i].From.UnixMilli()), min(line.to, wanted[i].To.UnixMilli())
			if kind == lineAll || from != last || len(changes) > 0 {
				text = appendStateLine(text, last, from, kind, changes)
				kind, changes = lineGap, map[string]string{}
			}
			text, last = appendStateLine(text, from, to, line.kind, nil), to
		}

		for group := range strings.SplitSeq(string(line.states), "\t") {
			state, services, _ := strings.Cut(group, " ")
			for service := range strings.FieldsSeq(services) {
				changes[service] = state
			}
		}
	})
	return text, err
}

// Import adds what another node's Export returned.
func (l *StateLog) Import(text []byte) error {
	switch {
	case len(text) == 0:
		return nil
	case !l.listed:
		return l.lines.append(text)
	}
	return errors.Join(l.write(l.seen, l.held, nil), l.lines.append(text), l.write(l.seen, lineAll, l.states))
}
