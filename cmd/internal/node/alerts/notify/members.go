package notify

import (
	"fmt"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// The kinds of notice about a member that is gone.
const (
	memberLost    = "lost"
	memberRemoved = "removed"
)

// memberKey precedes a member's name in the key of its notices.
const memberKey = "member/"

// describeLoss returns the text about a member that has been silent for some time.
func describeLoss(node string, silent time.Duration, spare policy.FailureTolerance) string {
	return fmt.Sprintf("%s has not responded for %v. %s", node, silent.Round(time.Second), describeSpare(spare))
}

// describeSpare says what the loss of members means for clients.
func describeSpare(spare policy.FailureTolerance) string {
	const fine = "Clients still get answers, and still leave servers that fail"
	switch {
	case spare.Vantages < 0:
		return "Clients still get answers, but too few members probe, so clients may be left on servers that fail"
	case spare.Voters <= 0:
		return fine + ". If another node is lost, automatic failovers take longer and changes are blocked"
	case spare.Vantages == 0:
		return fine + ". If another member is lost, they may be left on such servers"
	}
	return fine + ", even if another member is lost"
}

// removal returns the notice that the member with a key was removed.
func removal(s *policy.State, key string) notification.Notice {
	v := notification.Notice{Event: "member", What: memberRemoved, Resolves: true, Severity: notification.Critical, Key: key}
	v.Text = strings.TrimPrefix(key, memberKey) + " was removed"
	return stampNotice(s, v, 0)
}

// memberOf returns the member that a notice's key is about, or nil.
func memberOf(s *policy.State, key string) *policy.Member {
	if node, ok := strings.CutPrefix(key, memberKey); ok {
		for _, m := range s.Members.Refs {
			if m.Node == node {
				return m
			}
		}
	}
	return nil
}

// failedRegionOf returns the key of a member's region if that has failed too, and otherwise "".
func (conds conditions) failedRegionOf(s *policy.State, key string) string {
	m := memberOf(s, key)
	if m == nil {
		return ""
	}

	if c := conds["region/"+m.Region]; c.down && c.severity == notification.Critical {
		return "region/" + m.Region
	}
	return ""
}
