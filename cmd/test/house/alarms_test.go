package house

import (
	"path/filepath"
	"regexp"
	"strings"
	"testing"
)

// rawAlarm matches what code needs to give an alarm a code or a severity by itself.
var rawAlarm = regexp.MustCompile(`\.Raise(Critical|Warning|Note)\b|\bpolicy\.Alarm\{\s*[^\s}]|\bnew\(policy\.Alarm\)|` +
	`\bvar \w+ policy\.Alarm\b|\balarm\.(Kind\{|Of\([^)]*\)\.(New|Raise|Mild)\b)`)

// Every alarm comes from the table, which also decides who hears of it.
func TestHouseAlarmsComeFromTheTable(t *testing.T) {
	const relaysFindings = "cmd/internal/node/telemetry/alarms/findings.go" // whose codes are in the table of policy/views/assess

	for _, p := range listPackages(t) {
		if p.path() == "policy" || p.path() == "policy/views/alarm" || strings.HasPrefix(p.path(), testTree) {
			continue
		}

		for file, match := range grepSource(t, p.Dir, rawAlarm) {
			if !strings.HasSuffix(filepath.ToSlash(file), relaysFindings) {
				t.Errorf("%s makes an alarm by itself (%s): declare it in policy/views/alarm/table.go", file, match)
			}
		}
	}
}

// The manual lists no alarm that nothing raises.
func TestHouseAlarmsAreRaised(t *testing.T) {
	sources := shell(t, root, `find cmd policy/views/alarm probes -name '*.go' ! -name '*_test.go' -exec grep -h 'alarm\.\|declare(\|edgeKind: ' {} +`)
	names := firstMatches(`(\w+) = declare\(`, sources)
	if len(names) == 0 {
		t.Fatal("found no declarations")
	}

	for _, name := range names {
		if !regexp.MustCompile(`(alarm\.|edgeKind: )` + name + `\b`).MatchString(sources) {
			t.Errorf("nothing raises alarm.%s", name)
		}
	}
}
