package main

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
)

// answerSample is the result of one query.
type sample struct {
	at        time.Time // when the response arrived
	addresses []string
	err       error
}

// answerStream identifies the answers of one node for one name.
type stream struct{ node, name string }

// answerWatch queries every node for some names, 50 times a second each, and keeps all answers, so that invariants can
// be checked over the whole test.
type watch struct {
	t       *testing.T
	stop    func()
	mu      sync.Mutex
	answers map[stream][]sample
	away    []absence
}

// absence is a period in which no node may answer a name with an address.
type absence struct {
	name, address string
	from, to      time.Time
}

// watchNames waits until every node answers every name, and starts recording.
func (c *cluster) watchNames(t *testing.T, names ...string) *watch {
	t.Helper()
	w := &watch{t: t, answers: map[stream][]sample{}}
	ctx, cancel := context.WithCancel(context.Background())
	var running sync.WaitGroup
	w.stop = sync.OnceFunc(func() { cancel(); running.Wait() })
	t.Cleanup(func() {
		w.stop()
		for _, name := range names {
			if t.Failed() {
				out, _ := c.run(0, "explain", name, "A")
				t.Logf("%s", out)
			}
		}
	})
	for _, p := range c.nodes {
		for _, name := range names {
			eventually(t, 60*time.Second, p.name+" answers "+name, func() error { return askOnce(p.dns, name).err })
			running.Go(func() { w.run(ctx, p.dns, stream{p.name, name}) })
		}
	}
	return w
}

func (w *watch) run(ctx context.Context, server string, of stream) {
	tick := time.NewTicker(20 * time.Millisecond)
	defer tick.Stop()
	for {
		select {
		case <-ctx.Done():
			return
		case <-tick.C:
		}
		s := askOnce(server, of.name)
		w.mu.Lock()
		w.answers[of] = append(w.answers[of], s)
		w.mu.Unlock()
	}
}

// queryOnce queries the addresses of a name. An answer without any is an error.
func askOnce(server, name string) sample {
	m, _, err := (&dns.Client{Timeout: 5 * time.Second}).Exchange(new(dns.Msg).SetQuestion(name+".", dns.TypeA), server)
	s := sample{at: time.Now(), err: err}
	if err == nil {
		if s.addresses = addresses(m); len(s.addresses) == 0 {
			s.err = fmt.Errorf("rcode %s without an address", dns.RcodeToString[m.Rcode])
		}
	}
	return s
}

// recentAddresses returns the addresses in a stream's last half second, or nil if the stream is shorter than that.
func (w *watch) lately(of stream) []string {
	w.mu.Lock()
	defer w.mu.Unlock()
	got, since := map[string]bool{}, time.Now().Add(-500*time.Millisecond)
	for _, s := range slices.Backward(w.answers[of]) {
		if s.at.Before(since) {
			return slices.Sorted(maps.Keys(got))
		}
		for _, a := range s.addresses {
			got[a] = true
		}
	}
	return nil
}

func (w *watch) streams(name string) []stream {
	w.mu.Lock()
	defer w.mu.Unlock()
	var list []stream
	for of := range w.answers {
		if of.name == name {
			list = append(list, of)
		}
	}
	return list
}

// awaitAnswers waits until every node answers a name with exactly these addresses.
func (w *watch) settles(name string, hosts ...string) {
	w.t.Helper()
	slices.Sort(hosts)
	eventually(w.t, 60*time.Second, name+" is "+strings.Join(hosts, ", "), func() error {
		list := w.streams(name)
		if len(list) == 0 {
			return errors.New("nothing was answered yet")
		}
		for _, of := range list {
			if got := w.lately(of); !slices.Equal(got, hosts) {
				return fmt.Errorf("%s answers %v", of.node, got)
			}
		}
		return nil
	})
}

// reset drops the answers so far. Until the first verdicts, the nodes do not know the primary.
func (w *watch) forget() {
	w.mu.Lock()
	defer w.mu.Unlock()
	clear(w.answers)
}

// awaitAbsence waits until no node answers a name with an address. From then on none may, until endAbsence.
func (w *watch) leaves(name, address string) {
	w.t.Helper()
	eventually(w.t, 60*time.Second, address+" leaves "+name, func() error {
		for _, of := range w.streams(name) {
			if slices.Contains(w.lately(of), address) {
				return fmt.Errorf("%s still answers with it", of.node)
			}
		}
		return nil
	})
	w.away = append(w.away, absence{name: name, address: address, from: time.Now()})
}

// endAbsence allows an address in the answers again. Call it before the server comes back.
func (w *watch) returns(address string) {
	for i := range w.away {
		if a := &w.away[i]; a.address == address && a.to.IsZero() {
			a.to = time.Now()
		}
	}
}

// stopAndVerify stops recording, and checks that no answer was lost, was empty, or had an address during its absence.
func (w *watch) judge() {
	w.t.Helper()
	w.stop()
	for of, list := range w.answers {
		var bad []string
		for _, s := range list {
			if s.err != nil {
				bad = append(bad, fmt.Sprintf("%s %v", s.at.Format(time.StampMilli), s.err))
			}
			for _, a := range w.away {
				if of.name == a.name && slices.Contains(s.addresses, a.address) && s.at.After(a.from) && (a.to.IsZero() || s.at.Before(a.to)) {
					bad = append(bad, fmt.Sprintf("%s %s, which was away", s.at.Format(time.StampMilli), a.address))
				}
			}
		}
		if len(bad) > 0 {
			w.t.Errorf("%s: %d of %d answers for %s are wrong, the first: %v", of.node, len(bad), len(list), of.name, bad[:min(len(bad), 5)])
		}
		if len(list) < 50 {
			w.t.Errorf("%s was asked only %d times for %s", of.node, len(list), of.name)
		}
	}
}

// assertSequence checks that every node answered a name with these addresses in this order, and with no others.
func (w *watch) followed(name string, hosts []string) {
	w.t.Helper()
	for of, list := range w.answers {
		if of.name != name {
			continue
		}
		var got []string
		for _, s := range list {
			if a := strings.Join(s.addresses, " "); s.err == nil && (len(got) == 0 || got[len(got)-1] != a) {
				got = append(got, a)
			}
		}
		if !slices.Equal(got, hosts) {
			w.t.Errorf("%s answered %s with %v, one after another; the primaries were %v", of.node, name, got, hosts)
		}
	}
}

// lastAnswerWith returns when any node last answered a name with an address.
func (w *watch) last(name, address string) (at time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for of, list := range w.answers {
		for _, s := range slices.Backward(list) {
			if of.name == name && slices.Contains(s.addresses, address) {
				at = latest(at, s.at)
				break
			}
		}
	}
	return at
}

// lastToChange returns when the slowest node first answered a name with an address after from.
func (w *watch) lastToChange(name, address string, from time.Time) (at time.Time) {
	w.mu.Lock()
	defer w.mu.Unlock()
	for of, list := range w.answers {
		for _, s := range list {
			if of.name == name && s.at.After(from) && slices.Contains(s.addresses, address) {
				at = latest(at, s.at)
				break
			}
		}
	}
	return at
}

func latest(a, b time.Time) time.Time {
	if a.After(b) {
		return a
	}
	return b
}
