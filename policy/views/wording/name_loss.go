package wording

import (
	"fmt"

	"github.com/meridian-gtm/meridian/policy"
)

// NameLoss describes a large loss of names, and returns the command that undoes it, or "" if there is none.
func NameLoss(s *policy.State, l policy.NameLoss) (text, undo string) {
	if l.Revision == 0 {
		return "A zone transfer " + l.String(), ""
	}

	text = fmt.Sprintf("Revision %d by %s %s", l.Revision, Actor(s, l.Actor), l)
	if s.AuditHead != nil && l.Revision > s.AuditHead.Since {
		undo = fmt.Sprint("meridian undo ", l.Revision)
	}
	return text, undo
}
