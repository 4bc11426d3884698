package cli

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/web/webtest"
)

// startWithPager returns the address of a node that has webtest.Document, and a receiver from notify add.
func startWithPager(t *testing.T) (*webtest.Node, string) {
	node := loadedNode(t)
	addr := apiServer(t, node).URL
	mustRunLine(t, addr, "notify add webhook pager --url https://pager.example.net/ --no-test", "")
	return node, addr
}

func mustRunLine(t *testing.T, addr, line, input string) string {
	t.Helper()
	out, code := runLine(t, addr, line, input)
	if code != 0 {
		t.Fatalf("%s exits with %d:\n%s", line, code, out)
	}
	return out
}

func TestPruneKeepsThePagerUntilAFileListsIt(t *testing.T) {
	t.Parallel()
	node, addr := startWithPager(t)
	file := mustJSON(t, node.State().Config())
	mustRunLine(t, addr, "apply -f -", "regions: [{name: spare}]")
	mustRunLine(t, addr, "delete region/spare --yes", "")

	without := node.State().Config()
	without.Notifications = nil
	out := mustRunLine(t, addr, "apply --prune -f -", mustJSON(t, without))
	if !node.State().Receivers.Has("pager") || !strings.Contains(out, "warning: notification/pager stays") {
		t.Fatalf("the receiver is gone, or stays silently:\n%s", out)
	}

	mustRunLine(t, addr, "apply -f -", file)
	mustRunLine(t, addr, "apply --prune --yes -f -", webtest.Document)
	if node.State().Receivers.Has("pager") {
		t.Error("the receiver stays after a file has listed it")
	}
}

func TestLostProtectionComesFirst(t *testing.T) {
	t.Parallel()
	const pages, rule = "warning: this leaves no receiver of pages", "warning: this removes the safety rule two"
	const receiver = "notifications: [{name: pager, webhook: {url: 'https://pager.example.net/'}, route: "

	node, addr := startWithPager(t)
	withoutRule := node.State().Revision
	mustRunLine(t, addr, "apply -f -", "safetyRules: [{name: two, atLeast: {regions: 2}}]\nregions: [{name: theirs, owner: them}]\n"+receiver+"{}}]")
	mustRunLine(t, addr, "notify add webhook changes --url https://chat.example.net/ --event config --no-test", "")

	for _, c := range []struct{ line, input, want string }{
		{"plan --prune -f -", webtest.Document, pages},
		{"apply --prune -f -", webtest.Document, pages},
		{"plan -f -", receiver + "{severities: [warning]}}]", pages},
		{"plan -f -", receiver + "{regions: [us-east]}}]", pages + " except for some regions"},
		{"delete notification/pager", "", pages},
		{"delete notification/pager region/theirs --dry-run", "", pages},
		{"delete region/theirs safety-rule/two", "", rule},
		{"undo " + mustJSON(t, withoutRule+1), "", rule},
		{"rollback --dry-run " + mustJSON(t, withoutRule-1), "", pages},
		{"delete notification/changes --dry-run", "", "No DNS answers change"},
	} {
		if out, _ := runLine(t, addr, c.line, c.input); !strings.HasPrefix(strings.TrimPrefix(out, "Error: "), c.want) {
			t.Errorf("%s does not begin with %q:\n%s", c.line, c.want, out)
		}
	}

	var draft struct{ ID string }
	_ = json.Unmarshal([]byte(mustRunLine(t, addr, "draft create --prune -f - --title prune -o json", webtest.Document)), &draft)
	for _, line := range []string{"draft show ", "draft publish "} {
		_, first, _ := strings.Cut(mustRunLine(t, addr, line+draft.ID, ""), "warning: ")
		if !strings.HasPrefix("warning: "+first, pages) || !strings.Contains(first, rule) {
			t.Errorf("%s: the warnings are:\n%s", line, first)
		}
	}
}

func TestAWebhookDoesNotReplaceThePager(t *testing.T) {
	t.Parallel()
	_, addr := startWithPager(t)
	mustRunLine(t, addr, "notify add pagerduty oncall --no-test", strings.Repeat("a", 32))

	const want = "warning: this leaves no receiver of pages, so nobody is told of an outage unless pager passes its events on"
	if out := mustRunLine(t, addr, "delete notification/oncall --dry-run", ""); !strings.HasPrefix(out, want) {
		t.Errorf("got %q, want %q first", out, want)
	}
}
