package vantage

import (
	"bytes"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/probes"
)

// An agent learns of another vantage's first failure once, in the reply to its own report.
func TestSuspicionReachesAgents(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		s := nodetest.State(2)
		s.Members.Set("a1", policy.Member{ID: "a1", Node: "a1", Agent: true})
		m, _ := s.Monitors.Get("tcp")
		m.Spec.Confirm = units.Duration(time.Second)
		s.Monitors.Set("tcp", m)

		prober, err := probes.New(probes.Config{})
		if err != nil {
			t.Fatal(err)
		}

		n := &Vantage{Reports: NewReportTable(), State: func() *policy.State { return s }, ID: func() string { return "m1" }, Prober: prober}
		seq := uint64(0)
		send := func(from string, against uint8) []uint64 {
			seq++
			r := nodetest.Report(s, from, seq, policy.Up, policy.Up, policy.Up)
			r.Opinions[1].Against = against
			body, _ := r.MarshalBinary()
			reply, err := n.HandleReport(t.Context(), from, body)
			if err != nil {
				t.Fatal(err)
			}
			return decodeSuspicions(reply)
		}

		send("a1", 0)
		send("m2", 0)
		send("m2", 1)
		if got := send("a1", 0); !slices.Equal(got, []uint64{s.Checks()[1].Key}) {
			t.Errorf("after the first failure the agent got %v", got)
		}

		send("m2", 2)
		if got := send("a1", 1); got != nil {
			t.Errorf("after the second failure and its own the agent got %v", got)
		}
	})
}

// The keys in a reply encode to that reply again, without any incomplete key at its end.
func FuzzDecodeSuspicions(f *testing.F) {
	f.Add([]byte{})
	f.Add([]byte("1234567"))
	f.Add([]byte("12345678abcdefgh!"))

	f.Fuzz(func(t *testing.T, reply []byte) {
		relay := suspicionRelay{waiting: map[string]*agentQueue{"a1": {keys: decodeSuspicions(reply)}}}
		if got, want := relay.take("a1"), reply[:len(reply)/8*8]; !bytes.Equal(got, want) {
			t.Errorf("got %x, want %x", got, want)
		}
	})
}
