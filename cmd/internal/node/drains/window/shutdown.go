package window

import (
	"context"
	"crypto/sha256"
	"maps"
	"slices"
	"sort"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/timing"
	"github.com/meridian-gtm/meridian/policy"
)

// digestSize is the number of bytes for each name in a shutdown's report. A collision only leaves a window incomplete.
const digestSize = 4

func digest(name string) string {
	sum := sha256.Sum256([]byte(name))
	return string(sum[:digestSize])
}

// LastServed returns the report for this node's shutdown. It leaves out the controls that are not on its disk, whose
// endpoints it still serves, or that it has no time for.
func (svc *Service) LastServed(ctx context.Context) policy.Shutdown {
	ctx, cancel := context.WithTimeout(ctx, noWaitTimeout)
	defer cancel()

	return shutdownReport(svc.State(), func(q policy.WindowQuery) Reply {
		if ctx.Err() != nil {
			return Reply{}
		}
		return svc.localWindow(ctx, q)
	})
}

// shutdownReport returns the report of a node that has the state s, and the parts of windows that local returns.
func shutdownReport(s *policy.State, local func(policy.WindowQuery) Reply) policy.Shutdown {
	controls, out := map[string]policy.ShutdownWindow{}, map[string]bool{}
	for id, c := range s.Controls.All {
		if !c.Active() || c.HasStepsLeft() {
			continue
		}

		q := s.WindowOf(c, c.CreationIndex())
		r := local(q)
		if r.Published == nil || r.Journalled == nil || r.ToGo == nil {
			continue
		}

		controls[id] = policy.ShutdownWindow{Published: -*r.Published, Closes: *r.ToGo, MaxTTL: r.TTL}
		if len(q.Services) == 0 { // otherwise, other services may use them
			maps.Copy(out, setOf(q.Endpoints))
		}
	}

	if len(controls) == 0 {
		return policy.Shutdown{}
	}

	var inService []string
	for name, o := range s.Pools.Refs {
		for i := range o.Spec.Endpoints {
			if id := policy.EndpointID(name, o.Spec.Endpoints[i].Name); !out[id] {
				inService = append(inService, id)
			}
		}
	}

	// A drained server's other endpoints do not hold its window open on a running node either.
	drained := setOf(flatten(s.HostsOf(slices.Collect(maps.Keys(out)))))

	var digests []string
	for _, name := range withHosts(s, inService) {
		if !drained[name] {
			digests = append(digests, digest(name))
		}
	}

	slices.Sort(digests)
	return policy.Shutdown{Controls: controls, InService: []byte(strings.Join(slices.Compact(digests), ""))}
}

// withHosts returns the IDs of some endpoints, followed by their addresses and hostnames.
func withHosts(s *policy.State, endpoints []string) []string {
	return slices.Concat(endpoints, flatten(s.HostsOf(endpoints)))
}

// reportedWindow returns a node's part of a window, if its report at the time at settles that. It does not if the node
// lacked one of the controls, or if they have come to cover a server that it had in service.
func reportedWindow(s *policy.State, report *policy.Shutdown, at time.Time, q policy.WindowQuery) (w policy.NodeWindow, ok bool) {
	inService := func(name string) bool {
		want := digest(name)
		_, found := sort.Find(len(report.InService)/digestSize, func(i int) int {
			return strings.Compare(want, string(report.InService[i*digestSize:][:digestSize]))
		})
		return found
	}

	w.TrafficLeft = true
	for _, by := range q.By {
		part, ok := report.Controls[strings.TrimPrefix(by, "control/")]
		if !ok {
			return w, false
		}

		w.TrafficLeft = w.TrafficLeft && part.TrafficLeft
		w.MaxTTL = max(w.MaxTTL, part.MaxTTL)
		w.PublishedAt = timing.Later(w.PublishedAt, at.Add(part.Published))
		w.ClosesAt = timing.Later(w.ClosesAt, at.Add(part.Closes))
	}

	w.JournalledAt = w.PublishedAt
	return w, len(q.By) > 0 && (len(q.Services) > 0 || !slices.ContainsFunc(withHosts(s, q.Endpoints), inService))
}
