package notify

import (
	"context"
	"encoding/json"
	"errors"
	"flag"
	"fmt"
	"log/slog"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/paging"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

var pageSeeds = flag.Int("page-seeds", 15, "the number of random histories for TestPagesFollowRandomProblems")

// A desk is a PagerDuty service that can fail.
type desk struct {
	worker *worker
	code   int    // of its replies; 0 for a timeout
	lossy  bool   // a request that times out is lost
	poison string // the key of a page that it always refuses

	open     map[string]deskPage
	mayHave  map[string]bool
	requests int
}

type deskPage struct {
	Severity, Summary string
	Group             string // its services
}

// A rota runs the real workers and encodings against some desks, with the real delays. It needs a synctest bubble.
type rota struct {
	*shift
	desks  map[string]*desk
	polled Problems
	key    string // the routing key

	kill    context.CancelFunc // ends the leader
	doomed  bool               // it dies during its next request
	crashed bool               // that has happened
}

func app(i int) string { return fmt.Sprintf("app%d.example.com", i) }

func newRota(t *testing.T, routes map[string]notification.Route) *rota {
	delays, first, longest := pageTiming, initialBackoff, maxBackoff
	pageTiming, initialBackoff, maxBackoff = paging.DefaultTiming, time.Second, time.Minute
	t.Cleanup(func() { pageTiming, initialBackoff, maxBackoff = delays, first, longest })

	r := &rota{shift: newShift(t, 3, notification.Route{}), desks: map[string]*desk{}}
	time.Sleep(time.Until(r.now()))
	r.change(func(s *policy.State) {
		s.Feature = feature.Latest
		for name, route := range routes {
			// The leader may not connect to this address, so it has each request relayed.
			spec := notification.Receiver{Name: name, Route: &route, PagerDuty: &notification.PagerDutyReceiver{URL: "http://127.0.0.1:9"}}
			s.Receivers.Set(name, policy.Object[notification.Receiver]{Spec: spec})
			r.desks[name] = &desk{code: 202, open: map[string]deskPage{}, mayHave: map[string]bool{}}
		}
	})

	r.elect()
	return r
}

// elect starts a leader that has only the state and the saved alerts.
func (r *rota) elect() {
	saved := r.n.Save()
	r.n = New(Config{
		State: r.n.cfg.State, Log: slog.New(slog.DiscardHandler), Relay: r.receive,
		Secret: func(string) (string, error) { return r.key, nil },
		Incidents: func(_ context.Context, name string, records []string) error {
			r.change(func(s *policy.State) { s.Incidents.Set(name, records) })
			return nil
		},
	})
	if err := r.n.Restore(saved, r.now()); err != nil {
		r.Fatal(err)
	}

	r.n.ObserveState(policy.NewState(), r.state)
	for name, d := range r.desks {
		d.worker = r.n.newWorker(&r.state.Receivers.Ref(name).Spec)
	}
}

func (r *rota) receive(ctx context.Context, req RelayRequest) (RelayReply, error) {
	var e struct {
		Action  string `json:"event_action"`
		Key     string `json:"dedup_key"`
		Payload deskPage
	}
	if err := errors.Join(ctx.Err(), json.Unmarshal(req.Body, &e)); err != nil {
		return RelayReply{}, err
	}
	if r.doomed {
		r.doomed, r.crashed = false, true
		r.kill()
	}

	d := r.desks[req.Receiver]
	d.requests++
	key := strings.SplitN(e.Key, "/", 3)[2]
	if e.Action == "resolve" && !d.mayHave[key] && !r.crashed {
		r.Errorf("%s: got a resolution for %s, want none for a page that cannot have arrived", req.Receiver, key)
	}

	switch {
	case key == d.poison:
		return RelayReply{Code: 400, Error: "invalid"}, nil
	case d.code >= 400:
		return RelayReply{Code: d.code, Error: "refused"}, nil
	case d.code == 0 && d.lossy:
	case e.Action == "resolve":
		delete(d.open, key)
	case d.open[key].Severity == notification.Warning && e.Payload.Severity == notification.Critical:
		r.Errorf("%s: got a critical page under the key of the warning %s, want a new key", req.Receiver, key)
	default:
		d.open[key] = e.Payload
	}

	d.mayHave[key] = e.Action == "trigger" || d.code == 0
	if d.code == 0 {
		return RelayReply{Error: "timed out"}, nil
	}
	return RelayReply{Code: d.code}, nil
}

// run lets some seconds pass.
func (r *rota) run(seconds int) {
	for range seconds {
		time.Sleep(time.Second)
		r.change(func(s *policy.State) { s.Clock = time.Now().UnixNano() })
		r.n.ObserveProblems(r.polled, r.now())

		var ctx context.Context
		ctx, r.kill = context.WithCancel(context.Background())
		for _, name := range slices.Sorted(maps.Keys(r.desks)) {
			r.desks[name].worker.step(ctx, r.now())
		}
		if ctx.Err() != nil {
			r.elect()
		}
	}
}

// disturb makes one random change.
func (r *rota) disturb(random *rand.Rand) {
	i := random.IntN(3)
	status := []policy.Status{policy.Up, policy.Down}[random.IntN(2)]
	regions := []string{"us", "us", "eu", "us eu ap"}[random.IntN(4)]

	switch random.IntN(11) {
	case 0, 1:
		r.set(status, regions, i, i+1)
	case 2:
		r.set(status, regions, 0, 3)
	case 3:
		r.change([]func(*policy.State){drainUS, liftUS, liftUS}[i])
	case 4:
		r.polled.Findings = overload([]string{app(0), app(1)}[:i]...).Findings[:min(i, 1)]
	case 5:
		r.polled.Alarms = fullDisks([]string{"ns1", "ns2"}[i:]...).Alarms
	case 6:
		r.polled.Lost = []map[string]time.Duration{nil, nil, {"ns1": time.Minute}}[i]
	case 7:
		r.doomed = true
	default:
		d := r.desks[slices.Sorted(maps.Keys(r.desks))[i]]
		d.code = []int{202, 202, 0, 0, 400, 429, 503}[random.IntN(7)]
		d.lossy = random.IntN(2) == 0
	}

	if random.IntN(5) == 0 {
		r.elect()
	}
}

// mayCover reports whether a page may stand for a problem, judging only by what the receiver sees.
func mayCover(key string, page deskPage, v notification.Notice, service string) bool {
	kind, _, _ := strings.Cut(key, "/")
	switch problem, _, _ := strings.Cut(v.Key, "/"); {
	case !strings.Contains(page.Group, service):
		return false
	case problem == "member":
		return strings.Contains(page.Summary, "ns1 has not") || strings.Contains(key, "/us")
	case kind == "overload", kind == "alarm", problem == "overload", problem == "alarm":
		return kind == problem
	case v.Event == "service":
		return kind == "service" || kind == "stranded"
	}
	return kind != "member"
}

// settle repairs the desks, waits, and compares their pages with the problems.
func (r *rota) settle() {
	for _, d := range r.desks {
		d.code = 202
	}
	r.doomed = false
	r.run(200)

	problems, _ := r.n.currentProblems(r.now())
	for name, d := range r.desks {
		needless := maps.Clone(d.open)
		for _, v := range problems {
			for _, service := range append([]string{""}, d.worker.ownServices(v.Services)...) {
				covered := !d.worker.receiver.Wants(&v.Notice)
				for key, page := range d.open {
					if mayCover(key, page, v.Notice, service) {
						covered = covered || page.Severity == v.Severity || page.Severity == notification.Critical
						if service != "" || len(v.Services) == 0 {
							delete(needless, key)
						}
					}
				}

				if !covered {
					r.Errorf("%s: got the pages %v, want one for the %s %s %s", name, d.open, v.Severity, v.Key, service)
				}
			}
		}

		if len(needless) > 0 {
			r.Errorf("%s: got the pages %v, want them resolved", name, needless)
		}
	}
}

func TestPagesFollowRandomProblems(t *testing.T) {
	routes := map[string]notification.Route{"all": {}, "critical": onlyCritical, "team": {Services: []dnszone.Name{dnszone.MustName(app(1))}}}
	seeds := *pageSeeds
	if testing.Short() {
		seeds = min(seeds, 3)
	}

	for seed := range seeds {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				random := rand.New(rand.NewPCG(uint64(seed), 0))
				r := newRota(t, routes)
				for range 40 {
					r.disturb(random)
					r.run([]int{1, 3, 10, 10, 65}[random.IntN(5)])
				}
				r.settle()

				r.polled = Problems{}
				r.set(policy.Up, "us eu ap", 0, 3)
				r.settle()
			})
		})
	}
}
