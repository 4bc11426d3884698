package secondary

import (
	"bytes"
	"context"
	"encoding/base64"
	"fmt"
	"log/slog"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/dnsserver/tsig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/tsigkey"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

const apex = "example.org"

var (
	zoneName = dnszone.MustName(apex)
	keyName  = dnszone.MustName("transfer")
	secret   = bytes.Repeat([]byte{7}, 32)
	peerKey  = &peertest.Key{Name: "transfer", Secret: base64.StdEncoding.EncodeToString(secret)}
)

// fixture runs a Fetcher on its own state, with clocks that a test can move.
type fixture struct {
	*Fetcher
	t           *testing.T
	applying    sync.Mutex
	state       atomic.Pointer[policy.State]
	transfers   atomic.Int64
	ahead, skew atomic.Int64 // offsets of the state's clock and of the wall clock
}

func newFixture(t *testing.T, options ...func(*Fetcher)) *fixture {
	r, s := &fixture{t: t}, policy.NewState()
	s.Feature = feature.Latest
	s.TSIGKeys.Set(keyName.Key(), tsigkey.Key{Name: keyName})
	r.state.Store(s)

	r.Fetcher = &Fetcher{
		State: r.state.Load, Propose: r.apply, Inbox: new(Inbox), Log: slog.New(slog.NewTextHandler(t.Output(), nil)),
		Clock: func() int64 { return time.Now().UnixNano() + r.ahead.Load() },
		Now:   func() time.Time { return time.Now().Add(time.Duration(r.skew.Load())) },
		Key: func(name dnszone.Name) *tsig.Key { // in the middle of a roll that the primary has not followed yet
			return &tsig.Key{Name: name, Algorithm: "hmac-sha256", Secrets: [][]byte{bytes.Repeat([]byte{8}, 32), secret}}
		},
		Secret: func(name string) (string, error) { return string(r.State().Secrets.Ref(name).Sealed), nil },
		Check:  func(netip.AddrPort) error { return nil },
		Count:  func(bool, error) { r.transfers.Add(1) },
	}

	for _, set := range options {
		set(r.Fetcher)
	}

	var running sync.WaitGroup
	running.Go(func() { r.Run(t.Context()) })
	t.Cleanup(running.Wait)
	return r
}

func (r *fixture) apply(_ context.Context, b change.Body) error {
	r.applying.Lock()
	defer r.applying.Unlock()
	next, out, err := change.Apply(r.State(), r.State().Index+1, change.Change{Clock: r.Clock(), Body: b})
	r.state.Store(next)
	if out.Refused != nil {
		return out.Refused
	}
	return err
}

func (r *fixture) await(what string, holds func(policy.SecondaryZoneState) bool) (f policy.SecondaryZoneState) {
	r.t.Helper()
	peertest.Await(r.t, what, func() error {
		f, _ = r.State().Fetched.Get(zoneName.Key())
		if !holds(f) {
			return fmt.Errorf("the zone is %+v, %+v", f, f.Last)
		}
		return nil
	})
	return f
}

// applyAndAwait makes a change and waits for the refresh that it causes, which must end with this problem or, for "",
// none.
func (r *fixture) applyAndAwait(b change.Body, problem string) policy.SecondaryZoneState {
	r.t.Helper()
	if err := r.apply(r.t.Context(), b); err != nil {
		r.t.Fatal(err)
	}
	f := r.await("the refresh ends", func(f policy.SecondaryZoneState) bool { return !f.Pending })
	if !strings.Contains(f.Problem, problem) || (problem == "" && f.Problem != "") {
		r.t.Fatalf("the problem is %q, want %q", f.Problem, problem)
	}
	return f
}

func (r *fixture) configure(spec policy.SecondaryZone, problem string) {
	r.t.Helper()
	spec.Name = zoneName
	r.applyAndAwait(change.PutObject{Config: policy.Config{SecondaryZones: []policy.SecondaryZone{spec}}}, problem)
}

func (r *fixture) refresh(problem string) policy.SecondaryZoneState {
	r.t.Helper()
	return r.applyAndAwait(change.RefreshZone{Zone: zoneName}, problem)
}

// wantSameZone compares the zone, record by record, with a transfer from the primary by miekg/dns.
func (r *fixture) wantSameZone(ns *peertest.Nameserver) {
	r.t.Helper()
	want, err := peertest.Transfer(ns.Addr, apex, ns.Key)
	var text bytes.Buffer
	if err == nil {
		err = zonefile.Write(&text, r.State().ZoneFor(zoneName))
	}
	if err != nil {
		r.t.Fatal(err)
	}

	var got []string
	parser := dns.NewZoneParser(&text, "", "")
	for rr, ok := parser.Next(); ok; rr, ok = parser.Next() {
		if sig, ok := rr.(*dns.RRSIG); ok {
			sig.Hdr.Ttl = sig.OrigTtl
		}
		got = append(got, rr.String())
	}

	slices.Sort(got)
	for i := range max(len(got), len(want)) {
		if i == min(len(got), len(want)) || got[i] != want[i] {
			r.t.Fatalf("the zone has %.200s where the primary has %.200s", fmt.Sprint(got[i:]), fmt.Sprint(want[i:]))
		}
	}
}

// zoneText returns a zone file that differs between serials by added, deleted and changed records, a TTL and a CNAME.
func zoneText(serial uint32, hosts int) string {
	var b strings.Builder
	fmt.Fprintf(&b, `$TTL 300
@ SOA ns hostmaster %[1]d 3600 600 86400 60
@ NS ns
@ MX 10 ns
@ CAA 0 issue "ca.example"
@ HTTPS 1 . alpn=h2
@ NAPTR 1 2 "s" "SIP+D2U" "" _sip._udp
ns A 127.0.0.1
_sip._udp SRV 1 2 5060 ns
*.wild TXT "a\000b" "\"c\""
sub NS ns.sub
ns.sub AAAA ::1
wins TYPE65281 \# 2 0102
only.in.v%[1]d TXT "here"
set TXT "stays"
set TXT "%[1]d"
ttl %[2]d TXT "same"
flip %[3]s
`, serial, 100+serial%100, []string{"CNAME ns", "A 192.0.2.1"}[serial%2])

	for i := range hosts {
		fmt.Fprintf(&b, "h%d.rack%d A 10.0.%d.%d\n", i, i%7, i>>8, i&255)
	}
	return b.String()
}

func startPrimary(t *testing.T, program string, key *peertest.Key, text string) *peertest.Nameserver {
	ns := peertest.NewNameserver(t, program)
	ns.Key = key
	ns.Start(peertest.Zone{Name: apex, Text: text})
	return ns
}
