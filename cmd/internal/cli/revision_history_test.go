package cli

import (
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

func TestHistoryFoldsRoutineWork(t *testing.T) {
	node := loadedNode(t)
	addr := apiServer(t, node).URL
	run := func(line string) string {
		t.Helper()
		out, code := runLine(t, addr, line, "")
		if code != 0 {
			t.Fatalf("%s exited with %d: %s", line, code, out)
		}
		return out
	}

	var pool string
	for pool = range node.State().Pools.All {
		break
	}

	run("zone add example.com note 60 TXT before")
	first := node.State().Revision + 1
	for i := range 30 {
		e := policy.Endpoint{Name: fmt.Sprint("i-", i), Address: netip.AddrFrom4([4]byte{203, 0, 113, byte(i + 101)}), Owner: new("fleet")}
		if _, err := node.Apply(change.Change{Actor: "0a1b2c3d", Body: change.PutEndpoint{Pool: pool, Endpoint: e}}); err != nil {
			t.Fatal(err)
		}
	}
	run("zone add example.com _acme-challenge.note 60 TXT proof")
	run("zone add example.com later 60 TXT after")

	lines := strings.Split(strings.TrimSpace(run("history -n 3")), "\n")
	want := []string{"REVISION", "later.example.com", fmt.Sprintf("%d-%d", first, first+30), " note.example.com", fmt.Sprint("--before ", first-1)}
	if len(lines) != len(want) || !strings.Contains(lines[2], "30 registrations, 1 renewal") {
		t.Fatalf("got the lines %q, want three with the routine work in the second", lines)
	}
	for i, part := range want {
		if !strings.Contains(lines[i], part) {
			t.Errorf("%q is not in %q", part, lines[i])
		}
	}

	if got := strings.Count(run("history -n 33 -o json"), `"revision"`); got != 33 {
		t.Errorf("the JSON has %d revisions, want 33", got)
	}
}

func TestListsSayThatTheyAreCutShort(t *testing.T) {
	node := loadedNode(t)
	addr := apiServer(t, node).URL
	lines := map[string]string{
		"history": "Older revisions have expired", "drill report": "Older reports may be missing",
		"drill list": "Older runs may be missing", "draft list": "Older drafts may be missing",
	}
	check := func(want bool) {
		t.Helper()
		for line, note := range lines {
			if out, _ := runLine(t, addr, line, ""); strings.Contains(out, note) != want {
				t.Errorf("%s says %q: got %v, want %v", line, note, !want, want)
			}
		}
	}
	check(false)

	s := node.State().Clone()
	for range auditlog.MaxEntries {
		s.AppendAudit(auditlog.Entry{Kind: "backup.create", Clock: s.Clock})
	}
	for i := range policy.MaxReports {
		id := fmt.Sprint("d", i)
		s.Reports.Set(id, policy.EvacuationReport{ID: id, Kind: []string{"drill", "failover"}[i%2]})
		s.Drills.Set(id, policy.Drill{ID: id, Phase: policy.DrillAborted})
		s.Drafts.Set(id, policy.Draft{ID: id, Closed: "withdrawn"})
	}
	node.SetState(s)
	check(true)

	if out, _ := runLine(t, addr, "drill report --kind failover -n 1", ""); !strings.Contains(out, "d99 ") || strings.Count(out, "\n") != 3 {
		t.Errorf("want the newest failover's report, and a note on the others:\n%s", out)
	}
	if out, _ := runLine(t, addr, "diff 2", ""); !strings.Contains(out, "cannot compare") {
		t.Errorf("the diff of an expired revision says: %s", out)
	}
}

func TestOldTimesAreReadable(t *testing.T) {
	lasted := units.Duration(2040*time.Hour + 46*time.Second).String()
	if got := lastedText(api.Incident{Duration: lasted}); got != "85d, ongoing" {
		t.Errorf("got %q, want 85d, ongoing", got)
	}

	old := time.Now().UTC().AddDate(0, 0, -400)
	if got := cmdutil.FormatDay(old, "15:04Z"); !strings.Contains(got, fmt.Sprint(" ", old.Year(), " ")) {
		t.Errorf("%q lacks the year", got)
	}
}

func TestHistoryShowsAPersonsRemovalOfARegisteredServer(t *testing.T) {
	node := loadedNode(t)
	node.AddToken("0a1b2c3d", "secret", policy.RoleEditor)
	for i := range 3 {
		e := policy.Endpoint{Name: fmt.Sprint("i-", i), Address: netip.AddrFrom4([4]byte{203, 0, 113, byte(i + 101)})}
		if _, err := node.Apply(change.Change{Actor: "0a1b2c3e", Scopes: policy.Scopes{"pool/*", "fleet/web"}, Body: change.PutEndpoint{Pool: "web-eu", Endpoint: e}}); err != nil {
			t.Fatal(err)
		}
	}
	if _, err := node.Apply(change.Change{Actor: "0a1b2c3d", Reason: "bad disk", Body: change.DeleteEndpoint{Pool: "web-eu", Name: "i-1"}}); err != nil {
		t.Fatal(err)
	}

	if out, _ := runLine(t, apiServer(t, node).URL, "history -n 2", ""); !strings.Contains(out, "bad disk") || !strings.Contains(out, "3 registrations") {
		t.Errorf("want the removal with its reason, beside three registrations:\n%s", out)
	}
}

func TestTokenListFoldsExpiredJobs(t *testing.T) {
	node := loadedNode(t)
	s := node.State().Clone()
	for i := range 20 {
		id := fmt.Sprintf("%08x", i)
		s.Tokens.Set(id, policy.Token{ID: id, Name: "job", Role: policy.RoleEditor, CreatedAt: s.Clock - 2, ExpiresAt: s.Clock - 1})
	}
	node.SetState(s)

	if out, _ := runLine(t, apiServer(t, node).URL, "token list", ""); strings.Contains(out, "job") || !strings.Contains(out, "20 tokens that lived under a day") {
		t.Errorf("want one line for the expired tokens:\n%s", out)
	}
}
