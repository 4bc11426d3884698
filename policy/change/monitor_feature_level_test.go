package change

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

// Newer kinds of monitor need their feature level. Their secrets must exist and cannot be deleted.
func TestNewerMonitorKindsNeedLevelAndSecrets(t *testing.T) {
	m := startCluster(t)
	c := policy.Config{Monitors: []policy.Monitor{{Name: "db", Postgres: &policy.DatabaseCheck{User: "m", Password: &policy.SecretRef{Secret: "db"}}}}}
	put := PutConfig{Config: c, Merge: true}
	for _, v := range m.s.Members.All {
		v.Feature = policy.FeatureHealth - 1
		m.accept(PutMember{v})
	}
	if err := Admit(m.s, put); policy.KindOf(err) != policy.Conflict {
		t.Errorf("below the level: %v", err)
	}
	for _, v := range m.s.Members.All {
		v.Feature = policy.FeatureHealth
		m.accept(PutMember{v})
	}
	m.accept(RaiseFeature{policy.FeatureHealth})
	if err := Admit(m.s, put); err != nil {
		t.Error(err)
	}
	m.reject(policy.Invalid, `/monitors/0/postgres/password/secret: there is no secret "db"`, put)
	m.accept(PutSecret{policy.Secret{Name: "db", Sealed: []byte{1}}})
	m.accept(put)
	m.reject(policy.Conflict, `monitor "db" uses the secret "db"`, DeleteSecret{Name: "db"})
}
