package incidents

import (
	"context"
	"fmt"
	"maps"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/node/history"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/find"
	"github.com/meridian-gtm/meridian/cmd/meridian/node/internal/rpc"
	"github.com/meridian-gtm/meridian/policy"
)

// The calls in which nodes copy each other's history. Release 0.5.0 knows neither.
const (
	CallPages  = "history-pages"
	CallStates = "history-states"
)

const (
	copyInterval = 5 * time.Second
	copyTimeout  = 30 * time.Second
	maxReply     = 1 << 20 // bytes of segments, after which a reply gets no more
	maxExport    = 8 << 20 // bytes of states in a reply
)

// A PagesRequest asks which segments have changed since an earlier reply, and for the data of some.
type PagesRequest struct {
	After peerState `json:"after"`
	Want  []string  `json:"want,omitempty"`
}

type segmentsReply struct {
	State    peerState        `json:"state"`
	Until    int64            `json:"until"` // the node's last observation
	Versions map[string]int64 `json:"versions,omitempty"`
	Segments [][]byte         `json:"pages,omitempty"`
}

// Pages serves CallPages.
func (r *Recorder) Pages(_ string, req PagesRequest) segmentsReply {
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

// copySegments copies the segments that this node lacks, and returns the nodes from which it could not.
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

// otherNodes returns the other nodes of the cluster.
func (r *Recorder) otherNodes() []policy.Member {
	if s := r.State(); s != nil {
		return find.Nodes(s, r.Peers.Self())
	}
	return nil
}

// copySegmentsOf copies the segments of one peer. Heads are added last, because they lack the periods that have been closed.
func (r *Recorder) copySegmentsOf(ctx context.Context, m policy.Member) error {
	req := PagesRequest{After: r.archive.peer(m.ID)}
	own := r.archive.ownHead().Name
	received := map[string]int64{}
	var heads []*segment

	for {
		var reply segmentsReply
		if err := r.Peers.Call(ctx, m.Cluster, CallPages, req, &reply); err != nil {
			return err
		}

		stuck := len(req.Want) > 0 // the segments that are left cannot be had
		for _, data := range reply.Segments {
			seg, err := decodeSegment(data)
			switch {
			case err != nil:
				r.logFailure(fmt.Errorf("reading a page from %s: %w", m.Node, err))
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

// A StatesRequest asks for the states of one service in the first span, or without a service, for an export.
type StatesRequest struct {
	Service string `json:"service,omitempty"`
	Spans   []span `json:"spans"`
}

type statesReply struct {
	Current  stateSpans `json:"current,omitempty"`
	Behind   stateSpans `json:"behind,omitempty"`
	Export   []byte     `json:"export,omitempty"`
	TooLarge bool       `json:"tooLarge,omitempty"`
	Problem  string     `json:"problem,omitempty"`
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

// copyStates asks each peer once for the states of the time in which this node was away or behind.
func (r *Recorder) copyStates(ctx context.Context) {
	defer r.survive()

	h := r.archive.ownHead().Head
	if len(h.Watches) == 0 {
		return
	}

	back := h.Watches[len(h.Watches)-1]
	for _, m := range r.otherNodes() {
		from := max(r.asked[m.ID], back.From-int64(history.Retention)) // only this task changes r.asked
		if back.Behind || from >= back.From || r.archive.observedBy(m.ID) <= back.From {
			continue
		}

		r.Yield(ctx)
		known, err := r.knownStates()

		// Each copy stores the names of all services twice, which is too much for an election or another leaderless view.
		st := r.archive.story()
		known = unite(append(known, st.running[r.Node].without(st.current)...))
		if err == nil && r.copyStatesOf(ctx, m, known.gapsIn(span{from, back.From})) {
			r.recording.Lock()
			r.asked[m.ID] = back.From
			r.recording.Unlock()
		}
	}
}

// knownStates returns the times for which this node has the states from a node that was up to date.
func (r *Recorder) knownStates() (spans, error) {
	var known []span
	err := r.states.Known(func(p policy.Period) { known = append(known, span{nanos(p.From), nanos(p.To)}) })
	return unite(known), err
}

// copyStatesOf copies a peer's states in some gaps, and reports whether that is done.
func (r *Recorder) copyStatesOf(ctx context.Context, m policy.Member, gaps spans) bool {
	if gaps.length() < second {
		return true
	}

	req := StatesRequest{Spans: gaps}
	reply := rpc.Broadcast[statesReply](ctx, r.Peers, []policy.Member{m}, copyTimeout, CallStates, req, nil)[0]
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
