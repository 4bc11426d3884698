package status

import (
	"reflect"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

func TestFindingsShareALine(t *testing.T) {
	k := assess.AddressDown.Kind()
	v := survey{servers: wording.ServersOf(policy.NewState())}
	got := v.describeFindings(
		assess.Finding{Code: k.Code, Target: "endpoint/p/a b", Cause: "one", Services: []string{"y"}},
		assess.Finding{Code: k.Code, Target: "endpoint/p/c", Cause: "two", Since: 9, Services: []string{"x", "y"}},
		assess.Finding{Code: k.Code, Target: "endpoint/p/d", Cause: "two", Since: 5},
	)

	want := problem{rank: rankWarning,
		Kind: "address-down", Tone: toneDegraded, Summary: "Server p/a b and 2 others are down",
		Since: clockTime(5), Services: []string{"x", "y"}, ServiceCount: 2,
		Next: k.Next, Command: "meridian get health 'p/a b'", Manual: k.Manual}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}
