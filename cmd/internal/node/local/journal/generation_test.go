package journal

import (
	"bytes"
	"context"
	"errors"
	"io"
	"log/slog"
	"os"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

func TestSlowChangesStartAGeneration(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		j, _ := mustOpen(t, t.TempDir())
		states, data := makeChanges(t, policy.NewState(), 12)
		withRunning(t, j, func(context.Context) {
			for i, s := range states {
				j.Append(s.Index, data[i], s, minLogWork/4)
				synctest.Wait()

				if bases, _ := j.generations(); bases[0] != states[i/5*5].Index {
					t.Errorf("after change %d, the bases are %v", i, bases)
				}
			}
		})
	})
}

// Changes reach the disk while a base is written, and survive a crash then, a failure of the write, or damage to the base.
func TestChangesDuringANewGeneration(t *testing.T) {
	for _, failure := range []error{nil, errors.New("the disk is full")} {
		synctest.Test(t, func(t *testing.T) {
			j, _ := mustOpen(t, t.TempDir())
			states, data := makeChanges(t, policy.NewState(), 4)
			finish := make(chan error)
			j.encode = func(w io.Writer, s *policy.State) (err error) {
				if s == states[1] {
					err = <-finish
				}
				return errors.Join(err, change.WriteState(w, s))
			}

			wantOnDisk := func(i int) {
				t.Helper()
				synctest.Wait()
				if _, s := mustOpen(t, j.dir); s.Hash() != states[i].Hash() {
					t.Errorf("the disk has index %d, want %d", s.Index, states[i].Index)
				}
				if at, _, _ := j.Durable(); at != states[i].Position() {
					t.Errorf("%v is durable, want index %d", at, states[i].Index)
				}
			}

			withRunning(t, j, func(context.Context) {
				for i, took := range []time.Duration{0, time.Minute, 0} {
					j.Append(states[i].Index, data[i], states[i], took)
					wantOnDisk(i)
				}

				finish <- failure
				wantOnDisk(2)
				j.Append(states[3].Index, data[3], states[3], 0)
				wantOnDisk(3)
			})

			bases, _ := j.generations()
			if err := os.Truncate(j.path("base", bases[0]), 10); err != nil {
				t.Fatal(err)
			}
			wantOnDisk(3)
		})
	}
}

func TestUnfinishedGenerationsAreDeleted(t *testing.T) {
	j, _ := mustOpen(t, t.TempDir())
	states, _ := makeChanges(t, policy.NewState(), 1)
	err := errors.Join(os.WriteFile(j.path("base", 9)+".new", nil, 0o600), os.WriteFile(j.path("log", 1), nil, 0o600), Write(j.dir, states[0], discardLogger))
	if files, _ := os.ReadDir(j.dir); err != nil || len(files) != 2 {
		t.Errorf("got %v, %v", files, err)
	}
}

func TestSlowReadingIsLogged(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var logged bytes.Buffer
		j, _ := mustOpen(t, t.TempDir())
		j.log = slog.New(slog.NewTextHandler(&logged, nil))
		states, _ := makeChanges(t, policy.NewState(), 1)
		if err := Write(j.dir, states[0], discardLogger); err != nil {
			t.Fatal(err)
		}

		for want := range 2 {
			if _, err := j.read(); err != nil || strings.Count(logged.String(), "percent=") != want {
				t.Errorf("want %d lines, got %q, %v", want, &logged, err)
			}
			<-time.After(progressInterval)
		}
	})
}
