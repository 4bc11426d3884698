package notify

import (
	"fmt"
	"maps"
	"net/netip"
	"slices"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// The fleets share three addresses, so that they reuse them all the time.
var fleetServers = []int{201, 202, 203}

// A machine is the truth about one machine of a fleet.
type machine struct {
	identity string // empty if its sidecar gives none
	label    string // empty if its name comes from its address
	pool     string
	server   int
	running  bool
	names    []string // that it has had
}

func (m *machine) name() string {
	if m.label != "" {
		return m.label
	}
	return fmt.Sprint("ip-", m.server)
}

func (m *machine) endpoint() string { return policy.EndpointID(m.pool, m.name()) }

func (m *machine) address() netip.Addr { return netip.AddrFrom4([4]byte{198, 51, 100, byte(m.server)}) }

// resembles reports whether nothing tells a machine from an earlier one.
func (m *machine) resembles(earlier *machine) bool {
	return (m.identity == "" || earlier.identity == "") && slices.Contains(earlier.names, m.name())
}

// An autoscaler is a team whose pools also have machines that register themselves.
type autoscaler struct {
	*team
	machines []*machine
	holders  map[int]*machine      // by server: the machine that registered it last, while its endpoint exists
	meant    map[string][]*machine // by drain: the machines that must not be served when its wait succeeds
	excused  map[string][]*machine // by drain: further machines that it may keep out
	pools    map[string]string     // by drain of a pool: that pool
}

// TestPromisesToFleets holds the promises about drains while fleets reuse addresses and names.
func TestPromisesToFleets(t *testing.T) {
	seen := map[string]int{}
	for seed := range uint64(worldCount() / 5) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			seen["world"] += 5
			w, _, ok := newWorld(t, seed)
			if !ok || !w.isPlain() {
				return
			}

			f := &autoscaler{
				team:    &team{world: w, covers: map[string]map[string]int{}, seen: seen},
				holders: map[int]*machine{}, meant: map[string][]*machine{}, excused: map[string][]*machine{}, pools: map[string]string{},
			}
			for range 24 {
				oneOf(f.generator, f.launch, f.launch, f.launch, f.boot, f.boot, f.shutDown, f.shutDown, f.vanish, f.displace, f.changePools,
					f.drainMachine, f.drainMachine, f.drainPool, f.liftOne, f.tidy)()
				f.checkMachines()
			}
		})
	}

	t.Log(seen)
	for _, situation := range []string{"wait succeeds", "escapes", "new machine is served", "returns", "returns after the end", "inherits"} {
		if seen[situation] == 0 && seen["world"] >= worlds {
			t.Errorf("no world has the situation %q", situation)
		}
	}
}

// by applies a change a second after the last, and returns what it made. ok is false if it is refused.
func (f *autoscaler) by(c change.Change) (made string, ok bool) {
	c.Clock, c.Reason = f.state.Clock+int64(time.Second), "test"
	next, out, err := change.Apply(f.state, f.state.Index+1, c)
	if err != nil {
		f.Fatal(err)
	}

	f.world = f.tell(fmt.Sprint(change.KindOf(c.Body), " ", jsonOf(c.Body), ": ", out.Made, out.Refused))
	f.state = next
	return out.Made, out.Refused == nil
}

func (f *autoscaler) bySidecar(b change.Body) bool {
	_, ok := f.by(change.Change{Actor: "sidecar", Scopes: policy.Scopes{"pool/*", "fleet/all"}, Body: b})
	return ok
}

// probe has the probes notice whether a server answers.
func (f *autoscaler) probe(server int, answers bool) {
	f.dead = maps.Clone(f.dead)
	f.dead[server] = !answers
	f.world = f.settle()
}

// anyMachine draws a machine that is running, or one that is not. It returns nil if there is none.
func (f *autoscaler) anyMachine(running bool) *machine {
	list := slices.DeleteFunc(slices.Clone(f.machines), func(m *machine) bool { return m.running != running })
	if len(list) == 0 {
		return nil
	}
	return oneOf(f.generator, list...)
}

// anyPool draws a pool with a plain monitor, or returns "".
func (f *autoscaler) anyPool() string {
	pool := oneOf(f.generator, f.generator.pools...)
	if f.state.Pools.Ref(pool).Spec.Monitor != "m" {
		return ""
	}
	return pool
}

// newMachine draws a machine for a pool and an address.
func (f *autoscaler) newMachine(pool string, server int) *machine {
	m := &machine{pool: pool, server: server}
	if !f.oneIn(3) {
		m.identity = fmt.Sprint("machine-", len(f.machines))
	}
	if f.oneIn(3) {
		m.label = fmt.Sprint("i-", len(f.machines))
	}
	return m
}

// register starts a machine, and reports whether it could. Its server may pass the probes before its sidecar starts.
func (f *autoscaler) register(m *machine) bool {
	holder := f.holders[m.server]
	isTwin := holder != nil && holder.pool != m.pool && (holder == m || m.resembles(holder))
	if m.pool == "" || isTwin || (holder != nil && holder.running) {
		return false
	}

	if f.oneIn(2) {
		f.probe(m.server, true)
	}
	f.require(f.bySidecar(change.PutEndpoint{Pool: m.pool, Endpoint: policy.Endpoint{Name: m.name(), Address: m.address()}, Machine: m.identity}),
		"a machine can register at a gone server's address")
	for _, own := range f.state.FleetDrains("all", m.endpoint()) {
		f.bySidecar(change.DeleteControl{ID: own.ID})
	}
	f.probe(m.server, true)

	for id := range f.meant {
		if slices.ContainsFunc(slices.Concat(f.meant[id], f.excused[id]), m.resembles) {
			f.excused[id] = append(f.excused[id], m)
		}
	}

	m.running, m.names = true, append(m.names, m.name())
	f.holders[m.server] = m
	if !slices.Contains(f.machines, m) {
		f.machines = append(f.machines, m)
	}
	return true
}

func (f *autoscaler) launch() {
	f.register(f.newMachine(f.anyPool(), oneOf(f.generator, fleetServers...)))
}

// boot starts a machine again. One with an identity and a default name may get another address.
func (f *autoscaler) boot() {
	m := f.anyMachine(false)
	if m == nil {
		return
	}

	before, server := f.state, m.server
	if m.identity != "" && m.label == "" && f.holders[server] != m {
		m.server = oneOf(f.generator, fleetServers...)
	}
	if !f.register(m) {
		m.server = server
		return
	}

	for id, machines := range f.meant {
		switch {
		case !slices.Contains(machines, m):
		case before.Controls.Has(id):
			f.seen["returns"]++
		default:
			f.seen["returns after the end"]++
		}
	}
}

// stopped notes that a machine is off. A drain of its pool is not meant for it any more.
func (f *autoscaler) stopped(m *machine) {
	m.running = false
	for id := range f.pools {
		f.excused[id] = append(f.excused[id], m)
		f.meant[id] = slices.DeleteFunc(f.meant[id], func(other *machine) bool { return other == m })
	}
}

// leave does what a sidecar does at shutdown, and reports whether it could.
func (f *autoscaler) leave(m *machine) bool {
	if m == nil || !f.bySidecar(change.PutControl{Target: m.endpoint(), Action: policy.Drain}) {
		return false
	}

	f.require(f.bySidecar(change.DeleteEndpoint{Pool: m.pool, Name: m.name()}), "a drained server can leave")
	delete(f.holders, m.server)
	f.stopped(m)
	return true
}

func (f *autoscaler) shutDown() { f.leave(f.anyMachine(true)) }

// vanish has a machine die, and stay down for longer than its removeAfter.
func (f *autoscaler) vanish() {
	if m := f.anyMachine(true); m != nil {
		f.stopped(m)
		f.probe(m.server, false)
		f.pass(15 * time.Minute)
	}
}

// pass lets some time pass.
func (f *autoscaler) pass(d time.Duration) {
	f.state = f.state.Clone()
	f.state.Clock += int64(d)
}

// displace has another machine take the address of one that has only just died, and so inherit its drains.
func (f *autoscaler) displace() {
	old := f.anyMachine(true)
	if old == nil {
		return
	}

	f.stopped(old)
	m := f.newMachine(old.pool, old.server)
	f.register(m)
	for id := range f.meant {
		if slices.Contains(f.meant[id], old) {
			f.meant[id] = append(f.meant[id], m)
			f.seen["inherits"]++
		} else if slices.Contains(f.excused[id], old) {
			f.excused[id] = append(f.excused[id], m)
		}
	}
}

// changePools has a machine without a drain of its own leave its pool for another. It escapes that pool's drains.
func (f *autoscaler) changePools() {
	m, to := f.anyMachine(true), f.anyPool()
	for _, machines := range f.meant {
		if slices.Contains(machines, m) {
			return
		}
	}
	if to == "" || !f.leave(m) {
		return
	}

	for id, pool := range f.pools {
		if pool == m.pool {
			f.meant[id] = append(f.meant[id], m)
		}
	}
	m.pool = to
	f.register(m)
}

func (f *autoscaler) drainMachine() {
	if m := f.anyMachine(true); m != nil {
		target := oneOf(f.generator, m.endpoint(), "address/"+m.address().String())
		if id, ok := f.by(change.Change{Actor: "anna", Body: change.PutControl{Target: target, Action: policy.Drain}}); ok {
			f.meant[id] = []*machine{m}
		}
	}
}

func (f *autoscaler) drainPool() {
	pool := f.anyPool()
	if id, ok := f.by(change.Change{Actor: "anna", Body: change.PutControl{Target: "pool/" + pool, Action: policy.Drain}}); ok {
		f.meant[id], f.pools[id] = nil, pool
		f.excused[id] = slices.DeleteFunc(slices.Collect(maps.Values(f.holders)), func(m *machine) bool { return m.pool != pool })
	}
}

func (f *autoscaler) liftOne() {
	if ids := slices.Sorted(maps.Keys(f.meant)); len(ids) > 0 {
		id := oneOf(f.generator, ids...)
		_, ok := f.by(change.Change{Actor: "anna", Body: change.DeleteControl{ID: id}})
		f.require(ok, "a drain can be lifted, also while its machine is away")
		delete(f.meant, id)
		delete(f.pools, id)
	}
}

// tidy does what the leader does within half an hour.
func (f *autoscaler) tidy() {
	f.pass(30 * time.Minute)
	for _, server := range fleetServers {
		if m := f.holders[server]; m != nil && !m.running {
			if _, ok := f.by(change.Change{Body: change.ExpireEndpoint{Pool: m.pool, Name: m.name(), Down: units.Duration(time.Hour)}}); ok {
				delete(f.holders, server)
			}
		}
	}

	due := map[string]uint64{}
	for id, d := range f.state.EmptiedDrains.Refs {
		due[id] = d.Index
	}
	f.by(change.Change{Body: change.EndDrains{Drains: due}})
}

// checkMachines checks that no wait succeeds while a machine that its drain is meant for is served, and that no drain keeps
// out or blames a machine that can be told from those.
func (f *autoscaler) checkMachines() {
	f.world = f.with(f.state)
	clear(f.covers)
	for id := range f.meant {
		f.covers[id] = map[string]int{}
	}

	for _, m := range f.machines {
		if m.running {
			f.checkMachine(m)
		}
	}
	f.checkWaits()
}

// checkMachine checks one running machine against every drain, and notes it in those that are meant for it.
func (f *autoscaler) checkMachine(m *machine) {
	free := true
	for id := range f.meant {
		c := f.state.Controls.Ref(id)
		if slices.Contains(f.meant[id], m) || f.pools[id] == m.pool {
			f.require(c != nil, "a drain is in force while its machine runs: "+id)
			f.covers[id][m.endpoint()] = m.server
		}
	}

	for id, c := range f.state.Controls.Refs {
		_, covered := f.serversUnder(c)[m.endpoint()]
		if covered || slices.Contains(c.Escaped, m.address().String()) {
			free = false
			isOwn := c.Fleet != "" && !covered // a sidecar's drain ends by itself
			f.require(isOwn || f.covers[id][m.endpoint()] != 0 || slices.Contains(f.excused[id], m), fmt.Sprint(id, " leaves the machine at ", m.endpoint(), " alone"))
		}
	}

	isDrainedAddress := func(other *machine) bool { return other != m && other.server == m.server }
	for _, machines := range f.meant {
		if free && slices.ContainsFunc(machines, isDrainedAddress) && f.got.has(func(server int) bool { return server == m.server }) {
			f.seen["new machine is served"]++
		}
	}
}
