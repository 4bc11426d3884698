package e2e

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// answerSample is the result of one query.
type answerSample struct {
	at        time.Time // when the response arrived
	addresses []string
	err       error
}

// answerStream identifies the answers of one node for one name.
type answerStream struct{ node, name string }

// answerWatch queries every node for some names, 50 times a second each, and keeps all answers, so that invariants can
// be checked over the whole test.
type answerWatch struct {
	t        *testing.T
	stop     func()
	mu       sync.Mutex
	answers  map[answerStream][]answerSample
	absences []absence
}

// absence is a period in which no node may answer a name with an address.
type absence struct {
	name, address string
	from, to      time.Time
}

// watchNames waits until every node answers every name, and starts recording.
func watchNames(t *testing.T, c *harness.Cluster, names ...string) *answerWatch {
	t.Helper()
	w := &answerWatch{t: t, answers: map[answerStream][]answerSample{}}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	w.stop = sync.OnceFunc(func() {
		cancel()
		running.Wait()
	})
	t.Cleanup(func() {
		w.stop()
		for _, name := range names {
			if t.Failed() {
				out, _ := c.RunCLI(0, "explain", name, "A")
				t.Logf("%s", out)
			}
		}
	})

	for _, p := range c.Nodes {
		for _, name := range names {
			harness.Eventually(t, 60*time.Second, p.Name+" answers "+name, func() error { return queryOnce(p.DNSAddr, name).err })
			running.Go(func() { w.run(ctx, p.DNSAddr, answerStream{p.Name, name}) })
		}
	}
	return w
}

func (w *answerWatch) run(ctx context.Context, server string, stream answerStream) {
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()

	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		s := queryOnce(server, stream.name)
		w.mu.Lock()
		w.answers[stream] = append(w.answers[stream], s)
		w.mu.Unlock()
	}
}

// queryOnce queries the addresses of a name. An answer without any is an error.
func queryOnce(server, name string) answerSample {
	m, _, err := (&dns.Client{Timeout: 5 * time.Second}).Exchange(new(dns.Msg).SetQuestion(name+".", dns.TypeA), server)
	s := answerSample{at: time.Now(), err: err}
	if err == nil {
		s.addresses = harness.AnswerAddresses(m)
		if len(s.addresses) == 0 {
			s.err = fmt.Errorf("rcode %s without an address", dns.RcodeToString[m.Rcode])
		}
	}
	return s
}

// recentAddresses returns the addresses in a stream's last half second, or nil if the stream is shorter than that.
func (w *answerWatch) recentAddresses(stream answerStream) []string {
	w.mu.Lock()
	defer w.mu.Unlock()

	got, since := map[string]bool{}, time.Now().Add(-500*time.Millisecond)
	for _, s := range slices.Backward(w.answers[stream]) {
		if s.at.Before(since) {
			return slices.Sorted(maps.Keys(got))
		}
		for _, a := range s.addresses {
			got[a] = true
		}
	}
	return nil
}

func (w *answerWatch) streams(name string) []answerStream {
	w.mu.Lock()
	defer w.mu.Unlock()
	var list []answerStream
	for stream := range w.answers {
		if stream.name == name {
			list = append(list, stream)
		}
	}
	return list
}

// awaitAnswers waits until every node answers a name with exactly these addresses.
func (w *answerWatch) awaitAnswers(name string, hosts ...string) {
	w.t.Helper()
	slices.Sort(hosts)
	harness.Eventually(w.t, 60*time.Second, name+" is "+strings.Join(hosts, ", "), func() error {
		list := w.streams(name)
		if len(list) == 0 {
			return errors.New("nothing was answered yet")
		}

		for _, stream := range list {
			if got := w.recentAddresses(stream); !slices.Equal(got, hosts) {
				return fmt.Errorf("%s answers %v", stream.node, got)
			}
		}
		return nil
	})
}

// reset drops the answers so far. Until the first verdicts, the nodes do not know the primary.
func (w *answerWatch) reset() {
	w.mu.Lock()
	defer w.mu.Unlock()
	clear(w.answers)
}

// awaitAbsence waits until no node answers a name with an address. From then on none may, until endAbsence.
func (w *answerWatch) awaitAbsence(name, address string) {
	w.t.Helper()
	harness.Eventually(w.t, 60*time.Second, address+" leaves "+name, func() error {
		for _, stream := range w.streams(name) {
			if slices.Contains(w.recentAddresses(stream), address) {
				return fmt.Errorf("%s still answers with it", stream.node)
			}
		}
		return nil
	})
	w.absences = append(w.absences, absence{name: name, address: address, from: time.Now()})
}

// endAbsence allows an address in the answers again. Call it before the server comes back.
func (w *answerWatch) endAbsence(address string) {
	for i := range w.absences {
		if a := &w.absences[i]; a.address == address && a.to.IsZero() {
			a.to = time.Now()
		}
	}
}

// stopAndVerify stops recording, and checks that no answer was lost, was empty, or had an address during its absence.
func (w *answerWatch) stopAndVerify() {
	w.t.Helper()
	w.stop()
	for stream, list := range w.answers {
		var bad []string
		for _, s := range list {
			if s.err != nil {
				bad = append(bad, fmt.Sprintf("%s %v", s.at.Format(time.StampMilli), s.err))
			}
			for _, a := range w.absences {
				if stream.name == a.name && slices.Contains(s.addresses, a.address) && s.at.After(a.from) && (a.to.IsZero() || s.at.Before(a.to)) {
					bad = append(bad, fmt.Sprintf("%s %s, which was away", s.at.Format(time.StampMilli), a.address))
				}
			}
		}

		if len(bad) > 0 {
			w.t.Errorf("%s: %d of %d answers for %s are wrong, the first: %v", stream.node, len(bad), len(list), stream.name, bad[:min(len(bad), 5)])
		}
		if len(list) < 50 {
			w.t.Errorf("%s was asked only %d times for %s", stream.node, len(list), stream.name)
		}
	}
}

// assertSequence checks that every node answered a name with these addresses in this order, and with no others.
func (w *answerWatch) assertSequence(name string, hosts []string) {
	w.t.Helper()
	for stream, list := range w.answers {
		if stream.name != name {
			continue
		}

		var got []string
		for _, s := range list {
			if a := strings.Join(s.addresses, " "); s.err == nil && (len(got) == 0 || got[len(got)-1] != a) {
				got = append(got, a)
			}
		}

		if !slices.Equal(got, hosts) {
			w.t.Errorf("%s answered %s with %v, one after another; the primaries were %v", stream.node, name, got, hosts)
		}
	}
}

// lastAnswerWith returns when any node last answered a name with an address.
func (w *answerWatch) lastAnswerWith(name, address string) (at time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()

	for stream, list := range w.answers {
		for _, s := range slices.Backward(list) {
			if stream.name == name && slices.Contains(s.addresses, address) {
				at = laterOf(at, s.at)
				break
			}
		}
	}
	return at
}

// lastToChange returns when the slowest node first answered a name with an address after from.
func (w *answerWatch) lastToChange(name, address string, from time.Time) (at time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()

	for stream, list := range w.answers {
		for _, s := range list {
			if stream.name == name && s.at.After(from) && slices.Contains(s.addresses, address) {
				at = laterOf(at, s.at)
				break
			}
		}
	}
	return at
}

func laterOf(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
