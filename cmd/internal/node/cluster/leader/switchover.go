package leader

import (
	"cmp"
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

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/cmd/internal/node/health/vantage"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/probes"
)

// handoverTick is how often the leader checks for handovers.
const handoverTick = 250 * time.Millisecond

// RunHandovers advances pools whose primary is drained or contested, until ctx is done. It calls switchover to have
// another primary promoted, once for each request made in this term. Only the leader runs it.
func RunHandovers(ctx context.Context, term *Term, switchover func(ctx context.Context, s *policy.State, pool *policy.Pool, h policy.Handover) error) {
	var all sync.WaitGroup
	defer all.Wait()

	callPrefix := term.Actor + "/" + rand.Text() + "/" // unique to this term: earlier leaders may already have made their calls
	lastCall := map[string]string{}                    // the last call made, by pool
	_ = timing.Every(ctx, handoverTick, func() {
		s := term.State()
		if s.Feature < feature.Roles {
			return
		}

		if pools := s.PoolsDueForUpdate(term.Clock()); len(pools) > 0 {
			if err := term.Commit(ctx, change.StepPrimaries{Pools: pools, Call: callPrefix + strconv.FormatInt(term.Clock(), 10)}); err != nil && ctx.Err() == nil {
				term.Log.Debug("could not advance a handover; retrying", "error", err)
			}
			s = term.State()
		}

		for name, h := range s.Handovers.All { // a proposal that returned an error may still have been committed
			o, ok := s.Pools.Get(name)
			if !ok || o.Spec.Switchover == nil || !strings.HasPrefix(h.Call, callPrefix) || lastCall[name] == h.Call {
				continue
			}

			lastCall[name] = h.Call
			all.Go(func() {
				limit, cancel := context.WithTimeout(ctx, time.Duration(o.Spec.Switchover.TimeoutOrDefault()))
				defer cancel()
				if err := switchover(limit, s, &o.Spec, h); err != nil && ctx.Err() == nil {
					term.Log.Warn("a switchover was requested but may have failed", "pool", name, "from", h.From, "to", h.To, "error", err)
					term.TryCommit(ctx, change.FailSwitchover{Pool: name, Call: h.Call, Problem: err.Error()})
				}
			})
		}
	})
}

// Switcher asks a database's cluster manager to promote another primary.
type Switcher struct {
	Checks   func(*policy.State) *vantage.CheckList
	Prober   *probes.Prober                                                        // makes the calls to Patroni
	CallOnce func(context.Context, notification.WebhookCall) (code int, err error) // calls a webhook without retries
}

// Switchover asks Patroni or the pool's webhook, once, to promote another primary. Only probes confirm the result.
func (sw *Switcher) Switchover(ctx context.Context, s *policy.State, pool *policy.Pool, h policy.Handover) error {
	w := pool.Switchover
	if w.Webhook != nil {
		return sw.callWebhook(ctx, s, pool, h)
	}

	check, err := sw.patroniCheck(s, pool, h.From)
	if err != nil {
		return err
	}

	to := h.To
	if c, err := sw.Prober.PatroniCluster(ctx, check); err == nil {
		candidates, _ := successors(s, pool, nil)
		name, why := c.Successor(candidates)
		if name == "" {
			return fmt.Errorf("no replica can take over: %s", strings.Join(why, ", "))
		}
		to = name
	}
	return sw.Prober.Switchover(ctx, check, h.From, to)
}

// successors returns the endpoints of a pool that the state shows to be eligible as its primary, in order of
// preference, and the reasons against the others. out excludes endpoints, and may be nil.
func successors(s *policy.State, pool *policy.Pool, out func(*policy.Endpoint) bool) (names, why []string) {
	for {
		name, others := s.Successor(pool, func(e *policy.Endpoint) bool { return slices.Contains(names, e.Name) || (out != nil && out(e)) })
		if name == "" {
			return names, slices.DeleteFunc(others, func(text string) bool {
				return slices.ContainsFunc(names, func(name string) bool { return strings.HasPrefix(text, name+" ") })
			})
		}
		names = append(names, name)
	}
}

// callWebhook calls a pool's switchover webhook.
func (sw *Switcher) callWebhook(ctx context.Context, s *policy.State, pool *policy.Pool, h policy.Handover) error {
	w := pool.Switchover.Webhook
	c, _ := s.Controls.Get(h.Control)
	call := notification.WebhookCall{URL: w.URL, Secret: w.Secret, Key: fmt.Sprintf("switchover/%s/%d", pool.Name, h.At), Body: []byte(w.Body)}
	if w.Body == "" {
		call.Body, _ = json.Marshal(struct { // plain strings always encode
			Pool    string `json:"pool"`
			From    string `json:"from"`
			To      string `json:"to"`
			Control string `json:"control"`
			Actor   string `json:"actor,omitempty"`
			Reason  string `json:"reason,omitempty"`
		}{pool.Name, h.From, h.To, h.Control, cmp.Or(s.TokenName(c.Actor), c.Actor), c.Reason})
	}

	code, err := sw.CallOnce(ctx, call)
	if err == nil && (code < 200 || code > 299) {
		err = errors.New("status " + fmt.Sprint(code))
	}
	if err != nil {
		return fmt.Errorf("the call to the switchover webhook failed: %w", err)
	}
	return nil
}
