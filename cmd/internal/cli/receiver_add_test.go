package cli

import (
	"strings"
	"testing"
)

// expectLine runs a command, and checks its exit code and a part of its output.
func expectLine(t *testing.T, addr, line, input string, code int, want string) string {
	t.Helper()
	out, got := runLine(t, addr, line, input)
	if got != code || !strings.Contains(out, want) || strings.Contains(out, "hunter2") {
		t.Errorf("meridian %s: want exit code %d, %q and no secret; got %d:\n%s", line, code, want, got, out)
	}
	return out
}

// The test node sends nothing, and reports every test as failed.
func TestNotifyAddStoresWhatItsDryRunPrints(t *testing.T) {
	t.Parallel()
	const secret = "https://chat.example.com/hunter2"
	node := loadedNode(t)
	addr := apiServer(t, node).URL
	flags := map[string]string{
		"pagerduty":    "--url https://events.example.com",
		"email":        "--server smtp.example.com:465 --username dns --from dns@example.com --to a@example.com,b@example.com",
		"webhook":      "--url https://hook.example.com --secret-file -",
		"alertmanager": "--url https://am.example.com --secret-file -",
	}

	suffixes := map[string]string{
		"pagerduty": "key", "slack": "url", "teams": "url", "discord": "url",
		"email": "password", "webhook": "key", "alertmanager": "authorization",
	}

	add, _, err := rootCommand().Find([]string{"notify", "add"})
	if err != nil || len(add.ValidArgs) != len(suffixes) {
		t.Fatalf("notify add has the kinds %q (%v), want those of %v", add.ValidArgs, err, suffixes)
	}

	for _, kind := range add.ValidArgs {
		line := "notify add " + kind + " " + flags[kind]
		printed := expectLine(t, addr, line+" --dry-run", "", 0, kind+":")
		if out := expectLine(t, addr, line, "\ufeff "+secret+" \r\n", 2, "The test failed: connection refused"); strings.Contains(out, "password is wrong") {
			t.Errorf("a refused connection is blamed on the password: %s", out)
		}
		expectLine(t, addr, "plan -f -", printed, 0, "No changes")
		expectLine(t, addr, line, secret+"/other", 1, "already a receiver")

		stored, _ := node.State().Secrets.Get(kind + "-" + suffixes[kind])
		if value, err := node.Open(stored.Name, stored.Sealed); string(value) != secret {
			t.Errorf("%s has the secret %q (%v), want %q", kind, value, err, secret)
		}
	}

	expectLine(t, addr, "secret bind email-password --to other.example.com", "", 1, "smtp.example.com:465")
	expectLine(t, addr, "notify add slack second --stored-secret slack-url --no-test", "", 0, "Added")
	expectLine(t, addr, "notify add slack third --stored-secret slack-url --no-test --severity warning", "", 0, "gets no critical events")
	expectLine(t, addr, "notify add slack security --stored-secret slack-url --no-test --event access", "", 0, "for info notifications")
}

func TestRefusedNotifyAddLeavesNothing(t *testing.T) {
	t.Parallel()
	const email = "email --server smtp.example.com --from dns@example.com "
	node := loadedNode(t)
	addr := apiServer(t, node).URL
	expectLine(t, addr, "secret set taken-url", "x", 0, "Saved")
	editor, _, _ := strings.Cut(expectLine(t, addr, "token create reviewer --role editor", "", 0, "Created"), "\n")

	var out strings.Builder
	execute(t.Context(), []string{"notify", "add", "slack", "--addr", addr, "--token", editor}, strings.NewReader(""), &out, &out)
	if !strings.Contains(out.String(), "only an admin") {
		t.Errorf("an editor should be refused before the secret is read, got %s", &out)
	}

	expectLine(t, addr, "apply -f -", "reviewRules: [{name: pages, kinds: [notification], approvals: 1}]", 0, "Applied")

	for _, c := range []struct{ args, input, want string }{
		{"sms", "", "the kinds are"},
		{"slack", "", "it is empty"},
		{"slack https://example.com/hunter2", "", "looks like the Slack webhook URL"},
		{"pagerduty " + strings.Repeat("0a", 16), "", "looks like the PagerDuty integration key"},
		{"slack", "hunter2", "expected a URL"},
		{"slack", "https://example.com/\nhunter2", "one line"},
		{"slack --url https://example.com/hunter2", "", "is a secret"},
		{"slack --to a@example.com", "", "does not apply"},
		{"slack --severity high", "", "unknown severity"},
		{"slack --event access,pool", "", "use --severity critical,warning,info"},
		{"pagerduty --event access", "", "never gets them"},
		{"slack taken", "https://example.com/hunter2", "already a secret"},
		{"slack", "https://example.com/hunter2", "with --dry-run"},
		{email, "", "needs --to"},
		{email + "--to ops", "", "not an email address"},
		{email + "--to a@example.com --username dns --tls none", "hunter2", "needs TLS"},
		{email + "--to a@example.com --server-ca -", "hunter2", "no certificate"},
	} {
		expectLine(t, addr, "notify add "+c.args, c.input, 1, c.want)
		if s := node.State(); s.Receivers.Len() != 0 || s.Secrets.Len() != 1 {
			t.Fatalf("notify add %s left %d receivers and %d secrets, want 0 and 1", c.args, s.Receivers.Len(), s.Secrets.Len())
		}
	}
}
