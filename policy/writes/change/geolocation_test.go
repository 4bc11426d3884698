package change

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

func TestOnlyADocumentSwitchesGeolocation(t *testing.T) {
	choose := func(data string) PutConfig { return PutConfig{Config: policy.Config{Geolocation: data}, Merge: true} }
	cl := startCluster(t).withLevel(feature.Subdivisions - 1)
	cl.reject(apierr.Conflict, "needs feature level", choose(policy.GeolocationSubdivisions))
	old, revision := restoreOf(t, cl.s, Backup{}), cl.s.Revision

	cl.withLevel(feature.Latest)
	mustEqual(t, "the data after an upgrade", cl.s.Geolocation(), policy.GeolocationCountries)
	cl.reject(apierr.Invalid, "is not built-in geolocation data", choose("cities"))
	cl.accept(choose(policy.GeolocationSubdivisions))
	if _, err := noCache.Inverse(cl.s, cl.s.Revision, false); err == nil || !strings.Contains(err.Error(), `"geolocation: countries"`) {
		t.Errorf("undoing the switch: %v", err)
	}

	finer := restoreOf(t, cl.s, Backup{})
	for _, b := range []Body{PutConfig{Config: config("us")}, old, Rollback{Revision: revision}} {
		cl.accept(b)
		mustEqual(t, "the data after "+KindOf(b), roundTrip(t, cl.s).Geolocation(), policy.GeolocationSubdivisions)
	}

	cl.accept(choose(policy.GeolocationCountries))
	cl.accept(finer)
	mustEqual(t, "the data after switching back and a restore", cl.s.Geolocation(), policy.GeolocationCountries)

	for want, backup := range map[string]Restore{policy.GeolocationCountries: old, policy.GeolocationSubdivisions: finer} {
		rebuilt := freshCluster(t)
		rebuilt.s.Cluster.Geolocation = policy.GeolocationSubdivisions
		rebuilt.accept(backup)
		mustEqual(t, "the data of a rebuilt cluster", rebuilt.s.Geolocation(), want)
	}
}
