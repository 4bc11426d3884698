package change

import (
	"strconv"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

func TestBatchIsOneChange(t *testing.T) {
	cl := withRecords(t)
	before := cl.s.Revision
	a := rdata(t, dnszone.TypeA, "192.0.2.9")
	o := cl.accept(Batch{[]Part{
		{nil, "", PutZone{zone(t, "example.net", "www.example.net A")}},
		{new(cl.zone().Rev), "", EditZone{Zone: name("example.com"), Updates: []Update{{Add, name("x.example.com"), dnszone.TypeA, 5, a}}}},
		{new(cl.zone().Rev), "", EditZone{Zone: name("example.com"), Prerequisites: []Prerequisite{{RRsetExists, name("x.example.com"), dnszone.TypeA, nil}}, Updates: []Update{{Add, name("y.example.com"), dnszone.TypeA, 5, a}}}},
		{new(cl.s.ConfigRevision), "", PutConfig{Config: policy.Config{Regions: []policy.Region{{Name: "sa"}}}, Merge: true}},
		{nil, "", PutControl{Target: "region/us", Action: policy.Drain}},
		{nil, "of its own", PutControl{Target: "region/eu", Action: policy.Drain}},
	}})

	mustEqual(t, "the revision", cl.s.Revision, before+1)
	mustEqual(t, "the outcome's", o.Revision, before+1)
	mustEqual(t, "the zone's", cl.zone().Rev, before+1)
	mustEqual(t, "the configuration's", cl.s.ConfigRevision, before+1)
	region, _ := cl.s.Regions.Get("sa")
	mustEqual(t, "the region's", region.Rev, before+1)
	mustList(t, "what was made", keys(cl.s.Controls), "c"+itoa(o.Index), "c"+itoa(o.Index)+"-2")
	mustEqual(t, "the ids", o.Made, "c"+itoa(o.Index)+" c"+itoa(o.Index)+"-2")

	for id, want := range map[string]string{"c" + itoa(o.Index): "because", "c" + itoa(o.Index) + "-2": "of its own"} {
		c, _ := cl.s.Controls.Get(id)
		mustEqual(t, "the reason of "+id, c.Reason, want)
	}

	// IfMatch is checked for each part and for the batch as a whole.
	cl.reject(apierr.Stale, "change 1 of 1 (zone.delete) was refused, so nothing was changed: zone example.net is now at revision", Batch{[]Part{{new(before), "", DeleteZone{name("example.net")}}}})
	cl.rejectChange(apierr.Stale, "the state is now at revision", Change{IfMatch: new(before), Reason: "r", Body: Batch{[]Part{{nil, "", DeleteZone{name("example.net")}}}}})
}

func itoa(n uint64) string { return strconv.FormatUint(n, 10) }

func TestBatchIsRejectedAtomically(t *testing.T) {
	good := Part{nil, "", PutZone{zone(t, "example.net")}}
	edit := func(u ...Update) Part { return Part{nil, "", EditZone{Zone: name("example.com"), Updates: u}} }
	for _, c := range []struct {
		kind    apierr.Kind
		pointer string
		part    Part
	}{
		{apierr.Conflict, "/changes/1/updates/1", edit(Update{DeleteName, name("x.example.com"), 0, 0, nil}, Update{DeleteRRset, name("example.com"), dnszone.TypeNS, 0, nil})},
		{apierr.Conflict, "/changes/1/prerequisites/0", Part{nil, "", EditZone{Zone: name("example.net"), Prerequisites: []Prerequisite{{NameNotInUse, name("example.net"), 0, nil}}}}},
		{apierr.NotFound, "/changes/1", Part{nil, "", DeleteZone{name("example.org")}}},
		{apierr.Stale, "/changes/1", Part{new(uint64(99)), "", DeleteZone{name("example.net")}}},
		{apierr.Invalid, "/changes/1/regions/0/name", Part{nil, "", PutConfig{Config: policy.Config{Regions: []policy.Region{{}}}, Merge: true}}},
		{apierr.NotFound, "/changes/1", Part{nil, "", PutControl{Target: "region/mars", Action: policy.Drain}}},
	} {
		cl := withRecords(t)
		o := cl.reject(c.kind, "change 2 of 2 (", Batch{[]Part{good, c.part}})
		if p := o.Refused.Problems; len(p) == 0 || p[0].Pointer != c.pointer {
			t.Errorf("%+v, want it at %s", p, c.pointer)
		}
	}

	cl := withRecords(t)
	cl.reject(apierr.Invalid, "there are no changes", Batch{})
	many := Batch{Parts: make([]Part, MaxParts+1)}
	for i := range many.Parts {
		many.Parts[i] = edit()
	}

	cl.reject(apierr.Invalid, "10001 changes; the limit is 10000 per request", many)
	for _, b := range []Body{Batch{}, CommitStaged{}, PutSecret{}, ExpireControls{}, RaiseFeature{}} {
		_, o, err := Apply(cl.s, cl.index+1, Change{Body: Batch{[]Part{{nil, "", b}}}})
		if err != nil || o.Refused == nil || o.Refused.Kind != apierr.Invalid {
			t.Errorf("%s in a batch: %v, %v", KindOf(b), o.Refused, err)
		}
		if data, err := Encode(Change{Body: Batch{[]Part{{nil, "", b}}}}); err == nil {
			if _, err := Decode(data); apierr.KindOf(err) != apierr.Unsupported {
				t.Errorf("%s in a batch is read: %v", KindOf(b), err)
			}
		}
	}
}
