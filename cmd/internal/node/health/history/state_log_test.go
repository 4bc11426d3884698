package history

import (
	"bytes"
	"fmt"
	"os"
	"testing"
	"time"
)

// A stateScript drives a StateLog, with times in seconds.
type stateScript struct {
	*testing.T
	log *StateLog
}

// record gives the service www a state, or leaves it unchanged for "".
func (s *stateScript) record(second int64, held bool, state string) {
	s.Helper()
	var states map[string]string
	if state != "" {
		states = map[string]string{"www": state, "a.www": "other"}
	}
	if err := s.log.Record(time.Unix(second, 0), held, states); err != nil {
		s.Fatal(err)
	}
}

// crash restarts the log without closing it, after passing its file through damage.
func (s *stateScript) crash(damage func([]byte) []byte) {
	s.log.lines.close()
	data, _ := os.ReadFile(s.log.lines.path("new"))
	if err := os.WriteFile(s.log.lines.path("new"), damage(data), 0o600); err != nil {
		s.Fatal(err)
	}
	s.log = OpenStateLog(s.log.lines.dir)
}

func TestStateLogCountsOnlyRecordedTime(t *testing.T) {
	// Each case continues a log in which www was up from 100 and down from 110, and was last seen at 120.
	for name, c := range map[string]struct {
		then func(*stateScript)
		want string
	}{
		"running": {func(s *stateScript) { s.record(121, true, "") }, "down:11s up:10s"},
		"stopped": {func(s *stateScript) {
			s.record(121, true, "")
			s.log.Close()
			s.crash(bytes.Clone)
		}, "down:11s up:10s"},
		"killed soon after a change": {func(s *stateScript) { s.crash(bytes.Clone) }, "down:10s up:10s"},
		"killed within a line": {func(s *stateScript) {
			s.record(170, true, "")
			s.record(180, true, "up")
			s.crash(func(b []byte) []byte { return b[:len(b)-3] })
			s.record(500, false, "up")
			s.record(505, true, "")
		}, "down:1m0s up:15s"},
		"a change is lost": {func(s *stateScript) {
			s.record(200, true, "")
			s.crash(func(b []byte) []byte { return bytes.Replace(b, []byte("down"), []byte("up"), 1) })
		}, ""},
		"behind": {func(s *stateScript) {
			s.record(300, false, "up")
			s.record(301, true, "")
		}, "down:10s up:11s"},
		"clock set back": {func(s *stateScript) {
			s.record(105, false, "up")
			s.record(125, true, "")
		}, "down:10s up:15s"},
		"rotated twice": {func(s *stateScript) {
			for _, second := range []int64{200, 300} {
				s.log.lines.size = maxStateLogBytes
				s.record(second, true, "")
			}
			s.record(310, true, "")
		}, "down:1m50s"},
	} {
		t.Run(name, func(t *testing.T) {
			s := &stateScript{t, OpenStateLog(t.TempDir())}
			s.record(100, false, "up")
			s.record(110, true, "down")
			s.record(120, true, "")
			c.then(s)
			defer s.log.Close()

			got := map[string]time.Duration{}
			err := s.log.Periods("www", time.Unix(0, 0), time.Unix(1000, 0), func(state string, from, to time.Time) {
				got[state] += to.Sub(from)
			})
			if err != nil || fmt.Sprint(got) != "map["+c.want+"]" {
				t.Errorf("got %v and error %v, want %s", got, err, c.want)
			}
		})
	}
}
