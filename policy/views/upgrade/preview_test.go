package upgrade

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
)

const oldLevel = feature.SafeDefaults - 1

const testPools = `
monitors:
  - {name: plain, tcp: {port: 80}}
  - {name: pinned, tcp: {port: 80}, confirm: off, maxFailureRate: off}
regions: [{name: us, place: {iata: IAD}}, {name: eu, place: {iata: FRA}}, {name: ap, place: {iata: SIN}}]
pools:
  - {name: us, region: us, monitor: pinned, endpoints: [{name: a, address: 192.0.2.1}]}
  - {name: eu, monitor: pinned, endpoints: [{name: a, address: 192.0.2.2}]}
  - {name: plain, monitor: plain, endpoints: [{name: a, address: 192.0.2.3}]}
  - {name: dual, region: eu, monitor: pinned, endpoints: [{name: a, addresses: [192.0.2.5, "2001:db8::5"]}]}
  - {name: dual6, region: ap, monitor: pinned, endpoints: [{name: a, addresses: [192.0.2.6, "2001:db8::6"]}]}
  - {name: twice, monitor: plain, endpoints: [{name: a, addresses: [192.0.2.7, 192.0.2.8]}]}
  - {name: static, endpoints: [{name: a, address: 192.0.2.4}]}
`

// stateWith returns a state at oldLevel with a document, in which every check has passed, after some further changes.
func stateWith(t testing.TB, text string, more ...change.Body) *policy.State {
	t.Helper()
	z, _, err := zonefile.Parse(strings.NewReader("@ 300 SOA ns1 h 1 1h 15m 2w 30\n@ 300 NS ns1\nns1 300 A 192.0.2.53\nsite 300 AAAA 2001:db8::80\n"), dnszone.MustName("example.com"), "", zonefile.Limits{})
	if err != nil {
		t.Fatal(err)
	}

	doc, err := document.Decode([]byte(text), "")
	if err != nil {
		t.Fatal(err)
	}

	s := policy.NewState()
	s.Feature = oldLevel
	apply := func(b change.Body) {
		next, out, err := change.Apply(s, s.Index+1, change.Change{Clock: 1, Reason: "test", Body: b})
		if err != nil || out.Refused != nil {
			t.Fatalf("%s: %v, %v", change.KindOf(b), err, out.Refused)
		}
		s = next
	}

	apply(change.PutZone{Zone: z})
	apply(change.PutConfig{Config: *doc})
	for _, c := range s.AllChecks() {
		s.Verdicts.Set(c.ID, policy.Verdict{Check: c.ID, Status: policy.Up, Revision: c.Revision, Ramp: 100, PassedIPv4: true, PassedIPv6: true})
	}
	for _, b := range more {
		apply(b)
	}
	return s
}

func TestPreview(t *testing.T) {
	const (
		failover = "steer: {failover: [{pool: us}, {pool: eu}]}"
		pinned   = "ttl: 60, lastResort: all, "
		inside   = "inside: {sources: [10.0.0.0/8], "
		transfer = "zoneTransfers: [{name: all, zones: [example.com], allow: [192.0.2.53]}]"
	)

	monitor := []string{"confirm: 1s|confirm: off on the monitor", "maxFailureRate: 20%|maxFailureRate: off on the monitor"}
	for name, c := range map[string]struct {
		service, more string
		changes       []change.Body
		want          []string // a part of each text, and its remedy
	}{
		"explicit values":        {service: pinned + failover},
		"the TTL":                {service: "steer: {pool: static}", want: []string{"from 60 s to 30 s|ttl: 60"}},
		"the last resort":        {service: "ttl: 60, " + failover, want: []string{"every server fails|lastResort: all"}},
		"an unmonitored standby": {service: "ttl: 60, steer: {failover: [{pool: us}, {pool: static}]}"},
		"a single server":        {service: "ttl: 60, steer: {pool: plain}"},
		"a monitor":              {service: pinned + "steer: {failover: [{pool: plain}, {pool: eu}]}", want: monitor},
		"several addresses":      {service: pinned + "steer: {pool: twice}", want: monitor},
		"nodata":                 {service: "ttl: 60, lastResort: nodata, steer: {pool: plain}", want: monitor},
		"nodata on a branch":     {service: pinned + "steer: {failover: [{pool: plain, lastResort: nodata}]}", want: monitor},
		"nodata inside":          {service: pinned + "steer: {pool: plain}, " + inside + "lastResort: nodata, steer: {pool: plain}}", want: monitor},
		"nodata in a template": {
			service: pinned + "steer: {template: t}", more: "templates: [{name: t, steer: {pool: plain, lastResort: nodata}}]", want: monitor,
		},
		"the last resort inside": {
			service: pinned + failover + ", " + inside + failover + "}",
			want:    []string{"every server fails|inside.lastResort: all"},
		},
		"the last resort on both sides": {
			service: "ttl: 60, " + failover + ", " + inside + failover + "}",
			want:    []string{"every server fails|lastResort: all and inside.lastResort: all"},
		},
		"IPv6 on the standby": {
			service: pinned + "steer: {failover: [{pool: us}, {pool: dual}]}",
			want:    []string{"at once: IPv4 answers move from eu to us; IPv6 answers become empty|families: together", "every server fails|families: together"},
		},
		"IPv6 on the standby, in a drain": {
			service: pinned + "steer: {failover: [{pool: us}, {pool: dual}]}", changes: []change.Body{change.PutControl{Target: "pool/us", Action: policy.Drain}},
			want: []string{"overrides end: IPv4 answers move from eu to us; IPv6 answers become empty|families: together"},
		},
		"explicit families": {service: pinned + "families: together, steer: {failover: [{pool: us}, {pool: dual}]}"},
		"IPv6 on the second standby": {
			service: pinned + "steer: {failover: [{pool: dual}, {pool: us}, {pool: dual6}]}",
			want:    []string{"other addresses|families: together"},
		},
		"secondaries": {service: pinned + failover, more: transfer, want: []string{"begin to follow|"}},
		"secondaries in a drain": {
			service: pinned + failover, more: transfer, changes: []change.Body{change.PutControl{Target: "pool/us", Action: policy.Drain}},
			want: []string{"other records at once|", "begin to follow|"},
		},
		"secondaries that follow": {service: pinned + failover, more: strings.Replace(transfer, "}", ", followHealth: true}", 1)},
	} {
		s := stateWith(t, testPools+"services: [{name: www.example.com, "+c.service+"}]\n"+c.more, c.changes...)
		list, err := Preview(nil, s, feature.SafeDefaults)
		if err != nil {
			t.Fatalf("%s: %v", name, err)
		}

		var got []Change
		for _, svc := range list {
			got = append(got, svc.Changes...)
		}

		if !slices.EqualFunc(got, c.want, func(one Change, want string) bool {
			text, keep, _ := strings.Cut(want, "|")
			return strings.Contains(one.Text, text) && one.Keep == keep
		}) {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestPreviewOfUnprovenAddress(t *testing.T) {
	s := stateWith(t, testPools+"services: [{name: www.example.com, ttl: 60, steer: {pool: twice}}]")
	v, _ := s.Verdicts.Get("twice/a@plain#192.0.2.8")
	v.Status, v.PassedIPv4, v.PassedIPv6 = policy.Down, false, false
	s.Verdicts.Set(v.Check, v)

	const want = "at once: addresses that have never passed a probe leave"
	list, err := Preview(nil, s, feature.SafeDefaults)
	if err != nil || len(list) != 1 || !strings.Contains(list[0].Changes[0].Text, want) {
		t.Errorf("got %q and %v, want %q", list, err, want)
	}
}

func TestPreviewOfHiddenRecords(t *testing.T) {
	for _, secondary := range []bool{false, true} {
		s := stateWith(t, testPools+"services: [{name: site.example.com, ttl: 60, steer: {pool: static}}]")
		var want []Change
		if zone := dnszone.MustName("example.com"); secondary {
			s.Fetched.Set(zone.Key(), policy.SecondaryZoneState{Zone: zone})
			want = []Change{{Text: "the ordinary AAAA records at its name are hidden"}}
		}

		list, err := Preview(nil, s, feature.SafeDefaults)
		var got []Change
		for _, svc := range list {
			got = append(got, svc.Changes...)
		}
		if err != nil || !slices.Equal(got, want) {
			t.Errorf("secondary zone %v: got %q and %v, want %q", secondary, got, err, want)
		}
	}
}

// Resolvers may hold answers with the old TTL, which a DNSSEC rollover must wait for.
func TestRiseRecordsCachedTTL(t *testing.T) {
	s := stateWith(t, testPools+"services: [{name: www.example.com, steer: {pool: us}}]")
	next, err := raised(s, feature.SafeDefaults)
	if err != nil {
		t.Fatal(err)
	}

	if until, _ := next.Lingering.Get(dnszone.MustName("example.com").Key()); until-next.Clock != 60e9 {
		t.Errorf("answers linger for %d ns after the rise, want 60 s", until-next.Clock)
	}
}

// BenchmarkPreview previews 10,000 services that each have pools of their own.
func BenchmarkPreview(b *testing.B) {
	var pools, services strings.Builder
	for i := range 10_000 {
		for side := range 2 {
			fmt.Fprintf(&pools, "  - {name: p%d-%d, monitor: m, endpoints: [{name: a, address: 11.%d.%d.%d}]}\n", i, side, side, i/250, 1+i%250)
		}
		fmt.Fprintf(&services, "  - {name: s%d.example.com, steer: {failover: [{pool: p%[1]d-0}, {pool: p%[1]d-1}]}}\n", i)
	}

	s := stateWith(b, "monitors: [{name: m, tcp: {port: 80}}]\npools:\n"+pools.String()+"services:\n"+services.String())
	for b.Loop() {
		if list, err := Preview(nil, s, feature.SafeDefaults); err != nil || len(list) != 10_000 {
			b.Fatalf("got %d services and %v, want 10000", len(list), err)
		}
	}
}
