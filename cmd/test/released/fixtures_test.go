package released

import (
	"bytes"
	"flag"
	"fmt"
	"os"
	"regexp"
	"slices"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

var recordVersion = flag.String("record", "", "write the archive of this `version`, from the program under test")

// releaseHeading matches a release's heading in the changelog.
var releaseHeading = regexp.MustCompile(`(?m)^## (\d+\.\d+\.\d+) `)

func TestEveryReleaseIsRecorded(t *testing.T) {
	tier.Gate(t)
	if *recordVersion != "" {
		record(t, *recordVersion)
		return
	}

	headings := releaseHeading.FindAllStringSubmatch(harness.ReadRepoFile(t, "CHANGELOG.md"), -1)
	if len(headings) == 0 {
		t.Fatal("found no release in CHANGELOG.md")
	}

	for _, h := range headings {
		if _, err := os.Stat(archivePath(h[1])); err != nil {
			t.Errorf("release %s has no recorded data; see doc.go: %v", h[1], err)
		}
	}
}

// A node that reads the last changes from a saved state would not need the rules of the release that wrote them.
func TestLastChangesAreOnlyInTheLogs(t *testing.T) {
	tier.Gate(t)
	forEachRelease(t, checkTail)
}

// checkTail checks that the journal's newest base has the first part of a fixture, and that the rest, with the refused
// change, is in the logs behind it.
func checkTail(t *testing.T, f *fixture) {
	var baseIndex uint64
	for name := range f.files {
		var index uint64
		if _, err := fmt.Sscanf(name, dataPrefix+"journal/base-%016x", &index); err == nil {
			baseIndex = max(baseIndex, index)
		}
	}

	base := f.files[fmt.Sprintf("%sjournal/base-%016x", dataPrefix, baseIndex)]
	if !bytes.Contains(base, []byte(drainReason(inBase))) {
		t.Errorf("the journal's base at index %d lacks the change %q", baseIndex, drainReason(inBase))
	}

	type entry struct {
		Index           uint64
		Reason, Refused string
	}
	var audit []entry
	for _, line := range f.AtKill.Audit {
		audit = append(audit, decode[struct{ Entry entry }](t, []byte(line)).Entry)
	}

	for _, reason := range []string{drainReason(inLog), refusedReason, lastReason} {
		i := slices.IndexFunc(audit, func(e entry) bool { return e.Reason == reason })
		if i < 0 {
			t.Fatalf("the audit log lacks the change %q", reason)
		}
		if e := audit[i]; e.Index <= baseIndex || (e.Refused != "") != (reason == refusedReason) {
			t.Errorf("the change %q has index %d and the refusal %q; want an index above %d, and only %q refused", reason, e.Index, e.Refused, baseIndex, refusedReason)
		}

		for _, log := range []string{fmt.Sprintf("journal/log-%016x", baseIndex), "raft/raft.db"} {
			if !bytes.Contains(f.files[dataPrefix+log], []byte(reason)) {
				t.Errorf("%s lacks the change %q", log, reason)
			}
		}
	}
}
