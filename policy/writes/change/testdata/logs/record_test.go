package change

// record.sh adds this file to a release's sources. It notes every call of Apply while the tests run, and then applies
// those changes again to write the log.
//
// Most tests use the lowest feature level that they need, which earlier logs cover. Their changes are therefore applied
// at the release's own level. A test at a level that is new in the release keeps it.

import (
	"bytes"
	"compress/gzip"
	"encoding/json"
	"errors"
	"fmt"
	"log"
	"os"
	"regexp"
	"runtime/debug"
	"strconv"
	"sync"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// These limits keep the log small, and quick to replay.
const (
	maxHookedCalls  = 120      // of one test
	maxHookedChange = 16 << 10 // bytes
	maxHookedState  = 64 << 10 // bytes
)

// A hookedCall is a test's call of Apply.
type hookedCall struct {
	test   string
	before *policy.State
	index  uint64
	change []byte
	after  uint64 // the hash of the resulting state
}

var applyHook = struct {
	sync.Mutex
	calls  []hookedCall
	counts map[string]int // by test
}{counts: map[string]int{}}

// testInStack matches the frame of a test function.
var testInStack = regexp.MustCompile(`/change\.(Test\w+)`)

func (cache *ValidationCache) Apply(s *policy.State, index uint64, c Change) (*policy.State, policy.Outcome, error) {
	next, o, err := cache.applyUnrecorded(s, index, c)
	test := testInStack.FindSubmatch(debug.Stack())
	if err != nil || test == nil || string(test[1]) == "TestMain" {
		return next, o, err
	}

	applyHook.Lock()
	defer applyHook.Unlock()

	name := string(test[1])
	if applyHook.counts[name]++; applyHook.counts[name] > maxHookedCalls {
		return next, o, nil
	}
	if encoded, err := Encode(c); err == nil && len(encoded) <= maxHookedChange {
		applyHook.calls = append(applyHook.calls, hookedCall{name, s.Clone(), index, encoded, next.Hash()})
	}
	return next, o, nil
}

func TestMain(m *testing.M) {
	previous, err := strconv.Atoi(os.Getenv("PREVIOUS_LEVEL"))
	if err != nil {
		log.Fatal(err)
	}
	if m.Run() != 0 {
		log.Fatal("the tests have failed, so no log is written")
	}

	var file bytes.Buffer
	z, _ := gzip.NewWriterLevel(&file, gzip.BestCompression) // the level is valid
	w := logWriter{out: json.NewEncoder(z), previous: previous, lineOf: map[uint64]int{}, written: map[string]int{}}
	w.out.SetEscapeHTML(false)
	for _, call := range applyHook.calls {
		if err := w.add(call); err != nil {
			log.Fatalf("%s: %v", call.test, err)
		}
	}

	if err := errors.Join(z.Close(), os.WriteFile(os.Getenv("RECORDING"), file.Bytes(), 0o644)); err != nil {
		log.Fatal(err)
	}
}

// A logWriter writes lines in the form of recordedLine. Their numbers start at 1.
type logWriter struct {
	out      *json.Encoder
	previous int             // the feature level of the release before
	states   []*policy.State // after each line
	lineOf   map[uint64]int  // the line that stands for a test's state, by that state's hash
	written  map[string]int  // the lines by their content, because many tests begin alike
}

// add writes a call, and first the state that it starts from unless a line leads there.
func (w *logWriter) add(call hookedCall) error {
	level := call.before.Feature
	if level <= w.previous {
		level = feature.Latest
	}

	from := w.lineOf[call.before.Hash()]
	if from == 0 || w.states[from-1].Feature != level {
		var err error
		if from, err = w.addState(call.test, call.before, level); err != nil || from == 0 {
			return err
		}
	}

	key := fmt.Sprintf("%d %d %s", from, call.index, call.change)
	if w.written[key] == 0 {
		c, err := Decode(call.change)
		if err != nil {
			return nil // no log can hold it
		}

		s, o, err := (*ValidationCache)(nil).applyUnrecorded(w.states[from-1], call.index, c)
		if err != nil {
			return err
		}

		line := map[string]any{"test": call.test, "after": from, "index": call.index, "change": latin1Text(call.change)}
		if s.AuditHead != nil {
			line["audit"] = s.AuditHead.Hash[:16]
		}
		if said := outcomeText(o); said != "" {
			line["said"] = said
		}
		if err := w.write(key, line, s); err != nil {
			return err
		}
	}

	w.lineOf[call.after] = w.written[key]
	return nil
}

// addState writes a state, raised to a feature level. It returns its line, or 0 if a test has made it too large, or one
// that no node could store.
func (w *logWriter) addState(test string, s *policy.State, level int) (line int, err error) {
	raised := s.Clone()
	raised.Feature = level

	var stored bytes.Buffer
	if WriteState(&stored, raised) != nil || stored.Len() > maxHookedState {
		return 0, nil
	}

	key := stored.String()
	if w.written[key] == 0 {
		read, unreadable := ReadState(&stored)
		if unreadable != nil {
			return 0, nil
		}
		err = w.write(key, map[string]any{"test": test, "state": latin1Text([]byte(key))}, read)
	}
	return w.written[key], err
}

// write writes a line that results in s.
func (w *logWriter) write(key string, line map[string]any, s *policy.State) error {
	line["hash"] = fmt.Sprintf("%016x", s.Hash())
	w.states = append(w.states, s)
	w.written[key] = len(w.states)
	return w.out.Encode(line)
}

// latin1Text returns a string with one character for each byte.
func latin1Text(b []byte) string {
	runes := make([]rune, len(b))
	for i, c := range b {
		runes[i] = rune(c)
	}
	return string(runes)
}
