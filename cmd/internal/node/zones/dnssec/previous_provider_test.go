package dnssec

import (
	"strings"
	"testing"
)

func TestOwnServers(t *testing.T) {
	own := [][]byte{[]byte("ours")}
	answers := []apexAnswer{
		{server: "same", data: own},
		{server: "other", data: [][]byte{[]byte("theirs")}},
		{server: "unsigned"},
		{server: "silent", failure: "no response"},
	}

	for name, c := range map[string]struct {
		own          [][]byte
		before, want string
	}{
		"first look":                       {own, "", "same"},
		"one of ours falls silent":         {own, "silent", "same silent"},
		"one is no longer delegated to":    {own, "gone", "same"},
		"its name leads to a new provider": {own, "other", "same"},
		"the leader cannot sign":           {nil, "same gone", "same"},
	} {
		if got := strings.Join(ownServers(answers, c.own, strings.Fields(c.before)), " "); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}
