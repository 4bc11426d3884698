package change

import (
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/feed"
)

const (
	server1 = "{name: s1, address: 192.0.2.1, az: a, labels: {rack: r1}}"
	server2 = "{name: s2, address: 192.0.2.2}"
	server9 = "{name: s9, address: 192.0.2.9}"
)

var renameMain = []string{"main", "web"}

func TestDrainsFollowRenames(t *testing.T) {
	for _, c := range []struct {
		name, target string
		edit         []string
		targets      string // afterwards
		served       string
		escaped      string
	}{
		{"a pool", "pool/main", renameMain, "pool/web", "[9]", ""},
		{"a pool that also gains a server", "pool/main", []string{"main", "web", server2, server2 + ", {name: s3, address: 192.0.2.3}"}, "pool/web", "[9]", ""},
		{"an endpoint", "endpoint/main/s1", []string{"s1", "first"}, "endpoint/main/first", "[2]", ""},
		{"an endpoint's pool", "endpoint/main/s1", renameMain, "endpoint/web/s1", "[2]", ""},
		{"a region", "region/us", []string{": us", ": east"}, "region/east", "[9]", ""},
		{"a zone's region", "az/us/a", []string{": us", ": east"}, "az/east/a", "[2]", ""},
		{"a provider", "provider/cloud", []string{"cloud", "sky"}, "provider/sky", "[9]", ""},
		{"a label", "label/rack=r1", []string{"r1", "one"}, "label/rack=one", "[2]", ""},
		{"a pool of a drained region", "region/us", renameMain, "region/us", "[9]", ""},
		{"the pool of a drained address", "address/192.0.2.1", renameMain, "address/192.0.2.1", "[2]", ""},
		{"a pool and its service", "pool/main", []string{"main", "web", "name: www.example.com", "name: shop.example.com, names: [www.example.com]"}, "pool/web", "", ""},
		{
			"a region that joins another", "region/us",
			[]string{"{name: us, provider: cloud, azs: [a]}, ", "", "region: us", "region: eu", "az: a, ", ""}, "pool/main", "[9]", "",
		},
		{
			"a pool that joins another", "pool/main",
			[]string{"- {name: main", "# ", server9, server9 + ", {name: s1, address: 192.0.2.1}, " + server2, "{pool: main}, ", ""},
			"endpoint/standby/s1 endpoint/standby/s2", "[9]", "",
		},
		{
			"a pool that is split", "pool/main",
			[]string{"name: main", "name: left", ", " + server2, "]}\n- {name: right, region: us, monitor: m, endpoints: [" + server2, "{pool: main}", "{pool: left}, {pool: right}"},
			"pool/left pool/right", "[9]", "",
		},
		{"two endpoints that exchange addresses", "endpoint/main/s1", []string{"2.1,", "2.2,", "2.2}", "2.1}"}, "endpoint/main/s2", "[2]", ""},
		{"two pools that exchange names", "pool/main", []string{"main", "standby", "standby", "main"}, "pool/standby", "[9]", ""},
		{"a pool whose name another takes", "pool/main", []string{"main", "old", "standby", "main"}, "pool/old", "[9]", ""},
		{"two regions that exchange names", "region/us", []string{": us", ": eu", ": eu", ": us"}, "region/eu", "[9]", ""},
		{
			"a pool that stays, while one of its servers is copied", "pool/main",
			[]string{"- {name: standby", "- {name: green, region: us, endpoints: [" + server2 + ", {name: s3, address: 192.0.2.3}]}\n- {name: standby", "{pool: main}", "{pool: green}"},
			"pool/main endpoint/green/s2", "[3]", "",
		},

		{"a pool that moves to another region", "region/us", []string{"region: us", "region: eu", "az: a, ", ""}, "region/us", "[1 2]", "192.0.2.1 192.0.2.2"},
		{"a server that moves to another pool", "pool/main", []string{", " + server2, "", server9, server9 + ", " + server2}, "pool/main", "[2 9]", "192.0.2.2"},
		{"a label that is removed", "label/rack=r1", []string{", labels: {rack: r1}", ""}, "label/rack=r1", "[1 2]", "192.0.2.1"},
		{"a server that another pool gets too", "pool/main", []string{server9, server9 + ", " + server2}, "pool/main", "[9]", "192.0.2.2"},
		{"an endpoint that gets a new server", "endpoint/main/s1", []string{"2.1,", "2.3,"}, "endpoint/main/s1", "[2]", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			tm := newTeam(t, feature.Renames, teamDocument)
			id := tm.drain(c.target)
			warnings := tm.configure(edited(t, teamDocument, c.edit...))

			drain := tm.s.Controls.Ref(id)
			mustEqual(t, "the drain's targets", strings.Join(drain.Targets(), " "), c.targets)
			mustEqual(t, "its list of escaped servers", strings.Join(drain.Escaped, " "), c.escaped)
			mustEqual(t, "a warning of an escape in "+warnings, strings.Contains(warnings, "escapes the drain"), c.escaped != "")
			if c.served != "" {
				tm.mustServe("before the next probes", c.served)
			}
			roundTrip(t, tm.s)

			tm.configure(teamDocument)
			mustEqual(t, "a drained server is served after the reverse change", strings.Contains(tm.served("www"), "1"), false)
		})
	}
}

// Terraform creates the new pool, points the service at it, and then deletes the old one.
func TestDrainFollowsARenameInThreeChanges(t *testing.T) {
	both := edited(t, teamDocument, "- {name: standby", "- {name: web, region: us, monitor: m, endpoints: ["+server1+", "+server2+"]}\n- {name: standby")
	tm := newTeam(t, feature.Renames, teamDocument)
	id := tm.drain("pool/main")

	for _, doc := range []string{both, edited(t, both, "{pool: main}", "{pool: web}"), edited(t, teamDocument, renameMain...)} {
		warnings := tm.configure(doc)
		tm.probe()
		tm.mustServe("during the rename", "[9]")
		mustEqual(t, "a warning of an escape in "+warnings, strings.Contains(warnings, "escapes"), false)
	}

	mustList(t, "the targets", tm.s.Controls.Ref(id).Targets(), "pool/web")
	mustList(t, "the former targets", tm.s.Controls.Ref(id).Formerly, "pool/main")
}

func TestServerThatIsDeletedAndAddedAgain(t *testing.T) {
	noServer, noPool := []string{", " + server2, ""}, []string{"- {name: main", "# ", "{pool: main}, ", ""}
	for _, c := range []struct {
		name, target    string
		deletion, again []string
		pause           time.Duration
		served, warning string
	}{
		{"a renamed endpoint", "endpoint/main/s2", noServer, []string{"s2", "second"}, 0, "[1]", "now covers endpoint/main/second"},
		{"a renamed pool", "pool/main", noPool, renameMain, 0, "[9]", "now covers pool/web"},
		{"a moved endpoint", "pool/main", noServer, []string{", " + server2, "", server9, server9 + ", " + server2}, 0, "[2 9]", "192.0.2.2 escapes"},
		{"a reused address", "endpoint/main/s2", noServer, []string{"s2", "second"}, 2 * time.Hour, "[1 2]", ""},
	} {
		t.Run(c.name, func(t *testing.T) {
			tm := newTeam(t, feature.Renames, teamDocument)
			id := tm.drain(c.target)
			deletion := tm.accept(configOf(t, edited(t, teamDocument, c.deletion...)))
			roundTrip(t, tm.s)

			warnings := strings.Join(tm.later(c.pause, configOf(t, edited(t, teamDocument, c.again...))).Warnings, "\n")
			mustEqual(t, "the right warning in "+warnings, strings.Contains(warnings, c.warning), true)

			tm.accept(EndDrains{Drains: map[string]uint64{id: deletion.Index}})
			tm.probe()
			tm.mustServe("afterwards", c.served)
		})
	}
}

func TestDrainKeepsADeletedTargetBesideOthers(t *testing.T) {
	merged := edited(t, teamDocument, "- {name: main", "# ", server9, server9+", {name: s1, address: 192.0.2.1}, "+server2, "{pool: main}, ", "")
	tm := newTeam(t, feature.Renames, teamDocument)
	tm.drain("pool/main")
	tm.configure(merged)

	tm.accept(DeleteEndpoint{Pool: "standby", Name: "s2"})
	tm.configure(merged)
	tm.probe()
	tm.mustServe("once the server is back", "[9]")
}

func TestDraftsFollowAsOtherChangesDo(t *testing.T) {
	publish := func(tm *team, b Body) string {
		draft := tm.accept(PutDraft{Title: "x", Body: mustEncodeBody(t, b)}).Made
		return strings.Join(tm.accept(PublishDraft{draft}).Warnings, "\n")
	}

	tm := newTeam(t, feature.Renames, teamDocument)
	tm.drain("pool/main")
	moved := configOf(t, edited(t, teamDocument, ", "+server2, "", server9, server9+", "+server2))
	warnings := publish(tm, Batch{Parts: []Part{{Body: moved}}})
	mustEqual(t, "the number of escapes in "+warnings, strings.Count(warnings, "escapes"), 1)

	tm = newTeam(t, feature.Renames, teamDocument)
	id := tm.drain("address/192.0.2.1")
	removal := tm.accept(DeleteEndpoint{Pool: "main", Name: "s1"})
	tm.accept(EndDrains{Drains: map[string]uint64{id: removal.Index}})
	publish(tm, Rollback{Revision: removal.Revision - 1})
	tm.probe()
	tm.mustServe("after a rollback", "[2]")
}

func TestServingEndpointInheritsNoDrain(t *testing.T) {
	doc := edited(t, teamDocument, "- {name: standby", "- {name: shared, region: us, monitor: m, endpoints: ["+server2+"]}\n- {name: standby") +
		"- {name: api.example.com, steer: {failover: [{pool: shared}, {pool: standby}]}}\n"

	for name, edit := range map[string][]string{
		"the drained pool is renamed": renameMain,
		"both pools are renamed":      {"main", "web", "shared", "common"},
		"the drained pool is deleted": {"- {name: main", "# ", "{pool: main}, ", ""},
		"it replaces the drained one": {"- {name: main", "# ", "{pool: main}", "{pool: shared}"},
	} {
		tm := newTeam(t, feature.Renames, doc)
		tm.drain("pool/main")
		warnings := tm.configure(edited(t, doc, edit...))

		mustEqual(t, name+": the other service's list of servers", tm.served("api"), "[2]")
		mustEqual(t, name+": a warning of an escape in "+warnings, strings.Contains(warnings, "escapes"), tm.served("www") != "[9]")
	}
}

func TestRenameBelowTheLevelOnlyWarns(t *testing.T) {
	tm := newTeam(t, feature.Renames-1, teamDocument)
	tm.drain("pool/main")
	before := tm.s.Controls.Sum()

	warnings := tm.configure(edited(t, teamDocument, renameMain...))
	mustEqual(t, "a warning of an escape in "+warnings, strings.Contains(warnings, "192.0.2.1 escapes the drain"), true)
	mustEqual(t, "the checksum of the controls", tm.s.Controls.Sum(), before)
}

func TestFollowingNeedsNoGate(t *testing.T) {
	tm := newTeam(t, feature.Renames, teamDocument)
	tm.drain("pool/main")
	gated := teamDocument + "safetyRules: [{name: gated, gate: g}, {name: paced, minBetween: 1h}]"
	tm.configure(gated)

	tm.accept(Batch{Parts: []Part{{Body: configOf(t, edited(t, gated, renameMain...))}}})
	tm.mustServe("after the rename", "[9]")
	mustEqual(t, "the number of paced rules that saw a change of controls", tm.s.Paces.Len(), 0)
}

func TestVerdictsFollowRenames(t *testing.T) {
	manual := edited(t, teamDocument, "tcp: {port: 80}", "tcp: {port: 80}, resume: manual")
	copied := edited(t, manual, "- {name: standby", "- {name: web, region: us, monitor: m, endpoints: ["+server1+", "+server2+"]}\n- {name: standby")

	for name, documents := range map[string][]string{
		"a pool":         {edited(t, manual, renameMain...)},
		"an endpoint":    {edited(t, manual, "s1", "first")},
		"a monitor":      {edited(t, manual, "name: m,", "name: probe,", "monitor: m", "monitor: probe")},
		"two addresses":  {edited(t, manual, "2.1,", "2.2,", "2.2}", "2.1}")},
		"a pool, slowly": {copied, edited(t, copied, "{pool: main}", "{pool: web}")},
	} {
		tm := newTeam(t, feature.Renames, manual)
		tm.power(false, 1)
		tm.power(true, 1)

		for _, doc := range documents {
			tm.configure(doc)
			tm.mustServe("just after the rename of "+name, "[2]")
			tm.probe()
			tm.mustServe("one probe after the rename of "+name, "[2]")
		}
	}
}

func TestNewFirstPoolKeepsClientsFromTheStandby(t *testing.T) {
	for level, want := range map[int]string{feature.Renames: "[3 4]", feature.Renames - 1: "[9]"} {
		tm := newTeam(t, level, teamDocument)
		tm.configure(edited(t, teamDocument, "main", "web", "2.1,", "2.3,", "2.2}", "2.4}"))
		tm.mustServe("before the first probes", want)

		tm.power(false, 3, 4)
		tm.mustServe("once they have failed", "[9]")
	}
}

func TestUndoBringsBackAnEndedDrain(t *testing.T) {
	for name, c := range map[string]struct {
		lifts, undoes bool
		want          string
	}{
		"an undo":                  {false, true, "[2]"},
		"an undo after an undrain": {true, true, "[1 2]"},
		"a new server":             {false, false, "[1 2]"},
	} {
		tm := newTeam(t, feature.Renames, teamDocument)
		id := tm.drain("address/192.0.2.1")
		removal := tm.accept(DeleteEndpoint{Pool: "main", Name: "s1"})
		tm.accept(EndDrains{Drains: map[string]uint64{id: removal.Index}})
		if c.lifts {
			tm.accept(DeleteControl{ID: id})
		}

		back := Change{Actor: "test", Body: configOf(t, teamDocument)}
		if c.undoes {
			back.Undoes = removal.Revision
		}
		tm.acceptChange(back)
		tm.probe()
		tm.mustServe("after "+name, c.want)
	}
}

func TestScopedTokenLiftsItsOwnDrain(t *testing.T) {
	for _, level := range []int{feature.OwnLifts - 1, feature.OwnLifts} {
		tm := newTeam(t, level, teamDocument)
		by := func(actor string, b Body) Change {
			return Change{Actor: actor, Reason: "why", Scopes: policy.Scopes{"pool/main"}, Body: b}
		}

		id := tm.acceptChange(by("ann", PutControl{Target: "address/192.0.2.2", Action: policy.Drain})).Made
		tm.configure(edited(t, teamDocument, server9, server9+", "+server2))
		tm.rejectChange(apierr.Forbidden, "endpoint/standby/s2", by("bob", DeleteControl{ID: id}))
		mustEqual(t, "the acceptance of her lift", tm.apply(by("ann", DeleteControl{ID: id})).Refused == nil, level == feature.OwnLifts)
	}
}

func TestSketchFollowsNoControls(t *testing.T) {
	tm := newTeam(t, feature.Renames, teamDocument)
	id := tm.drain("pool/main")

	rename := Batch{Parts: []Part{{Body: configOf(t, edited(t, teamDocument, renameMain...))}}}
	mustList(t, "the targets", Sketch(tm.s, Change{Body: rename}).Controls.Ref(id).Targets(), "pool/main")
}

func TestServersComeBackOneByOne(t *testing.T) {
	none := edited(t, teamDocument, "- {name: main", "# ", "{pool: main}, ", "")
	tm := newTeam(t, feature.Renames, teamDocument)
	tm.drain("pool/main")

	for _, back := range []string{"", ", " + server2, ", " + server2 + ", {name: s1, address: 192.0.2.1}"} {
		tm.configure(edited(t, none, server9, server9+back))
		tm.probe()
		tm.mustServe("with "+server9+back, "[9]")
	}
}

func TestServingEndpointTakesADrainedName(t *testing.T) {
	noPool := []string{"- {name: main", "# ", "{pool: main}, ", ""}
	for target, c := range map[string]struct {
		edit   []string
		served string
	}{
		"endpoint/main/s1": {[]string{server1 + ", ", "", "s2", "s1"}, "[2]"},
		"pool/main":        {append(noPool, "standby", "main"), "[9]"},
		"region/us":        {append(noPool, "{name: us, provider: cloud, azs: [a]}, ", "", ": eu", ": us"), "[9]"},
	} {
		t.Run(target, func(t *testing.T) {
			tm := newTeam(t, feature.Renames, teamDocument)
			id := tm.drain(target)
			warnings := tm.configure(edited(t, teamDocument, c.edit...))

			tm.mustServe("after the change", c.served)
			mustList(t, "the drained endpoints", tm.s.EndpointsOf(tm.s.Controls.Ref(id).Selection()))
			mustEqual(t, "the right warning in "+warnings, strings.Contains(warnings, "now covers nothing"), true)
			roundTrip(t, tm.s)

			tm.later(2*time.Hour, configOf(t, teamDocument))
			tm.probe()
			tm.mustServe("after the reverse change", c.served)
			mustList(t, "the targets", tm.s.Controls.Ref(id).Targets(), target)
		})
	}
}

// Each stack moves its endpoints to the new pool before the services get it.
func TestDrainFollowsASharedPool(t *testing.T) {
	pool := "- {name: web, region: us, monitor: m, endpoints: [" + server2 + "]}\n- {name: standby"
	copied := edited(t, teamDocument, "- {name: standby", pool)
	moved := edited(t, copied, ", "+server2, "")

	for _, target := range []string{"pool/main", "endpoint/main/s2"} {
		tm := newTeam(t, feature.Renames, teamDocument)
		tm.drain(target)
		for _, doc := range []string{copied, moved, edited(t, moved, "{pool: main}", "{pool: web}")} {
			tm.configure(doc)
			tm.probe()
		}
		tm.mustServe("under the drain of "+target, "[9]")
	}
}

func TestOneAddressEscapes(t *testing.T) {
	doc := edited(t, teamDocument, "address: 192.0.2.1,", "addresses: [192.0.2.1, '2001:db8::1'],", "address: 192.0.2.9", "addresses: [192.0.2.9, '2001:db8::9']")
	tm := newTeam(t, feature.Renames, doc)
	id := tm.drain("endpoint/main/s1")

	tm.configure(edited(t, doc, ", '2001:db8::1'", "", "address: 192.0.2.2", "addresses: [192.0.2.2, '2001:db8::1']"))
	mustList(t, "the escaped servers", tm.s.Controls.Ref(id).Escaped, "2001:db8::1")
	tm.mustServe("afterwards", "[2]")
}

func TestDeletionWarnsOfAHold(t *testing.T) {
	tm := newTeam(t, feature.Renames, edited(t, teamDocument, "tcp: {port: 80}", "tcp: {port: 80}, resume: manual"))
	tm.power(false, 1)
	tm.power(true, 1)

	warnings := strings.Join(tm.accept(DeleteEndpoint{Pool: "main", Name: "s1"}).Warnings, "\n")
	mustEqual(t, "the right warning in "+warnings, strings.Contains(warnings, "ends its hold"), true)
}

func TestServerComesBackAfterItsDrainEnded(t *testing.T) {
	for pause, want := range map[time.Duration]bool{time.Minute: true, 2 * time.Hour: false} {
		tm := newTeam(t, feature.Renames, teamDocument)
		id := tm.drain("endpoint/main/s1")
		removal := tm.accept(DeleteEndpoint{Pool: "main", Name: "s1"})
		tm.accept(EndDrains{Drains: map[string]uint64{id: removal.Index}})

		warnings := strings.Join(tm.later(pause, configOf(t, edited(t, teamDocument, "s1", "first"))).Warnings, "\n")
		mustEqual(t, "a warning of the drain in "+warnings, strings.Contains(warnings, "meridian drain 192.0.2.1"), want)
	}
}

func TestSourcesFollowADrain(t *testing.T) {
	tm := newTeam(t, feature.Renames, teamDocument)
	tm.accept(RememberLogs{Logs: []feed.Source{{Target: "endpoint/main/s1", Log: "access"}}})
	for _, target := range []string{"pool/main", "region/us", "pool/standby"} {
		tm.s.Loads.Set(target, feed.Load{Target: target, Value: 5, At: tm.s.Clock})
	}

	tm.drain("region/us")
	tm.configure(edited(t, teamDocument, "main", "web", ": us", ": east", "standby", "spare"))

	var ids []string
	for source := range tm.s.KnownSources {
		ids = append(ids, source.ID())
	}
	mustList(t, "the sources", ids, "load/pool/web", "load/region/east", "log/endpoint/web/s1@access")
}

func TestDrainPassesToNoUnrelatedLabel(t *testing.T) {
	doc := edited(t, teamDocument, "rack: r1", "disk: ssd, rack: r1")
	for labels, want := range map[string]string{
		"os: bsd, rack: one": "label/rack=one",
		"shelf: r1":          "label/shelf=r1",
		"os: bsd":            "endpoint/main/s1",
	} {
		tm := newTeam(t, feature.Renames, doc)
		id := tm.drain("label/rack=r1")
		tm.configure(edited(t, doc, "rack: r1", labels))
		mustList(t, "the targets with "+labels, tm.s.Controls.Ref(id).Targets(), want)
	}
}

func TestCanaryKeepsClientsFromTheStandby(t *testing.T) {
	tm := newTeam(t, feature.Renames, teamDocument)
	replacement := configOf(t, edited(t, teamDocument, "main", "web", "2.1,", "2.3,", "2.2}", "2.4}"))
	id := tm.accept(PutDraft{Title: "x", Body: mustEncodeBody(t, Batch{Parts: []Part{{Body: replacement}}})}).Made

	var cache CanaryCache
	cache.refresh(tm.s, *tm.s.Drafts.Ref(id))
	tm.s = cache.overlay(tm.s)
	tm.mustServe("on the canary", "[3 4]")
}
