package web

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

func TestComputedRecordWarnings(t *testing.T) {
	z, _, err := zonefile.Parse(strings.NewReader(`$ORIGIN p.test.
$TTL 60
@ SOA ns.example.net. h 1 1h 1h 1w 1h
@ NS ns.example.net.
@ TYPE65401 \# 1 00
steered TYPE65402 \# 3 000100
www TYPE65402 \# 3 000100
`), "", "f", zonefile.Limits{})
	if err != nil {
		t.Fatal(err)
	}

	state := policy.NewState()
	state.Services.Set("steered.p.test", policy.Object[policy.Service]{})
	got := computedRecordWarnings(state, z)
	if len(got) != 2 || !strings.HasPrefix(got[0], "p.test has an ALIAS record") || !strings.HasPrefix(got[1], "www.p.test has a LUA record") {
		t.Errorf("got %q", got)
	}
}
