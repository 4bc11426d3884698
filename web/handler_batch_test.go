package web

import (
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
)

// Each configuration change in a batch validates the whole configuration when it is applied, so a thousand of them
// would block all other writes for minutes.
func TestBatchValidationCostIsLimited(t *testing.T) {
	read := func(n, objects int, item changeItem) apierr.Problems {
		r := &changesReader{objects: objects, tally: new(zonefile.Tally)}
		_, p := r.read(changesRequest{Changes: slices.Repeat([]changeItem{item}, n)})
		return p
	}

	gone := changeItem{DeleteObject: &api.ObjectRef{Object: "pool/spare"}}
	if p := read(51, 20_000, gone); len(p) != 1 || p[0].Pointer != "/changes" || !strings.Contains(p[0].Message, "50 at a time") {
		t.Errorf("51 of 20,000: %v", p)
	}

	for _, fits := range []struct{ n, objects int }{{50, 20_000}, {1, 5_000_000}, {10_000, 100}, {3, 0}} {
		if p := read(fits.n, fits.objects, gone); len(p) > 0 {
			t.Errorf("%d of %d: %v", fits.n, fits.objects, p)
		}
	}

	if p := read(10_000, 20_000, changeItem{DeleteControl: &api.ControlRef{Id: "c1"}}); len(p) > 0 {
		t.Errorf("10,000 controls, which are judged together: %v", p)
	}
}

// A configuration can be large, so it is copied only to locate an error that points into it.
func TestConfigIsCopiedOnlyToLocateProblems(t *testing.T) {
	var none *policy.State // copying it would panic
	stale := apierr.Errorf(apierr.Stale, "it is at revision 7 now")
	if err := locateProblems(stale, nil, &policy.Config{}, none, true); err != error(stale) {
		t.Errorf("a refusal without a place became %v", err)
	}

	in := changesRequest{Changes: []changeItem{{Config: &configPut{Merge: true}}, {DeleteZone: &api.ZoneRef{Zone: "example.com"}}}}
	err := in.relocateProblems(&apierr.Error{Kind: apierr.Conflict, Problems: apierr.Problems{{Pointer: "/changes/0"}, {Pointer: "/changes/1/zone"}}}, none)
	if p := err.(*apierr.Error).Problems; p[0].Pointer != "/changes/0/config" || p[1].Pointer != "/changes/1/deleteZone/zone" {
		t.Errorf("the mistakes are at %+v", p)
	}
}
