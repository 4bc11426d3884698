package vantage

import (
	"encoding/binary"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/rpc"
)

// maxRelayed limits the suspicions that wait for one agent. The agent finds the rest of a large outage by their
// regions.
const maxRelayed = 256

// suspicionRelay passes suspicions on to agents, which receive no reports. They travel in the replies to the agent's
// own reports, as check keys of 8 bytes each. Agents that predate confirm ignore those replies. The zero value is ready
// to use.
type suspicionRelay struct {
	mu      sync.Mutex
	waiting map[string]*agentQueue // by agent
}

// agentQueue holds the check keys that are queued for one agent.
type agentQueue struct {
	keys  []uint64
	asked time.Time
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

// take returns the encoded keys that were added since the agent last asked.
func (r *suspicionRelay) take(agent string) (reply []byte) {
	r.mu.Lock()
	defer r.mu.Unlock()

	if r.waiting == nil {
		r.waiting = map[string]*agentQueue{}
	}

	if w := r.waiting[agent]; w != nil {
		for _, key := range w.keys {
			reply = binary.LittleEndian.AppendUint64(reply, key)
		}
	}

	r.waiting[agent] = &agentQueue{asked: time.Now()}
	return reply
}

// DecodeSuspicions decodes the check keys in the reply to an agent's report.
func DecodeSuspicions(reply []byte) (keys []uint64) {
	for ; len(reply) >= 8; reply = reply[8:] {
		keys = append(keys, binary.LittleEndian.Uint64(reply))
	}
	return keys
}

// TakeSuspicions returns the encoded keys of the checks that other vantages began to suspect since the agent last
// asked.
func (v *Vantage) TakeSuspicions(agent string) []byte { return v.suspicions.take(agent) }
