package released

import (
	"bytes"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/health/history"
)

// A source is where a node has its data from.
type source int

const (
	fromDirectory source = iota
	fromBackup
)

// compare checks that a node says and answers what a release did. when names the moment in errors.
func (n *node) compare(when string, want *observation, c credentials, from source) {
	n.t.Helper()
	got := n.observe(want, c)

	for _, v := range views {
		for _, path := range v.paths() {
			if want.API[path] != nil && (from == fromDirectory || v.backup) {
				v.compare(n.t, when+", GET "+path, got.API[path], want.API[path], from)
			}
		}
	}

	for _, q := range slices.Sorted(maps.Keys(want.Answers)) {
		compareLines(n.t, when+", the answer to "+q, got.Answers[q], want.Answers[q])
	}

	for name, login := range want.Logins {
		if got.Logins[name] != login {
			n.t.Errorf("%s, the %s gives %s, want %s", when, name, got.Logins[name], login)
		}
	}

	compareAudit(n.t, when, got.Audit, want.Audit)
}

// managedSerial matches the serial of a zone that is updated and transferred, and what precedes it.
var managedSerial = regexp.MustCompile(`(admin\.\w+\.example\.org\.) \d+`)

// compare checks that two responses show the same stored data.
func (v view) compare(t *testing.T, what string, got, want []byte, from source) {
	t.Helper()
	fields := strings.Fields(v.fields)

	if from == fromBackup { // a restore gives controls new IDs, and raises serials beyond those of the lost cluster
		got, want = managedSerial.ReplaceAll(got, []byte("$1")), managedSerial.ReplaceAll(want, []byte("$1"))
		fields = slices.DeleteFunc(fields, func(key string) bool { return key == "id" && v.path == "/controls" })
	}

	if from == fromBackup && v.path == "/config" && !bytes.Contains(want, []byte(`"maxRemoved"`)) {
		got = withoutKeepNames(t, got)
	}

	gotLines, wantLines := storedLines(t, got, fields), storedLines(t, want, fields)
	if v.path == "/incidents" { // an open one can merge with others
		wantLines = slices.DeleteFunc(wantLines, func(line string) bool { return !strings.Contains(line, "/ended=") })
	}
	if v.path == "/incidents" || v.path == "/reports" { // the node goes on to describe the recorded failures
		gotLines = slices.DeleteFunc(gotLines, func(line string) bool { return !slices.Contains(wantLines, line) })
	}
	compareLines(t, what, gotLines, wantLines)
}

// withoutKeepNames returns a configuration without the rule against mass deletions, which a new cluster must keep if a
// backup has none.
func withoutKeepNames(t *testing.T, document []byte) []byte {
	t.Helper()
	config := decode[map[string]any](t, document)
	rules, _ := config["safetyRules"].([]any)
	i := slices.IndexFunc(rules, func(rule any) bool { return rule.(map[string]any)["name"] == "keep-names" })
	if i < 0 {
		t.Fatal("the restore has deleted the rule keep-names")
	}

	config["safetyRules"] = slices.Delete(rules, i, i+1)
	document, err := json.Marshal(config)
	must(t, err)
	return document
}

// compareLines reports the lines that only one of two lists has.
func compareLines(t *testing.T, what string, got, want []string) {
	t.Helper()
	if slices.Equal(got, want) {
		return
	}

	only := func(these, others []string) string {
		return strings.Join(slices.DeleteFunc(slices.Clone(these), func(line string) bool { return slices.Contains(others, line) }), "\n      ")
	}
	t.Errorf("%s differs from the release's\n got: %s\nwant: %s", what, only(got, want), only(want, got))
}

// storedLines returns a line for each value of a JSON document whose keys are all among fields, or for every value if
// there are no fields. It leaves out the items that have expired by now, and sorts the others.
func storedLines(t *testing.T, document []byte, fields []string) []string {
	t.Helper()
	root := decode[map[string]any](t, document)
	items, isList := root["items"].([]any)
	if !isList {
		return flatten("", root, fields)
	}

	var lines []string
	for _, item := range items {
		if !hasExpired(item.(map[string]any)) {
			lines = append(lines, strings.Join(flatten("", item, fields), " "))
		}
	}

	slices.Sort(lines)
	return lines
}

// flatten returns the values below v as lines of the form "path=value".
func flatten(path string, v any, fields []string) (lines []string) {
	switch v := v.(type) {
	case map[string]any:
		for _, key := range slices.Sorted(maps.Keys(v)) {
			if len(fields) == 0 || slices.Contains(fields, key) {
				lines = append(lines, flatten(path+"/"+key, v[key], fields)...)
			}
		}
		if len(v) == 0 {
			lines = []string{path + "={}"}
		}
	case []any:
		for i, element := range v {
			lines = append(lines, flatten(fmt.Sprintf("%s/%d", path, i), element, fields)...)
		}
	default:
		lines = []string{fmt.Sprintf("%s=%#v", path, v)}
	}
	return lines
}

// hasExpired reports whether a node may have dropped an item by now, or will within a day: a token or a control at its
// expiry, or an incident at the end of the history's retention. A drill's expiry only limits its run.
func hasExpired(item map[string]any) bool {
	isOlder := func(key string, age time.Duration) bool {
		text, _ := item[key].(string)
		at, err := time.Parse(time.RFC3339, text)
		return err == nil && time.Since(at) > age-24*time.Hour
	}
	return (item["plan"] == nil && isOlder("expiresAt", 0)) || isOlder("began", history.Retention)
}

// An auditLine is a line of an audit export.
type auditLine struct {
	Hash, Prev string
	Entry      json.RawMessage
	Note       string
}

// compareAudit checks that an audit log begins with the recorded entries, byte for byte, and that its chain is whole.
func compareAudit(t *testing.T, when string, got, want []string) {
	t.Helper()
	if len(got) < len(want) {
		t.Errorf("%s, the audit log has %d entries, want at least %d", when, len(got), len(want))
	}

	previous := ""
	for i, text := range got {
		line := decode[auditLine](t, []byte(text))
		if i < len(want) {
			if was := decode[auditLine](t, []byte(want[i])); line.Hash != was.Hash || string(line.Entry) != string(was.Entry) {
				t.Errorf("%s, audit entry %d differs from the release's\n got: %s\nwant: %s", when, i+1, text, want[i])
				return
			}
		}

		if sum := sha256.Sum256([]byte(previous + "\n" + string(line.Entry))); line.Prev != previous || line.Hash != fmt.Sprintf("%x", sum) {
			t.Errorf("%s, the audit log's hash chain breaks at entry %d: %s", when, i+1, text)
			return
		}
		previous = line.Hash
	}
}
