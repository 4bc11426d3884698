package main

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"github.com/hashicorp/terraform-plugin-framework/diag"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
)

// privateMap is a privateState in memory.
type privateMap map[string][]byte

func (m privateMap) GetKey(_ context.Context, key string) ([]byte, diag.Diagnostics) {
	return m[key], nil
}

func (m privateMap) SetKey(_ context.Context, key string, value []byte) diag.Diagnostics {
	m[key] = value
	return nil
}

// plannedWrite is one resource's change in a plan. An ID is empty if there is no such object.
type plannedWrite struct{ resource, before, after string }

// attributesWithID returns the attributes that identify a zone or a record set, or nil if id is empty.
func attributesWithID(id string) attributes {
	if id == "" {
		return nil
	}

	a := attributes{}
	a.setText("name", id)
	if parts := strings.Split(id, "/"); len(parts) == 3 {
		a.setText("zone", parts[0])
		a.setText("name", parts[1])
		a.setText("type", parts[2])
	}
	return a
}

// refusalOf checks the names of a plan's writes in order, and returns the first error's text, or "".
func refusalOf(ctx context.Context, writes []plannedWrite) string {
	s := newSession()
	for _, p := range writes {
		r := &managedResource{Resource: tfconfig.Find(p.resource), session: s}
		w := &write{id: p.before, prior: attributesWithID(p.before), planned: attributesWithID(p.after)}
		if w.creates() {
			w.id = p.after
			s.pending.Store(objectKey{p.resource, p.after}, true)
		} else {
			s.refreshed.Store(objectKey{p.resource, p.before}, true)
		}
		if p.after != w.id {
			w.newID = p.after
		}

		var diags diag.Diagnostics
		if !r.checkNames(ctx, w, false, privateMap{}, &diags) {
			return fmt.Sprint(diags)
		}
	}

	return ""
}

func TestZoneHandovers(t *testing.T) {
	const (
		parent   = "example.com"
		child    = "eu.example.com"
		inParent = parent + "/www.eu.example.com/A"
		inChild  = child + "/www.eu.example.com/A"
	)

	for _, c := range []struct {
		name   string
		writes []plannedWrite
		want   string // empty if the plan is safe
	}{
		{"zone to secondary", []plannedWrite{{"zone", parent, ""}, {"secondary_zone", "", parent}}, "from = meridian_zone.OLD"},
		{"zone to secondary, planned first", []plannedWrite{{"secondary_zone", "", parent}, {"zone", parent, ""}}, "until the first transfer"},
		{"secondary to imported zone", []plannedWrite{{"secondary_zone", parent, ""}, {"zone", parent, parent}}, ""},
		{"secondary replaced", []plannedWrite{{"secondary_zone", parent, parent}, {"secondary_zone", "", parent}}, ""},
		{"secondary relabeled", []plannedWrite{{"secondary_zone", parent, ""}, {"secondary_zone", "", parent}}, "moved {"},
		{"record into a new child", []plannedWrite{{"zone", "", child}, {"record_set", inParent, inChild}}, `id = "` + inChild},
		{"record into the child that hides it", []plannedWrite{{"zone", child, child}, {"record_set", inParent, inChild}}, ""},
		{"record imported in the child", []plannedWrite{{"record_set", inParent, ""}, {"record_set", inChild, inChild}}, ""},
		{"record out to the parent", []plannedWrite{{"record_set", inChild, inParent}}, "Add a copy of each record set to example.com"},
		{"record copied to the parent", []plannedWrite{{"record_set", inChild, inChild}, {"record_set", "", inParent}}, ""},
		{"record renamed into the parent", []plannedWrite{{"record_set", inChild, parent + "/www.example.com/A"}}, ""},
		{"type changed in a zone", []plannedWrite{{"record_set", inChild, child + "/www.eu.example.com/CNAME"}}, ""},
	} {
		got := refusalOf(t.Context(), c.writes)
		if !strings.Contains(got, c.want) || (got == "") != (c.want == "") {
			t.Errorf("%s: the refusal is %q, want %q", c.name, got, c.want)
		}
	}
}
