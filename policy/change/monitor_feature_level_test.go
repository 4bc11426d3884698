package change

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

// Newer kinds of monitor need their feature level. Their secrets must exist and cannot be deleted.
func TestNewerMonitorKindsNeedLevelAndSecrets(t *testing.T) {
	cl := startCluster(t)
	c := policy.Config{Monitors: []policy.Monitor{{Name: "db", Postgres: &policy.DatabaseCheck{User: "m", Password: &policy.SecretRef{Secret: "db"}}}}}
	put := PutConfig{Config: c, Merge: true}
	for _, v := range cl.s.Members.All {
		v.Feature = policy.FeatureHealth - 1
		cl.accept(PutMember{v})
	}
	if err := Admit(cl.s, put); policy.KindOf(err) != policy.Conflict {
		t.Errorf("below the level: %v", err)
	}
	for _, v := range cl.s.Members.All {
		v.Feature = policy.FeatureHealth
		cl.accept(PutMember{v})
	}
	cl.accept(RaiseFeature{policy.FeatureHealth})
	if err := Admit(cl.s, put); err != nil {
		t.Error(err)
	}
	cl.reject(policy.Invalid, `/monitors/0/postgres/password/secret: there is no secret "db"`, put)
	cl.accept(PutSecret{policy.Secret{Name: "db", Sealed: []byte{1}}})
	cl.accept(put)
	cl.reject(policy.Conflict, `monitor "db" uses the secret "db"`, DeleteSecret{Name: "db"})
}
