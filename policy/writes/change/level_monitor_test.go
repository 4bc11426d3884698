package change

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

// Newer kinds of monitor need their feature level. Their secrets must exist and cannot be deleted.
func TestNewerMonitorKindsNeedLevelAndSecrets(t *testing.T) {
	cl := startCluster(t)
	c := policy.Config{Monitors: []monitor.Monitor{{Name: "db", Postgres: &monitor.DatabaseCheck{User: "m", Password: &secrets.Ref{Secret: "db"}}}}}
	put := PutConfig{Config: c, Merge: true}

	for _, v := range cl.s.Members.All {
		v.Feature = feature.Health - 1
		cl.accept(PutMember{Member: v})
	}

	if err := CheckFeatureLevel(cl.s, put); apierr.KindOf(err) != apierr.Conflict {
		t.Errorf("below the level: %v", err)
	}

	for _, v := range cl.s.Members.All {
		v.Feature = feature.Health
		cl.accept(PutMember{Member: v})
	}

	cl.accept(RaiseFeature{feature.Health})
	if err := CheckFeatureLevel(cl.s, put); err != nil {
		t.Error(err)
	}

	cl.reject(apierr.Invalid, `/monitors/0/postgres/password/secret: there is no secret "db"`, put)
	cl.accept(PutSecret{secrets.Secret{Name: "db", Sealed: []byte{1}}})
	cl.accept(put)
	cl.reject(apierr.Conflict, `monitor "db" uses the secret "db"`, DeleteSecret{Name: "db"})
}
