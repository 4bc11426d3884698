package web

import (
	"fmt"
	"regexp"
	"strings"
)

// missingID matches the refusal of an ID of one of the kinds whose IDs look alike.
var missingID = regexp.MustCompile(`^there is no (draft|drill|report) "([^"]+)"`)

// otherKindHint returns what to add to a refusal if the ID that it misses belongs to something else, or "".
func (s *server) otherKindHint(refusal string) string {
	match := missingID.FindStringSubmatch(refusal)
	if match == nil {
		return ""
	}

	state, wanted, id := s.cfg.Node.State(), match[1], match[2]
	hint := func(what, command string) string {
		return fmt.Sprintf("; %s is %s, so use: meridian %s %[1]s", id, what, command)
	}

	run, report := state.Drills.Ref(id), state.Reports.Ref(id)
	switch {
	case state.Drafts.Has(id):
		return hint("a draft", "draft show")
	case run != nil && wanted != "draft":
		return ""
	case run != nil && run.Real:
		return hint("a real failover", "failover show")
	case run != nil:
		return hint("a drill", "drill show")
	case report == nil:
		return ""
	case report.Real:
		return hint("a past real failover", "failover report")
	case report.Drill != "":
		return hint("a past drill", "drill report")
	case strings.HasPrefix(id, "p"):
		return hint("a promotion", "failover report")
	}
	return hint("an automatic failover", "failover report")
}
