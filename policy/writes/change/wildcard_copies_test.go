package change

import (
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// addTXT returns a change that adds a TXT record to example.com.
func addTXT(owner string) EditZone {
	return EditZone{Zone: name("example.com"), Updates: []Update{{Add, name(owner), dnszone.TypeTXT, 60, [][]byte{[]byte("\x02hi")}}}}
}

// withDisplacedWildcard adds the service *.app.example.com, and an attribute leaf that takes shop.app from it.
func (cl *testCluster) withDisplacedWildcard(t *testing.T) *testCluster {
	cl.accept(mergeYAML(t, `services: [{name: "*.app.example.com", steer: {pool: us}}]`))
	cl.accept(addTXT("_dmarc.shop.app.example.com"))
	return cl
}

func TestWildcardCopiesInIncrementalTransfers(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Wildcards - 1).withSecondary(policy.ZoneTransfer{}).withDisplacedWildcard(t)
	last, _ := edition.VersionOf(cl.s, name("example.com"))
	check := func(what string, want bool) {
		t.Helper()
		v, _ := edition.VersionOf(cl.s, name("example.com"))
		changed, _ := v.ChangedKeys(last)
		mustEqual(t, "the serial after "+what, v.Serial, last.Serial+1)
		mustEqual(t, "the copy is compared after "+what, slices.Contains(changed, name("*.shop.app.example.com").Key()), want)
		last = v
	}

	cl.withLevel(feature.Wildcards)
	check("the upgrade", true)
	cl.accept(addTXT("other.example.com"))
	check("an edit elsewhere", false)
	cl.accept(mergeYAML(t, `services: [{name: "*.app.example.com", ttl: {min: 7, max: 7}, steer: {pool: us}}]`))
	check("a new TTL", true)
	cl.accept(addTXT("x.shop.app.example.com"))
	check("an ordinary record below the name", true)
}

func TestKeepRecordsWritesWildcardCopies(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Latest).withDisplacedWildcard(t)
	cl.accept(addTXT("_dmarc.own.app.example.com"))
	cl.accept(addTXT("own.app.example.com"))
	cl.accept(PutConfig{Config: config("us", "eu", "ap"), Force: true, KeepRecords: true})
	z := cl.s.ZoneFor(name("example.com"))
	for owner, want := range map[string]bool{"*.app": true, "shop.app": true, "*.shop.app": true, "own.app": false, "*.own.app": false} {
		o := z.Owner(name(owner + ".example.com"))
		mustEqual(t, owner+" has an address", o != nil && o.Find(dnszone.TypeA) != nil, want)
	}
}

func TestPreviewWarnsOfHarmToSecondaries(t *testing.T) {
	add := Update{Add, name("many.example.com"), dnszone.TypeA, 60, nil}
	for i := range byte(101) {
		add.Data = append(add.Data, []byte{192, 0, 2, i})
	}

	cl := startCluster(t).withLevel(feature.Latest).withSecondary(policy.ZoneTransfer{})
	_, out, err := Preview(cl.s, Change{Body: EditZone{Zone: name("example.com"), Updates: []Update{add}}})
	if err != nil {
		t.Fatal(err)
	}
	mustWarn(t, out, "many.example.com has 101 A records")
}
