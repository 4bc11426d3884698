package renames

import (
	"reflect"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// A followerCase is a drain and a change of the configuration.
type followerCase struct {
	name          string
	drain, want   string // its targets before and after the change
	before, after string // see stateOf

	escaped          []string // the hosts that have escaped the drain earlier
	deletedFrom      string   // the drain's target from which an earlier change deleted 192.0.2.1
	deletedFromOther string   // the same for a second drain
	alsoServed       string   // the pool of a second service, which the change leaves alone
}

var followerCases = []followerCase{
	// Renames, and the choice of the new target.
	{
		name:   "a pool is renamed",
		before: "main: a=1 b=2", after: "web: a=1 b=2",
		drain: "pool/main", want: "pool/web",
	},
	{
		name:   "an endpoint is renamed",
		before: "main: a=1 b=2", after: "main: c=1 b=2",
		drain: "endpoint/main/a", want: "endpoint/main/c",
	},
	{
		name:   "a region is renamed",
		before: "main in us: a=1", after: "main in east: a=1",
		drain: "region/us", want: "region/east",
	},
	{
		name:   "a zone is renamed",
		before: "main in us@y: a=1", after: "main in us@z: a=1",
		drain: "az/us/y", want: "az/us/z",
	},
	{
		name:   "a zone and its region are renamed",
		before: "main in us@y: a=1", after: "main in east@z: a=1",
		drain: "az/us/y", want: "az/east/z",
	},
	{
		name:   "a provider is renamed",
		before: "main in cloud/us: a=1", after: "main in sky/us: a=1",
		drain: "provider/cloud", want: "provider/sky",
	},
	{
		name:   "a pool is split",
		before: "main: a=1 b=2", after: "left: b=2; right: a=1",
		drain: "pool/main", want: "pool/left pool/right",
	},
	{
		name:   "a pool is merged into one that serves",
		before: "main: a=1 b=2; standby: c=3", after: "standby: a=1 b=2 c=3",
		drain: "pool/main", want: "endpoint/standby/a endpoint/standby/b",
	},
	{
		name:   "the first of the sorted new targets is the main one",
		before: "main: a=1 b=2; standby: c=3", after: "standby: b=2 a=1 c=3",
		drain: "pool/main", want: "endpoint/standby/a endpoint/standby/b",
	},
	{
		name:   "a region is merged into one that serves",
		before: "main in us: a=1; standby in eu: b=2", after: "main in eu: a=1; standby in eu: b=2",
		drain: "region/us", want: "pool/main",
	},
	{
		name:   "a provider is merged into one that serves",
		before: "main in cloud/us: a=1; standby in sky/eu: b=2", after: "main in sky/us: a=1; standby in sky/eu: b=2",
		drain: "provider/cloud", want: "pool/main",
	},
	{
		name:   "a zone is merged into one that serves",
		before: "main in us@y: a=1; standby in us@z: b=2", after: "main in us@z: a=1; standby in us@z: b=2",
		drain: "az/us/y", want: "endpoint/main/a",
	},
	{
		name:   "a region is merged into a pool that serves",
		before: "main in us: a=1; standby in eu: b=2", after: "standby in eu: a=1 b=2",
		drain: "region/us", want: "endpoint/standby/a",
	},
	{
		name:   "a renamed pool gains a new server",
		before: "main: a=1", after: "web: a=1 b=2",
		drain: "pool/main", want: "pool/web",
	},
	{
		name:   "a renamed pool gains a server that was serving",
		before: "main: a=1; standby: b=2", after: "web: a=1 b=2",
		drain: "pool/main", want: "endpoint/web/a",
	},
	{
		name:   "a renamed region gains a pool that is covered anyway",
		before: "main in us: a=1; other in eu: b=2", after: "main in eu: a=1; other in eu: b=2",
		drain: "pool/other region/us", want: "pool/other region/eu",
	},

	// Labels.
	{
		name:   "a label gets another value",
		before: "main: a=1,rack=r1", after: "main: a=1,rack=r2",
		drain: "label/rack=r1", want: "label/rack=r2",
	},
	{
		name:   "a label gets another key",
		before: "main: a=1,rack=r1", after: "main: a=1,row=r1",
		drain: "label/rack=r1", want: "label/row=r1",
	},
	{
		name:   "a label gives way to an unrelated one",
		before: "main: a=1,rack=r1", after: "main: a=1,tier=gold",
		drain: "label/rack=r1", want: "endpoint/main/a",
	},
	{
		name:   "a label that the server had already is no new name",
		before: "main: a=1,rack=r1,bay=r1", after: "main: a=1,row=r1,bay=r1",
		drain: "label/rack=r1", want: "label/row=r1",
	},
	{
		name:   "a label is removed",
		before: "main: a=1,rack=r1,tier=gold", after: "main: a=1,tier=gold",
		drain: "label/rack=r1", want: "label/rack=r1",
	},
	{
		name:   "a label is removed while its pool is renamed",
		before: "main: a=1,rack=r1", after: "web: a=1",
		drain: "label/rack=r1", want: "label/rack=r1",
	},
	{
		name:   "a label passes to a serving endpoint",
		before: "main: a=1,rack=r1 b=2,rack=r2", after: "main: a=1,rack=r3 b=2,rack=r1",
		drain: "label/rack=r1", want: "label/rack=r1",
	},

	// Copies.
	{
		name:   "a service gets a copy of the pool",
		before: "main: a=1", after: "unused main: a=1; green: a=1",
		drain: "pool/main", want: "pool/main pool/green",
	},
	{
		name:   "a service gets a copy of the endpoint",
		before: "main: a=1", after: "unused main: a=1; green: a=1",
		drain: "endpoint/main/a", want: "endpoint/main/a endpoint/green/a",
	},
	{
		name:   "a service gets a copy that an earlier change made",
		before: "main: a=1; unused green: a=1", after: "unused main: a=1; green: a=1",
		drain: "pool/main", want: "pool/main pool/green",
	},
	{
		name:   "the copy has a new server too",
		before: "main: a=1", after: "unused main: a=1; green: a=1 b=2",
		drain: "pool/main", want: "pool/main endpoint/green/a",
	},
	{
		name:   "the copy is outside the region",
		before: "main in us: a=1", after: "unused main in us: a=1; green in eu: a=1",
		drain: "region/us", want: "region/us",
	},

	// Servers that the control does not follow.
	{
		name:   "the control covers the new name anyway",
		before: "main in us: a=1", after: "main in us: b=1",
		drain: "endpoint/main/a region/us", want: "region/us",
	},
	{
		name:   "a server leaves a pool",
		before: "main: a=1 b=2; standby: c=3", after: "main: a=1; standby: b=2 c=3",
		drain: "pool/main", want: "pool/main",
	},
	{
		name:   "the last server leaves a pool",
		before: "main: a=1; standby: b=2", after: "main:; standby: a=1 b=2",
		drain: "pool/main", want: "pool/main",
	},
	{
		name:   "the last server leaves a region",
		before: "main in us: a=1", after: "us; main in eu: a=1",
		drain: "region/us", want: "region/us",
	},
	{
		name:   "the last server leaves a zone",
		before: "main in us@y: a=1", after: "us@y; main in us@z: a=1",
		drain: "az/us/y", want: "az/us/y",
	},
	{
		name:   "the last server leaves a provider",
		before: "main in cloud/us: a=1", after: "cloud/us; main in sky/eu: a=1",
		drain: "provider/cloud", want: "provider/cloud",
	},
	{
		name:   "a server gives up the drained address",
		before: "main: a=1+2", after: "main: a=2",
		drain: "address/192.0.2.1", want: "address/192.0.2.1",
	},
	{
		name:   "a serving endpoint replaces a drained one in a second service",
		before: "main: a=1; unused other: b=1", after: "other: b=1",
		drain: "pool/main", want: "pool/main", alsoServed: "other",
	},
	{
		name:   "an endpoint replaces a drained one and a serving one",
		before: "main: a=1 b=1", after: "main: c=1",
		drain: "endpoint/main/b", want: "endpoint/main/b",
	},
	{
		name:   "a drained endpoint also replaces a serving one",
		before: "unused main in us: a=1; other in eu: b=1", after: "main in east: a=1; eu",
		drain: "region/us", want: "region/east",
	},

	// Names that stand for other servers.
	{
		name:   "two pools exchange names",
		before: "main: a=1; standby: b=2", after: "standby: a=1; main: b=2",
		drain: "pool/main", want: "pool/standby",
	},
	{
		name:   "a pool is renamed, and the standby takes its name",
		before: "main: a=1; standby: b=2", after: "old: a=1; main: b=2",
		drain: "pool/main", want: "pool/old",
	},
	{
		name:   "a pool is renamed, and a new one takes its name",
		before: "main: a=1", after: "old: a=1; main: b=2",
		drain: "pool/main", want: "pool/old",
	},
	{
		name:   "a pool gets new servers, and its own join another",
		before: "main: a=1; standby: b=2", after: "main: c=3; standby: a=1 b=2",
		drain: "pool/main", want: "pool/main",
	},
	{
		name:   "a pool gets new servers, and its own are deleted",
		before: "main: a=1; other: b=2", after: "main: c=3; other: d=2",
		drain: "pool/main pool/other", want: "pool/main pool/other",
	},
	{
		name:   "an endpoint gets a new address",
		before: "main: a=1", after: "main: a=2",
		drain: "endpoint/main/a", want: "endpoint/main/a",
	},
	{
		name:   "an endpoint is renamed, and a new server takes its name",
		before: "main: a=1", after: "main: a=2 b=1",
		drain: "endpoint/main/a", want: "endpoint/main/b",
	},
	{
		name:   "an endpoint is merged into one that serves",
		before: "main: a=1 b=1; other: c=2", after: "main: d=1; other: c=2",
		drain: "endpoint/main/a pool/other", want: "pool/other",
	},
	{
		name:   "a serving endpoint takes the name of a deleted one",
		before: "main: a=1 b=2", after: "main: a=2 b=3",
		drain: "endpoint/main/a", want: "endpoint/main/a~deleted",
	},
	{
		name:   "serving endpoints replace all those of a pool",
		before: "main: a=1; standby: b=2 c=3", after: "main: b=2; standby: c=3",
		drain: "pool/main", want: "pool/main~deleted",
	},
	{
		name:   "a serving region is renamed to the drained one",
		before: "main in us: a=1; standby in eu: b=2", after: "standby in us: b=2",
		drain: "region/us", want: "region/us~deleted",
	},
	{
		name:   "only one of two names is taken",
		before: "main: a=1 b=2 c=2 d=4", after: "main: a=4 e=2",
		drain: "endpoint/main/a endpoint/main/b", want: "endpoint/main/b",
	},

	// Servers that join a target, and so come under the control.
	{
		name:   "a serving endpoint joins the pool's own",
		before: "main: a=1; standby: b=2", after: "main: a=1 b=2",
		drain: "pool/main", want: "pool/main",
	},
	{
		name:   "a serving endpoint joins the pool's own, which is renamed",
		before: "main: a=1; standby: b=2", after: "main: c=1 b=2",
		drain: "pool/main", want: "pool/main",
	},
	{
		name:   "a serving endpoint moves into an empty pool",
		before: "main:; standby: b=2", after: "main: b=2; standby:",
		drain: "pool/main", want: "pool/main",
	},
	{
		name:   "a serving endpoint moves into a region",
		before: "main in us: a=1; standby in eu: b=2", after: "eu; web in us: b=2",
		drain: "region/us", want: "region/us",
	},
	{
		name:   "an unused server takes the name",
		before: "main: a=1; unused spare: b=2", after: "main: b=2",
		drain: "pool/main", want: "pool/main",
	},
	{
		name:   "a server of the same control takes the name",
		before: "main: a=1; other: b=2", after: "main: b=2; other:",
		drain: "pool/main pool/other", want: "pool/main pool/other",
	},
	{
		name:   "a server returns after an escape",
		before: "main: a=1; standby: b=2", after: "main: b=2; standby:",
		drain: "pool/main", want: "pool/main", escaped: []string{"192.0.2.2"},
	},

	// Deleted targets.
	{
		name:   "a pool is deleted, and may come back",
		before: "main: a=1; other: b=2", after: "other: b=2",
		drain: "pool/main pool/other", want: "pool/main pool/other",
	},
	{
		name:   "an empty pool is deleted, and may come back",
		before: "main:; other: b=2", after: "other: b=2",
		drain: "pool/main pool/other", want: "pool/main pool/other",
	},
	{
		name:   "a pool is merged into another of the control",
		before: "main: a=1; other: b=2", after: "other: a=1 b=2",
		drain: "pool/main pool/other", want: "pool/other",
	},

	// Renames in two changes, of which the first deleted 192.0.2.1.
	{
		name:   "a deleted server returns in a new pool",
		before: "standby: b=2", after: "web: a=1; standby: b=2",
		drain: "pool/main", want: "pool/web", deletedFrom: "pool/main",
	},
	{
		name:   "a deleted server ends the wait of a placeholder",
		before: "main: b=2", after: "web: a=1; main: b=2",
		drain: "pool/main~deleted", want: "pool/web", deletedFrom: "pool/main",
	},
	{
		name:   "a deleted server returns in a pool that displaces its own",
		before: "main: b=2", after: "unused main: b=2; web: a=1",
		drain: "pool/main", want: "pool/main pool/web", deletedFrom: "pool/main",
	},
	{
		name:   "a deleted server returns beside its pool",
		before: "main: b=2", after: "main: b=2; web: a=1",
		drain: "pool/main", want: "pool/main", deletedFrom: "pool/main",
	},
	{
		name:   "a serving endpoint gains a deleted server's address",
		before: "standby: b=2", after: "standby: b=2+1",
		drain: "pool/main", want: "pool/main", deletedFrom: "pool/main",
	},
	{
		name:   "the server was deleted from another control",
		before: "unused main: a=2 b=3", after: "unused main: b=3; web: a=2+1",
		drain: "pool/main", want: "pool/main", deletedFromOther: "pool/old",
	},
}

func TestFollowedControls(t *testing.T) {
	for _, c := range followerCases {
		t.Run(c.name, func(t *testing.T) {
			got := c.drain
			for _, followed := range c.transition().FollowedControls() {
				if followed.ID == "c1" {
					got = strings.Join(followed.Targets(), " ")
				}
			}

			if got != c.want {
				t.Errorf("the drain of %s ends up on %s, want %s", c.drain, got, c.want)
			}
		})
	}
}

func TestTrialChangesNothing(t *testing.T) {
	tr := followerCase{drain: "pool/main", before: "main: a=1; standby: b=2", after: "main: c=3; standby: a=1 b=2"}.transition()
	f := newFollower(tr, tr.after.Controls.Ref("c1"), []*Arrival{&tr.Arrivals[1]})

	stale := map[string]bool{}
	earlier := f.plan(stale)
	if f.isStale("pool/main", stale) {
		t.Error("pool/main is stale, although it was not renamed")
	}

	if len(stale) > 0 {
		t.Errorf("the trial has left the stale targets %v", stale)
	}

	later := f.plan(stale)
	if !reflect.DeepEqual(earlier, later) {
		t.Errorf("the plan is %+v after the trial, and was %+v", later, earlier)
	}
}

// transition returns the case's change. The drain has the ID c1.
func (c followerCase) transition() *Transition {
	before := stateOf(c.before)
	after := stateOf(c.after)

	for _, s := range []*policy.State{before, after} {
		drain := drainOf("c1", c.drain, c.deletedFrom)
		drain.Escaped = c.escaped
		s.Controls.Set("c1", drain)

		if c.deletedFromOther != "" {
			s.Controls.Set("c2", drainOf("c2", c.deletedFromOther, c.deletedFromOther))
		}

		if c.alsoServed != "" {
			second := policy.Service{Name: dnszone.MustName("shop.example.com"), Steer: policy.Steering{Pool: c.alsoServed}}
			s.Services.Set(second.ID(), policy.Object[policy.Service]{Spec: second})
		}
	}
	return TransitionOf(before, after)
}

// drainOf returns a drain of some targets. It remembers 192.0.2.1 as deleted from a target, unless that is "".
func drainOf(id, targets, deletedFrom string) policy.Control {
	list := strings.Fields(targets)
	c := policy.Control{ID: id, Action: policy.Drain, Target: list[0]}
	if len(list) > 1 {
		c.Also = list[1:]
	}

	if deletedFrom != "" {
		c.Deleted = []policy.DeletedServer{{Host: "192.0.2.1", Target: deletedFrom}}
	}
	return c
}
