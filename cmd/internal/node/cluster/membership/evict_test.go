package membership

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

func TestEvictionKeepsAMajority(t *testing.T) {
	for _, c := range []struct {
		voters, following string // a leaves
		allowed           bool
	}{
		{"a", "a", false},
		{"ab", "ab", true},
		{"abc", "bc", true},
		{"abc", "ab", false},
		{"abcd", "abc", true},
		{"abcde", "abc", false},
	} {
		s := policy.NewState()
		for id := range strings.SplitSeq(c.voters, "") {
			s.Members.Set(id, policy.Member{ID: id, Node: id, Voter: true})
		}

		leaving, _ := s.Members.Get("a")
		if err := checkMajorityWithout(s, leaving, strings.Split(c.following, "")); (err == nil) != c.allowed {
			t.Errorf("voters %s, following %s: %v, want allowed: %t", c.voters, c.following, err, c.allowed)
		}
	}
}
