package node

import (
	"context"
	"crypto/rand"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/probes"
)

// patroniTimeout is how long Patroni has to return its cluster's status.
const patroniTimeout = 5 * time.Second

// handoverTick is how often the leader checks for handovers.
const handoverTick = 250 * time.Millisecond

// runHandovers advances pools whose primary is drained or contested, until ctx is done. It calls switchover to have
// another primary promoted, once for each request made in this term. Only the leader runs it.
func runHandovers(ctx context.Context, term *leaderTerm, switchover func(ctx context.Context, s *policy.State, pool *policy.Pool, h policy.Handover) error) {
	var all sync.WaitGroup
	defer all.Wait()
	mine := term.actor + "/" + rand.Text() + "/" // unique to this term: earlier leaders may already have made their calls
	made := map[string]string{}                  // the last call made, by pool
	_ = every(ctx, handoverTick, func() {
		s := term.state()
		if s.Feature < policy.FeatureRoles {
			return
		}
		if pools := s.Restless(term.clock()); len(pools) > 0 {
			if err := term.commit(ctx, change.StepPrimaries{Pools: pools, Call: mine + strconv.FormatInt(term.clock(), 10)}); err != nil && ctx.Err() == nil {
				term.log.Debug("could not advance a handover; retrying", "error", err)
			}
			s = term.state()
		}
		for name, h := range s.Handovers.All { // a proposal that returned an error may still have been committed
			o, ok := s.Pools.Get(name)
			if !ok || o.Spec.Switchover == nil || !strings.HasPrefix(h.Call, mine) || made[name] == h.Call {
				continue
			}
			made[name] = h.Call
			all.Go(func() {
				limit, cancel := context.WithTimeout(ctx, time.Duration(o.Spec.Switchover.Lasts()))
				defer cancel()
				if err := switchover(limit, s, &o.Spec, h); err != nil && ctx.Err() == nil {
					term.log.Warn("a switchover was requested but may have failed", "pool", name, "from", h.From, "to", h.To, "error", err)
					term.tryCommit(ctx, change.FailSwitchover{Pool: name, Call: h.Call, Problem: err.Error()})
				}
			})
		}
	})
}

// switcher asks a database's cluster manager to promote another primary.
type switcher struct {
	checks   func(*policy.State) *checkList
	prober   *probes.Prober                                                  // makes the calls to Patroni
	callOnce func(context.Context, policy.WebhookCall) (code int, err error) // calls a webhook without retries
}

// switchover asks Patroni or the pool's webhook, once, to promote another primary. Only probes confirm the result.
func (sw *switcher) switchover(ctx context.Context, s *policy.State, pool *policy.Pool, h policy.Handover) error {
	w := pool.Switchover
	if w.Webhook != nil {
		return sw.callWebhook(ctx, s, pool, h)
	}
	check, err := sw.patroniCheck(s, pool, h.From)
	if err != nil {
		return err
	}
	to := h.To
	if c, err := sw.prober.PatroniCluster(ctx, check); err == nil {
		among, _ := successors(s, pool, nil)
		name, why := c.Successor(among)
		if name == "" {
			return fmt.Errorf("no replica can take over: %s", strings.Join(why, ", "))
		}
		to = name
	}
	return sw.prober.Switchover(ctx, check, h.From, to)
}

// successors returns the endpoints of a pool that the state shows to be eligible as its primary, in order of
// preference, and the reasons against the others. out excludes endpoints, and may be nil.
func successors(s *policy.State, pool *policy.Pool, out func(*policy.Endpoint) bool) (names, why []string) {
	for {
		name, others := s.Successor(pool, func(e *policy.Endpoint) bool { return slices.Contains(names, e.Name) || out != nil && out(e) })
		if name == "" {
			return names, slices.DeleteFunc(others, func(text string) bool {
				return slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(text, name+" ") })
			})
		}
		names = append(names, name)
	}
}

// patroniCheck returns the check with which to call Patroni at an endpoint: its http or https check, with the pool's
// Patroni port and credentials.
func (sw *switcher) patroniCheck(s *policy.State, pool *policy.Pool, endpoint string) (policy.Check, error) {
	list := sw.checks(s)
	for _, at := range list.byEndpoint[policy.EndpointID(pool.Name, endpoint)] {
		c := list.checks[at]
		for _, h := range []**policy.HTTPCheck{&c.Monitor.HTTP, &c.Monitor.HTTPS} {
			if *h == nil {
				continue
			}
			own := **h
			if p := pool.Switchover; p != nil && p.Patroni != nil {
				if p.Patroni.Port != 0 {
					own.Port, c.Port = p.Patroni.Port, 0
				}
				if p.Patroni.Authorization != nil {
					own.Authorization = p.Patroni.Authorization
				}
			}
			*h = &own
			return c, nil
		}
	}
	return policy.Check{}, fmt.Errorf("calls to Patroni need an http or https monitor, but none checks %s/%s", pool.Name, endpoint)
}

// callWebhook calls a pool's switchover webhook.
func (sw *switcher) callWebhook(ctx context.Context, s *policy.State, pool *policy.Pool, h policy.Handover) error {
	w := pool.Switchover.Webhook
	c, _ := s.Controls.Get(h.Control)
	call := policy.WebhookCall{URL: w.URL, Secret: w.Secret, Key: fmt.Sprintf("switchover/%s/%d", pool.Name, h.At), Body: []byte(w.Body)}
	if w.Body == "" {
		call.Body, _ = json.Marshal(struct { // plain strings always encode
			Pool    string `json:"pool"`
			From    string `json:"from"`
			To      string `json:"to"`
			Control string `json:"control"`
			Actor   string `json:"actor,omitempty"`
			Reason  string `json:"reason,omitempty"`
		}{pool.Name, h.From, h.To, h.Control, c.Actor, c.Reason})
	}
	code, err := sw.callOnce(ctx, call)
	if err == nil && (code < 200 || code > 299) {
		err = errors.New("status " + fmt.Sprint(code))
	}
	if err != nil {
		return fmt.Errorf("the switchover webhook: %w", err)
	}
	return nil
}

// preflightPatroni asks Patroni whether a pool could switch over, as a preflight check for a drill that takes out its
// primary.
func (sw *switcher) preflightPatroni(ctx context.Context, s *policy.State, pool *policy.Pool, out func(*policy.Endpoint) bool) (list []policy.DrillCheck) {
	is, _ := s.Primaries.Get(pool.Name)
	add := func(result, format string, args ...any) {
		list = append(list, policy.DrillCheck{Name: "patroni", Result: result, Text: "pool " + pool.Name + ": " + fmt.Sprintf(format, args...)})
	}
	check, err := sw.patroniCheck(s, pool, is.Endpoint)
	var c probes.PatroniCluster
	if err == nil {
		limit, cancel := context.WithTimeout(ctx, patroniTimeout)
		defer cancel()
		c, err = sw.prober.PatroniCluster(limit, check)
	}
	if err != nil {
		add(policy.CheckWarn, "cannot query Patroni: %v", err)
		return list
	}
	among, why := successors(s, pool, out)
	to, others := c.Successor(among)
	switch {
	case c.Scheduled != nil:
		add(policy.CheckFail, "a switchover is scheduled (%s); wait for it, or cancel it", c.Scheduled.At)
	case to == "":
		add(policy.CheckFail, "no replica can take over: %s", strings.Join(append(why, others...), ", "))
	case c.Paused:
		add(policy.CheckWarn, "Patroni is paused and will not fail over automatically")
	case !c.Synchronous():
		add(policy.CheckWarn, "replication is asynchronous: an unplanned failover can lose the latest writes")
	default:
		add(policy.CheckOK, "%s can take over", to)
	}
	return list
}
