// Package admission estimates the memory that a state needs, and refuses the changes after which a node would lack it.
// Its decisions come before the log and are not replicated, so its costs can change without a feature level.
//
// Start reading at [Gate.Admit].
package admission

import (
	"fmt"
	"log/slog"
	"runtime/debug"
	"sync"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// A Gate follows the size of a node's state, and judges changes by it. Its exported fields must be set before use. It is
// safe for concurrent use.
type Gate struct {
	Node   string // this node's label
	Memory int64  // bytes that this node may use; 0 if unknown
	State  func() *policy.State
	Log    *slog.Logger

	mu       sync.Mutex
	state    *policy.State // what tally counts
	tally    *tally
	canaries map[canary]size // what each running canary adds
	inFlight size            // the sum of the claims
	claims   map[string]*claim
	overrun  int64 // see reserveEnd
}

// A canary identifies the content of a draft that some nodes serve.
type canary struct {
	draft   string
	version uint64
}

// A claim is the memory of a change that has been admitted, but not applied yet.
type claim struct {
	growth  size
	holders int // attempts with its request ID
}

// Admit refuses a change for which a node would lack the memory. Otherwise the change counts against later ones until
// the caller calls done, which it must do once State includes the change or the change has failed.
func (g *Gate) Admit(c change.Change) (done func(), refusal *apierr.Error) {
	if !change.MayGrow(c.Body) { // so a failover never waits for the lock
		return func() {}, nil
	}

	held := g.join(c.Request)
	if held == nil {
		held, refusal = g.judge(c)
	}
	if held == nil {
		return func() {}, refusal
	}
	return func() { g.release(c.Request, held) }, nil
}

// Check returns the refusal that a change would get, or nil.
func (g *Gate) Check(c change.Change) error {
	c.Request = "" // nothing may join its claim
	done, refusal := g.Admit(c)
	if refusal != nil {
		return refusal
	}

	done()
	return nil
}

// judge decides on a change. It returns neither a claim nor a refusal if there is nothing to judge.
func (g *Gate) judge(c change.Change) (*claim, *apierr.Error) {
	before := g.State()
	if _, memory := g.smallestNode(before); memory == 0 || before.Requests.Has(c.Request) {
		return nil, nil
	}

	after := g.sketch(before, c) // the slowest step, which needs no lock
	if after == before {
		return nil, nil
	}

	held, result := g.decide(c, before, after)
	if held != nil {
		return held, nil
	}

	text := fmt.Sprintf("with this change, the configuration and zones would need about %s of memory, but %s", mebibytes(result.Bytes()), result.room())
	return nil, apierr.Errorf(apierr.Conflict, "%s; %s", text, result.advice()).WithCode(message.NoMemory)
}

// decide is the part of judge that needs the lock. If it returns no claim, result is the usage that is too high.
func (g *Gate) decide(c change.Change, before, after *policy.State) (_ *claim, result Usage) {
	g.mu.Lock()
	defer g.mu.Unlock()

	result = g.usage()
	growth := g.growth(before, after)
	for id, added := range g.canaries {
		if before.Drafts.Has(id.draft) && !after.Drafts.Has(id.draft) { // it is published, and was counted already
			growth.add(added, -1)
		}
	}

	if growth.bytes() <= 0 {
		return g.claim(c.Request, size{}), result // it frees nothing until it is applied
	}

	limit := result.Limit()
	if mayUseReserve(c.Body, growth, arrived(before, after)) {
		limit = g.reserveEnd(result)
	}

	result.state = after
	result.size.add(g.inFlight, 1)
	result.size.add(growth, 1)
	if result.memory > 0 && result.Bytes() > limit {
		return nil, result
	}
	return g.claim(c.Request, growth), result
}

// claim sets memory aside for a request. The caller must hold the lock.
func (g *Gate) claim(request string, growth size) *claim {
	held := &claim{growth: growth, holders: 1}
	g.inFlight.add(growth, 1)
	if request != "" {
		g.claims[request] = held
	}
	return held
}

// mayUseReserve reports whether a change may raise the estimate beyond the limit. transferred is what its transfers have
// added in all their steps.
func mayUseReserve(b change.Body, growth size, transferred int64) bool {
	isEdit := !growth.addsThings() && growth.bytes() <= maxEdit
	return transferred <= maxTransfer && (isEdit || change.IsUrgent(b))
}

// reserveEnd returns how far the changes that may use the reserve can raise the estimate. A state may be beyond the
// reserve without their doing, as after an upgrade or when a smaller node has joined. They then get another reserve,
// which begins at the lowest estimate that they have met since.
func (g *Gate) reserveEnd(u Usage) int64 {
	if end := u.Limit() + reserve; u.Bytes() <= end {
		g.overrun = 0
		return end
	}

	if g.overrun == 0 || u.Bytes() < g.overrun {
		g.overrun = u.Bytes()
	}
	return g.overrun + reserve
}

// join returns the claim of a request that is in flight already, or nil. That is a retry, or the end of a staged write.
func (g *Gate) join(request string) *claim {
	g.mu.Lock()
	defer g.mu.Unlock()

	held := g.claims[request]
	if held != nil {
		held.holders++
	}
	return held
}

// release gives up a claim from join or judge.
func (g *Gate) release(request string, held *claim) {
	g.mu.Lock()
	defer g.mu.Unlock()

	if held.holders--; held.holders > 0 {
		return
	}

	g.inFlight.add(held.growth, -1)
	if g.claims[request] == held {
		delete(g.claims, request)
	}
}

// sketch is like change.Sketch, but survives a panic. The state machine then deals with the change.
func (g *Gate) sketch(s *policy.State, c change.Change) (after *policy.State) {
	defer func() {
		if r := recover(); r != nil {
			g.Log.Error("estimating the size of a change panicked; this is a bug", "panic", r, "stack", string(debug.Stack()))
			after = s
		}
	}()
	return change.Sketch(s, c)
}

// growth returns by how much two states differ. from must be the current state, or one just before it.
func (g *Gate) growth(from, to *policy.State) size {
	_, memory := g.smallestNode(from)
	growth := g.tally.total(to, g.tally.diff(from, to, memory))
	growth.add(g.tally.total(from, new(tally)), -1)
	return growth
}

// Usage returns the usage of the current state. Calling it regularly keeps the work for each change small.
func (g *Gate) Usage() Usage {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.usage()
}

// usage implements Usage. The caller must hold the lock.
func (g *Gate) usage() Usage {
	if g.state == nil {
		g.state, g.tally, g.claims = policy.NewState(), newTally(), map[string]*claim{}
	}

	if s := g.State(); s != g.state {
		previous := g.state
		g.tally.add(g.tally.diff(previous, s, 0))
		g.state = s
		if s.Drafts.Sum() != previous.Drafts.Sum() {
			g.countCanaries()
		}
	}

	u := Usage{state: g.state, size: g.tally.total(g.state, new(tally))}
	u.node, u.memory = g.smallestNode(g.state)
	for _, added := range g.canaries {
		u.size.add(added, 1)
	}
	return u
}

// countCanaries records what the running canaries add to the state on their nodes.
func (g *Gate) countCanaries() {
	known := g.canaries
	g.canaries = map[canary]size{}
	for id, v := range g.state.Drafts.Refs {
		if v.Canary == nil || v.Canary.State != policy.CanaryRunning {
			continue
		}

		key := canary{id, v.Version}
		added, ok := known[key]
		if !ok {
			added = g.growth(g.state, g.sketch(g.state, change.Change{Actor: v.Author, Body: change.PublishDraft{ID: id}}))
		}
		if added.bytes() <= 0 { // the other nodes still hold what it removes
			added = size{}
		}
		g.canaries[key] = added
	}
}

// smallestNode returns the label and memory of the node with the least, among this one and those that have announced
// theirs. The memory is 0 if there is none.
func (g *Gate) smallestNode(s *policy.State) (node string, memory int64) {
	node, memory = g.Node, g.Memory
	for _, m := range s.Members.Refs {
		if m.Node != g.Node && m.Memory > 0 && (memory == 0 || m.Memory < memory) {
			node, memory = m.Node, m.Memory
		}
	}
	return node, memory
}

// CheckJoin returns an error with the code message.NoMemory if the state would be near or over the limit of a node that is
// about to join. That node replaces any member of its name.
func (g *Gate) CheckJoin(joiner policy.Member) error {
	g.mu.Lock()
	defer g.mu.Unlock()

	u := g.usage()
	after := u.state.Clone()
	for id, m := range u.state.Members.Refs {
		if m.Node == joiner.Node {
			after.Members.Delete(id)
		}
	}
	after.Members.Set(joiner.ID, joiner)

	u.size.add(g.growth(u.state, after), 1)
	u.node, u.memory = joiner.Node, joiner.Memory
	if text := u.shortage(); text != "" {
		return apierr.Errorf(apierr.Conflict, "%s", text).WithCode(message.NoMemory)
	}
	return nil
}

// AddAlarm warns if the state is near or over the limit.
func (g *Gate) AddAlarm(a *policy.Alarms) { g.Usage().addAlarm(a) }

// fewChecks is how many checks are too few to cause a crash loop: their list takes about 10 MiB.
const fewChecks = 10_000

// HasManyChecks reports whether listing the state's checks may take more memory than a node has to spare.
func (g *Gate) HasManyChecks() bool { return g.Usage().size[checks] > fewChecks }
