package activity

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"testing/synctest"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

// output collects JSON lines, and checks that they keep the reference's promises.
type output struct {
	t     *testing.T
	doc   string
	mu    sync.Mutex
	lines []map[string]any
}

func newOutput(t *testing.T) *output {
	doc, err := os.ReadFile("doc.go")
	nodetest.Must(t, err)
	return &output{t: t, doc: string(doc)}
}

func (o *output) Write(text []byte) (int, error) {
	var line map[string]any
	if err := json.Unmarshal(text, &line); err != nil || len(text) >= 16<<10 {
		o.t.Errorf("a line has %d bytes and the error %v, want JSON under 16 KiB", len(text), err)
	}
	for key := range line {
		if !slices.Contains([]string{"time", "level", "msg", "event"}, key) && !strings.Contains(o.doc, ", "+key+": ") {
			o.t.Errorf("the field %s is not in the reference", key)
		}
	}

	o.mu.Lock()
	defer o.mu.Unlock()
	o.lines = append(o.lines, line)
	return len(text), nil
}

// take returns some fields of the lines since the last call.
func (o *output) take(keys ...string) string {
	o.mu.Lock()
	defer o.mu.Unlock()

	var list []string
	for _, line := range o.lines {
		var values []string
		for _, key := range keys {
			if v, ok := line[key]; ok {
				values = append(values, fmt.Sprint(v))
			}
		}
		list = append(list, strings.Join(values, " "))
	}

	o.lines = nil
	return strings.Join(list, ", ")
}

// with returns a later state that has more audit entries.
func with(s *policy.State, entries ...auditlog.Entry) *policy.State {
	s = s.Clone()
	for _, e := range entries {
		s.Index++
		s.Clock++
		s.AppendAudit(e)
	}
	return s
}

// runOnce starts and stops an Audit, as a process does that has the state s.
func runOnce(t *testing.T, s *policy.State, file string, out io.Writer) {
	ctx, cancel := context.WithCancel(t.Context())
	cancel()

	a := Audit{
		State: func() *policy.State { return s }, Changed: func() <-chan struct{} { return nil }, File: file,
		Out: slog.NewJSONHandler(out, nil), Redactor: &Redactor{State: policy.NewState}, Log: nodetest.DiscardLog(),
	}
	nodetest.Must(t, a.Run(ctx))
}

func TestAuditAfterRestart(t *testing.T) {
	e, other := auditlog.Entry{Kind: "config.put"}, auditlog.Entry{Kind: "restore"}
	one := with(policy.NewState(), e)
	three := with(one, e, e)

	wentBack := with(one, other)
	wentBack.Clock += 100

	evicted := func(first uint64) *policy.State {
		s := with(three, e, e, e)
		s.AuditHead.Base = hashAt(s, first-1)
		s.AuditHead.First = first
		for seq := range first {
			s.Audit.Delete(auditlog.Key(seq))
		}
		return s
	}

	for name, c := range map[string]struct {
		state *policy.State
		want  string
	}{
		"the same state":      {three, ""},
		"a replay":            {one, ""},
		"a raft snapshot":     {with(three, e, e), "audit 4, audit 5"},
		"old entries dropped": {evicted(4), "audit 4, audit 5, audit 6"},
		"new entries dropped": {evicted(6), "audit-gap 4 5, audit 6"},
		"a shorter history":   {wentBack, "audit-reset 3, audit 1, audit 2"},
		"another history":     {with(wentBack, e), "audit-reset 3, audit 1, audit 2, audit 3"},
	} {
		synctest.Test(t, func(t *testing.T) {
			out, file := newOutput(t), filepath.Join(t.TempDir(), "cursor")
			nodetest.Must(t, os.WriteFile(file, []byte(strings.Repeat("damaged", 100)), 0o600))
			runOnce(t, three, file, out)
			if got := out.take("seq"); got != "1, 2, 3" {
				t.Errorf("the first process logged %q, want all three entries", got)
			}

			runOnce(t, c.state, file, out)
			if got := out.take("event", "seq", "first", "last"); got != c.want {
				t.Errorf("%s: logged %q, want %q", name, got, c.want)
			}
		})
	}
}

func TestAuditOutlastsBlockedOutput(t *testing.T) {
	synctest.Test(t, func(t *testing.T) { // which fails if stopping hangs
		s := with(policy.NewState(), auditlog.Entry{}, auditlog.Entry{})
		out, file := newOutput(t), filepath.Join(t.TempDir(), "cursor")

		collector, pipe := io.Pipe()
		runOnce(t, s, file, pipe)
		collector.Close()
		synctest.Wait()

		runOnce(t, s, file, out)
		if got := out.take("seq"); got != "1, 2" {
			t.Errorf("the next process logged %q, want both entries", got)
		}
	})
}

func TestAuditFields(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		long := strings.Repeat(`"`, 5000)
		s := with(policy.NewState(),
			auditlog.Entry{Actor: "user/anna", Object: "token/ab"},
			auditlog.Entry{Actor: "ab", Refused: "invalid", Code: "invalid", Note: "a value"},
			auditlog.Entry{Object: "token/ab", Edits: []auditlog.Edit{
				{Object: "token/ab", Before: []byte(`{"name":"ci","role":"admin"}`)}, {Object: "session/cd"},
			}})

		out, file := newOutput(t), filepath.Join(t.TempDir(), "cursor")
		runOnce(t, s, file, out)
		const want = "user/anna ci admin, ab ci invalid, ci admin [token/ab]"
		if got := out.take("actor", "actorName", "objectName", "role", "refused", "changed"); got != want {
			t.Errorf("logged %q, want %q", got, want)
		}

		runOnce(t, with(s, auditlog.Entry{
			Actor: long, From: long, Object: long, Reason: long, Revision: 1,
			Override: slices.Repeat([]string{long}, 50), Edits: slices.Repeat([]auditlog.Edit{{Object: long}}, 50),
		}), file, out)
		if got := out.take("edits"); got != "50" {
			t.Errorf("a large entry has %q edits, want 50", got)
		}
	})
}
