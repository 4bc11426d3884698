package notify

import (
	"fmt"
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
)

func TestSigningNotices(t *testing.T) {
	zone := dnszone.MustName("example.com")
	key := zonesign.Key{DNSKEY: []byte{1, 1, 3, 13, 1}, Role: zonesign.KeyCombined, Published: true, SignsKeys: true, Offered: true}
	old, was := policy.NewState(), conditions{}
	for i, c := range []struct {
		ds   [][]byte
		want []string
	}{
		{nil, []string{"dnssec warning down"}},
		{nil, nil},
		{[][]byte{{0, 1, 13, 2, 0}}, []string{"dnssec critical down", "dnssec warning up"}},
		{[][]byte{dnskey.DS(zone, key.DNSKEY)}, []string{"dnssec critical up"}},
	} {
		next := old.Clone()
		parent := zonesign.ParentView{Since: 1, Servers: []zonesign.ParentAnswer{{DS: c.ds}}}
		next.Signings.Set(zone.Key(), zonesign.Signing{Zone: zone, Keys: []zonesign.Key{key}, Parent: parent})
		is := was.withSignings(old, next)
		var got []string
		for _, n := range diffNotices(old, next, was, is) {
			got = append(got, fmt.Sprintf("%s %s %s", n.Event, n.Severity, n.What))
		}

		if !slices.Equal(got, c.want) {
			t.Errorf("step %d: got %q, want %q", i, got, c.want)
		}
		old, was = next, is
	}
}
