package web

import (
	"cmp"
	"context"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

// maxTrialChecks is how many checks one trial covers.
const maxTrialChecks = 20

// A quick trial limits the timeouts of its probes. It waits longer for those that could refuse the change.
const (
	quickTimeout    = units.Duration(2 * time.Second)
	decisiveTimeout = units.Duration(10 * time.Second)
)

// trialProber is implemented by a [Node] that can probe checks which are not stored.
type trialProber interface {
	// TryChecks has the nodes probe some checks of next once, and returns a result for each.
	TryChecks(ctx context.Context, next *policy.State, checks []policy.Check) []policy.TrialResult
}

// A trial holds the checks that a change would add or alter.
type trial struct {
	state, next *policy.State
	quick       bool
	total       int
	checks      []*trialCheck // all of them, or a sample

	stakes  []stake
	triable map[string]*trialCheck // by ID: the checks whose verdicts say nothing of next, sampled or not
	further map[string][]string    // by the ID of an endpoint's check: the checks of other addresses that can keep it up
}

type trialCheck struct {
	policy.Check
	policy.TrialResult
	serves   bool // a service uses the endpoint, and no control takes it out
	down     bool // its server or address is down by the present checks
	stored   bool // an earlier change has added or altered it, and it has no verdict since
	decisive bool // a quick trial needs its result to refuse the change
}

// ProbeChanges tries the new and changed checks of a batch without applying it.
func (s *server) ProbeChanges(c *gin.Context, params api.ProbeChangesParams) {
	t, err := s.authorizeTrial(c, params)
	if err == nil {
		err = t.run(c.Request.Context(), s.cfg.Node)
	}
	if err != nil {
		s.writeError(c, err)
		return
	}
	s.writeJSON(c, http.StatusOK, t.render())
}

// authorizeTrial returns the trial of the request's change if the caller could make that change now, and audits it. It
// releases the request's share of memory, so that slow probes hold up no preview.
func (s *server) authorizeTrial(c *gin.Context, params api.ProbeChangesParams) (*trial, error) {
	defer budgetOf(c).release()

	if !slices.Contains([]string{"", "full", "quick", "replacement"}, params.XTrial) {
		return nil, apierr.Errorf(badRequest, "X-Trial must be full, quick or replacement, not %q", params.XTrial)
	}

	in, ch, err := s.readChanges(c, params.IfMatch, "")
	if err != nil {
		return nil, err
	}

	ch.Clock = s.stateClock()
	plan := func(state *policy.State) (*trial, error) {
		if err := change.CheckProposal(state, ch.Body); err != nil {
			return nil, err
		}
		next, _, err := s.dryRunOn(state, ch)
		if err != nil {
			return nil, document.Locate(in.data, "", in.relocateProblems(err, state))
		}
		return newTrial(state, next, params.XTrial, len(ch.Scopes) > 0), nil
	}

	t, err := plan(s.cfg.Node.State())
	if err != nil || len(t.pending()) == 0 {
		return t, err
	}

	if _, ok := s.cfg.Node.(trialProber); !ok {
		return nil, apierr.Errorf(apierr.Conflict, "this node cannot try checks")
	}

	audited := t.auditText()
	reason := strings.TrimSuffix(audited+"; "+ch.Reason, "; ")
	out, err := s.propose(c, change.Change{Request: ch.Request, Actor: ch.Actor, From: ch.From, Reason: reason, Body: change.NoteTrial{}})
	if err != nil {
		return nil, err
	}

	// This node may only now have learned of a review rule or a binding.
	state := s.cfg.Node.State()
	if state.Revision != t.state.Revision {
		if t, err = plan(state); err != nil {
			return nil, err
		}
	}
	if state.Index < out.Index || t.auditText() != audited {
		return nil, apierr.Errorf(apierr.Unavailable, "nothing was probed, because this node's configuration was out of date; try again")
	}
	return t, nil
}

// newTrial selects the checks of next that state lacks. A sample prefers those that can be tried and would get clients,
// and covers as many monitors and pools as it can.
//
// A quick trial begins with the checks that could refuse the change. Those can be stored ones that await a verdict, or two
// changes in a row could each count on the servers that the other breaks. A caller with scopes may not probe all of those.
//
// kind is the value of X-Trial.
func newTrial(state, next *policy.State, kind string, scoped bool) *trial {
	quick := kind == "quick" || kind == "replacement"
	t := &trial{state: state, next: next, quick: quick, triable: map[string]*trialCheck{}, further: map[string][]string{}}
	known, present := map[uint64]*policy.Check{}, trialCandidates(state)
	for i := range present {
		known[present[i].Key] = &present[i]
	}

	takenOut, controls := map[string]bool{}, next.ActiveControls("")
	for name, o := range next.Pools.Refs {
		for i := range o.Spec.Endpoints {
			e := &o.Spec.Endpoints[i]
			if effect := controls.EffectOn(&o.Spec, e); effect.Drained != "" || effect.Down != "" {
				takenOut[policy.EndpointID(name, e.Name)] = true
			}
		}
	}

	var list []*trialCheck
	changed, needsIPv4 := map[string]bool{}, false
	order, ofPool, ofMonitor := map[uint64][]int{}, map[string]int{}, map[string]int{}
	for _, check := range trialCandidates(next) {
		if id, address := policy.SplitCheckID(check.ID); !address.IsValid() {
			needsIPv4 = check.NeedsIPv4
		} else if address.Is4() || !needsIPv4 {
			t.further[id] = append(t.further[id], check.ID)
		}

		stored := verdictHolds(state, known[check.Key], &check)
		if stored && (!quick || scoped || !awaitsVerdict(next, &check)) {
			continue
		}

		c := &trialCheck{Check: check, serves: check.Service != "" && !takenOut[check.Endpoint], down: isDown(state, next, &check),
			stored: stored, Detail: whyNotTried(state, next, &check)}
		t.triable[c.ID] = c
		if c.Detail != "" {
			c.Result = policy.TrialSkipped
		}
		if stored {
			continue
		}

		changed[c.Pool()] = true
		class := 0
		if c.Result == policy.TrialSkipped {
			class = 2
		} else if !c.serves || c.down || policy.IsAddressCheck(c.ID) {
			class = 1
		}

		order[c.Key] = []int{class, min(ofMonitor[c.Monitor.Name], 1), ofPool[c.Pool()]}
		if !policy.IsAddressCheck(c.ID) {
			ofMonitor[c.Monitor.Name]++
			ofPool[c.Pool()]++
		}
		list = append(list, c)
	}

	slices.SortFunc(list, func(a, b *trialCheck) int {
		return cmp.Or(slices.Compare(order[a.Key], order[b.Key]), cmp.Compare(a.Key, b.Key)) // keys are hashes
	})

	t.stakes = findStakes(state, next, changed, kind == "replacement")
	if quick {
		decisive := t.decisiveChecks()
		for _, c := range decisive {
			c.decisive = true
		}
		list = append(list, t.inheritedChecks()...)
		list = append(decisive, slices.DeleteFunc(list, func(c *trialCheck) bool { return c.decisive })...)
	}

	t.total, t.checks = len(list), list[:min(len(list), maxTrialChecks)]
	slices.SortFunc(t.checks, func(a, b *trialCheck) int { return strings.Compare(a.ID, b.ID) })
	return t
}

// verdictHolds reports whether a verdict on a stored check would hold for another with the same key. A key leaves out
// who probes, how long they wait, and how many must agree. was is nil if there is no such check.
func verdictHolds(s *policy.State, was, is *policy.Check) bool {
	if was == nil || was.Monitor.Vantages != is.Monitor.Vantages || was.Monitor.Quorum != is.Monitor.Quorum {
		return false
	}
	if is.Monitor.Timeout > was.Monitor.Timeout { // that can only help
		v, _ := s.Verdicts.Get(was.ID)
		return v.Status != policy.Down
	}
	return is.Monitor.Timeout == was.Monitor.Timeout
}

// awaitsVerdict reports whether a stored check is not down, and has no verdict on its present settings.
func awaitsVerdict(s *policy.State, c *policy.Check) bool {
	v, _ := s.Verdicts.Get(c.ID)
	return v.Status == policy.Unknown || (v.Status == policy.Up && v.Revision != c.Revision)
}

// isDown reports whether state has the endpoint of one of next's checks at the same addresses, and finds it or the
// check's address down.
func isDown(state, next *policy.State, c *policy.Check) bool {
	find := func(s *policy.State) (*policy.Pool, *policy.Endpoint) {
		o, _ := s.Pools.Get(c.Pool())
		name := strings.TrimPrefix(c.Endpoint, policy.EndpointID(c.Pool(), ""))
		if i := slices.IndexFunc(o.Spec.Endpoints, func(e policy.Endpoint) bool { return e.Name == name }); i >= 0 {
			return &o.Spec, &o.Spec.Endpoints[i]
		}
		return nil, nil
	}

	pool, was := find(state)
	if _, is := find(next); was == nil || was.Hostname != is.Hostname || !slices.Equal(was.Addrs(), is.Addrs()) {
		return false
	}

	_, address := policy.SplitCheckID(c.ID)
	return state.Health(pool, was, nil).Status == policy.Down || slices.ContainsFunc(state.AddressHealth(pool, was, nil), func(a policy.AddressHealth) bool {
		return a.Status == policy.Down && a.Address == address
	})
}

// trialCandidates returns the checks of a state's endpoints, which a trial sends to the first address or the hostname, and
// those of their further addresses. Each stands alone.
func trialCandidates(s *policy.State) (list []policy.Check) {
	var host string // of the endpoint
	for _, c := range s.AllChecks() {
		if !c.Address.IsValid() {
			host = c.Host
		} else if c.Host == host {
			continue
		}

		c.Address, c.Addresses = netip.Addr{}, 0
		list = append(list, c)
	}
	return list
}

// whyNotTried returns why a trial skips a check, or "".
func whyNotTried(state, next *policy.State, c *policy.Check) string {
	switch {
	case c.Monitor.Exec != nil:
		return "a trial does not run exec monitors"
	case c.Monitor.Signal != nil:
		return "a signal monitor sends no probes"
	}

	if name, err := dnszone.ParseName(c.Host); err == nil {
		if id := (&policy.Service{Name: name}).ID(); next.Services.Has(id) && !state.Services.Has(id) {
			return "the same change creates its host name"
		}
	}

	// Bindings were checked against where such a name points after the change, but a probe goes where it points now.
	for _, destination := range destinationsOf(c) {
		host, _, _ := net.SplitHostPort(destination)
		if name, err := dnszone.ParseName(host); err == nil && state.ZoneFor(name) != nil && len(secretsOf(c)) > 0 {
			return "a trial sends no secret to a host name in Meridian's own zones"
		}
	}
	return ""
}

// destinationsOf returns where a probe of the check connects, beginning with its endpoint.
func destinationsOf(c *policy.Check) []string {
	list := []string{c.Host}
	if port := cmp.Or(c.Port, c.Monitor.Connection().Port); port != 0 {
		list[0] = net.JoinHostPort(c.Host, strconv.Itoa(port))
	}

	if r := c.Monitor.Redis; r != nil && r.Sentinels != nil {
		for host, port := range r.Sentinels.HostPorts() {
			list = append(list, net.JoinHostPort(host, strconv.Itoa(port)))
		}
	}
	return list
}

// secretsOf returns the names of the secrets that a check uses.
func secretsOf(c *policy.Check) (names []string) {
	for _, ref := range c.Monitor.Secrets() {
		names = append(names, ref.Secret)
	}
	return names
}

// pending returns the checks that have no result yet.
func (t *trial) pending() (list []policy.Check) {
	for _, c := range t.checks {
		if c.Result == "" {
			check := c.Check
			check.Monitor.Timeout = t.timeoutOf(c)
			list = append(list, check)
		}
	}
	return list
}

// auditText lists the destinations of the pending checks, each with the names of its secrets.
func (t *trial) auditText() string {
	var parts []string
	for _, c := range t.pending() {
		text := strings.Join(destinationsOf(&c), " and ")
		if names := secretsOf(&c); len(names) > 0 {
			text += " with secret " + strings.Join(names, " and ")
		}
		parts = append(parts, text)
	}

	slices.Sort(parts)
	return "probes to " + strings.Join(slices.Compact(parts), ", ")
}

// run has the nodes probe the pending checks.
func (t *trial) run(ctx context.Context, node Node) error {
	pending := t.pending()
	if len(pending) == 0 {
		return nil
	}

	results := node.(trialProber).TryChecks(ctx, t.next, pending)
	for _, c := range t.checks {
		if c.Result != "" {
			continue
		}

		c.TrialResult, results = results[0], results[1:]
		if limit := t.timeoutOf(c); c.Result == policy.TrialFailed && c.TimedOut && limit < c.Monitor.Timeout {
			c.Result, c.Detail = policy.TrialUnknown, fmt.Sprintf("no reply within %s, and the trial waits no longer", limit.Brief())
		}
	}
	return nil
}

// timeoutOf returns the timeout of a check's probes in the trial.
func (t *trial) timeoutOf(c *trialCheck) units.Duration {
	switch {
	case !t.quick:
		return c.Monitor.Timeout
	case c.decisive:
		return min(c.Monitor.Timeout, decisiveTimeout)
	}
	return min(c.Monitor.Timeout, quickTimeout)
}

// passes reports whether a check passed the trial or, if it was not tried, is up.
func (t *trial) passes(id string) bool {
	if i := slices.IndexFunc(t.checks, func(c *trialCheck) bool { return c.ID == id }); i >= 0 {
		return t.checks[i].Result == policy.TrialPassed
	}
	verdict, _ := t.next.Verdicts.Get(id)
	return verdict.Status == policy.Up
}

// blocks reports whether c has not passed although its server should work. Callers that insist on each server stop at that.
func (t *trial) blocks(c *trialCheck) bool {
	if !c.serves || c.Result == policy.TrialPassed || c.Result == policy.TrialSkipped {
		return false
	}

	if policy.IsAddressCheck(c.ID) { // a firewall may hide it from the probes alone
		return false
	}

	// Another server must pass, or the check itself may be wrong.
	passesElsewhere := func(o *trialCheck) bool { return o.Monitor.Name == c.Monitor.Name && o.Result == policy.TrialPassed }
	if c.down && slices.ContainsFunc(t.checks, passesElsewhere) {
		return false
	}

	// Such monitors are meant to fail on some of a pool's endpoints.
	selects := c.Result == policy.TrialFailed && (c.Monitor.Exclusive || c.WrongRole)
	pool := &t.next.Pools.Ref(c.Pool()).Spec
	for i := range pool.Endpoints {
		e := &pool.Endpoints[i]
		id := policy.CheckID(pool, e, c.Monitor.Name)
		if (selects && t.passes(id)) || (id == c.ID && t.passesEnough(pool, e)) {
			return false
		}
	}
	return true
}

// passesEnough reports whether an endpoint passes as many of its monitors as it needs to be up.
func (t *trial) passesEnough(pool *policy.Pool, e *policy.Endpoint) bool {
	names, need := pool.MonitorsOf(e).Names()
	for _, name := range names {
		if t.passes(policy.CheckID(pool, e, name)) {
			need--
		}
	}
	return need <= 0
}

// render returns the trial's API form.
func (t *trial) render() api.Trial {
	refusal, evidence := t.refusal()
	out := api.Trial{Ok: refusal == "", Refusal: refusal, Total: t.total, Checks: []api.TrialCheck{}}
	if t.quick && refusal == "" {
		out.Warnings = t.warnings()
	}

	counts := map[string]int{}
	for _, c := range t.checks {
		blocking := t.blocks(c) || slices.Contains(evidence, c)
		out.Ok = out.Ok && !blocking
		out.Checks = append(out.Checks, api.TrialCheck{
			Check: c.ID, Destination: destinationsOf(&c.Check)[0], Result: c.Result, Detail: c.Detail, Blocking: blocking, AlreadyDown: c.down,
			NoSpareVote: c.NoSpareVote,
		})
		counts[c.Result]++
	}

	var parts []string
	for _, result := range []string{policy.TrialFailed, policy.TrialUnknown, policy.TrialPassed, policy.TrialSkipped} {
		if counts[result] > 0 {
			parts = append(parts, fmt.Sprintf("%d %s", counts[result], result))
		}
	}

	switch results := strings.Join(parts, ", "); {
	case t.total == 0:
		out.Summary = "No health check is new or changed, so nothing was probed"
	case t.total > len(t.checks):
		out.Summary = fmt.Sprintf("Tried a sample of %d of the %d new and changed health checks: %s", len(t.checks), t.total, results)
	default:
		out.Summary = "Tried the new and changed health checks: " + results
	}
	return out
}
