package change

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

// recordedReleases names the logs in testdata/logs.
var recordedReleases = []string{"9042cd6", "2cb4030", "7b7fc10", "6cf7dd76", "f28da286", "b1ec99f1", "93ab5853"}

// recordedLine is a line of a file in testdata/logs: either a state to start from, or a log entry with its results. See
// the README there.
type recordedLine struct {
	Test   string `json:"test"`   // that produced it
	State  latin1 `json:"state"`  // from WriteState
	After  int    `json:"after"`  // line whose state the change applies to
	Index  uint64 `json:"index"`  // of the change
	Change latin1 `json:"change"` // from Encode
	Hash   string `json:"hash"`   // of the resulting state
	Audit  string `json:"audit"`  // start of the resulting audit head
	Text   string `json:"said"`   // the refusal, or the warnings
}

// latin1 is bytes written as a JSON string with one character per byte. Unlike base64, it is readable and compresses well.
type latin1 []byte

func (b *latin1) UnmarshalText(text []byte) error {
	for _, r := range string(text) {
		*b = append(*b, byte(r))
	}
	return nil
}

// readRecorded reads the log that a release recorded.
func readRecorded(t testing.TB, release string) (lines []recordedLine) {
	t.Helper()
	f, err := os.Open(filepath.Join("testdata", "logs", release+".jsonl.gz"))
	if err != nil {
		t.Fatal(err)
	}
	defer f.Close()

	z, err := gzip.NewReader(f)
	if err != nil {
		t.Fatal(err)
	}

	for d := json.NewDecoder(z); d.More(); {
		var r recordedLine
		if err := d.Decode(&r); err != nil {
			t.Fatal(err)
		}
		lines = append(lines, r)
	}
	return lines
}

// apply returns the line's own state, or applies its change to s.
func (r recordedLine) apply(cache *ValidationCache, s *policy.State) (*policy.State, policy.Outcome, error) {
	if r.State != nil {
		s, err := ReadState(bytes.NewReader(r.State))
		return s, policy.Outcome{}, err
	}
	c, err := Decode(r.Change)
	if err != nil {
		return nil, policy.Outcome{}, err
	}
	return cache.Apply(s, r.Index, c)
}

// outcomeText returns an outcome's rejection or its warnings.
func outcomeText(o policy.Outcome) string {
	if o.Refused != nil {
		return o.Refused.Error()
	}
	return strings.Join(o.Warnings, "\n")
}

// drifted lists the lines of 9042cd6's log that 2cb4030 already applied differently, with the hash that it gives.
// No build can agree with both, so this one agrees with the later release.
var drifted = map[int]string{
	1009: "32925ab143ec5266", // the refusal of a missing secret was reworded
	1624: "99ea6b06a9950e5c", // the refusal of a monitor without a kind lists more kinds
	1769: "d42573f5b2d59e6e", // a scope that is not ASCII is read as an internationalized name
}

// TestReplayReleasedLogs applies logs that earlier releases wrote, and expects their state hash and audit head after
// every entry. If it fails, this build would diverge from those releases. Never record the logs again to make it pass.
func TestReplayReleasedLogs(t *testing.T) {
	for _, release := range recordedReleases {
		t.Run(release, func(t *testing.T) {
			t.Parallel()
			lines := readRecorded(t, release)
			var cache ValidationCache
			states := make([]*policy.State, len(lines)+1)
			for i, r := range lines {
				if r.State == nil && states[r.After] == nil {
					continue // an earlier entry has failed
				}

				s, o, err := r.apply(&cache, states[r.After])
				if err != nil {
					t.Errorf("line %d (%s): %v", i+1, r.Test, err)
					continue
				}

				hash, head := fmt.Sprintf("%016x", s.Hash()), ""
				if s.AuditHead != nil && r.State == nil {
					head = s.AuditHead.Hash[:16]
				}
				if release == "9042cd6" && hash == drifted[i+1] {
					continue
				}

				if hash != r.Hash || head != r.Audit {
					t.Errorf("line %d (%s, level %d): hash %s and audit head %s, want %s and %s\nchange: %.400q\n   got: %s\n  want: %s",
						i+1, r.Test, s.Feature, hash, head, r.Hash, r.Audit, r.Change, outcomeText(o), r.Text)
					continue
				}
				states[i+1] = s
			}
		})
	}
}
