package probes

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"syscall"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
	"github.com/meridian-gtm/meridian/probes/internal/route"
)

// A defect is a fault of this node that keeps it from probing a target as configured.
type defect struct {
	kind *alarm.Kind
	text string // the fault and its remedy
}

func (d *defect) Error() string { return d.text }

var (
	errNoBundle = &defect{alarm.ProbesNoCABundle, "this node has no CA certificates; install the package ca-certificates, or set ca in the monitor"}
	errNoFiles  = &defect{alarm.ProbesNoFiles, "this node has too many open files; raise its limit"}
	errNoPorts  = &defect{alarm.ProbesNoPorts, "this node has no free port or no source address for the target; check its addresses and its range of local ports"}
	errNoMemory = &defect{alarm.ProbesNoBuffers, "this node's kernel has no memory for the connection; check its free memory and the size of its neighbour table"}
)

// Lookups makes the name lookups of one probe. Looking a name up again gives the same result at once.
type Lookups interface {
	Resolver() *net.Resolver
	// Outcome returns an error if the resolvers gave no current answer for host. expired reports whether its last known
	// addresses were used beyond their TTL.
	Outcome(host string) (expired bool, err error)
	// Aliases returns the targets of the CNAME records from host, which has been looked up, in order.
	Aliases(ctx context.Context, host string) []string
}

// lookupTimeout limits the lookup that precedes a probe.
const lookupTimeout = 4 * time.Second

// lookUpAhead resolves the check's host before the probe's timeout begins, so that a slow resolver takes no time from the
// server, and looks for a loop. It returns how long that took, or 0 if the probe does not need the result.
func (t *Target) lookUpAhead(ctx context.Context) time.Duration {
	if _, err := netip.ParseAddr(t.Check.Host); err == nil || t.lookups == nil {
		return 0
	}
	if t.Check.Address.IsValid() {
		t.loop = t.findPinnedLoop(ctx)
		return 0
	}

	ctx, cancel := context.WithTimeout(ctx, lookupTimeout)
	defer cancel()

	start := time.Now()
	resolved, _ := t.Resolver.LookupNetIP(ctx, "ip", t.Check.Host) // the probe meets the same error
	t.Trace.resolved = new(addrList(resolved))
	t.loop = t.findLoop(ctx, resolved)
	return time.Since(start)
}

// useRoutableAddress switches to the endpoint's other address if this node lacks the family of the first.
func (t *Target) useRoutableAddress() {
	if t.Check.OtherHost == "" {
		return
	}
	if first, err := netip.ParseAddr(t.Check.Host); err == nil && route.LacksFamily(first) {
		t.Check.Host = t.Check.OtherHost
		t.Trace.defect = &defect{alarm.ProbesOtherAddress, "this node has no " + familyOf(first) + " route"}
	}
}

// limitOtherHosts removes the other addresses that would get more than policy.MaxTargetRate probes a second. Validation
// counts only first addresses. keys are the checks' probe keys.
func limitOtherHosts(checks []policy.Check, keys []uint64) {
	rates := map[string]float64{}
	counted := map[jobKey]bool{}
	for i := range checks {
		c := &checks[i]
		if key := (jobKey{keys[i], c.OtherHost, c.Monitor.Sharing()}); c.OtherHost != "" && !counted[key] {
			counted[key] = true
			rates[c.OtherHost] += 1 / time.Duration(c.Monitor.Interval).Seconds()
		}
	}

	for i := range checks {
		if rates[checks[i].OtherHost] > policy.MaxTargetRate {
			checks[i].OtherHost = ""
		}
	}
}

// noRoute returns the defect of a node that lacks the family of addr.
func noRoute(addr netip.Addr) *defect {
	text := fmt.Sprintf("this node has no %s route; give it one, or probe an address of the other family", familyOf(addr))
	return &defect{alarm.ProbesNoRoute, text}
}

func familyOf(addr netip.Addr) string {
	if addr.Unmap().Is4() {
		return "IPv4"
	}
	return "IPv6"
}

// attribute returns the error to report for a probe that ended with err, which may be nil: this node's defect if that is
// to blame, and otherwise err. It records any defect in the trace.
func (t *Target) attribute(err error) error {
	var expired bool
	var unanswered error
	if t.lookups != nil {
		expired, unanswered = t.lookups.Outcome(t.Trace.host)
	}

	var refused *notSentError
	d := asDefect(err)
	switch {
	case err == nil && expired:
		t.Trace.defect = &defect{alarm.ProbesExpiredAddress, unanswered.Error()}
	case err == nil, d != nil, errors.As(err, &refused):
	case expired:
		t.Trace.expired = true
		d = &defect{alarm.ProbesNoResolver, unanswered.Error() + ", and its last known address fails; check this node's resolvers"}
	case unanswered != nil && t.Trace.lookupFailed:
		d = &defect{alarm.ProbesNoResolver, unanswered.Error() + "; check this node's resolvers"}
	case t.Trace.unroutable.IsValid():
		d = noRoute(t.Trace.unroutable)
	}

	if d == nil {
		return err
	}
	t.Trace.defect = d
	return d
}

// asDefect returns the defect that err shows by itself, or nil.
func asDefect(err error) (d *defect) {
	switch {
	case errors.As(err, &d):
		return d
	case errors.Is(err, syscall.EMFILE), errors.Is(err, syscall.ENFILE):
		return errNoFiles
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return errNoPorts
	case errors.Is(err, syscall.ENOBUFS), errors.Is(err, syscall.ENOMEM):
		return errNoMemory
	}
	return nil
}

// AddAlarms adds this vantage's own troubles to a: silent resolvers, overload, and each kind of defect that the latest probes met.
func (p *Prober) AddAlarms(a *policy.Alarms) {
	if p.cfg.SilentResolvers != nil {
		for _, server := range p.cfg.SilentResolvers() {
			alarm.ResolverSilent.Raise(a, "the resolver %s does not answer the lookups of probes; repair it, or list others in probing.resolvers", server)
		}
	}

	defer p.lockFor("listing its alarms")()

	p.load.advance(time.Now())
	p.load.addAlarm(a, p.cfg.Concurrency)

	var examples []*task
	endpoints := map[*alarm.Kind]map[string]bool{}
	for _, t := range p.tasks {
		d := t.job.defect
		if d == nil || t.isAddress() {
			continue
		}
		if endpoints[d.kind] == nil {
			endpoints[d.kind] = map[string]bool{}
			examples = append(examples, t)
		}
		endpoints[d.kind][t.check.Endpoint] = true
	}

	for _, t := range examples {
		d := t.job.defect
		which := policy.EndpointPath(t.check.Endpoint)
		if n := len(endpoints[d.kind]); n > 1 {
			which = fmt.Sprintf("%d endpoints, such as %s", n, which)
		}

		switch d.kind {
		case alarm.ProbesOtherAddress:
			d.kind.Raise(a, "%s, so it probes the other address of %s", d.text, which)
		case alarm.ProbesExpiredAddress:
			d.kind.Raise(a, "probes the last known address of %s, where a failure counts only if another vantage fails at that address too: %s; check this node's resolvers", which, d.text)
		case alarm.ProbesNoResolver:
			d.kind.Raise(a, "cannot probe %s, and casts no vote there unless another vantage fails at the same address: %s", which, d.text)
		default:
			d.kind.Raise(a, "cannot probe %s, and casts no vote there: %s", which, d.text)
		}
	}
}
