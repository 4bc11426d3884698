package terraform

import (
	"net/http"
	"path/filepath"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// TestStateOfEarlierRelease plans with a recorded state of main.tf, as the provider at commit 28b444f2 writes it.
// changes.json restores what that apply left in the cluster. Never record these files again.
func TestStateOfEarlierRelease(t *testing.T) {
	t.Parallel()
	const recorded = "cmd/test/terraform/testdata/28b444f2/"
	c := startCluster(t, 1, nil)
	call(c, http.MethodPost, "/changes", harness.ReadRepoFile(t, recorded+"changes.json"))

	s := newStack(t, c)
	s.write(harness.ReadRepoFile(t, recorded+"main.tf"))
	harness.WriteFile(t, filepath.Join(s.dir, "terraform.tfstate"), harness.ReadRepoFile(t, recorded+"state.json"))

	t.Log("The only change corrects the key that was stored with its quotes.")
	contains(t, s.apply(), `meridian_record_set.txt["dkim"] will be updated in-place`, "0 added, 1 changed, 0 destroyed")
	contains(t, call(c, http.MethodGet, "/zones/example.com/rrsets/dkim.example.com/TXT", ""), `k\" \"rest`)
	s.planIsEmpty()
}
