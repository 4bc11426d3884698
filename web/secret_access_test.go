package web_test

import (
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/web/api"
)

// putShadowingCatalog adds a catalog that lists a member below example.com.
func putShadowingCatalog(r *rig) {
	r.send("PUT", "/secondary-zones/catalog.example", consumedCatalog).wantStatus(201)
	list := change.Fetch{
		Zone: policy.MustName("catalog.example"), Asked: r.node.State().Index, Done: true, Version: &policy.FetchedVersion{},
		Listed: []change.CatalogMember{{Zone: policy.MustName("shop.example.com"), ID: "m1"}},
	}
	if _, err := r.node.Do(change.Change{Body: change.RecordFetches{Fetches: []change.Fetch{list}}}); err != nil {
		r.t.Fatal(err)
	}
}

func TestCatalogStatusShowsHeldMembers(t *testing.T) {
	r := newLoadedRig(t)
	putShadowingCatalog(r)
	status := decode[api.SecondaryStatus](r.send("GET", "/secondary-zones/catalog.example/status", "").wantStatus(200))
	if status.State != "held" || !slices.Equal(status.Awaiting, []string{"shop.example.com"}) || status.Members != 0 {
		t.Errorf("the status is %+v", status)
	}
}

func TestBackupIsAudited(t *testing.T) {
	r := newLoadedRig(t)
	r.call("POST", "/backup", "", "X-Passphrase", "a long enough phrase", "X-Reason", "move").wantStatus(200)
	e := decode[api.AuditPage](r.send("GET", "/audit", "").wantStatus(200)).Items[0]
	if e.Kind != "backup.create" || e.Actor == "" || e.Reason != "move (credentials under a passphrase)" {
		t.Errorf("the newest entry is %+v", e)
	}
}

func TestOIDCAuditShowsTheMapping(t *testing.T) {
	r := newLoadedRig(t)
	r.send("PUT", "/secrets/oidc", `{"value":"s3cret"}`).wantStatus(201)
	r.send("PUT", "/access/oidc", oidcSettings("https://id.example.com")).wantStatus(200)
	r.send("PUT", "/access/oidc", oidcSettings("https://other.example.com")).wantStatus(200)
	r.send("DELETE", "/access/oidc", "").wantStatus(200)
	entries := decode[api.AuditPage](r.send("GET", "/audit?object=access/oidc", "").wantStatus(200)).Items
	if len(entries) != 3 {
		t.Fatalf("got %d entries, want 3", len(entries))
	}
	deleted, changed, added := entries[0].Edits[0], entries[1].Edits[0], entries[2].Edits[0]
	if !strings.Contains(deleted.Old, "other.example.com") || !strings.Contains(changed.Old, "id.example.com") || !strings.Contains(added.New, `"role":"admin"`) {
		t.Errorf("the edits are %+v, %+v and %+v", deleted, changed, added)
	}
}
