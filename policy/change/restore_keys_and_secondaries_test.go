package change

import (
	"bytes"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

// clusterWithKeys returns a cluster with a signed zone and a TSIG key.
func clusterWithKeys(t *testing.T) *testCluster {
	m := startCluster(t).withLevel(policy.FeatureZones)
	m.accept(signingOf("example.com"))
	m.accept(PutTSIGKey{policy.TSIGKey{Name: name("ipam"), Algorithm: policy.DefaultTSIGAlgorithm, Sealed: []byte("tsig")}})
	return m
}

func signingOf(zone string) SignZone {
	public := append([]byte{1, 1, 3, 13}, bytes.Repeat([]byte{7}, 64)...)
	return SignZone{
		Policy: policy.SigningPolicy{Name: name(zone)},
		Keys:   []policy.ZoneKey{{ID: zone, DNSKEY: public, Sealed: []byte("private"), Role: policy.KeyCombined}},
	}
}

func TestRestoreBringsKeysOnlyToAnotherCluster(t *testing.T) {
	m := clusterWithKeys(t)
	r, key := restoreOf(t, m.s, Backup{}), name("example.com").Key()
	other := freshCluster(t)
	other.accept(r)
	mustEqual(t, "the zone's keys", string(mustJSON(other.s.Signings.Ref(key).Keys)), string(mustJSON(m.s.Signings.Ref(key).Keys)))
	mustEqual(t, "TSIG keys", other.s.TSIGKeys.Len(), 1)

	m.accept(DeleteTSIGKey{name("ipam")})
	m.s = m.s.Clone()
	m.s.Signings.Delete(key) // as at the end of unsigning
	m.accept(r)
	mustEqual(t, "keys that came back", m.s.Signings.Len()+m.s.TSIGKeys.Len(), 0)
	r.Access = true
	m.accept(r)
	mustEqual(t, "signings and TSIG keys, with access", [2]int{m.s.Signings.Len(), m.s.TSIGKeys.Len()}, [2]int{0, 1})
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
	m := startCluster(t).withLevel(policy.FeatureZones)
	m.accept(secondaryOf("example.org", false))
	old, newer := zone(t, "example.org", "old.example.org A"), zone(t, "example.org", "new.example.org A")
	m.transferIn(old)
	r := restoreOf(t, m.s, Backup{})
	m.transferIn(newer)
	m.accept(r)
	m.checkServes(newer)

	other := freshCluster(t)
	other.accept(r)
	other.checkServes(old)
	mustEqual(t, "a refresh is pending", other.fetchedZone("example.org").Pending, true)
}
