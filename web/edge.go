package web

import (
	"slices"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// requireVoter reports whether this node may keep what servers report. If not, it has responded with an error that makes
// clients try their next address. Nodes collect those reports only from the voters, so that a dead edge hides none.
func (s *server) requireVoter(c *gin.Context) bool {
	if !s.cfg.Edge {
		return true
	}

	var voters []string
	for _, m := range s.cfg.Node.State().Members.Refs {
		if m.Voter {
			voters = append(voters, m.Node)
		}
	}

	slices.Sort(voters)
	s.writeError(c, apierr.Errorf(apierr.Unavailable, "this node is an edge, which takes no reports from access logs or sidecars; send them to the API of %s", strings.Join(voters, ", ")))
	return false
}
