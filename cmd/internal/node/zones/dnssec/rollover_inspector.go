package dnssec

import (
	"context"
	"reflect"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/dnsquery"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

const (
	behindAfter  = 2 * time.Second // a server that lags for less is not worth a log entry
	recheckNodes = time.Second
)

// signingInspector collects the facts about a zone that package rollover needs.
type signingInspector struct {
	*Service
	clock func() int64

	mu        sync.Mutex // guards what all zones share
	served    uint64     // every node has published this index
	behind    []string   // the nodes that were behind when last asked
	askedAt   time.Time
	canSignAt uint64 // every node could sign at this index
	steered   map[dnszone.Name]uint32
	steeredOf [2]uint64
}

// inspect generates any keys that are due, and finds out which servers serve the zone's current keys, what its
// parent publishes, and whether the delegated servers are ready for the next step.
func (i *signingInspector) inspect(ctx context.Context, state *policy.State, zone dnszone.Name) change.ZoneFindings {
	f := change.ZoneFindings{Zone: zone}
	z, _ := state.Zones.Get(zone.Key())
	s := state.SigningOf(zone.Key())
	if s == nil {
		f.Keys = i.makeKeys(rollover.FirstKeys(z, state.SigningPolicies.Ref(zone.String()).Spec))
		return f
	}

	f.Changed = s.Changed
	if request, at := rollover.Due(s); at != 0 && at <= i.clock() {
		f.Keys = i.makeKeys(rollover.NextKeys(s, request))
	}

	if rollover.Propagating(s) {
		behind := slices.Concat(i.signersBehind(ctx, z, s), i.serversBehind(ctx, state, zone))
		if len(behind) == 0 && rollover.StateOf(s) == rollover.Signing {
			behind = i.nodesUnable(ctx, state)
		}
		if rollover.HandingOver(s) {
			behind = i.holdForDelegation(ctx, state, s, behind)
		}

		f.Served = len(behind) == 0
		if f.Served {
			f.LargestTTL = rollover.LargestTTL(z, i.steeredTTLs(state))
		} else if i.clock()-s.Wait.Began >= int64(behindAfter) {
			f.Behind = behind
		}
	}

	var delegation sync.WaitGroup
	if state.Feature >= feature.Moves {
		judge := f.Served || !rollover.Propagating(s) // until then, this cluster's own servers may fail
		delegation.Go(func() { f.Delegation = i.checkDelegation(ctx, state, z, s, judge) })
	}

	f.Parent = i.parentDS(ctx, state, s)
	delegation.Wait()
	if f.Delegation != nil && !f.Served && !reflect.DeepEqual(f.Delegation.Servers, s.Delegation.Servers) {
		f.LargestTTL = rollover.LargestTTL(z, i.steeredTTLs(state)) // for the answers of a server that has left
	}
	return f
}

// makeKeys generates the keys of an order, unless it was refused, which the zone's status reports.
func (i *signingInspector) makeKeys(order rollover.KeySpec, refused error) []zonesign.Key {
	if refused != nil {
		return nil
	}
	keys, err := order.Generate(i.Service)
	if err != nil {
		i.Log.Error("cannot make DNSSEC keys; retrying", "error", err)
	}
	return keys
}

// steeredTTLs is rollover.SteeredTTLs with a cache.
func (i *signingInspector) steeredTTLs(s *policy.State) map[dnszone.Name]uint32 {
	i.mu.Lock()
	defer i.mu.Unlock()
	if of := [2]uint64{s.Services.Sum(), s.Zones.Sum()}; of != i.steeredOf {
		i.steered, i.steeredOf = rollover.SteeredTTLs(s), of
	}
	return i.steered
}

// serversBehind lists the nodes and secondaries that do not serve a zone as the state has it.
func (i *signingInspector) serversBehind(ctx context.Context, s *policy.State, zone dnszone.Name) []string {
	behind := append(i.nodesBehind(ctx, s.Index), i.SecondariesBehind(ctx, s, zone)...)
	slices.Sort(behind)
	return behind
}

// nodesBehind lists the nodes that have not published index. It includes unreachable nodes, because those may still be
// answering queries, but not the edges that are confirmed as stopped.
func (i *signingInspector) nodesBehind(ctx context.Context, index uint64) []string {
	i.mu.Lock()
	defer i.mu.Unlock()

	if index <= i.served {
		return nil
	}

	if len(i.behind) == 0 || time.Since(i.askedAt) >= recheckNodes {
		i.behind = nil
		for _, p := range i.Settle(ctx, index) {
			if !p.Done() && !i.State().IsStoppedEdge(p.ID) {
				i.behind = append(i.behind, "node "+p.Node)
			}
		}

		i.askedAt = time.Now()
		if len(i.behind) == 0 {
			i.served = index
		}
	}

	return slices.Clone(i.behind)
}

// CallCanSign asks a node whether it can sign with the keys that it has published. The request is nil.
var CallCanSign = peer.Call[*struct{}, bool]{Name: "can-sign"}

// nodesUnable lists the nodes that have published a state but cannot sign with its keys.
func (i *signingInspector) nodesUnable(ctx context.Context, s *policy.State) (list []string) {
	i.mu.Lock()
	defer i.mu.Unlock()

	if s.Index <= i.canSignAt {
		return nil
	}

	local := func(context.Context) (bool, error) { return i.DNS.CheckSigning() == nil, nil }
	for _, r := range rpc.Broadcast(ctx, i.Peers, find.Nameservers(s, ""), rpc.ConfirmTimeout, CallCanSign, nil, local) {
		if !r.Value && !s.IsStoppedEdge(r.ID) {
			list = append(list, "node "+r.Node)
		}
	}

	if len(list) == 0 {
		i.canSignAt = s.Index
	}
	return list
}

// signersBehind lists the other signers that do not publish the keys that are about to sign.
func (i *signingInspector) signersBehind(ctx context.Context, z *dnszone.Zone, s *zonesign.Signing) []string {
	keys := rollover.KeysToShare(s)
	switch {
	case len(keys) == 0:
		return nil
	case s.Standby && !rollover.HasSharedKeys(s, z):
		return []string{"the primary"}
	case s.Standby && len(s.Policy.OtherSigners) == 0:
		return nil
	}
	return i.clientFor(s.Policy).signersLacking(ctx, dnsquery.ApexNameservers(z), keys)
}

// parentDS returns the DS records that a zone's parent publishes. If this cluster hosts the parent, they come from the
// state.
func (i *signingInspector) parentDS(ctx context.Context, state *policy.State, s *zonesign.Signing) *zonesign.ParentView {
	settings, own := s.Policy.ParentOrDefault(), rollover.OwnParent(state, s.Zone)
	switch {
	case settings.None:
		return &zonesign.ParentView{}
	case own == nil || len(settings.Servers) > 0:
		return i.clientFor(s.Policy).parentDS(ctx)
	}

	set := rollover.DSIn(own, s.Zone)
	answer := zonesign.ParentAnswer{Server: "this cluster", DS: set.Data, TTL: set.TTL}
	if behind := i.serversBehind(ctx, state, own.Name); len(behind) > 0 {
		answer.Error = "waiting for " + strings.Join(behind, ", ")
	}
	return &zonesign.ParentView{Zone: own.Name, Servers: []zonesign.ParentAnswer{answer}}
}
