package web_test

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestWindowOfADrain(t *testing.T) {
	r := newLoadedRig(t)
	published := webtest.Start.Add(time.Duration(r.node.State().Index+1)*time.Second + 10*time.Millisecond)
	r.node.SetTime(published.Add(time.Second))
	c := decode[api.ControlCreated](r.drain(drainUSEast).wantStatus(201))
	w := c.Window
	if w.State != api.WindowStateDraining || !w.PublishedAt.Equal(published) || w.MaxTTL != 30 || !w.ClosesAt.Equal(published.Add(31*time.Second)) ||
		!w.DecidedAt.Equal(c.CreatedAt) || w.CommittedAt.IsZero() || w.CommittedAt.After(published) || w.LastAnswerAt.After(published) || w.LastAnswerAt.IsZero() {
		t.Errorf("the window is %+v", w)
	}

	for _, n := range w.Nodes {
		if n.MaxTTL != 30 || !n.ClosesAt.Equal(w.ClosesAt) || n.LastAnswerAt.IsZero() {
			t.Errorf("of node %s it is %+v", n.Node, n)
		}
	}

	list := decode[api.DepartureList](r.call("GET", "/windows", "").wantStatus(200))
	if len(list.Items) == 0 || list.Items[0].Cause != "drain" || list.Items[0].By != "control/"+c.Id || len(list.Items[0].Nodes) != 3 || len(list.Missing) != 0 {
		t.Errorf("the windows are %+v", list)
	}

	r.node.SetTime(published.Add(31*time.Second - time.Millisecond))
	if w := decode[api.Control](r.call("GET", "/controls/"+c.Id, "").wantStatus(200)).Window; w.State != api.WindowStateDraining {
		t.Errorf("a moment before it closes it is %s", w.State)
	}

	r.node.SetTime(published.Add(31 * time.Second))
	if w := decode[api.ControlList](r.call("GET", "/controls", "").wantStatus(200)).Items[0].Window; w.State != api.WindowStateDrained {
		t.Errorf("when it closes it is %s", w.State)
	}
}

func TestJoinWindow(t *testing.T) {
	now := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)
	node := func(name string, reachable bool, published, closes time.Duration, served ...string) policy.NodeWindow {
		n := policy.NodeWindow{Node: name, ID: name, Reachable: reachable, StillServed: served, MaxTTL: 30}
		if published != 0 {
			n.PublishedAt, n.JournalledAt = now.Add(published), now.Add(published)
		}
		if closes != 0 {
			n.ClosesAt = now.Add(closes)
		}
		return n
	}

	for _, c := range []struct {
		what  string
		nodes []policy.NodeWindow
		state policy.WindowState
		ends  time.Duration
	}{
		{"nobody", nil, policy.WindowPublishing, 0},
		{"one is to follow", []policy.NodeWindow{node("a", true, -1, 5), node("b", true, 0, 0)}, policy.WindowPublishing, 0},
		{"one is to follow and one is lost", []policy.NodeWindow{node("a", false, 0, 0), node("b", true, 0, 0)}, policy.WindowPublishing, 0},
		{"one is lost", []policy.NodeWindow{node("a", true, -1, -5), node("b", false, 0, 0)}, policy.WindowIncomplete, 0},
		{"one is lost that had published", []policy.NodeWindow{node("a", true, -1, 5), node("b", false, -1, 7)}, policy.WindowDraining, 7},
		{"all are through", []policy.NodeWindow{node("a", true, -9, -5), node("b", true, -9, -7)}, policy.WindowDrained, -5},
		{"one still answers", []policy.NodeWindow{node("a", true, -9, -5), node("b", true, -9, 0, "endpoint/web/a")}, policy.WindowDraining, 0},
	} {
		w := policy.MergeNodeWindows(policy.WindowQuery{}, c.nodes, now)
		want := time.Time{}
		if c.ends != 0 {
			want = now.Add(c.ends)
		}
		if w.State != c.state || !w.ClosesAt.Equal(want) {
			t.Errorf("%s: %s, closes %v", c.what, w.State, w.ClosesAt)
		}
	}
}

// A drain warns of static records that keep pointing to its endpoints, and lists a limited number of them.
func TestADrainWarnsOfStaticRecords(t *testing.T) {
	r := newLoadedRig(t)
	target := "region/us-east"
	var address netip.Addr
	for _, o := range r.node.State().Pools.All {
		for i := range o.Spec.Endpoints {
			if e := &o.Spec.Endpoints[i]; e.RegionOr(&o.Spec) == "us-east" && len(e.Addrs()) > 0 {
				address = e.Addrs()[0]
			}
		}
	}

	warned := func() string {
		c := decode[api.ControlCreated](r.drain(`{"target":"` + target + `","action":"drain","reason":"x"}`).wantStatus(201))
		r.call("DELETE", "/controls/"+c.Id, "").wantStatus(200)
		return strings.Join(c.Warnings, "\n")
	}
	if text := warned(); strings.Contains(text, "records of the zones") {
		t.Errorf("it warns of nothing: %s", text)
	}

	r.call("PUT", "/zones/example.com/rrsets/direct.example.com/A", fmt.Sprintf(`{"ttl":300,"records":[%q]}`, address), "Content-Type", "application/json").wantStatus(201)
	if text := warned(); !strings.Contains(text, "a static record points to an address of region/us-east") || !strings.Contains(text, "direct.example.com A") {
		t.Errorf("it warns: %q", text)
	}

	r.call("PUT", "/zones/example.com/rrsets/hint.example.com/HTTPS", fmt.Sprintf(`{"ttl":300,"records":["1 . ipv4hint=192.0.2.250,%s"]}`, address), "Content-Type", "application/json").wantStatus(201)
	for i := range 30 {
		r.call("PUT", fmt.Sprintf("/zones/example.com/rrsets/n%d.example.com/A", i), fmt.Sprintf(`{"ttl":300,"records":["192.0.2.251",%q]}`, address), "Content-Type", "application/json").wantStatus(201)
	}

	text := warned()
	if !strings.Contains(text, "32 static records") || !strings.Contains(text, "hint.example.com HTTPS") || !strings.HasSuffix(text, "and 12 more") {
		t.Errorf("it warns: %q", text)
	}
}
