package change

import (
	"encoding/json"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

var deleteKeepNames = DeleteObject{Object: "safety-rule/keep-names"}

// mustHaveLogged checks the kind of the latest audit entry, and that it added the rule and nothing else.
func mustHaveLogged(t *testing.T, cl *testCluster, kind string) {
	t.Helper()
	var got []string
	err := Audit(cl.s, func(_ auditlog.Record, e auditlog.Entry, _ map[string]json.RawMessage) bool {
		got = append(got, e.Kind)
		for _, edit := range e.Edits {
			got = append(got, edit.Object)
		}
		return false
	})
	if err != nil {
		t.Fatal(err)
	}
	mustList(t, "the latest audit entry", got, kind, "safety-rule/keep-names")
}

func TestNewClusterKeepsNames(t *testing.T) {
	cl := freshCluster(t)
	mustHaveLogged(t, cl, "cluster.init")
	mustEqual(t, "the revision", cl.s.Revision, 1)
	mustEqual(t, "whether it counts as new", NeverConfigured(cl.s), true)

	cl.accept(PutZone{zone(t, "example.com")})
	cl.accept(PutConfig{Config: config("us")})
	cl.reject(apierr.Unsafe, `"keep-names" refuses a change that deletes every service`, PutConfig{Force: true})
}

func TestLevelAddsKeepNamesOnce(t *testing.T) {
	for name, c := range map[string]struct {
		document string
		want     []string
	}{
		"without a rule":        {"{}", []string{"keep-names"}},
		"with such a rule":      {"safetyRules: [{name: mine, maxRemoved: 50%}]", []string{"mine"}},
		"with the name in use":  {"safetyRules: [{name: keep-names, atLeast: {regions: 1}}]", []string{"keep-names", "keep-names-2"}},
		"with a rule of review": {"reviewRules: [{name: two, kinds: [safety-rule]}]", []string{"keep-names"}},
	} {
		t.Run(name, func(t *testing.T) {
			cl := startCluster(t).withLevel(feature.KeptNames - 1).withEditors()
			cl.accept(mergeYAML(t, c.document))
			cl.withLevel(feature.KeptNames)
			mustList(t, "the rules", keys(cl.s.SafetyRules), c.want...)
		})
	}

	cl := startCluster(t).withLevel(feature.KeptNames - 1)
	mustList(t, "the rules below the level", keys(cl.s.SafetyRules))

	cl.withLevel(feature.KeptNames)
	mustHaveLogged(t, cl, "feature.raise")
	mustList(t, "the survivors", survivors(t, cl), "keep-names")

	cl.accept(deleteKeepNames)
	cl.s = roundTrip(t, cl.s)
	cl.accept(RaiseFeature{feature.KeptNames})
	mustList(t, "the rules after the deletion", keys(cl.s.SafetyRules))
}

func TestGoingBackKeepsNames(t *testing.T) {
	old := startCluster(t).withLevel(feature.KeptNames - 1).s
	for name, back := range map[string]Body{"restore": restoreOf(t, old, Backup{}), "rollback": Rollback{Revision: old.Revision}} {
		cl := startCluster(t).withLevel(feature.KeptNames - 1).withLevel(feature.KeptNames)
		cl.accept(mergeYAML(t, "safetyRules: [{name: other, atLeast: {regions: 1}}]"))
		cl.accept(back)
		mustList(t, "the rules after a "+name, keys(cl.s.SafetyRules), "keep-names")

		cl.accept(deleteKeepNames)
		cl.accept(back)
		mustList(t, "the rules after a deletion and a "+name, keys(cl.s.SafetyRules))
	}

	cl := freshCluster(t)
	cl.accept(restoreOf(t, old, Backup{History: true}))
	mustList(t, "the survivors in a new cluster", survivors(t, cl), "keep-names")

	cl.accept(deleteKeepNames)
	next := freshCluster(t)
	next.accept(restoreOf(t, cl.s, Backup{}))
	mustList(t, "the rules from a backup after the deletion", keys(next.s.SafetyRules))
}
