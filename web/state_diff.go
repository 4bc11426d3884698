package web

import (
	"fmt"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
)

// maxEdits limits the differences listed in one response.
const maxEdits = 1000

// A stateDiff holds the differences between the configurations and zones of two states. Its counts include unlisted
// differences.
type stateDiff struct {
	edits   []api.Edit // at most maxEdits
	more    int        // differences that edits leaves out
	deletes api.Deletions
}

// diffStates compares two states. If it cannot list every difference, it lists the deletions first.
func diffStates(from, to *policy.State) stateDiff {
	var d stateDiff
	var all, objectsGone, setsGone, others []api.Edit // each at most maxEdits long
	total := 0
	add := func(group *[]api.Edit, render func() api.Edit) {
		total++
		if len(*group) == maxEdits {
			return
		}
		e := render()
		*group = append(*group, e)
		if total <= maxEdits {
			all = append(all, e)
		}
	}

	addEdit := func(e api.Edit) {
		group := &others
		if e.Op == document.Remove && e.Field == "" {
			group = &objectsGone
			d.deletes.Objects++
		}
		add(group, func() api.Edit { return e })
	}

	for _, e := range renderEdits(document.Diff(from.Config(), to.Config())) {
		addEdit(e)
	}

	if was, is := from.Geolocation(), to.Geolocation(); was != is {
		addEdit(api.Edit{Op: document.Change, Object: change.GeolocationObject, Old: strconv.Quote(was), New: strconv.Quote(is)})
	}

	for _, name := range zoneNames(from, to) {
		before, _ := from.Zones.Get(name.Key())
		after, _ := to.Zones.Get(name.Key())
		if before != nil && after != nil && before.Owners.Sum() == after.Owners.Sum() {
			continue
		}

		zone := "zone/" + name.String()
		switch {
		case before == nil:
			addEdit(api.Edit{Op: document.Add, Object: zone})
		case after == nil:
			addEdit(api.Edit{Op: document.Remove, Object: zone})
		}

		change.ZoneDiff(before, after, func(owner dnszone.Name, old, now *dnszone.RRset) {
			group := &others
			if after != nil && now == nil {
				group = &setsGone
				d.deletes.RecordSets++
			}
			add(group, func() api.Edit { return rrsetEdit(zone, owner, old, now) })
		})
	}

	d.edits = append([]api.Edit{}, all...)
	if total > maxEdits {
		d.edits, d.more = slices.Concat(objectsGone, setsGone, others)[:maxEdits], total-maxEdits
	}
	return d
}

// truncationWarnings returns warnings about the numbers of differences and services that a preview leaves out.
func truncationWarnings(edits, services int) (warnings []string) {
	if services > 0 {
		warnings = append(warnings, fmt.Sprintf("the answers of %d more services change, and are not listed", services))
	}
	if edits > 0 {
		warnings = append(warnings, fmt.Sprintf("%d more differences are not listed", edits))
	}
	return warnings
}

// zoneNames returns the names of the zones in any of the states, without duplicates.
func zoneNames(states ...*policy.State) (names []dnszone.Name) {
	seen := map[dnszone.Name]bool{}
	for _, s := range states {
		for _, z := range s.Zones.All {
			if !seen[z.Name] {
				seen[z.Name] = true
				names = append(names, z.Name)
			}
		}
	}
	return names
}

// rrsetEdit describes the change of an RRset from old to now, either of which may be nil.
func rrsetEdit(zone string, owner dnszone.Name, old, now *dnszone.RRset) api.Edit {
	e := api.Edit{Op: document.Change, Object: zone}
	set := now
	switch {
	case old == nil:
		e.Op = document.Add
	case now == nil:
		e.Op, set = document.Remove, old
	}

	e.Field = owner.String() + " " + zonefile.TypeString(set.Type)
	e.Old, e.New = formatRRset(owner, old), formatRRset(owner, now)
	return e
}

func renderEdits(edits []document.Edit) []api.Edit {
	list := make([]api.Edit, 0, len(edits))
	for _, e := range edits {
		list = append(list, api.Edit{Op: api.EditOp(e.Op), Object: e.Object, Field: e.Field, Old: e.Old, New: e.New})
	}
	return list
}

// formatRRset formats an RRset on one line: its TTL in seconds, then its records separated by " | ".
func formatRRset(owner dnszone.Name, set *dnszone.RRset) string {
	if set == nil {
		return ""
	}
	rendered, err := renderRRset(owner, *set)
	if err != nil {
		return "records that cannot be shown as text"
	}
	return strconv.FormatUint(uint64(set.TTL), 10) + " " + strings.Join(rendered.Records, " | ")
}
