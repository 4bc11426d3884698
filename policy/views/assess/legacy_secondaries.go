package assess

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// StaticSecondaries returns a finding for each zone transfer that lists secondaries of zones with services, and does not
// have them follow health. There is none from feature.LiveTransfers.
func StaticSecondaries(s *policy.State) (list []NameserverFinding) {
	zones := map[*policy.ZoneTransfer][]dnszone.Name{}
	seen := map[dnszone.Name]bool{}
	for _, flat := range s.Flats.Refs {
		if seen[flat.Zone] {
			continue
		}
		seen[flat.Zone] = true

		for _, t := range s.TransfersOf(flat.Zone) {
			if len(t.Secondaries) > 0 && !s.Editions.Ref(flat.Zone.Key()).Follows {
				zones[t] = append(zones[t], flat.Zone)
			}
		}
	}

	k := StaticSecondary.Kind()
	for t, names := range zones {
		f := newFinding(StaticSecondary, "")
		f.Text = fmt.Sprintf("The secondaries of %s do not follow automatic failovers and drains, so their clients stay at failed servers", dnszone.List(names, len(names)))

		command := strings.ReplaceAll(k.Command, "{name}", wording.ShellQuote(names[0].String()))
		if t.Name != names[0].String() {
			command += " --name " + wording.ShellQuote(t.Name)
		}

		list = append(list, NameserverFinding{Finding: f, Next: k.Next, Command: command})
	}

	slices.SortFunc(list, func(a, b NameserverFinding) int { return strings.Compare(a.String(), b.String()) })
	return list
}
