package web_test

import (
	"slices"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/web"
	"github.com/meridian-gtm/meridian/web/api"
)

// trackingNode is a node whose TTL windows are set by the test.
type trackingNode struct {
	web.Node
	windowOpen bool     // for all names
	open       []string // the names whose windows are open in any case
	closedAt   time.Time
	logs       assess.Logs
}

func (n *trackingNode) WindowClosed(names []string) (time.Time, bool) {
	isOpen := func(name string) bool { return slices.Contains(n.open, name) }
	return n.closedAt, !n.windowOpen && !slices.ContainsFunc(names, isOpen)
}

// newFailoverRig returns a rig whose service fails over from web-us-east to web-eu.
func newFailoverRig(t *testing.T) (*rig, *trackingNode) {
	r := newStatusRig(t)
	r.merge("services: [{name: www.example.com, steer: {failover: [{pool: web-us-east}, {pool: web-eu}]}}]")

	node := &trackingNode{Node: r.node}
	r.serveNode(node)
	return r, node
}

func TestServerIsToldToClose(t *testing.T) {
	const (
		first, standby = "endpoint/web-us-east/a", "endpoint/web-eu/a"

		twin = `
pools: [{name: twin, endpoints: [{name: a, address: 192.0.2.11}]}]
services: [{name: api.example.com, steer: {pool: twin}}]`
		needsBoth = `
pools: [{name: web-us-east, region: us-east, monitor: web, minAvailable: 2, endpoints: [{name: a, address: 192.0.2.11}, {name: b, address: 192.0.2.12}]}]`
		noData = `
services: [{name: www.example.com, steer: {pool: web-us-east}, lastResort: nodata}]`
		unprobed = `
pools: [{name: new, monitor: web, endpoints: [{name: a, address: 192.0.2.99}]}]
services: [{name: www.example.com, steer: {failover: [{pool: web-us-east}, {pool: new}]}}]`
	)

	region := []string{"web-us-east/a", "web-us-east/b"}
	for name, c := range map[string]struct {
		config, control, ask string
		down                 []string
		windowOpen, want     bool
	}{
		"in use":                    {ask: first},
		"a healthy standby":         {ask: standby},
		"a standby beside a fault":  {ask: standby, down: region[:1]},
		"a standby with a share":    {ask: standby, control: `"target":"pool/web-eu","action":"share","share":50`},
		"a failed region":           {ask: first, down: region, want: true},
		"one server of two":         {ask: "192.0.2.11", down: region[:1], want: true},
		"within the window":         {ask: first, down: region, windowOpen: true},
		"everything is down":        {ask: first, down: append(region, "web-eu/a")},
		"clients get no address":    {ask: first, down: region, config: noData},
		"the standby is not probed": {ask: first, down: region, config: unprobed},
		"below minAvailable":        {ask: first, down: region[1:], config: needsBoth, want: true},
		"a shared address":          {ask: "192.0.2.11", down: region, config: twin},
		"the same by ID":            {ask: first, down: region, config: twin, want: true},
		"drained":                   {ask: first, control: `"target":"region/us-east","action":"drain"`, want: true},
		"drained but needed":        {ask: first, control: `"target":"region/us-east","action":"drain"`, down: []string{"web-eu/a"}},
		"forced down":               {ask: first, control: `"target":"region/us-east","action":"force-down"`, want: true},
		"a share of 0":              {ask: first, control: `"target":"region/us-east","action":"share","share":0`, want: true},
	} {
		t.Run(name, func(t *testing.T) {
			r, node := newFailoverRig(t)
			node.windowOpen = c.windowOpen
			if c.config != "" {
				r.merge(c.config)
			}
			if c.control != "" {
				r.drain(`{"reason":"r",` + c.control + `}`).wantStatus(201)
			}
			for _, endpoint := range c.down {
				r.node.SetVerdict(endpoint+"@web", policy.Down)
			}

			got := decode[api.DrainStatus](r.call("GET", "/drained?endpoint="+c.ask, "").wantStatus(200))
			if *got.Close != c.want {
				t.Errorf("close is %v, want %v", *got.Close, c.want)
			}
			if c.control == "" && (got.Drained || got.State != "serving") {
				t.Errorf("without a drain, got %+v", got)
			}
		})
	}
}

func TestDrainedFollowsTheServersOwnWindow(t *testing.T) {
	const id, address = "endpoint/web-us-east/a", "192.0.2.11"

	r, node := newFailoverRig(t)
	r.drain(drainUSEast).wantStatus(201)

	for _, c := range []struct {
		ask, open, state string
		closes           bool
	}{
		{id, id, "draining", false},
		{address, id, "draining", false},
		{id, "endpoint/web-us-east/b", "drained", true},
		{address, "192.0.2.12", "drained", true},
		{address, address, "drained", false}, // another endpoint had it a moment ago
	} {
		node.open = []string{c.open}
		got := decode[api.DrainStatus](r.call("GET", "/drained?endpoint="+c.ask, "").wantStatus(200))
		if got.State != c.state || got.Drained != (c.state == "drained") || *got.Close != c.closes {
			t.Errorf("%+v: got the state %q, drained %v and close %v", c, got.State, got.Drained, *got.Close)
		}
	}
}
