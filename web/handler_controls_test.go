package web_test

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/api"
)

func TestControlLifecycle(t *testing.T) {
	r := newLoadedRig(t)
	r.node.SetUnreachable("ns3", true)
	made := r.drain(drainUSEast).wantStatus(201)
	c := decode[api.ControlCreated](made)
	if made.header.Get("Location") != "/api/v1/controls/"+c.Id {
		t.Errorf("Location %q", made.header.Get("Location"))
	}
	if c.Actor != "testtoke" || c.Window.State != "incomplete" || len(c.Unpublished) != 1 || c.Unpublished[0] != "ns3" || !c.Window.PublishedAt.IsZero() {
		t.Errorf("the control is %+v", c)
	}
	if got := c.ExpiresAt.Sub(c.CreatedAt); got.Hours() != 2 {
		t.Errorf("it expires after %v", got)
	}

	r.node.SetUnreachable("ns3", false)
	v := decode[api.Control](r.call("GET", "/controls/"+c.Id, "").wantStatus(200))
	if v.Window.State != "drained" || v.Window.PublishedAt.IsZero() || len(v.Window.Nodes) != 3 {
		t.Errorf("the window is %+v", v.Window)
	}

	r.node.SetUnreachable("ns2", true) // its earlier report still counts
	if list := decode[api.ControlList](r.call("GET", "/controls", "").wantStatus(200)); len(list.Items) != 1 || list.Items[0].Window.State != "drained" {
		t.Errorf("the list is %+v", list)
	}

	r.call("DELETE", "/controls/"+c.Id, "").wantStatus(200)
	r.call("GET", "/controls/"+c.Id, "").wantProblem(404, "not-found")
	r.call("DELETE", "/controls/"+c.Id, "").wantProblem(404, "not-found")
	r.call("DELETE", "/controls", "").wantProblem(405, "method-not-allowed") // I-05: a missing ID never means all
	r.call("DELETE", "/controls/", "").wantProblem(404, "not-found")
}

func TestDrainOfLastEndpointsIsRefused(t *testing.T) {
	r := newLoadedRig(t)
	r.drain(drainUSEast).wantStatus(201)
	before := r.node.State().Revision
	p := r.drain(strings.Replace(drainUSEast, "us-east", "eu-central", 1)).wantProblem(409, "unsafe")
	if len(p.Problems) != 1 || !strings.Contains(p.Problems[0].Message, "www.example.com") || r.node.State().Revision != before {
		t.Errorf("the problem is %+v, the revision %d of %d", p, r.node.State().Revision, before)
	}

	r.drain(`{"target":"region/us-east","action":"drain","reason":" "}`).wantProblem(422, "invalid")
	r.drain(`{"target":"region/mars","action":"drain","reason":"x"}`).wantProblem(404, "not-found")
	r.drain(`{"target":"mars","action":"drain","reason":"x"}`).wantProblem(422, "invalid")
	r.drain(`{"target":"region/us-east","action":"explode","reason":"x"}`).wantProblem(422, "invalid")
}
