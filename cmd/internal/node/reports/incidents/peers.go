package incidents

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/find"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/rpc"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/history"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/raftstore/peer"
)

// These are the calls in which nodes copy each other's history. The protocol calls a segment a page.
var (
	CallSegments = peer.Call[SegmentsRequest, segmentsReply]{Name: "history-pages"}
	CallStates   = peer.Call[StatesRequest, statesReply]{Name: "history-states"}
)

const (
	copyInterval = 5 * time.Second
	copyTimeout  = 30 * time.Second
	maxReply     = 1 << 20 // the bytes of segments after which a reply takes no more
	maxExport    = 8 << 20 // the most bytes of states in a reply
)

// A SegmentsRequest asks a peer which segments it has added since an earlier reply, and for the data of the segments
// named in Want.
type SegmentsRequest struct {
	After peerState `json:"after"`
	Want  []string  `json:"want,omitempty"`
}

// A segmentsReply answers a SegmentsRequest.
type segmentsReply struct {
	State    peerState        `json:"state"`              // the next request's After
	Until    int64            `json:"until"`              // the time of the peer's last observation
	Versions map[string]int64 `json:"versions,omitempty"` // by name, of the segments added since After
	Segments [][]byte         `json:"pages,omitempty"`    // the data of wanted segments, up to maxReply
}

// Segments serves CallSegments. It offers the segments of all nodes, and not only this node's, so that a new node
// also gets the history of nodes that are gone.
func (r *Recorder) Segments(_ string, req SegmentsRequest) segmentsReply {
	a := r.archive
	now := r.now()

	a.mu.Lock()
	defer a.mu.Unlock()

	reply := segmentsReply{
		State:    peerState{Run: a.run, Number: a.latest},
		Until:    a.until[a.ownName],
		Versions: map[string]int64{},
	}
	if now-reply.Until <= maxStep {
		reply.State.Head = a.ownName
	}

	for name, number := range a.arrivals {
		if req.After.Run != a.run || number > req.After.Number {
			reply.Versions[name] = a.segments[name].Version
		}
	}

	size := 0
	for _, name := range req.Want {
		if seg := a.segments[name]; seg != nil && size < maxReply {
			reply.Segments = append(reply.Segments, seg.data)
			size += len(seg.data)
		}
	}
	return reply
}

// copySegments copies from all peers the segments that this node lacks. It returns the peers that were silent, or whose
// calls failed.
func (r *Recorder) copySegments(ctx context.Context, timeout time.Duration) (missing []policy.Member) {
	limited, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()

	nodes := r.otherNodes()
	copied := make([]bool, len(nodes))
	var all sync.WaitGroup
	for i, m := range nodes {
		all.Go(func() { copied[i] = r.Peers.Silence(m.ID) == 0 && r.copySegmentsOf(limited, m) == nil })
	}
	all.Wait()

	reached := map[string]bool{}
	for i, m := range nodes {
		reached[m.ID] = copied[i]
		if !copied[i] {
			missing = append(missing, m)
		}
	}

	if ctx.Err() == nil {
		r.archive.keepLive(reached)
	}
	return missing
}

// otherNodes returns the nodes whose history this one copies. Nobody copies that of an edge.
func (r *Recorder) otherNodes() []policy.Member {
	if s := r.State(); s != nil {
		return find.Voters(s, r.Peers.Self())
	}
	return nil
}

// copySegmentsOf copies from one peer the segments that this node lacks, in as many calls as that takes. It adds head
// segments last. A new head no longer has the periods that were closed, so until their segments have arrived, those
// periods would be missing from the story.
func (r *Recorder) copySegmentsOf(ctx context.Context, m policy.Member) error {
	req := SegmentsRequest{After: r.archive.peer(m.ID)}
	own := r.archive.ownHead().Name
	received := map[string]int64{}
	var heads []*segment

	for {
		reply, err := r.Peers.Ask(ctx, m.Cluster, CallSegments, req)
		if err != nil {
			return err
		}

		// Give up if a reply has none of the wanted segments in readable form.
		stuck := len(req.Want) > 0
		for _, data := range reply.Segments {
			seg, err := decodeSegment(data)
			switch {
			case err != nil:
				r.logFailure(fmt.Errorf("reading a segment from %s: %w", m.Node, err))
				continue
			case seg.Name == own:
			case seg.Head != nil:
				heads = append(heads, seg)
			default:
				r.archive.add(seg)
			}
			received[seg.Name] = seg.Version
			stuck = false
		}

		maps.DeleteFunc(reply.Versions, func(name string, version int64) bool {
			return name == own || received[name] >= version
		})

		req.Want = r.archive.lacks(reply.Versions)
		if len(req.Want) == 0 || stuck {
			r.archive.add(heads...)
			r.archive.setPeer(m.ID, reply.State, reply.Until)
			return nil
		}
	}
}

// A StatesRequest asks a peer for part of its log of states. With a Service, it asks for that service's states in the
// first span. Without one, it asks for an export of all services' states in all the spans.
type StatesRequest struct {
	Service string `json:"service,omitempty"`
	Spans   []span `json:"spans"`
}

// A statesReply answers a StatesRequest.
type statesReply struct {
	Current  stateSpans `json:"current,omitempty"`  // the service's states, as up-to-date nodes saw them
	Behind   stateSpans `json:"behind,omitempty"`   // its states, as nodes that were behind saw them
	Export   []byte     `json:"export,omitempty"`   // for history.StateLog.Import
	TooLarge bool       `json:"tooLarge,omitempty"` // the export would exceed maxExport
	Problem  string     `json:"problem,omitempty"`  // why the log could not be read
}

// States serves CallStates.
func (r *Recorder) States(_ string, req StatesRequest) (reply statesReply) {
	var err error
	if req.Service != "" && len(req.Spans) > 0 {
		reply.Current, reply.Behind, err = r.statesOf(req.Service, req.Spans[0])
	} else {
		var wanted []policy.Period
		for _, s := range unite(req.Spans) {
			wanted = append(wanted, policy.Period{From: clockTime(s.From), To: clockTime(s.To)})
		}
		reply.Export, err = r.states.Export(wanted, maxExport)
	}

	switch {
	case err != nil:
		return statesReply{Problem: err.Error()}
	case len(reply.Export) > maxExport:
		return statesReply{TooLarge: true}
	}
	return reply
}

// copyStates fills the gaps in this node's log of states from its peers. Each time that the node is up to date again
// after having been away or behind, it asks each peer once. It waits until the peer has observed since that return, so
// that the peer's log covers the gap.
func (r *Recorder) copyStates(ctx context.Context) {
	defer r.survive()

	h := r.archive.ownHead().Head
	if len(h.Watches) == 0 {
		return
	}

	back := h.Watches[len(h.Watches)-1]
	for _, m := range r.otherNodes() {
		// Only this task changes r.asked, so it may read the map without the lock.
		from := max(r.asked[m.ID], back.From-int64(history.Retention))
		if back.Behind || from >= back.From || r.archive.observedBy(m.ID) <= back.From {
			continue
		}

		r.Yield(ctx)
		known, err := r.knownStates()

		// Do not ask for times in which this node was running and no node was up to date, as in an election. Peers know
		// no better, and each copy stores the names of all services twice.
		st := r.archive.story()
		known = unite(append(known, st.running[r.Node].without(st.current)...))
		if err == nil && r.copyStatesOf(ctx, m, known.gapsIn(span{from, back.From})) {
			r.recording.Lock()
			r.asked[m.ID] = back.From
			r.recording.Unlock()
		}
	}
}

// knownStates returns the times for which this node's log has states from a node that was up to date.
func (r *Recorder) knownStates() (spans, error) {
	var known []span
	err := r.states.Known(func(p policy.Period) { known = append(known, span{units.Nanos(p.From), units.Nanos(p.To)}) })
	return unite(known), err
}

// copyStatesOf copies a peer's states for some gaps, and reports whether the peer need not be asked again. It halves a
// request whose reply would be too large, and gives up on a part that is still too large at under a minute.
func (r *Recorder) copyStatesOf(ctx context.Context, m policy.Member, gaps spans) bool {
	if gaps.length() < second {
		return true
	}

	req := StatesRequest{Spans: gaps}
	reply := rpc.Broadcast(ctx, r.Peers, []policy.Member{m}, copyTimeout, CallStates, req, nil)[0]
	if reply.Err != nil || reply.Value.Problem != "" {
		return false
	}

	if reply.Value.TooLarge {
		from := gaps[0].From
		to := gaps[len(gaps)-1].To
		if to-from < minute {
			return true
		}

		middle := from + (to-from)/2
		return r.copyStatesOf(ctx, m, gaps.within(span{from, middle})) &&
			r.copyStatesOf(ctx, m, gaps.within(span{middle, to}))
	}

	r.recording.Lock()
	defer r.recording.Unlock()
	r.logFailure(r.states.Import(reply.Value.Export))
	return true
}
