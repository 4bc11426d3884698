package secondary

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"runtime/debug"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/dnsserver/tsig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/budget"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// skipAfterTimeout is how long a primary that timed out is skipped, so that thousands of zones do not each wait for it.
const skipAfterTimeout = 15 * time.Second

// refresh is one attempt to bring a zone up to date.
type refresh struct {
	*Fetcher
	policy.SecondaryZoneState
	source   *policy.SecondaryZone
	catalog  bool
	have     *dnszone.Zone // nil if nothing is served yet
	notifier netip.Addr    // the sender of a NOTIFY, if any
	lease    *budget.Lease
}

// run asks the primaries in turn until one has something newer. It returns the steps that record the result,
// or budget.ErrBusy.
func (r *refresh) run(ctx context.Context) ([]change.Fetch, error) {
	var problems []string
	current := false
	for _, primary := range r.primaries() {
		steps, err := r.tryPrimary(ctx, primary)
		switch {
		case errors.Is(err, budget.ErrBusy):
			return nil, err
		case err != nil:
			problems = append(problems, fmt.Sprintf("%s: %v%s", primary, err, r.describeSource(primary)))
		case steps != nil:
			return steps, nil
		default:
			current = true
		}
	}

	last := change.Fetch{Zone: r.Zone, Asked: r.Asked, Done: true}
	if !current {
		last.Problem = strings.Join(problems, "; ")
	}
	return []change.Fetch{last}, nil
}

// primaries returns the zone's primaries, with the sender of a NOTIFY first (RFC 1996 section 3.11).
func (r *refresh) primaries() []netip.AddrPort {
	var first, rest []netip.AddrPort
	for _, a := range r.source.Addresses() {
		if a.Addr() == r.notifier {
			first = append(first, a)
		} else {
			rest = append(rest, a)
		}
	}
	return append(first, rest...)
}

// tryPrimary refreshes from one primary, and falls back from IXFR to AXFR. It returns no steps if the zone is up to
// date.
func (r *refresh) tryPrimary(ctx context.Context, primary netip.AddrPort) (steps []change.Fetch, err error) {
	defer func() {
		if v := recover(); v != nil { // or the same response would crash each new leader in turn
			r.Log.Error("a zone transfer panicked", "zone", r.Zone.String(), "panic", v, "stack", string(debug.Stack()))
			steps = nil
			err = errors.New("the primary's response caused an internal error; see the leader's log")
		}
	}()

	ctx, cancel := context.WithTimeout(ctx, transferTimeout)
	defer cancel()

	c, serial, err := r.connect(ctx, primary)
	if err != nil {
		return nil, err
	}
	defer c.close()

	if wanted, err := r.wantsSerial(serial); !wanted {
		return nil, err
	}
	if change.StillBlocked(r.State(), &r.SecondaryZoneState, serial) {
		return []change.Fetch{{Zone: r.Zone, Asked: r.Asked, Done: true, Blocked: true, Problem: r.Problem}}, nil
	}

	var since *dnszone.Zone
	if !r.needsFullTransfer() {
		since = r.have
	}

	steps, err = r.transfer(c, primary, since)
	if err != nil && since != nil && !errors.Is(err, budget.ErrBusy) {
		r.Log.Info("IXFR failed; trying AXFR", "zone", r.Zone.String(), "primary", primary, "error", err)
		c.close()
		if c, err = r.dial(ctx, primary, r.source.TLS, c.key); err != nil {
			return nil, err
		}
		defer c.close()
		return r.transfer(c, primary, nil)
	}

	return steps, err
}

// connect dials a primary and queries its serial. During a TSIG key rollover, it tries each secret until one is
// accepted.
func (r *refresh) connect(ctx context.Context, primary netip.AddrPort) (c *conn, serial uint32, err error) {
	urgent := primary.Addr() == r.notifier || (r.Pending && r.Catalog == "")
	if at, ok := r.timedOut.Load(primary); ok && !urgent && time.Since(at.(time.Time)) < skipAfterTimeout {
		return nil, 0, errTimeout
	}

	var key *tsig.Key
	if name := r.source.Key; name != "" {
		key = r.Key(name)
		if key == nil {
			return nil, 0, fmt.Errorf("TSIG key %s is not available; see meridian tsig list", name)
		}
	}

	for _, key := range key.PerSecret() {
		if c, err = r.dial(ctx, primary, r.source.TLS, key); err != nil {
			break
		}
		if serial, err = c.querySerial(r.Zone); err == nil {
			r.timedOut.Delete(primary)
			return c, serial, nil
		}

		c.close()
		if errors.Is(err, errTimeout) { // any other error may be about the secret: PowerDNS does not send BADSIG
			break
		}
	}

	if errors.Is(err, errTimeout) {
		r.timedOut.Store(primary, time.Now())
	}
	return nil, 0, err
}

// needsFullTransfer reports whether the zone must be transferred by AXFR, whatever the primary's serial.
func (r *refresh) needsFullTransfer() bool {
	return r.Last == nil || r.Full || r.Expired || (!r.catalog && (r.have == nil || r.have.Serial() != r.Last.Serial))
}

// wantsSerial reports whether a version should be transferred. An older one is an error.
func (r *refresh) wantsSerial(serial uint32) (bool, error) {
	switch {
	case r.needsFullTransfer() || dnszone.SerialAfter(serial, r.Last.Serial):
		return true, nil
	case serial == r.Last.Serial:
		return r.catalog && (len(r.Skipped) > 0 || r.Pending), nil // a skipped member's name may be free now
	}
	return false, fmt.Errorf("the primary's serial %d is older than %d, which is the serial of this cluster's copy of the zone; raise the serial on the primary, or accept the older zone with meridian zone secondary refresh %s --full",
		serial, r.Last.Serial, r.Zone)
}

// transfer reads the zone, by IXFR if since is not nil, and returns the steps that store it. It returns none if the
// version is not wanted.
func (r *refresh) transfer(c *conn, primary netip.AddrPort, since *dnszone.Zone) ([]change.Fetch, error) {
	r.lease.Reset()
	t := transfer{conn: c, zone: r.Zone, limit: r.source.RecordLimit(), lease: r.lease}
	if r.catalog {
		t.limit = policy.MaxSecondaryRecords // maxRecords is for its members
	}

	z, err := t.run(since)
	if !errors.Is(err, budget.ErrBusy) {
		r.Count(t.incremental || (err != nil && since != nil), err)
	}
	if err != nil {
		return nil, err
	}
	if wanted, err := r.wantsSerial(z.Serial()); !wanted {
		return nil, err
	}

	step := change.Fetch{Zone: r.Zone, Asked: r.Asked}
	steps := []change.Fetch{step}
	if r.catalog {
		err = catalogChanges(r.State(), z, &steps[0])
	} else {
		steps = splitIntoSteps(step, r.have, z)
	}

	last := &steps[len(steps)-1]
	last.Done, last.Sum = true, z.Owners.Sum()
	last.Version = &policy.CompletedTransfer{
		SOATimers: dnszone.ReadSOATimers(z.SOA().Data[0]), Primary: primary.String(), Incremental: t.incremental, SignaturesExpire: signaturesExpire(z),
	}
	return steps, err
}

// splitIntoSteps encodes the change from one version of a zone to the next, in steps that each apply in milliseconds.
// Only the differences go into the log, even after an AXFR.
func splitIntoSteps(step change.Fetch, have, next *dnszone.Zone) (steps []change.Fetch) {
	var last dnszone.Name
	add := func(name dnszone.Name, set dnszone.RRset) {
		if len(step.Sets) >= entryBytes && name != last {
			steps = append(steps, step)
			step.Sets, step.Continues = nil, true
		}
		step.Sets, last = dnszone.AppendRRset(append(step.Sets, name...), set), name
	}

	step.Whole = have == nil
	if step.Whole {
		for name, set := range next.Sets {
			add(name, set)
		}
		return append(steps, step)
	}

	change.ZoneDiff(have, next, func(name dnszone.Name, old, set *dnszone.RRset) {
		if set == nil {
			set = &dnszone.RRset{Type: old.Type}
		}
		add(name, *set)
	})
	return append(steps, step)
}
