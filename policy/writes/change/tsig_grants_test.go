package change

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/tsigkey"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

// setGrants replaces the grants of the key of clusterWithGrant.
func (cl *testCluster) setGrants(texts ...string) {
	cl.t.Helper()
	grants := []tsigkey.Grant{}
	for _, text := range texts {
		g, err := zonefile.ParseGrant(text)
		if err != nil {
			cl.t.Fatalf("ParseGrant(%q): %v", text, err)
		}
		grants = append(grants, g)
	}
	cl.accept(EditTSIGKey{Name: name("key"), Grants: &grants})
}

func TestNewGrantLeavesOutDelegations(t *testing.T) {
	const all = "subtree:example.com"
	for script, needsTypes := range map[string]bool{
		"add a TXT": false, "delete static ANY": false, "delete @ ANY": false,
		"add @ NS": true, "add a NS": true, "delete @ SOA": true, "delete child NS": true, "delete child DS": true,
		"delete child ANY": true, "add a TXT; delete child ANY": true,
	} {
		cl := clusterWithGrant(t, "a.example.com").withLevel(feature.NarrowGrants)
		cl.accept(EditZone{Zone: name("example.com"), Updates: []Update{{Replace, name("child.example.com"), dnszone.TypeNS, 60, [][]byte{[]byte(name("ns.example.net"))}}}})
		cl.setGrants(all)
		before := cl.s.Zones.Sum()
		got := AnswerTo(cl.apply(Change{Body: cl.dynamicUpdate(script)}))
		mustEqual(t, script+": refused for its type", got.Rcode == int(refused) && strings.Contains(got.Reason, "leaves out NS, SOA and DS"), needsTypes)
		if !needsTypes {
			mustEqual(t, script+": the code", got.Rcode, 0)
			continue
		}

		mustEqual(t, script+": the zone", cl.s.Zones.Sum(), before)
		cl.setGrants(all, all+" NS,SOA,DS")
		if got := AnswerTo(cl.apply(Change{Body: cl.dynamicUpdate(script)})); strings.Contains(got.Reason, "no grant") {
			t.Errorf("%s with the types listed: %+v", script, got)
		}
	}
}

func TestGrantsKeepTheirMeaning(t *testing.T) {
	const old, added = "subtree:old.example.com", "subtree:new.example.com"
	cl := clusterWithGrant(t, "a.example.com").withLevel(feature.NarrowGrants - 1)
	cl.setGrants(old)
	cl.withLevel(feature.NarrowGrants)
	check := func(after string, wantOld bool) {
		t.Helper()
		key := roundTrip(t, cl.s).TSIGKeys.Ref(name("key").Key())
		mustEqual(t, "NS by the old grant after "+after, key.Allows(name("old.example.com"), dnszone.TypeNS), wantOld)
		mustEqual(t, "NS by the new grant after "+after, key.Allows(name("new.example.com"), dnszone.TypeNS), false)
	}

	cl.setGrants(added, old)
	check("adding a grant", true)

	revision := cl.s.Revision
	cl.setGrants(added, old)
	mustEqual(t, "the revision after the same grants", cl.s.Revision, revision)
	mustList(t, "the grants as text", zonefile.FormatGrants(cl.s.TSIGKeys.Ref(name("key").Key()).Grants), added, old)

	cl.accept(EditTSIGKey{Name: name("key"), Roll: []byte{2}})
	cl.accept(EditTSIGKey{Name: name("key"), Retire: true})
	check("a roll", true)

	backup := restoreOf(t, cl.s, Backup{})
	cl.setGrants(added)
	cl.setGrants(added, old)
	check("removing the old grant and adding it again", false)

	cl = freshCluster(t).withLevel(feature.NarrowGrants)
	cl.accept(backup)
	check("a restore elsewhere", true)

	cl.accept(PutTSIGKey{tsigkey.Key{Name: name("other"), Algorithm: "hmac-sha256", Sealed: []byte{1}, Grants: []tsigkey.Grant{{Match: tsigkey.GrantSubtree, Name: name("old.example.com")}}}})
	mustEqual(t, "NS by a new key", cl.s.TSIGKeys.Ref(name("other").Key()).Allows(name("old.example.com"), dnszone.TypeNS), false)
}
