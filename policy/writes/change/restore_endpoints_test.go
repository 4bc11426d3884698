package change

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// fleetOf returns the change that gives the pool fleet exactly some endpoints, such as "a=1" for a permanent one at
// 192.0.2.1, and "*b=2" for a registered one. A comma and further fields may follow the address.
func fleetOf(t *testing.T, endpoints string) PutConfig {
	var list []string
	for word := range strings.FieldsSeq(endpoints) {
		name, rest, _ := strings.Cut(word, "=")
		rest = strings.NewReplacer(",", ", ", ":", ": ").Replace(rest)
		name, registered := strings.CutPrefix(name, "*")
		if registered {
			rest += ", owner: scaler, removeAfter: 10m"
		}
		list = append(list, fmt.Sprintf("{name: %s, address: 192.0.2.%s}", name, rest))
	}

	put := mergeYAML(t, "pools: [{name: fleet, region: us, monitor: web, endpoints: ["+strings.Join(list, ", ")+"]}]")
	put.Exact = true
	return put
}

// fleetText returns the endpoints of the pool fleet as fleetOf takes them.
func fleetText(s *policy.State) string {
	var list []string
	for _, e := range s.Pools.Ref("fleet").Spec.Endpoints {
		text := fmt.Sprintf("%s=%d", e.Name, e.Address.As4()[3])
		if e.RemoveAfter != 0 {
			text = "*" + text
		}
		list = append(list, text)
	}
	return strings.Join(list, " ")
}

// changedFleet returns a cluster whose fleet has changed since a backup, and the change that restores that.
func changedFleet(t *testing.T, level int, saved, live string) (*testCluster, Restore) {
	cl := startCluster(t).withLevel(level)
	cl.accept(fleetOf(t, saved))
	r := restoreOf(t, cl.s, Backup{})

	cl.accept(fleetOf(t, live))
	return cl, r
}

func TestRestoreKeepsRegisteredEndpoints(t *testing.T) {
	for _, c := range []struct{ saved, live, want, warning string }{
		{"*old=1", "*new=2", "*new=2", "differ from the backup: fleet"},
		{"a=1 *old=2", "*new=3 b=4", "a=1 *new=3", "differ from the backup"},
		{"a=1 *old=2", "a=1", "a=1", "already matches"},
		{"a=1", "*new=2 a=1", "*new=2 a=1", "already matches"},
		{"*i=1", "*i=2", "*i=2", "differ from the backup"},
		{"i=1", "*i=2", "*i=2", "differ from the backup"},
		{"*i=1", "i=2", "i=2", "differ from the backup"},
		{"a=1 b=2", "*new=1", "b=2 *new=1", "endpoint/fleet/a is not restored"},
		{"*old=1", "a=2", "*old=1", "pool fleet would be empty"},
		{"*i=1 a=2", "*i=1 a=3", "*i=1 a=2", ""},
		{"a=1,owner:tf *i=2", "b=3,owner:tf *i=2", "a=1 *i=2", "the restore deletes endpoints that tf manages: fleet/b"},
		{"a=1,owner:tf", "a=3,owner:tf", "a=1", "the restore changes endpoints that tf manages: fleet/a"},
	} {
		cl, r := changedFleet(t, feature.LiveEndpoints, c.saved, c.live)
		warnings := strings.Join(cl.accept(r).Warnings, "\n")
		if got := fleetText(cl.s); got != c.want {
			t.Errorf("%s over %s: got %s, want %s", c.saved, c.live, got, c.want)
		}
		if !strings.Contains(warnings, c.warning) || (c.warning == "" && warnings != "") {
			t.Errorf("%s over %s: got the warnings %q, want %q", c.saved, c.live, warnings, c.warning)
		}
	}
}

func TestRegisteredEndpointsComeBackOtherwise(t *testing.T) {
	older, r := changedFleet(t, feature.LiveEndpoints-1, "*old=1", "*new=2")
	older.accept(r)
	mustEqual(t, "the fleet below the level", fleetText(older.s), "*old=1")

	fresh := freshCluster(t)
	fresh.accept(r)
	mustEqual(t, "the fleet of a new cluster", fleetText(fresh.s), "*old=1")

	cl, _ := changedFleet(t, feature.Latest, "*old=1", "*new=2")
	cl.accept(Rollback{Revision: cl.s.Revision - 1})
	mustEqual(t, "the fleet after a rollback", fleetText(cl.s), "*old=1")
}

func TestRegistrationsDoNotMakeARestoreStale(t *testing.T) {
	register := func(endpoint string) Body {
		return PutEndpoint{Pool: "fleet", Endpoint: fleetOf(t, endpoint).Config.Pools[0].Endpoints[0]}
	}

	for name, c := range map[string]struct {
		level int
		later Body
		want  string // the fleet after the restore, or "" if that is stale
	}{
		"a registration":          {feature.LiveEndpoints, register("*j=4"), "a=1 *i=3 *j=4"},
		"a departure":             {feature.LiveEndpoints, DeleteEndpoint{Pool: "fleet", Name: "i"}, "a=1"},
		"the drain of a server":   {feature.LiveEndpoints, PutControl{Target: "endpoint/fleet/i", Action: policy.Drain}, "a=1 *i=3"},
		"a permanent endpoint":    {feature.LiveEndpoints, register("c=4"), ""},
		"a permanent one's end":   {feature.LiveEndpoints, DeleteEndpoint{Pool: "fleet", Name: "b"}, ""},
		"another object":          {feature.LiveEndpoints, mergeYAML(t, "regions: [{name: later}]"), ""},
		"a registration, earlier": {feature.LiveEndpoints - 1, register("*j=4"), ""},
	} {
		t.Run(name, func(t *testing.T) {
			cl, r := changedFleet(t, c.level, "a=1", "b=2 *i=3")
			planned := Change{IfMatch: new(cl.s.Revision), Body: r}
			cl.acceptChange(Change{Reason: "meanwhile", Body: c.later})

			if c.want == "" {
				cl.rejectChange(apierr.Stale, "this change is based on", planned)
				return
			}

			cl.acceptChange(planned)
			mustEqual(t, "the fleet", fleetText(cl.s), c.want)
		})
	}
}

func TestRestoreKeepsWhatRegisteredEndpointsUse(t *testing.T) {
	cl, r := changedFleet(t, feature.Latest, "*old=1", "*old=1")
	cl.accept(mergeYAML(t, `
monitors: [{name: later, tcp: {port: 80}}, {name: unused, tcp: {port: 80}}]
regions: [{name: later}, {name: us, azs: [a, b, c]}]`))
	cl.accept(fleetOf(t, "*x=2,monitor:later *y=3,region:later *z=4,az:b"))

	cl.accept(r)
	mustEqual(t, "the fleet", fleetText(cl.s), "*x=2 *y=3 *z=4")
	mustList(t, "the monitors", keys(cl.s.Monitors), "later", "web")
	mustList(t, "the availability zones", cl.s.Region("us").AZs, "a", "b")
}

func TestRestoreExplainsUnfitRegistrations(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Latest)
	two := fleetOf(t, "*a=1 *b=2")
	two.Config.Pools[0].MinAvailable.Count = 2
	cl.accept(two)
	r := restoreOf(t, cl.s, Backup{})

	cl.accept(fleetOf(t, "*c=3"))
	cl.reject(apierr.Invalid, "does not fit the endpoints with removeAfter that a restore keeps (in fleet); register as many as", r)
}

func TestRestoreBlamesOnlyKeptPools(t *testing.T) {
	cl, _ := changedFleet(t, feature.Latest, "*old=1", "*new=2")
	fleet := slices.IndexFunc(cl.s.Config().Pools, func(p policy.Pool) bool { return p.Name == "fleet" })

	for pointer, want := range map[string]bool{
		fmt.Sprintf("/pools/%d/endpoints/0", fleet):   true,
		fmt.Sprintf("/pools/%d/endpoints/0", fleet+1): false,
		"/services/0/name":                            false,
	} {
		refusal := &apierr.Error{Kind: apierr.Invalid, Message: "not valid", Problems: []apierr.Problem{{Pointer: pointer}}}
		got := explainKept(refusal, cl.s, []string{"fleet"}).Error()
		mustEqual(t, "blame for "+pointer, strings.Contains(got, "(in fleet); change or delete those"), want)
	}
}

// The backup's controls and verdicts on former servers must not catch their successors.
func TestRestoreLeavesRegisteredEndpointsServing(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Latest)
	cl.accept(fleetOf(t, "*same=11 *renamed=12 *moved=13"))

	var controls []string
	for _, target := range []string{"endpoint/fleet/same", "address/192.0.2.12", "endpoint/fleet/moved"} {
		controls = append(controls, cl.accept(PutControl{Target: target, Action: policy.Drain}).Made)
	}

	saved := cl.s.Clone()
	saved.Verdicts.Set("fleet/moved@web", policy.Verdict{Check: "fleet/moved@web", Status: policy.Down})
	r := restoreOf(t, saved, Backup{})
	r.Controls = true

	for _, id := range controls {
		cl.accept(DeleteControl{ID: id})
	}
	cl.accept(fleetOf(t, "*same=11 *new=12 *moved=14"))
	cl.s = cl.s.Clone()
	cl.s.Verdicts.Delete("fleet/moved@web")

	cl.accept(r)
	var targets []string
	for _, c := range cl.s.Controls.All {
		targets = append(targets, c.Target)
	}

	mustList(t, "the targets of controls", targets, "endpoint/fleet/same")
	mustEqual(t, "the new server having a verdict", cl.s.Verdicts.Has("fleet/moved@web"), false)
}
