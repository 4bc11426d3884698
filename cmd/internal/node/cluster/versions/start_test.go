package versions

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/journal"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/nodeconfig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

var discard = slog.New(slog.DiscardHandler)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// newMemberDir returns a data directory with the identity of a node or an agent.
func newMemberDir(t *testing.T, authority *peer.Authority, id string, agent bool) *datadir.Dir {
	issue := authority.Issue
	if agent {
		issue = authority.IssueAgent
	}

	key := must(peer.NewKey())
	cert := must(issue(must(peer.NewRequest(key, id)), id))
	dir := datadir.New(t.TempDir())
	if err := dir.SaveIdentity(id, authority.ClusterID, authority.Certificate, cert, key, nil); err != nil {
		t.Fatal(err)
	}
	return dir
}

// startOther runs the cluster port of a node ns2 that has a level, and returns its record.
func startOther(t *testing.T, authority *peer.Authority, level int, voter bool) policy.Member {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	identity := must(newMemberDir(t, authority, "m2", false).LoadIdentity(""))
	port := must(peer.New(peer.Config{Listener: listener, Identity: identity, Logger: discard}))
	record := policy.Member{ID: "m2", Node: "ns2", Cluster: listener.Addr().String(), Voter: voter, Feature: level}

	port.Register(rpc.CallStatus.Spec, func(context.Context, string, []byte) ([]byte, error) {
		return json.Marshal(map[string]any{"id": "m2", "node": "ns2", "voter": voter, "version": "v0.7.0", "able": level})
	})
	port.Register(rpc.CallAssignment.Spec, func(context.Context, string, []byte) ([]byte, error) {
		return json.Marshal(map[string]any{"nodes": []policy.Member{record}})
	})

	var running sync.WaitGroup
	running.Go(func() { _ = port.Run(t.Context()) })
	t.Cleanup(running.Wait)
	return record
}

// storeMember gives dir a journal that lists a member with a level that is too low.
func storeMember(t *testing.T, dir *datadir.Dir, m policy.Member) {
	m.Feature = oldLevel
	s := policy.NewState()
	s.Index = 1
	s.Members.Set(m.ID, m)
	if err := journal.Write(dir.Path(datadir.JournalDir), s, discard); err != nil {
		t.Fatal(err)
	}
}

func TestCheckStart(t *testing.T) {
	for _, c := range []struct {
		name    string
		agent   bool // the member that starts
		level   int  // of the other
		voter   bool
		refused bool
	}{
		{"a node beside an old voter", false, oldLevel, true, true},
		{"a node beside a voter that was upgraded", false, feature.Previous, true, false},
		{"a node beside an old edge", false, oldLevel, false, false},
		{"an agent beside an old voter", true, oldLevel, true, true},
		{"an agent beside the previous release", true, feature.Previous, true, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			authority := must(peer.NewAuthority("c1"))
			dir := newMemberDir(t, authority, "m1", c.agent)
			other := startOther(t, authority, c.level, c.voter)

			var cluster nodeconfig.Cluster
			if c.agent {
				cluster.Join = []string{other.Cluster}
			} else {
				storeMember(t, dir, other)
			}

			err := CheckStart(t.Context(), dir, cluster)
			if errors.Is(err, ErrTooOld) != c.refused || (err != nil && !strings.Contains(err.Error(), "ns2")) {
				t.Errorf("the first start: %v, want refused = %t", err, c.refused)
			}

			RecordStart(dir, discard)
			if err := CheckStart(t.Context(), dir, cluster); err != nil {
				t.Errorf("a later start: %v", err)
			}
		})
	}
}

func TestCheckStartPassesStoppedVoters(t *testing.T) {
	listener := must(net.Listen("tcp", "127.0.0.1:0"))
	listener.Close()

	dir := newMemberDir(t, must(peer.NewAuthority("c1")), "m1", false)
	storeMember(t, dir, policy.Member{ID: "m2", Node: "ns2", Cluster: listener.Addr().String(), Voter: true})
	if err := CheckStart(t.Context(), dir, nodeconfig.Cluster{}); err != nil {
		t.Error(err)
	}
}

// After a start of this version, an old one was put back, and is now to be replaced by a reload.
func TestCheckStartAsksTheProcessThatItReplaces(t *testing.T) {
	authority := must(peer.NewAuthority("c1"))
	dir := newMemberDir(t, authority, "m2", false)
	own := startOther(t, authority, oldLevel, true)
	storeMember(t, dir, own)

	RecordStart(dir, discard)
	if err := CheckStart(t.Context(), dir, nodeconfig.Cluster{Listen: own.Cluster}); !errors.Is(err, ErrTooOld) || !strings.Contains(err.Error(), "a restart") {
		t.Errorf("CheckStart = %v, want %v, and the advice to restart", err, ErrTooOld)
	}
}

// A new cluster needs an empty data directory.
func TestRecordStartLeavesAnEmptyDirectory(t *testing.T) {
	dir := datadir.New(t.TempDir())
	RecordStart(dir, discard)
	if dir.Has(datadir.OldestPeerFile) {
		t.Errorf("%s was written", datadir.OldestPeerFile)
	}
}
