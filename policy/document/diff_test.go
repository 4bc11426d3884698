package document

import (
	"fmt"
	"math/rand/v2"
	"reflect"
	"slices"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// editLines formats edits, one per line.
func editLines(edits []Edit) []string {
	var s []string
	for _, e := range edits {
		s = append(s, fmt.Sprintf("%s %s %s: %s -> %s", e.Op, e.Object, e.Field, e.Old, e.New))
	}
	return s
}

func TestDiffMatchesByName(t *testing.T) {
	old, next := designConfig(), designConfig()
	slices.Reverse(next.Regions)
	slices.Reverse(next.Pools)
	if got := Diff(old, next); len(got) != 0 {
		t.Errorf("objects in another order differ: %q", editLines(got))
	}

	next.Regions = append(next.Regions[1:], policy.Region{Name: "ap<1>"}) // without eu-central
	next.Monitors[0].Fall = 4
	next.Monitors[0].HTTP.Status = monitor.HTTPStatuses(200, 204)
	web := &next.Pools[1]
	web.Monitor = ""
	web.Endpoints[0].Weight = new(2)
	web.Endpoints[1].Labels = map[string]string{"tier": "silver", "a.b": "c"}
	next.Pools[0].Endpoints[1] = policy.Endpoint{Name: "c", Hostname: dnszone.MustName("y.example")}
	s := &next.Services[0]
	s.Steer.Nearest[0].Bias = -5
	s.Steer.Nearest[1].Failover = append(s.Steer.Nearest[1].Failover, policy.Branch{Pool: "web-eu", Weight: new(3)})
	next.SafetyRules = nil

	want := []string{
		`add region/ap<1> :  -> {"name":"ap<1>"}`,
		`remove region/eu-central : {"name":"eu-central","place":{"lat":50.11,"lon":8.68},"provider":"gcp"} -> `,
		`change monitor/web http.status: [200] -> [200,204]`,
		`change monitor/web fall: 3 -> 4`,
		`remove pool/web-eu endpoints[lb]: {"name":"lb","hostname":"x.elb.example.net"} -> `,
		`add pool/web-eu endpoints[c]:  -> {"name":"c","hostname":"y.example"}`,
		`remove pool/web-us-east monitor: "web" -> `,
		`change pool/web-us-east endpoints[a].weight: 1 -> 2`,
		`change pool/web-us-east endpoints[b].labels.tier: "gold" -> "silver"`,
		`add pool/web-us-east endpoints[b].labels["a.b"]:  -> "c"`,
		`change service/www.example.com steer.nearest[web-us-east].bias: 10 -> -5`,
		`add service/www.example.com steer.nearest[failover].failover[web-eu#2]:  -> {"pool":"web-eu","weight":3}`,
		`remove safety-rule/keep-one : {"name":"keep-one","service":"www.example.com","atLeast":{"regions":1},"appliesTo":["operator","drill"]} -> `,
	}
	if got := editLines(Diff(old, next)); !reflect.DeepEqual(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

func TestDiffReportsReorderedBranches(t *testing.T) {
	steer := func(pools ...string) *policy.Config {
		var s policy.Steering
		for _, p := range pools {
			s.Failover = append(s.Failover, policy.Branch{Pool: p})
		}
		return &policy.Config{Services: []policy.Service{{Name: dnszone.MustName("a.example"), Steer: s}}}
	}

	got := editLines(Diff(steer("x", "y", "z"), steer("z", "w", "x")))
	want := []string{
		`remove service/a.example steer.failover[y]: {"pool":"y"} -> `,
		`add service/a.example steer.failover[w]:  -> {"pool":"w"}`,
		`change service/a.example steer.failover: ["x","z"] -> ["z","x"]`,
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %q\nwant %q", got, want)
	}
}

func TestDiffIgnoresBranchForm(t *testing.T) {
	if got := Diff(configWithTo(), canonical(configWithTo())); len(got) != 0 {
		t.Errorf("got %q", editLines(got))
	}
}

// uniqueNames returns a configuration without the objects that repeat an earlier name.
func uniqueNames(c *policy.Config) *policy.Config {
	unique := new(policy.Config)
	for _, k := range policy.ObjectKinds {
		for name, o := range k.In(c) {
			if !slices.Contains(k.Names(unique), name) {
				k.Add(unique, o)
			}
		}
	}
	return unique
}

func mustEncode(t *rapid.T, c *policy.Config) string {
	b, err := Encode(c, JSON)
	if err != nil {
		t.Fatal(err)
	}
	return string(b)
}

func TestDiffIsEmptyExactlyForTheSameConfiguration(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		a := uniqueNames(genConfig.Draw(t, "a"))
		b := uniqueNames(genConfig.Draw(t, "b"))
		if rapid.Bool().Draw(t, "near") { // differs only in its pools
			near := *a
			near.Pools = b.Pools
			b = &near
		}

		same := mustEncode(t, Merge(nil, a)) == mustEncode(t, Merge(nil, b)) // sorted by name
		edits := Diff(a, b)
		if same != (len(edits) == 0) {
			t.Fatalf("same %v, edits %q", same, editLines(edits))
		}

		back := Diff(b, a)
		if len(back) != len(edits) {
			t.Fatalf("%d edits forth, %d back:\n%q\n%q", len(edits), len(back), editLines(edits), editLines(back))
		}

		undo := map[string]string{Add: Remove, Remove: Add, Change: Change}
		for _, e := range edits {
			if !slices.Contains(back, Edit{undo[e.Op], e.Object, e.Field, e.New, e.Old}) {
				t.Fatalf("no way back from %+v in %q", e, editLines(back))
			}
		}
	})
}

func TestMergeReplacesByName(t *testing.T) {
	base := designConfig()
	over := &policy.Config{
		Regions:  []policy.Region{{Name: "us-east"}, {Name: "ap"}},
		Services: []policy.Service{{Names: []dnszone.Name{dnszone.MustName("WWW.example.com"), dnszone.MustName("b")}, Steer: policy.Steering{Pool: "web-eu"}}},
	}
	got := Merge(base, over)
	want := designConfig()
	want.Regions = []policy.Region{{Name: "ap"}, want.Regions[1], {Name: "us-east"}}
	slices.Reverse(want.Monitors)
	slices.Reverse(want.Pools)
	want.Services = over.Services

	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
	if !reflect.DeepEqual(base, designConfig()) {
		t.Error("base was changed")
	}
	if got := Merge(nil, nil); !reflect.DeepEqual(got, new(policy.Config)) {
		t.Errorf("got %+v", got)
	}
}

// The oracle is a map that has over's object if there is one, and otherwise base's.
func TestMergeIsAMapUpdate(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		base := uniqueNames(genConfig.Draw(t, "base"))
		over := uniqueNames(genConfig.Draw(t, "over"))
		want := map[string]string{}
		for _, c := range []*policy.Config{base, over} {
			for _, e := range Diff(nil, c) {
				want[e.Object] = e.New
			}
		}

		merged := Merge(base, over)
		got := map[string]string{}
		for _, e := range Diff(nil, merged) {
			got[e.Object] = e.New
		}

		if !reflect.DeepEqual(got, want) {
			t.Fatalf("got %v\nwant %v", got, want)
		}
		if again := Merge(merged, over); mustEncode(t, again) != mustEncode(t, merged) {
			t.Fatal("merging a second time changes something")
		}

		shuffled := *base
		shuffled.Pools = slices.Clone(base.Pools)
		d := rand.New(rand.NewPCG(rapid.Uint64().Draw(t, "seed"), 0))
		d.Shuffle(len(shuffled.Pools), func(i, j int) {
			shuffled.Pools[i], shuffled.Pools[j] = shuffled.Pools[j], shuffled.Pools[i]
		})

		if mustEncode(t, Merge(&shuffled, over)) != mustEncode(t, merged) {
			t.Fatal("the order of base shows")
		}
	})
}

// A state stores equal trees once. Copying them for each service would take gigabytes in a large configuration.
func TestCanonicalSharesTreesWithoutTo(t *testing.T) {
	tree := policy.Steering{Failover: []policy.Branch{{Pool: "x"}}}
	c := canonical(&policy.Config{Services: []policy.Service{{Steer: tree}}})
	if &c.Services[0].Steer.Failover[0] != &tree.Failover[0] {
		t.Error("canonical copied a tree that was already canonical, want it shared")
	}
}

func TestCanonicalInlinesToAnywhere(t *testing.T) {
	pool := policy.Steering{Pool: "x"}
	nested := policy.Steering{Failover: []policy.Branch{{To: &pool}}}
	inlined := policy.Steering{Failover: []policy.Branch{{Steering: pool}}}
	places := map[string]func(policy.Steering) policy.Steering{
		"child":   func(s policy.Steering) policy.Steering { return policy.Steering{Geo: []policy.Branch{{Steering: s}}} },
		"default": func(s policy.Steering) policy.Steering { return policy.Steering{Default: &s} },
		"lastResort": func(s policy.Steering) policy.Steering {
			return policy.Steering{LastResort: &policy.LastResort{Steering: s}}
		},
	}

	for name, place := range places {
		if got, want := canonicalSteering(place(nested)), place(inlined); !reflect.DeepEqual(got, want) {
			t.Errorf("under %s: got %s, want %s", name, rawJSON(got), rawJSON(want))
		}
	}
}
