package change

import (
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

const (
	pagerDocument = "notifications: [{name: pager, webhook: {url: 'https://pager.example.net/'}}]\n"
	ruleDocument  = "safetyRules: [{name: keep-names, maxRemoved: 20%}]\n"
)

// startWithPager returns a cluster with teamDocument, and with a receiver and a rule that are made as the commands do.
func startWithPager(t *testing.T, level int) *testCluster {
	cl := startCluster(t).withLevel(level)
	cl.accept(configOf(t, teamDocument))
	for _, doc := range []string{pagerDocument, ruleDocument} {
		cl.acceptChange(Change{IfMatch: new(uint64), Body: PutObject{Config: configOf(t, doc).Config}})
	}
	return cl
}

// survivors prunes the cluster with teamDocument, and returns the receivers and rules that are left.
func survivors(t *testing.T, cl *testCluster) []string {
	cl.accept(configOf(t, teamDocument))
	return slices.Concat(keys(cl.s.Receivers), keys(cl.s.SafetyRules))
}

func TestPruneKeepsWhatCommandsMade(t *testing.T) {
	object := func(doc string) PutObject { return PutObject{Config: configOf(t, doc).Config} }
	undo := func(cl *testCluster) {
		batch, err := cl.validated.Inverse(cl.s, cl.s.Revision, false)
		if err != nil {
			t.Fatal(err)
		}
		cl.accept(batch)
	}

	for name, c := range map[string]struct {
		before func(cl *testCluster)
		want   []string
	}{
		"untouched": {func(cl *testCluster) { survivors(t, cl) }, []string{"pager", "keep-names"}},
		"edited by hand": {func(cl *testCluster) {
			cl.accept(object(edited(t, ruleDocument, "20%", "30%")))
		}, []string{"pager", "keep-names"}},
		"in a copy": {func(cl *testCluster) {
			cl.accept(PutConfig{Config: *cl.s.Config(), Copy: true})
		}, []string{"pager", "keep-names"}},
		"in the file of a team with scopes": {func(cl *testCluster) {
			cl.acceptChange(asShop(PutConfig{Config: *cl.s.Config()}))
		}, []string{"pager", "keep-names"}},
		"in an undo": {func(cl *testCluster) {
			cl.accept(PutConfig{Config: configOf(t, "regions: [{name: a}, {name: b}]").Config, Merge: true})
			undo(cl)
		}, []string{"pager", "keep-names"}},
		"deleted and brought back": {func(cl *testCluster) {
			cl.accept(PutConfig{Config: configOf(t, teamDocument).Config, Copy: true})
			mustEqual(t, "the number of receivers", cl.s.Receivers.Len(), 0)
			undo(cl)
		}, []string{"pager", "keep-names"}},

		"listed unchanged": {func(cl *testCluster) { cl.accept(configOf(t, teamDocument+pagerDocument)) }, []string{"keep-names"}},
		"merged": {func(cl *testCluster) {
			cl.accept(PutConfig{Config: configOf(t, ruleDocument).Config, Merge: true})
		}, []string{"pager"}},
		"owned and released": {func(cl *testCluster) {
			cl.accept(object(edited(t, pagerDocument, "name: pager", "name: pager, owner: terraform")))
			cl.accept(object(edited(t, pagerDocument, "name: pager", "name: pager, owner: ''")))
		}, []string{"keep-names"}},
		"made in other ways": {func(cl *testCluster) {
			cl.accept(object(edited(t, pagerDocument, "name: pager", "name: put")))
			cl.accept(Batch{Parts: []Part{{IfMatch: new(uint64), Body: object(edited(t, ruleDocument, "keep-names", "batch"))}}})
		}, []string{"pager", "keep-names"}},
	} {
		cl := startWithPager(t, feature.Unpruned)
		c.before(cl)
		cl.s = roundTrip(t, cl.s)
		mustList(t, name+": the survivors", survivors(t, cl), c.want...)
	}
}

func TestPruneSaysWhatItKeeps(t *testing.T) {
	out := startWithPager(t, feature.Unpruned).accept(configOf(t, teamDocument+ruleDocument))
	want := policy.WarningCode{Code: message.NotPruned, Message: "notification/pager stays, because no file has listed it yet; " +
		"copy it into yours from meridian get config, or run meridian delete notification/pager"}
	if !slices.Equal(out.Codes, []policy.WarningCode{want}) {
		t.Errorf("got %v, want %v", out.Codes, want)
	}
}

func TestDraftPrunesOnlyWhatItsReviewersSaw(t *testing.T) {
	cl := startWithPager(t, feature.Unpruned)
	before := cl.createDraft("anna", configOf(t, teamDocument))
	cl.accept(configOf(t, teamDocument+pagerDocument))
	cl.s = roundTrip(t, cl.s)
	cl.reject(apierr.Stale, "would delete notification/pager", PublishDraft{ID: before})

	cl.accept(PublishDraft{ID: cl.createDraft("anna", configOf(t, teamDocument))})
	mustList(t, "the survivors", slices.Concat(keys(cl.s.Receivers), keys(cl.s.SafetyRules)), "keep-names")
}

func TestPruneKeepsNothingBelowItsLevel(t *testing.T) {
	mustList(t, "the survivors", survivors(t, startWithPager(t, feature.Unpruned-1)))
}

func TestRestoreBringsBackWhatPruneKeeps(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Unpruned)
	cl.accept(restoreOf(t, startWithPager(t, feature.Unpruned).s, Backup{}))
	mustList(t, "the survivors", survivors(t, cl), "pager", "keep-names")
}

func TestPruneSparesZoneSettings(t *testing.T) {
	const (
		transfer  = "zoneTransfers: [{name: made, zones: [example.com], allow: [192.0.2.1]}]\n"
		secondary = "secondaryZones: [{name: made.example, primaries: [192.0.2.1]}]\n"
		filed     = "zoneTransfers: [{name: filed, zones: [other.example], allow: [192.0.2.1]}]\n" +
			"secondaryZones: [{name: filed.example, primaries: [192.0.2.1]}]\n"
	)
	start := func(level int) *testCluster {
		cl := startCluster(t).withLevel(level)
		cl.accept(configOf(t, teamDocument+filed))
		cl.accept(PutObject{Config: configOf(t, secondary).Config})
		cl.accept(Batch{Parts: []Part{{Body: PutObject{Config: configOf(t, transfer).Config}}}})
		return cl
	}
	left := func(cl *testCluster) []string {
		cl.accept(configOf(t, teamDocument))
		return slices.Concat(keys(cl.s.ZoneTransfers), keys(cl.s.SecondaryZones))
	}

	mustList(t, "what is left below the level", left(start(feature.SparedZones-1)))

	restored := freshCluster(t)
	restored.accept(restoreOf(t, start(feature.SparedZones-1).s, Backup{History: true}))
	for name, cl := range map[string]*testCluster{
		"made at the level":     start(feature.SparedZones),
		"made before the level": start(feature.SparedZones - 1).withLevel(feature.SparedZones),
		"from an older backup":  restored,
	} {
		mustList(t, name+": what is left", left(cl), "made", "made.example")

		cl.accept(configOf(t, teamDocument+transfer+secondary))
		mustList(t, name+": what is left once a file has listed it", left(cl))
	}
}
