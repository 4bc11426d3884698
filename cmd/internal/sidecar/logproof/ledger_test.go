package logproof

import (
	"fmt"
	"math/rand/v2"
	"net/netip"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/accesslog"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/marker"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/shipper"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/webserver"
)

var (
	target = marker.Target{Name: "www.example.com", Port: 80, Path: "/"}
	source = netip.MustParseAddr("192.0.2.1")
)

// A simulatedLog says what becomes of the mark of each second.
type simulatedLog struct {
	survey    webserver.Survey
	status    int
	anonymous bool                 // its lines lack the ID
	arrival   func(second int) int // the second in which the mark's line arrives; negative for never
}

// play sends a mark in each of some seconds, on a fake clock. It passes the standing after each to check, with until in seconds.
func (log simulatedLog) play(t *testing.T, seconds int, check func(second, until int, s standing)) {
	synctest.Test(t, func(*testing.T) {
		l, start := newLedger(), time.Now()
		l.setSurvey(log.survey)

		due := map[int][]string{}
		for second := range seconds {
			id := fmt.Sprint(second)
			l.Sending(id, target, source)
			l.Answered(id, log.status)
			if log.anonymous {
				id = ""
			}

			at := log.arrival(second)
			due[at] = append(due[at], id)

			time.Sleep(time.Second / 2)
			for _, id := range due[second] {
				l.see(shipper.Line{Log: "a.log", Mark: id}, accesslog.Request{Client: source, Path: "/", Status: log.status})
			}

			time.Sleep(time.Second / 2)
			s, until := l.standing(target), -1
			if !s.until.IsZero() {
				until = int(s.until.Sub(start) / time.Second)
			}
			check(second, until, s)
		}
	})
}

func TestProofFollowsTheLog(t *testing.T) {
	prompt := func(second int) int { return second }
	loses := func(lost func(int) bool) func(int) int {
		return func(second int) int {
			if lost(second) {
				return -1
			}
			return second
		}
	}
	flushed := func(second int) int { return second/20*20 + 19 }

	for _, c := range []struct {
		name        string
		log         simulatedLog
		wantUntil   int // after 30 s
		wantMissing bool
	}{
		{"a prompt log", simulatedLog{status: 200, arrival: prompt}, 29, false},
		{"one without IDs", simulatedLog{status: 200, anonymous: true, arrival: prompt}, 29, false},
		{"an idle one", simulatedLog{status: 200, arrival: loses(func(int) bool { return true })}, -1, true},
		{"one that stops", simulatedLog{status: 200, arrival: loses(func(s int) bool { return s > 20 })}, -1, true},
		{"a sampled one", simulatedLog{status: 200, arrival: loses(func(s int) bool { return s%3 == 0 })}, -1, true},
		{"one that has lost a line", simulatedLog{status: 200, arrival: loses(func(s int) bool { return s == 20 })}, 29, false},
		{"one that may have only errors", simulatedLog{status: 404, arrival: prompt}, -1, true},
		{"one that has all statuses", simulatedLog{status: 404, survey: webserver.Survey{Filter: webserver.AllStatuses}, arrival: prompt}, 29, false},
		{"one with redirects", simulatedLog{status: 302, arrival: prompt}, 29, false},
		{"one that may have only those", simulatedLog{status: 302, survey: webserver.Survey{Filter: webserver.SomeStatuses}, arrival: prompt}, -1, true},
		{"a buffer that was flushed once", simulatedLog{status: 200, arrival: flushed}, -1, false},
		{"one whose time is known", simulatedLog{status: 200, survey: webserver.Survey{Flush: 20 * time.Second}, arrival: flushed}, 10, false},
	} {
		c.log.play(t, 30, func(second, until int, s standing) {
			if missing := s.missingFor > 0; second == 29 && (until != c.wantUntil || missing != c.wantMissing) {
				t.Errorf("%s: proved until %d s with %+v, want %d s, and missing marks: %v", c.name, until, s, c.wantUntil, c.wantMissing)
			}
		})
	}
}

// TestProofWaitsForEveryWorker gives the marks to workers with buffers of their own. Another worker may hold a client's line
// for a whole flush time, so no proof may be more recent than that, and there must be one in the end.
func TestProofWaitsForEveryWorker(t *testing.T) {
	const flush, seconds = 60, 200
	for seed := range uint64(200) {
		random := rand.New(rand.NewPCG(seed, 0))
		flushAt := make([]int, 1+random.IntN(4))
		for i := range flushAt {
			flushAt[i] = random.IntN(flush)
		}

		log := simulatedLog{status: 200, arrival: func(second int) int {
			worker := random.IntN(len(flushAt))
			if flushAt[worker] < second {
				flushAt[worker] = second + flush
			}
			return flushAt[worker]
		}}
		if seed%2 == 0 {
			log.survey.Flush = flush * time.Second
		}

		failed := false
		log.play(t, seconds, func(second, until int, _ standing) {
			if !failed && ((until >= 0 && until > second+1-flush) || (second == seconds-1 && until < 0)) {
				t.Errorf("seed %d: at %d s, proved until %d s", seed, second, until)
				failed = true
			}
		})
	}
}
