package notify

import (
	"fmt"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"testing"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/safety"
	"github.com/meridian-gtm/meridian/web/api"
)

// worlds is the number of generated configurations in which every situation must come up.
const worlds = 250

// defaultWorlds is the number that are tried, unless MERIDIAN_WORLDS asks for more.
var defaultWorlds = worlds

// worldCount returns the number of configurations to try. The quick suite tries a tenth.
func worldCount() int {
	more, _ := strconv.Atoi(os.Getenv("MERIDIAN_WORLDS"))
	if testing.Short() {
		return max(worlds/10, more)
	}
	return max(defaultWorlds, more)
}

// A trial puts one world through failures and controls.
type trial struct {
	world
	healthy world          // with the same controls, but no failures
	out     map[string]int // the servers that controls take out, by endpoint
	seen    map[string]int // how often each situation has come up

	legacy bool // earlier feature levels would have accepted every control so far
}

// TestPromises holds what Meridian says about its answers against the answers themselves.
func TestPromises(t *testing.T) {
	tier.LongWithRace(t, "mostly computes; make test runs it without the detector")
	seen := map[string]int{}
	for seed := range uint64(worldCount()) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			seen["world"]++
			w, doc, ok := newWorld(t, seed)
			if !ok {
				return
			}

			tr := &trial{world: w.stop("pool/unused"), healthy: w, out: map[string]int{}, seen: seen, legacy: true}
			tr.require(tr.got.equal(w.got), "the failure of an unused pool changes no answer")
			tr.plannedWork()
			for range 6 {
				tr.step()
			}
			tr.preview(doc)
			tr.drainBesideDeadIPv6(w)
		})
	}

	t.Log(seen)
	for _, situation := range []string{"refused", "newly accepted", "unhealthy", "deserted", "dead answers", "drain pages", "drain harms", "power off", "no change", "dead IPv6"} {
		if seen[situation] == 0 && seen["world"] >= worlds {
			t.Errorf("no world has the situation %q", situation)
		}
	}
}

// target draws the target of a failure or a control.
func (w world) target() string {
	pool := oneOf(w.generator, w.pools...)
	endpoint := oneOf(w.generator, slices.Sorted(maps.Keys(w.covered("pool/"+pool)))...)
	region := oneOf(w.generator, homes...).region
	return oneOf(w.generator, endpoint, endpoint, endpoint, endpoint, "pool/"+pool, "pool/"+pool, "region/"+region, "az/"+region+"/a", "label/rack=r1")
}

// selectsOne reports whether a pool is a database, or has an exclusive monitor. Its monitors and not its drains decide which
// server has the clients.
func (w world) selectsOne(pool string) bool {
	return slices.Contains([]string{"db", "one"}, w.state.Pools.Ref(pool).Spec.Monitor)
}

// isPlain reports whether no pool selects one server.
func (w world) isPlain() bool { return !slices.ContainsFunc(w.pools, w.selectsOne) }

// isKnownDead reports whether a server is dead and monitored. The last primary of a database keeps its writers on purpose.
func (w world) isKnownDead(server int) bool {
	return w.dead[server] && slices.ContainsFunc(w.pools, func(name string) bool {
		pool := &w.state.Pools.Ref(name).Spec
		return (pool.Monitor != "" || pool.Monitors != nil) && name != w.database && among(w.covered("pool/"+name))(server)
	})
}

// plannedWork drains and powers off servers while nothing that is in use has failed.
func (tr *trial) plannedWork() {
	w := tr.world
	for range 2 {
		target := w.target()
		c := policy.Control{Target: target, Action: policy.Drain}
		drained, err := w.tell("drain " + target).apply(put(c))
		if err != nil || !w.isPlain() {
			continue
		}

		if drained.got.has(among(w.covered(target))) {
			tr.seen["clients stay"]++
			warned := w.dryRun(c)
			stays := strings.Contains(jsonOf(warned.Warnings), "still answers with")
			drained.require(stays || len(warned.Outages) > 0, "a drain warns if clients stay on its servers")
			drained.checkNotifier(w)
			continue
		}

		tr.seen["power off"]++
		drained.require(drained.pages() == nil && !drained.failsCheck(), "a drain pages nobody")
		w = drained.stop(target)
		w.require(w.got.equal(drained.got), "switching off drained servers changes no answer")
		w.require(w.pages() == nil && !w.failsCheck(), "switching off drained servers pages nobody")
	}
}

// drainBesideDeadIPv6 has the IPv6 addresses of one pool fail in a healthy world, and drains each of the others.
func (tr *trial) drainBesideDeadIPv6(w world) {
	for _, broken := range w.pools {
		before, dead := w.stopIPv6(broken)
		if len(dead) == 0 || !w.isPlain() {
			continue
		}

		for _, pool := range w.pools {
			c := policy.Control{Target: "pool/" + pool, Action: policy.Drain}
			after, err := before.tell("drain " + c.Target).apply(put(c))
			if err != nil {
				continue
			}

			after.checkNotifier(before)
			if after.got.equal(before.got) {
				after.require(slices.Equal(after.pages(), before.pages()), "a drain that moves nobody pages nobody")
			}
			if after.got.only(dns.TypeAAAA).newlyGives(before.got, among(dead)) {
				tr.seen["dead IPv6"]++
				after.require(len(before.dryRun(c).Outages) > 0, "a drain that gives clients dead IPv6 addresses warns")
				after.require(after.pages() != nil && after.failsCheck(), "a drain that gives clients dead IPv6 addresses pages")
			}
		}
		return
	}
}

// checkNotifier checks that the notifier looks again if a change from an earlier world alters the pages.
func (w world) checkNotifier(before world) {
	looks := evaluate(before.snap, nil).conds.outdated(before.state, w.state)
	w.require(looks || slices.Equal(w.pages(), before.pages()), "the notifier notices a control that pages")
}

// step has something fail, or puts a control on it.
func (tr *trial) step() {
	target := tr.target()
	switch c := (policy.Control{Target: target, Action: policy.Drain}); tr.IntN(8) {
	case 0, 1, 2:
		tr.world = tr.stop(target)
	case 3:
		c.GiveWay = true
		tr.control(c)
	case 4:
		c.Action = policy.ForceDown
		tr.control(c)
	default:
		tr.control(c)
	}

	tr.checkPools()
	if tr.got.has(tr.isKnownDead) && !tr.isForced() {
		tr.seen["dead answers"]++
		paged := slices.Contains(tr.pages(), "service/"+www) || (tr.database != "" && slices.Contains(tr.pages(), "primary/"+tr.database))
		tr.require(paged && tr.failsCheck(), "dead addresses page, and fail cluster check")
	}
}

// isForced reports whether an operator has overruled some probes, and so has planned whatever follows.
func (w world) isForced() bool {
	return slices.ContainsFunc(w.story, func(line string) bool { return strings.HasPrefix(line, string(policy.ForceDown)) })
}

// control puts a control in force if the rules allow it, and checks them and the warnings.
func (tr *trial) control(c policy.Control) {
	line := fmt.Sprintf("%s %s, giving way: %v", c.Action, c.Target, c.GiveWay)
	if len(tr.covered(c.Target)) == 0 || !tr.checkNeverEmpty(c, line) {
		return
	}

	before := tr.settle() // so that what is due anyway has paged
	after, err := before.tell(line).apply(put(c))
	if err != nil { // it would take out a database's primary
		after.require(tr.database != "", "a control is refused only by the rules: "+err.Error())
		return
	}

	tr.world, tr.healthy = after, tr.healthy.with(tr.healthy.state.WithControls(controlsOf(after.state)))
	maps.Copy(tr.out, tr.covered(c.Target))

	after.checkNotifier(before)
	harms := after.got.newlyGives(before.got, after.isKnownDead)
	if harms && after.isPlain() {
		tr.seen["unhealthy"]++
		guarded := before.withHealthyRule()
		_, err := guarded.apply(put(c))
		after.require(err != nil, "atLeast with healthy refuses a control that gives clients dead addresses")
	}

	if c.Action == policy.Drain && !after.isForced() {
		tr.checkWarnings(before, c, harms)
	}
}

func controlsOf(s *policy.State) (list []policy.Control) {
	for _, c := range s.Controls.All {
		list = append(list, c)
	}
	return list
}

// withHealthyRule returns the world with a rule that asks for one healthy region.
func (w world) withHealthyRule() world {
	s := w.state.Clone()
	s.SafetyRules.Set("r", policy.Object[policy.SafetyRule]{Spec: policy.SafetyRule{Name: "r", AtLeast: &policy.AtLeast{Regions: 1, Healthy: true}}})
	return w.with(s)
}

// empties reports whether the never-empty rule refuses a control at a feature level.
func (w world) empties(c policy.Control, level int) bool {
	before := w.state.Clone()
	before.Feature, c.ID = level, "new"
	return len(safety.Evaluate(before, before.WithControls([]policy.Control{c}), safety.Options{}).Empty) > 0
}

// checkNeverEmpty checks the never-empty rule's decision on a control, and reports whether it accepts it.
func (tr *trial) checkNeverEmpty(c policy.Control, line string) bool {
	refused, formerly := tr.empties(c, feature.Latest), tr.empties(c, feature.SteeredRules-1)

	// All controls count as plain drains.
	out, drains := maps.Clone(tr.out), append(controlsOf(tr.state), c)
	maps.Copy(out, tr.covered(c.Target))
	for i := range drains {
		drains[i] = policy.Control{ID: fmt.Sprint("d", i), Target: drains[i].Target, Action: policy.Drain}
	}

	s := tr.healthy.state.Clone()
	s.Controls = policy.NewState().Controls
	was, would := tr.tell("without failures, "+line).with(s.WithControls(drains[:len(drains)-1])), tr.tell("without failures, "+line).with(s.WithControls(drains))
	strands := would.got.newlyGives(was.got, among(out))

	would.require(refused == tr.healthy.empties(c, feature.Latest), "the never-empty rule ignores health")
	would.require(!refused || formerly || !tr.legacy || tr.hidesLastResort(), "the never-empty rule refuses nothing that it accepted")
	switch {
	case !tr.isPlain(), was.got.has(among(out)) && !strands && !refused:
	case refused && tr.fences < 2:
		tr.seen["refused"]++
		would.require(would.got.has(among(out)), "a control is refused only if clients would get drained endpoints")
	case !refused && formerly:
		tr.seen["newly accepted"]++
		would.require(!would.got.has(among(tr.covered(c.Target))), "no client gets an endpoint whose drain is newly accepted")
	}

	tr.legacy = tr.legacy && (refused || !formerly)
	return !refused
}

// hidesLastResort reports whether the last resort of the service's template replaces the service's own.
func (w world) hidesLastResort() bool {
	svc := &w.state.Services.Ref(www).Spec
	return svc.LastResort != nil && svc.Steer.Template != "" && w.state.Template(svc.Steer.Template).LastResort != nil
}

// checkWarnings checks what was said about the latest drain, before and after. harms is true if it gave clients dead addresses.
func (tr *trial) checkWarnings(before world, c policy.Control, harms bool) {
	newPages := slices.DeleteFunc(tr.pages(), func(key string) bool { return slices.Contains(before.pages(), key) })
	if !harms && len(newPages) == 0 {
		return
	}

	warned := before.dryRun(c)
	if harms {
		var controls api.ControlList
		tr.seen["drain harms"]++
		tr.call("GET", "/controls", nil, &controls)
		failsWait := slices.ContainsFunc(controls.Items, func(v api.Control) bool { return v.Target == c.Target && len(v.Outages) > 0 })
		tr.require(len(warned.Outages) > 0 && failsWait, "a drain that gives clients dead addresses warns, and fails its --wait")
	}

	for _, key := range newPages {
		tr.seen["drain pages"]++
		if pool, ok := strings.CutPrefix(key, "pool/"); ok {
			tr.require(strings.Contains(strings.Join(warned.Pages, "\n"), "pool "+pool+" "), "a drain warns of the page "+key)
		} else if !slices.Contains(before.pages(), "primary/"+tr.database) { // that page stands for the service's
			tr.require(len(warned.Outages) > 0, "a drain warns of the page "+key)
		}
	}
}

// checkPools checks which pools are down.
func (tr *trial) checkPools() {
	paged := tr.pages()
	for _, p := range tr.snap.Pools() {
		var repairs []policy.Control
		passing, undrained := 0, 0
		for _, m := range p.Members {
			if m.Status == policy.Down && m.Drained == "" && m.Forced == "" {
				repairs = append(repairs, policy.Control{ID: m.ID, Target: m.ID, Action: policy.ForceUp})
			}
			if m.Measured != policy.Down {
				passing++
			}
			if m.Drained == "" {
				undrained++
			}
		}

		pages, inPool := slices.Contains(paged, "pool/"+p.Name), among(tr.covered("pool/"+p.Name))
		deserted := repairs != nil && !tr.got.has(inPool) && tr.with(tr.state.WithControls(repairs)).got.has(inPool)
		switch {
		case undrained == 0:
			tr.require(!pages, "a drained pool is never down: "+p.Name)
		case tr.selectsOne(p.Name):
			tr.require(!pages || passing == 0 || (repairs != nil && !tr.got.has(inPool)), "a healthy standby does not make its pool down: "+p.Name)
		case deserted:
			tr.seen["deserted"]++
			tr.require(pages && tr.stateOf(p.Name) == "down", "a pool that a failure leaves without clients is down, and pages: "+p.Name)
		case passing >= max(1, p.Min):
			tr.require(!pages, "a pool that has enough servers, and the clients that it would have anyway, does not page: "+p.Name)
		}
	}
}

// stateOf returns the state of a pool in the API.
func (w world) stateOf(pool string) string {
	var list api.PoolHealthList
	w.call("GET", "/pool-health", nil, &list)
	return string(list.Items[slices.IndexFunc(list.Items, func(p api.PoolHealth) bool { return p.Pool == pool })].PoolState)
}

// preview changes one key of the configuration, and checks that the preview says that nothing changes only if that is so.
func (tr *trial) preview(doc object) {
	svc, pool := doc["services"].([]object)[0], oneOf(tr.generator, doc["pools"].([]object)...)
	other := oneOf(tr.generator, [2]object{svc, tr.service()}, [2]object{pool, tr.pool(pool["name"].(string))})
	key := oneOf(tr.generator, "steer", "lastResort", "families", "sticky", "answers", "inside", "minAvailable", "panicThreshold", "region")
	delete(other[0], key)
	if value, ok := other[1][key]; ok {
		other[0][key] = value
	}
	doc["templates"] = tr.templates

	after, ok := tr.tell("apply " + jsonOf(other[0])).configure(doc)
	if !ok {
		return
	}

	p, err := after.snap.Preview(tr.snap, nil)
	if err != nil {
		tr.Fatal(err)
	}
	if p.Unchanged() {
		tr.seen["no change"]++
		after.require(after.got.equal(tr.got) && after.settle().got.equal(tr.got), "a preview says that no answers change only if none do")
	}
}

// put returns the change that creates a control.
func put(c policy.Control) change.PutControl {
	return change.PutControl{Target: c.Target, Action: c.Action, GiveWay: c.GiveWay}
}
