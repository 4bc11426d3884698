package vantage

import (
	"encoding/binary"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/policy/health"
	"github.com/meridian-gtm/meridian/probes"
)

// maxRelayed limits the suspicions that wait for one agent. The agent finds the rest of a large outage by their
// regions.
const maxRelayed = 256

// maxRechecks limits the rechecks that wait for one agent, to as many as it can begin in five seconds.
const maxRechecks = 5 * health.MaxExtraRate

// The key of a check to recheck travels among the suspicions, XORed with the mask for its reason. Keys are hashes, so
// the result is the key of no check.
const (
	atRiskMask    = 0x9e3779b97f4a7c15
	undrainedMask = 0xc2b2ae3d27d4eb4f
)

func masked(keys []uint64, mask uint64) []uint64 {
	list := make([]uint64, len(keys))
	for i, key := range keys {
		list[i] = key ^ mask
	}
	return list
}

// suspicionRelay passes suspicions on to agents, which receive no reports. They travel in the replies to the agent's
// own reports, as check keys of 8 bytes each. Agents that predate confirm ignore those replies. The zero value is ready
// to use.
type suspicionRelay struct {
	mu      sync.Mutex
	waiting map[string]*agentQueue // by agent
}

// agentQueue holds the check keys that are queued for one agent.
type agentQueue struct {
	keys     []uint64
	rechecks []uint64 // masked
	asked    time.Time
}

// add queues keys for every reporting agent except their sender.
func (r *suspicionRelay) add(from string, keys []uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for id, w := range r.waiting {
		switch {
		case time.Since(w.asked) > rpc.SilentAfter:
			delete(r.waiting, id)
		case id != from:
			w.keys = append(w.keys, keys[:min(len(keys), maxRelayed-len(w.keys))]...)
		}
	}
}

// addRechecks queues keys for every reporting agent.
func (r *suspicionRelay) addRechecks(keys []uint64, mask uint64) {
	r.mu.Lock()
	defer r.mu.Unlock()

	for _, w := range r.waiting {
		w.rechecks = append(w.rechecks, masked(keys[:min(len(keys), maxRechecks-len(w.rechecks))], mask)...)
	}
}

// take returns the encoded keys that were added since the agent last asked.
func (r *suspicionRelay) take(agent string) (reply []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.waiting == nil {
		r.waiting = map[string]*agentQueue{}
	}

	if w := r.waiting[agent]; w != nil {
		for _, key := range slices.Concat(w.keys, w.rechecks) {
			reply = binary.LittleEndian.AppendUint64(reply, key)
		}
	}

	r.waiting[agent] = &agentQueue{asked: time.Now()}
	return reply
}

// FollowReply starts the extra probes that the reply to an agent's report asks for.
func FollowReply(p *probes.Prober, reply []byte) {
	keys := decodeSuspicions(reply)
	p.Suspect(keys)
	p.RecheckUndrained(masked(keys, undrainedMask))
	p.Recheck(masked(keys, atRiskMask))
}

// decodeSuspicions decodes the check keys in the reply to an agent's report.
func decodeSuspicions(reply []byte) (keys []uint64) {
	for ; len(reply) >= 8; reply = reply[8:] {
		keys = append(keys, binary.LittleEndian.Uint64(reply))
	}
	return keys
}

// TakeSuspicions returns the encoded keys of the checks that other vantages began to suspect since the agent last
// asked.
func (v *Vantage) TakeSuspicions(agent string) []byte { return v.suspicions.take(agent) }
