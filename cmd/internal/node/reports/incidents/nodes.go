package incidents

import (
	"cmp"
	"slices"

	"github.com/meridian-gtm/meridian/web/api"
)

// A contact is the time of a peer's last observation before it stopped or fell silent. It dates the loss of a node
// better than that node's last head, which may be a minute older.
type contact struct {
	Node string `json:"node"`
	At   int64  `json:"at"`
}

// maxContacts limits the contacts that a node keeps.
const maxContacts = 200

// absences returns the times after a node's first start in which it was not recording, or was behind while another node
// was up to date. It leaves out absences of up to gatherGap, such as a restart or an election.
func (st *story) absences(node string) spans {
	running := st.running[node]
	if len(running) == 0 {
		return nil
	}

	away := spans{{running[0].From, forever}}.without(running)
	for _, at := range st.contacts[node] {
		for i, s := range away {
			if s.From < at && at < s.To {
				away[i].From = at
			}
		}
	}

	for _, s := range st.behind[node] {
		away = append(away, st.current.within(s)...)
	}
	return slices.DeleteFunc(unite(away), func(s span) bool { return s.length() <= gatherGap })
}

// nodeEvents returns the timeline's events for the nodes that were lost during the incident or just before it, and for
// their returns.
func (a *account) nodeEvents() []api.IncidentEvent {
	during := span{a.From - gatherLimit, a.To}

	var lost, returned []contact
	for node := range a.story.running {
		for _, s := range a.story.absences(node) {
			if !s.overlaps(a.span) {
				continue
			}

			if s.From >= during.From {
				lost = append(lost, contact{node, s.From})
			}
			if s.To != forever && (s.From >= during.From || s.To <= during.To) {
				returned = append(returned, contact{node, s.To})
			}
		}
	}
	return append(contactEvents(lost, "stopped or lost contact"), contactEvents(returned, "returned")...)
}

// contactEvents returns events such as "Nodes ns2 and ns3 returned". Contacts within lateAfter of each other share one
// event.
func contactEvents(contacts []contact, verb string) (list []api.IncidentEvent) {
	slices.SortFunc(contacts, func(x, y contact) int { return cmp.Compare(x.At, y.At) })
	for len(contacts) > 0 {
		at := contacts[0].At
		var nodes []string
		for ; len(contacts) > 0 && contacts[0].At-at <= lateAfter; contacts = contacts[1:] {
			nodes = append(nodes, contacts[0].Node)
		}
		list = append(list, event(at, "node", joinKind("Node", sortedSet(nodes))+" "+verb))
	}
	return list
}
