package notify

import (
	"encoding/json"
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

// A team is several people who work on one world without knowing of each other.
type team struct {
	world
	doc     string                    // the configuration
	covers  map[string]map[string]int // by drain: the servers that its author means, by their first endpoint IDs
	renames int
	seen    map[string]int
}

// TestPromisesToATeam holds the promises about drains while others drain, lift, rename and switch servers off.
func TestPromisesToATeam(t *testing.T) {
	seen := map[string]int{}
	for seed := range uint64(worldCount()) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			seen["world"]++
			w, doc, ok := newWorld(t, seed)
			if !ok || !w.isPlain() {
				return
			}

			tm := &team{world: w, doc: jsonOf(doc), covers: map[string]map[string]int{}, seen: seen}
			for range 12 {
				oneOf(tm.generator, tm.drain, tm.drain, tm.drain, tm.lift, tm.rename, tm.rename, tm.exchange, tm.remove, tm.move, tm.switchOff, tm.loseRest, tm.switchOn, tm.lead, tm.lead)()
				tm.checkWaits()
			}
		})
	}

	t.Log(seen)
	for _, situation := range []string{"wait succeeds", "follows", "escapes", "pauses", "gives way"} {
		if seen[situation] == 0 && seen["world"] >= worlds {
			t.Errorf("no world has the situation %q", situation)
		}
	}
}

// anyTarget draws one of the targets that the configuration has now.
func (tm *team) anyTarget() string {
	targets := tm.state.Config().Targets()
	kind := oneOf(tm.generator, "endpoint/", "pool/", "pool/", "region/", "region/", "az/", "label/")
	if ofKind := slices.DeleteFunc(slices.Clone(targets), func(t string) bool { return !strings.HasPrefix(t, kind) }); len(ofKind) > 0 {
		targets = ofKind
	}
	return oneOf(tm.generator, targets...)
}

// drain starts a drain now, later or gradually.
func (tm *team) drain() {
	b := change.PutControl{Target: tm.anyTarget(), Action: policy.Drain, Force: tm.state.Feature >= feature.ForcedDrains}
	switch tm.IntN(3) {
	case 0:
		b.StartsIn = units.Duration(3 * time.Minute)
	case 1:
		b.Ramp = &policy.RampPlan{Steps: []int{50, 0}, Every: units.Duration(2 * time.Minute)}
	}

	if next, err := tm.tell("drain " + jsonOf(b)).apply(b); err == nil {
		tm.world = next
		tm.covers[fmt.Sprint("c", next.state.Index)] = next.covered(b.Target)
	}
}

func (tm *team) lift() {
	if ids := slices.Sorted(maps.Keys(tm.covers)); len(ids) > 0 {
		id := oneOf(tm.generator, ids...)
		tm.world = tm.tell("lift " + id).must(change.DeleteControl{ID: id})
		delete(tm.covers, id)
	}
}

func (tm *team) switchOff() { tm.world = tm.stop(tm.anyTarget()) }

// loseRest has every server fail that no drain is meant for.
func (tm *team) loseRest() {
	drained := map[string]int{}
	for _, servers := range tm.covers {
		maps.Copy(drained, servers)
	}

	tm.dead = maps.Clone(tm.dead)
	for _, server := range tm.covered("service/" + www) {
		tm.dead[server] = tm.dead[server] || !among(drained)(server)
	}
	tm.world = tm.tell("stop all undrained servers").settle()
}

func (tm *team) switchOn() {
	tm.dead = map[int]bool{}
	tm.world = tm.tell("start all servers").settle()
}

// edit applies another configuration, and reports whether that is accepted.
func (tm *team) edit(what, edited string) bool {
	var doc object
	if err := json.Unmarshal([]byte(edited), &doc); err != nil {
		tm.Fatal(err)
	}

	next, ok := tm.tell(what).configure(doc)
	if ok {
		tm.world, tm.doc = next, edited
	}
	return ok
}

// rename renames a pool, a region, a zone with its endpoints, or a label.
func (tm *team) rename() {
	t, _ := policy.ParseTarget(tm.anyTarget())
	old := t.Name
	if t.Kind == "az" || t.Kind == "endpoint" || t.Kind == "label" {
		old = t.Sub
	}

	tm.renames++
	if t.Kind != "service" && t.Kind != "provider" {
		tm.replaceNames(`"`+old+`"`, fmt.Sprintf(`"%s%d"`, old, tm.renames))
	}
}

// exchange has two pools exchange their names.
func (tm *team) exchange() {
	pools := tm.state.Config().Pools
	one, other := `"`+oneOf(tm.generator, pools...).Name+`"`, `"`+oneOf(tm.generator, pools...).Name+`"`
	tm.replaceNames(one, other, other, one)
}

// replaceNames replaces names throughout the configuration. That must change no answer.
func (tm *team) replaceNames(oldNew ...string) {
	before := tm.world
	if !tm.edit(fmt.Sprint("rename ", oldNew), strings.NewReplacer(oldNew...).Replace(tm.doc)) {
		return
	}

	if before.state.Controls.Sum() != tm.state.Controls.Sum() {
		tm.seen["follows"]++
	}
	if tm.state.Services.Ref(www).Spec.Sticky == nil && !strings.Contains(tm.doc, "cdn") { // those hash the names
		tm.require(tm.got.sameServers(before.got), "a rename changes no answer")
	}
}

// remove deletes a server. The later ones in its pool may each take the name of the one before, as in a numbered list.
func (tm *team) remove() {
	var doc object
	if err := json.Unmarshal([]byte(tm.doc), &doc); err != nil {
		tm.Fatal(err)
	}

	pool := oneOf(tm.generator, doc["pools"].([]any)...).(map[string]any)
	endpoints := pool["endpoints"].([]any)
	if len(endpoints) < 2 {
		return
	}

	at, renumbers := tm.IntN(len(endpoints)), tm.IntN(3) > 0
	for i := len(endpoints) - 1; renumbers && i > at; i-- {
		endpoints[i].(map[string]any)["name"] = endpoints[i-1].(map[string]any)["name"]
	}
	pool["endpoints"] = slices.Delete(endpoints, at, at+1)

	before := *tm
	tm.edit(fmt.Sprint("delete endpoint ", at, " of ", pool["name"], ", renumbering: ", renumbers), jsonOf(doc))

	for id, c := range tm.state.Controls.Refs {
		wasCovered := among(before.serversUnder(before.state.Controls.Ref(id)))
		for _, server := range tm.serversUnder(c) {
			tm.require(wasCovered(server) || !before.got.has(func(s int) bool { return s == server }), "no serving endpoint inherits a drain: "+id)
		}
	}
}

// move moves a pool or an endpoint to another region.
func (tm *team) move() {
	regions := tm.state.Config().Regions
	from, to := oneOf(tm.generator, regions...), oneOf(tm.generator, regions...)
	tm.edit("move from "+from.Name+" to "+to.Name, strings.Replace(tm.doc, `"region":"`+from.Name+`"`, `"region":"`+to.Name+`"`, 1))

	for id, c := range tm.state.Controls.Refs {
		if !c.Active() { // it is meant for the servers that it has at its start
			tm.covers[id] = tm.serversUnder(c)
		}
	}
}

// serversUnder returns the servers that a control covers now, by endpoint.
func (tm *team) serversUnder(c *policy.Control) map[string]int {
	servers := map[string]int{}
	for _, target := range c.Targets() {
		maps.Copy(servers, tm.covered(target))
	}
	return servers
}

// lead has the leader start and advance the drains that are due.
func (tm *team) lead() {
	for range 3 {
		before := tm.world
		tm.world = tm.tell("a minute passes").must(change.ExpireControls{})

		// A pool in panic mode has servers that work, and so is a destination.
		panics := slices.ContainsFunc(tm.snap.Services.At(0).Pools(), func(p *steer.Pool) bool { return p.Panic != "" })
		answers, earlier := tm.got.only(dns.TypeA), before.got.only(dns.TypeA)
		tm.require(panics || !answers.newlyGives(earlier, tm.isDeadAndMonitored), "no step or scheduled start gives clients dead servers")
	}

	for _, c := range tm.state.Controls.All {
		switch {
		case c.AwaitsDestination:
			tm.seen["gives way"]++
		case c.Phase == policy.Paused:
			tm.seen["pauses"]++
		}
	}
}

// isDeadAndMonitored is like isKnownDead, but does not depend on the names of the pools.
func (tm *team) isDeadAndMonitored(server int) bool {
	for name, o := range tm.state.Pools.Refs {
		if o.Spec.Monitored() && among(tm.covered("pool/"+name))(server) {
			return tm.dead[server]
		}
	}
	return false
}

// checkWaits checks that no client gets a server of a drain whose wait would succeed, once the caches have expired.
func (tm *team) checkWaits() {
	var controls api.ControlList
	tm.call("GET", "/controls", nil, &controls)
	for _, v := range controls.Items {
		if len(v.Escaped) > 0 {
			tm.seen["escapes"]++
		}
		if v.Phase != api.ControlPhaseInForce || v.Problem != "" || len(v.Escaped)+len(v.Outages) > 0 || tm.holdsWindowOpen(v.Id) {
			continue
		}

		tm.seen["wait succeeds"]++
		tm.require(!tm.got.has(among(tm.covers[v.Id])), "no wait succeeds while a covered address is served: "+v.Id)
	}
}

// holdsWindowOpen reports whether the node serves an endpoint in the TTL window of a drain, as it would tell a wait.
func (tm *team) holdsWindowOpen(id string) (served bool) {
	endpoints := map[string]bool{}
	q := tm.state.WindowOf(*tm.state.Controls.Ref(id), 0)
	for _, e := range q.Endpoints {
		endpoints[e] = true
	}

	tm.snap.EachServing(endpoints, func(int32, string, string, uint32) { served = true })
	return served
}

// sameServers reports whether the answers to each question have the same servers.
func (r replies) sameServers(other replies) bool {
	return maps.EqualFunc(r, other, func(a, b map[int]int) bool {
		return slices.Equal(slices.Sorted(maps.Keys(a)), slices.Sorted(maps.Keys(b)))
	})
}
