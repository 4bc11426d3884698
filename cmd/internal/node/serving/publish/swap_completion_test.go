package publish

import (
	"fmt"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/restart"
)

// The journal's state is published before any later one, however soon that arrives, so that its departures are seen.
func TestTheJournalIsPublishedFirst(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		p := newTestPublisher(t)
		var seen []string
		p.swapCallback = func(l Swap) {
			from := "nothing"
			if l.Old != nil {
				from = fmt.Sprint(l.Old.Position.Index)
			}
			seen = append(seen, fmt.Sprint(from, " to ", l.Next.Position.Index))
		}

		s := nodetest.State(1)
		p.base = nodetest.AtIndex(s, 10)
		p.SetState(p.base)
		p.SetState(nodetest.AtIndex(s, 20))
		defer p.start(t)()

		synctest.Wait()
		if got := strings.Join(seen, ", "); got != "nothing to 10, 10 to 20" {
			t.Errorf("seen: %s", got)
		}
		if !p.AppliedAt(10).IsZero() || p.AppliedAt(15).IsZero() || !p.PredatesProcess(10) || p.PredatesProcess(11) {
			t.Error("the initial state is not distinguished from later changes")
		}
	})
}

// Answers of the old process count as served until that process has stopped.
func TestSwapsWaitForOldProcess(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		mine, theirs := net.Pipe()
		p := newTestPublisher(t)
		p.old = restart.NewOldProcess(theirs, func() {})
		var seen []time.Duration
		began := time.Now()
		p.swapCallback = func(Swap) { seen = append(seen, time.Since(began)) }
		s := nodetest.State(1)
		p.base = nodetest.AtIndex(s, 10)
		p.SetState(nodetest.AtIndex(s, 20))
		defer p.start(t)()

		if _, err := mine.Read(make([]byte, 1)); err != nil {
			t.Fatal(err)
		}

		time.Sleep(3 * time.Second)
		mine.Close()
		synctest.Wait()
		if len(seen) != 2 || seen[0] != 3*time.Second {
			t.Errorf("departures were reported after %v", seen)
		}
	})
}
