package change

import (
	"bytes"
	"fmt"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/tsigkey"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
)

// clusterWithKeys returns a cluster with a signed zone and a TSIG key.
func clusterWithKeys(t *testing.T) *testCluster {
	cl := startCluster(t).withLevel(feature.Zones)
	cl.accept(signingOf("example.com"))
	cl.accept(PutTSIGKey{tsigkey.Key{Name: name("ipam"), Algorithm: tsigkey.DefaultAlgorithm, Sealed: []byte("tsig")}})
	return cl
}

func signingOf(zone string) SignZone {
	public := append([]byte{1, 1, 3, 13}, bytes.Repeat([]byte{7}, 64)...)
	return SignZone{
		Policy: zonesign.Policy{Name: name(zone)},
		Keys:   []zonesign.Key{{ID: zone, DNSKEY: public, Sealed: []byte("private"), Role: zonesign.KeyCombined}},
	}
}

func TestRestoreBringsKeysOnlyToAnotherCluster(t *testing.T) {
	cl := clusterWithKeys(t)
	r, key := restoreOf(t, cl.s, Backup{}), name("example.com").Key()
	other := freshCluster(t)
	other.accept(r)
	mustEqual(t, "the zone's keys", string(mustJSON(other.s.Signings.Ref(key).Keys)), string(mustJSON(cl.s.Signings.Ref(key).Keys)))
	mustEqual(t, "TSIG keys", other.s.TSIGKeys.Len(), 1)

	cl.accept(DeleteTSIGKey{name("ipam")})
	cl.s = cl.s.Clone()
	cl.s.Signings.Delete(key) // as at the end of unsigning
	cl.accept(r)
	mustEqual(t, "keys that came back", cl.s.Signings.Len()+cl.s.TSIGKeys.Len(), 0)
	r.Access = true
	cl.accept(r)
	mustEqual(t, "signings and TSIG keys, with access", [2]int{cl.s.Signings.Len(), cl.s.TSIGKeys.Len()}, [2]int{0, 1})
}

func TestUnusedKeys(t *testing.T) {
	from := backupState(clusterWithKeys(t).s, false)
	check := func(what string, live *policy.State, access bool, want string) {
		t.Helper()
		mustEqual(t, what, fmt.Sprint(UnusedKeys(from, live, access)), want)
	}

	otherKey := signingOf("example.com")
	otherKey.Keys[0].DNSKEY[10]++
	cl := startCluster(t).withLevel(feature.Zones)
	cl.accept(otherKey)
	check("in its own cluster", cl.s, false, "[] []")

	from.Cluster.ID = "lost"
	check("where the zone has other keys", cl.s, false, "[example.com] [ipam]")
	check("with access", cl.s, true, "[example.com] []")
	check("where the keys are the same", clusterWithKeys(t).s, false, "[] []")
}

func TestResealKeysDropsUndecryptableKeys(t *testing.T) {
	live := clusterWithKeys(t).s
	b := backupState(live, false)
	warnings, err := ResealKeys(b, func(string, []byte) ([]byte, error) { return nil, nil })
	if err != nil || len(warnings) != 2 || b.Signings.Len()+b.SigningPolicies.Len()+b.TSIGKeys.Len() != 0 {
		t.Errorf("lost keys are still there, or not reported: %q, %v", warnings, err)
	}
	mustEqual(t, "the live key", string(live.Signings.Ref(name("example.com").Key()).Keys[0].Sealed), "private")
	mustEqual(t, "live policies", live.SigningPolicies.Len(), 1)
}

func TestRestoreLeavesSecondaryZonesToTheirPrimary(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Zones)
	cl.accept(secondaryOf("example.org", false))
	old := zone(t, "example.org", "old.example.org A")
	newer := zone(t, "example.org", "new.example.org A")
	cl.transferIn(old)
	r := restoreOf(t, cl.s, Backup{})
	cl.transferIn(newer)
	cl.accept(r)
	cl.checkServes(newer)

	other := freshCluster(t)
	other.accept(r)
	other.checkServes(old)
	mustEqual(t, "a refresh is pending", other.fetchedZone("example.org").Pending, true)
}
