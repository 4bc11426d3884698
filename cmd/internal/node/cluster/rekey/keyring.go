package rekey

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/cluster/trust"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// CallKey asks a node for the cluster key that unseals the authority's key in the request.
var CallKey = peer.Call[peer.Raw, peer.Raw]{Name: "key"}

const fetchTimeout = 5 * time.Second

// Keyring gives a node the cluster keys that its state needs, and deletes the others.
type Keyring struct {
	Dir   *datadir.Dir
	Port  *peer.Port
	Trust *trust.Keeper
	Log   *slog.Logger
	State func() *policy.State
	// Settled returns an index up to which the states are both served and in the journal.
	Settled func() uint64

	awaited atomic.Pointer[[]byte] // the sealed authority's key of a state that is held back

	finished   int    // the newest generation whose rekey is done
	finishedAt uint64 // an index at which it was
}

// Usable reports whether the node may go from one state to the next. A node that missed a rekey would otherwise lose its
// DNSSEC keys and its probes' secrets until it has the new key.
func (k *Keyring) Usable(current, next *policy.State) bool {
	c := next.Cluster
	if c.Rekey == nil || bytes.Equal(c.CA, current.Cluster.CA) {
		return true
	}
	if k.Dir.KeyFor(c.CAKey) != nil {
		k.Dir.BorrowOldKey(next)
		return true
	}

	k.awaited.Store(&c.CAKey)
	return len(find.Nodes(next, "")) == 1 // there is nobody to wait for
}

// Progress names the next cluster key if the node has it, and the state's key if the node seals with it.
func (k *Keyring) Progress() (p trust.Progress) {
	c := k.State().Cluster
	if c.Rekey != nil && k.Dir.KeyFor(c.Rekey.CAKey) != nil {
		p.Holds = policy.AuthorityID(c.Rekey.CA)
	}
	if datadir.WithKey(k.Dir.Key()).KeyFor(c.CAKey) != nil {
		p.Uses = policy.AuthorityID(c.CA)
	}
	return p
}

// HandleKey serves [CallKey]. From the start of a rekey, the caller must have replaced its own key.
func (k *Keyring) HandleKey(ctx context.Context, from string, authorityKey peer.Raw) (peer.Raw, error) {
	s := k.State()
	if r := s.Cluster.Rekey; r != nil {
		if key := s.Cluster.MemberKeys[from]; key.Generation != r.Generation || !peer.CallerOf(ctx).Proves(key.Public) {
			return nil, apierr.Errorf(apierr.Unavailable, "node %s gets the cluster's key once it has replaced its own", from)
		}
	}

	if key := k.Dir.KeyFor(authorityKey); key != nil {
		return key, nil
	}
	return nil, apierr.Errorf(apierr.Unavailable, "another node asked for the cluster's key (which encrypts stored secrets), but this node has no valid copy either")
}

// Run keeps the node's keys in step with its state until ctx is done.
func (k *Keyring) Run(ctx context.Context) error {
	logged := ""
	for {
		if err := k.sync(ctx); err == nil {
			logged = ""
		} else if err.Error() != logged && ctx.Err() == nil {
			logged = err.Error()
			k.Log.Error("could not update this node's copy of the cluster's key; retrying", "error", err)
		}

		if !timing.Sleep(ctx, timing.NextTick(trust.Interval)) {
			return nil
		}
	}
}

// sync does one round of the Keyring's work.
func (k *Keyring) sync(ctx context.Context) error {
	if k.Port.Identity() == nil {
		return nil
	}

	s := k.State()
	err := k.useKeyOf(ctx, s)
	if err == nil {
		err = k.Dir.DropSpareKeys(k.sparesUnused)
	}

	if r := s.Cluster.Rekey; r != nil && r.CAKey != nil {
		err = errors.Join(err, k.fetchSpare(ctx, r.CAKey))
	}
	if awaited := k.awaited.Swap(nil); awaited != nil { // set again for as long as the state is held back
		err = errors.Join(err, k.fetchSpare(ctx, *awaited))
	}
	return err
}

// useKeyOf makes the node seal with the key of a state. It fetches the key if this node's copy is damaged.
func (k *Keyring) useKeyOf(ctx context.Context, s *policy.State) error {
	if s.Cluster.CAKey == nil { // no state yet to test the key against
		return nil
	}

	if key := k.Dir.KeyFor(s.Cluster.CAKey); key != nil {
		if bytes.Equal(key, k.Dir.Key()) {
			return nil
		}
		return k.Dir.UseKey(key)
	}

	key := k.fetch(ctx, s.Cluster.CAKey)
	if key == nil {
		return fmt.Errorf("%s is damaged or missing, and no other node has provided it, so this node cannot decrypt secrets. "+
			"Copy the file from any other node, or from a backup of this directory, and restart this node", k.Dir.Path(datadir.ClusterKeyFile))
	}

	if err := k.Dir.ReplaceDamaged(datadir.ClusterKeyFile, key); err != nil {
		k.Log.Error("could not save the cluster's key; it must be fetched again after a restart", "error", err)
	}

	k.Dir.SetKey(key)
	k.Dir.BorrowOldKey(s)
	k.Log.Warn("the cluster's key was damaged or missing; restored it from another node")
	return nil
}

// fetchSpare saves the key that unseals an authority's key, if this node lacks it and another provides it.
func (k *Keyring) fetchSpare(ctx context.Context, authorityKey []byte) error {
	if k.Dir.KeyFor(authorityKey) != nil {
		return nil
	}
	if key := k.fetch(ctx, authorityKey); key != nil {
		return k.Dir.AddKey(key)
	}
	return nil
}

// fetch asks the other nodes for the key that unseals an authority's key. It returns nil if none provides it.
func (k *Keyring) fetch(ctx context.Context, authorityKey []byte) (found []byte) {
	ctx, cancel := context.WithTimeout(ctx, fetchTimeout)
	defer cancel()

	var first sync.Once
	var calls sync.WaitGroup
	for _, addr := range k.Trust.NodeAddrs() {
		calls.Go(func() {
			key, err := peer.Ask(ctx, k.Port, addr, CallKey, authorityKey)
			if err == nil && datadir.WithKey(key).KeyFor(authorityKey) != nil {
				first.Do(func() { found = key })
				cancel()
			}
		})
	}

	calls.Wait()
	return found
}

// sparesUnused reports whether the node needs only its cluster key, even if it restarts now.
func (k *Keyring) sparesUnused() bool {
	s, roster := k.State(), k.Trust.Roster()
	r := s.Cluster.Rekey
	if r == nil || r.Running() || roster == nil || roster.Generation != r.Generation || k.Progress().Uses == "" {
		return false
	}

	if k.finished != r.Generation {
		k.finished = r.Generation
		k.finishedAt = s.Index
	}
	return k.Settled() >= k.finishedAt
}
