package rekey

import (
	"bytes"
	"fmt"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/leader"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/trust"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// rekeyTest is a leader of three nodes, whose rekey has just begun.
type rekeyTest struct {
	Duty
	t      *testing.T
	old    *datadir.Dir // has only the old key
	silent map[string]time.Duration
}

func newRekeyTest(t *testing.T) *rekeyTest {
	x := &rekeyTest{t: t, old: datadir.WithKey(datadir.RandomBytes(datadir.KeySize)), silent: map[string]time.Duration{}}

	s := nodetest.State(3)
	s.Feature = feature.Latest
	s.Cluster = policy.Cluster{
		ID: "c1", CA: []byte("old"), CAKey: x.sealOld(policy.AuthoritySealName),
		Rekey:      &policy.Rekey{Generation: 1, Step: policy.RekeyMembers},
		MemberKeys: map[string]policy.MemberKey{"m1": {Public: []byte("m1")}, "m2": {Public: []byte("m2")}, "m3": {Public: []byte("m3")}},
	}

	log := nodetest.NewFakeLog(t, s)
	x.Term = &leader.Term{Actor: "node/ns1", State: log.Latest, Propose: log.Apply}
	x.Silence = func(id string) time.Duration { return x.silent[id] }
	x.replaceLeader()
	return x
}

func (x *rekeyTest) sealOld(name string) []byte {
	sealed, err := x.old.Seal(name, bytes.Repeat([]byte("v"), 1000))
	nodetest.Must(x.t, err)
	return sealed
}

// replaceLeader gives the duty the disk of a node that has only the old key.
func (x *rekeyTest) replaceLeader() {
	x.Dir = datadir.New(x.t.TempDir())
	x.Dir.SetKey(x.old.Key())
}

// advance has some members do their part, lets the leader act, and checks the resulting step.
func (x *rekeyTest) advance(want policy.RekeyStep, members ...string) {
	x.t.Helper()
	for _, id := range members {
		c := x.State().Cluster
		caller := peer.Credentials{ID: id, Keys: [][]byte{[]byte("new " + id), []byte(id)}}
		b, err := keyChange(x.State(), caller, trust.Progress{Holds: policy.AuthorityID(c.Rekey.CA), Uses: policy.AuthorityID(c.CA)})
		nodetest.Must(x.t, err)
		nodetest.Must(x.t, x.Commit(x.t.Context(), *b))
	}

	nodetest.Must(x.t, x.step(x.t.Context()))
	if got := x.State().Cluster.Rekey.Step; got != want {
		x.t.Fatalf("after %v, step = %s, want %s", members, got, want)
	}
}

func TestDuty(t *testing.T) {
	x := newRekeyTest(t)
	x.State().Secrets.Set("damaged", secrets.Secret{Name: "damaged", Sealed: []byte("x")})
	for i := range 200 { // several batches
		name := fmt.Sprint("s", i)
		x.State().Secrets.Set(name, secrets.Secret{Name: name, Sealed: x.sealOld(name)})
	}

	x.advance(policy.RekeyMembers, "m1", "m2")
	x.advance(policy.RekeyDistribute, "m3")

	// A leader without the new key makes another, and the reports on the first no longer count.
	x.replaceLeader()
	x.advance(policy.RekeyDistribute, "m1", "m2", "m3")
	x.advance(policy.RekeyDistribute, "m1")

	// It goes on without silent members, but never without a majority.
	x.silent = map[string]time.Duration{"m2": skipAfter, "m3": skipAfter}
	x.advance(policy.RekeyDistribute)
	x.advance(policy.RekeySwitch, "m2")
	x.advance(policy.RekeySwitch)
	x.advance(policy.RekeyReseal, "m1", "m2")
	x.advance(policy.RekeyDone)

	x.State().Secrets.Set("late", secrets.Secret{Name: "late", Sealed: x.sealOld("late")})
	x.advance(policy.RekeyDone)

	s := x.State()
	current := datadir.WithKey(x.Dir.KeyFor(s.Cluster.CAKey))
	for name := range s.Secrets.All {
		if value, err := current.Secret(s, name); name != "damaged" && len(value) != 1000 {
			t.Errorf("the new key does not open %s: %v", name, err)
		}
	}

	if got := current.OldKeys(s); len(got) != 1 || !bytes.Equal(got[0], x.old.Key()) || bytes.Equal(current.Key(), x.old.Key()) {
		t.Error("the old key is still in use, or is not kept")
	}
	if got := s.RekeyPending(); len(got) != 1 || got[0].ID != "m3" {
		t.Errorf("pending = %v, want m3", got)
	}
}

func TestAgentCannotFillTheLog(t *testing.T) {
	s := newRekeyTest(t).State()
	s.Cluster.MemberKeys["m1"] = policy.MemberKey{Public: []byte("m1"), Generation: 1}

	caller := peer.Credentials{ID: "m1", Agent: true, Keys: [][]byte{[]byte("another"), []byte("m1")}}
	if b, err := keyChange(s, caller, trust.Progress{Holds: "x", Uses: "y"}); b != nil || err != nil {
		t.Errorf("got the change %+v and the error %v, want neither", b, err)
	}
}

func TestJoiningBeforeTheReseal(t *testing.T) {
	x := newRekeyTest(t)
	x.advance(policy.RekeyDistribute, "m1", "m2", "m3")
	x.advance(policy.RekeySwitch, "m1", "m2", "m3")

	if behind := (Keyring{Dir: x.old}); behind.Usable(policy.NewState(), x.State()) {
		t.Error("the state is usable without its key")
	}

	joined := Keyring{Dir: datadir.WithKey(x.Dir.KeyFor(x.State().Cluster.CAKey))}
	usable := joined.Usable(policy.NewState(), x.State())
	if _, err := joined.Dir.Unseal("db", x.sealOld("db")); !usable || err != nil {
		t.Errorf("with only the new key: usable = %v, error = %v; want to open the values that are not resealed yet", usable, err)
	}
}

func TestAgentCannotStallARekey(t *testing.T) {
	x := newRekeyTest(t)
	x.State().Members.Set("a1", policy.Member{ID: "a1", Node: "probe1", Agent: true})
	x.advance(policy.RekeyMembers, "m1", "m2", "m3")

	x.seenAt = x.seenAt.Add(-patience)
	x.advance(policy.RekeyDistribute)
}
