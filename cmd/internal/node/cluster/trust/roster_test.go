package trust

import (
	"bytes"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// keyedState returns a state in which the nodes m1 and m2 and the agent a1 have their IDs as keys.
func keyedState() *policy.State {
	s := nodetest.State(2)
	s.Feature = feature.MemberKeys
	s.Members.Set("a1", policy.Member{ID: "a1", Agent: true})

	s.Cluster.MemberKeys = map[string]policy.MemberKey{}
	for id := range s.Members.All {
		s.Cluster.MemberKeys[id] = policy.MemberKey{Public: []byte(id)}
	}
	return s
}

func TestVerify(t *testing.T) {
	keyed, older, upgrading, rekeyed := keyedState(), keyedState(), keyedState(), keyedState()
	older.Feature--
	delete(upgrading.Cluster.MemberKeys, "m2")
	delete(rekeyed.Cluster.MemberKeys, "m2")
	rekeyed.Cluster.Rekey = &policy.Rekey{Generation: 1}

	for name, tt := range map[string]struct {
		state   *policy.State
		id, key string
		agent   bool
		want    peer.KeyVerdict
	}{
		"a node":                          {keyed, "m1", "m1", false, peer.KeyProven},
		"an agent":                        {keyed, "a1", "a1", true, peer.KeyProven},
		"a node under a new ID":           {keyed, "new", "m1", false, peer.KeyProven},
		"another node's key":              {keyed, "m1", "m2", false, peer.KeyRefused},
		"a stranger":                      {keyed, "new", "x", false, peer.KeyRefused},
		"an agent as a node":              {keyed, "a1", "a1", false, peer.KeyRefused},
		"an agent as a new node":          {keyed, "new", "a1", false, peer.KeyRefused},
		"an agent as a new agent":         {keyed, "new", "a1", true, peer.KeyRefused},
		"before the upgrade":              {older, "m1", "x", false, peer.KeyUnrecorded},
		"a key that is not yet recorded":  {upgrading, "m2", "x", false, peer.KeyUnrecorded},
		"beside an unrecorded key":        {upgrading, "m1", "x", false, peer.KeyRefused},
		"an unrecorded key after a rekey": {rekeyed, "m2", "x", false, peer.KeyRefused},
	} {
		c := peer.Credentials{ID: tt.id, Agent: tt.agent, Keys: [][]byte{[]byte(tt.key)}}
		if got := RosterOf(tt.state).Verify(c); got != tt.want {
			t.Errorf("%s: verdict = %d, want %d", name, got, tt.want)
		}
	}
}

// A node that replays the log must not trust former members again.
func TestOlderRosterIsIgnored(t *testing.T) {
	later := keyedState()
	later.Clock++
	later.Members.Delete("m2")
	delete(later.Cluster.MemberKeys, "m2")

	k := Keeper{Dir: datadir.New(t.TempDir())}
	nodetest.Must(t, saveRoster(k.Dir, RosterOf(later)))
	k.Load(nil)
	k.Update(RosterOf(keyedState()))
	k.Update(nil)

	if got := k.Verify(peer.Credentials{ID: "m2", Keys: [][]byte{[]byte("m2")}}); got != peer.KeyRefused {
		t.Errorf("verdict on the removed node = %d, want it refused", got)
	}
}

func TestDamagedRosterIsIgnored(t *testing.T) {
	dir := datadir.New(t.TempDir())
	nodetest.Must(t, saveRoster(dir, RosterOf(keyedState())))

	data, err := dir.Read(datadir.RosterFile)
	nodetest.Must(t, err)
	nodetest.Must(t, dir.Write(datadir.RosterFile, bytes.Replace(data, []byte(`"epoch":0`), []byte(`"epoch":8`), 1)))

	if r := loadRoster(dir); r != nil {
		t.Errorf("loaded a roster at %v, which no later one could replace", r.At)
	}
}

func TestCommittedStateOutranksFetchedRoster(t *testing.T) {
	forked := keyedState()
	forked.Epoch++
	forked.Cluster.CA = []byte("another")

	k := Keeper{Node: &Node{State: keyedState, UpToDate: func() bool { return true }}}
	k.roster.Store(RosterOf(forked))
	k.findSource(t.Context())

	if got, want := k.Roster().checksum(), RosterOf(keyedState()).checksum(); got != want {
		t.Errorf("roster = %+v, want that of the state", k.Roster())
	}
}

func TestSponsors(t *testing.T) {
	r := RosterOf(keyedState())
	later := r.At.Clock + 1

	for name, tt := range map[string]struct {
		id, sponsor string
		at          int64
		want        peer.KeyVerdict
	}{
		"admitted since":              {"new", "m1", later, peer.KeyProven},
		"admitted before, so removed": {"new", "m1", r.At.Clock, peer.KeyRefused},
		"admitted by a removed node":  {"new", "gone", later, peer.KeyRefused},
		"admitted by an agent":        {"new", "a1", later, peer.KeyRefused},
		"in the name of its sponsor":  {"m1", "m1", later, peer.KeyRefused},
	} {
		c := peer.Credentials{ID: tt.id, Keys: [][]byte{[]byte("x")}, Sponsors: []peer.Sponsor{{Key: []byte(tt.sponsor), At: tt.at}}}
		if got := r.Verify(c); got != tt.want {
			t.Errorf("%s: verdict = %d, want %d", name, got, tt.want)
		}
	}
}

// A member that missed both a node's admission and its removal must save the newer roster, and close that node's streams.
func TestUnseenRemovalChangesTheRoster(t *testing.T) {
	s := keyedState()
	before := RosterOf(s)
	s.Removed.Set("new", s.Clock)

	if after := RosterOf(s); after.digest() == before.digest() || !after.revokes(before) {
		t.Error("the roster after the removal counts as unchanged")
	}
}
