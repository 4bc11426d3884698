package node

import (
	"context"
	"encoding/binary"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// maxRelayed limits the suspicions that wait for one agent. The agent finds the rest of a large outage by their regions.
const maxRelayed = 256

// suspicionRelay passes suspicions on to agents, which receive no reports. They travel in the replies to the agent's own reports,
// as check keys of 8 bytes each. Agents that predate confirm ignore those replies. The zero value is ready to use.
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
		case time.Since(w.asked) > silentAfter:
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

// decodeSuspicions decodes the check keys in the reply to an agent's report.
func decodeSuspicions(reply []byte) (keys []uint64) {
	for ; len(reply) >= 8; reply = reply[8:] {
		keys = append(keys, binary.LittleEndian.Uint64(reply))
	}
	return keys
}

// addReport records a report, which may be this node's own, and has the other vantages confirm the new failures in it.
func (v *nodeVantage) addReport(r policy.Report) {
	keys := v.reports.add(r)
	if len(keys) == 0 {
		return
	}
	list := v.cache.get(v.state())
	keys = slices.DeleteFunc(keys, func(key uint64) bool {
		at, ok := list.byKey[key]
		return !ok || list.checks[at].Monitor.Confirm == 0
	})
	if r.Vantage != v.id() {
		v.prober.Suspect(keys)
	}
	v.suspicions.add(r.Vantage, keys)
}

// handleReport serves a report from another member. The reply to an agent holds the other vantages' suspicions.
func (v *nodeVantage) handleReport(_ context.Context, from string, body []byte) ([]byte, error) {
	if _, err := v.decodeReport(from, body); err != nil {
		return nil, err
	}
	if m, _ := v.state().Members.Get(from); !m.Agent {
		return nil, nil
	}
	return v.takeSuspicions(from), nil
}
