package xfrout

import (
	"context"
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"encoding/pem"
	"fmt"
	"log/slog"
	"net/netip"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/miekg/dns"
	"github.com/prometheus/client_golang/prometheus"

	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/dnsserver/sign"
	"github.com/meridian-gtm/meridian/dnsserver/tsig"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/edition"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

var (
	apex    = dnszone.MustName("example.com")
	secret  = []byte("0123456789abcdef0123456789abcdef")
	peerKey = &peertest.Key{Name: "transfer", Secret: base64.StdEncoding.EncodeToString(secret)}
	keyName = dnszone.MustName(peerKey.Name)
)

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// testPrimary is a DNS server that transfers zones, with a state that the test changes directly.
type testPrimary struct {
	*Server
	t             *testing.T
	dns           *dnsserver.Server
	addr, tlsAddr string
	certificate   string       // PEM, for ns.example.com
	notifies      atomic.Int64 // received, and refused
	rolled        atomic.Bool  // the TSIG key has a newer secret too

	lock    sync.Mutex
	state   *policy.State
	changed chan struct{}
}

func newTestPrimary(t *testing.T) *testPrimary {
	key := must(ecdsa.GenerateKey(elliptic.P256(), rand.Reader))
	template := &x509.Certificate{
		DNSNames: []string{"ns.example.com"}, NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour), IsCA: true, BasicConstraintsValid: true,
	}
	template.Subject.CommonName = "ns.example.com"
	der := must(x509.CreateCertificate(rand.Reader, template, template, key.Public(), key))
	cfg, log := dnsserver.Config{}.WithDefaults(), slog.New(slog.DiscardHandler)
	cfg.Listen, cfg.TLS.Listen = []string{"127.0.0.1:0"}, []string{"127.0.0.1:0"}
	cfg.TLS.Certificate = func() *tls.Certificate { return &tls.Certificate{Certificate: [][]byte{der}, PrivateKey: key} }
	r := &testPrimary{t: t, state: policy.NewState(), changed: make(chan struct{})}
	r.certificate = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der}))
	r.state.Clock = time.Now().UnixNano()
	r.dns = must(dnsserver.New(cfg, must(dnsserver.Listen(cfg)), log, prometheus.NewRegistry()))
	r.addr, r.tlsAddr = r.dns.Addrs()[0].String(), r.dns.TLSAddrs()[0].String()

	keys := func(name dnszone.Name) *tsig.Key {
		if r.rolled.Load() {
			return &tsig.Key{Name: name, Algorithm: "hmac-sha256", Secrets: [][]byte{[]byte("a new secret"), secret}}
		}
		return &tsig.Key{Name: name, Algorithm: "hmac-sha256", Secrets: [][]byte{secret}}
	}

	r.Server = New(Config{
		Node: "ns1", Key: keys, Log: log, Guard: func(netip.AddrPort) error { return nil },
		AwaitZone: func(context.Context, *policy.State, dnszone.Name) {},

		Unseal: func(_ string, sealed []byte) ([]byte, error) { return sealed, nil },
		State: func(context.Context) *policy.State {
			r.lock.Lock()
			defer r.lock.Unlock()
			return r.state
		},
		Changed: func() <-chan struct{} {
			r.lock.Lock()
			defer r.lock.Unlock()
			return r.changed
		},
	})

	r.dns.Handle(dnsserver.Handlers{Keys: keys, Transfer: r.Serve, Notify: func(_ context.Context, request *dnsserver.Request) {
		r.notifies.Add(1)
		_ = request.Reply(dns.RcodeRefused)
	}})
	r.dns.SetHandOff(true)
	var running sync.WaitGroup
	running.Go(func() { _ = r.dns.Run(t.Context()) })
	running.Go(func() { _ = r.Run(t.Context()) })
	t.Cleanup(running.Wait)
	return r
}

// change applies edit to a copy of the state, and publishes the result.
func (p *testPrimary) change(edit func(*policy.State)) {
	p.lock.Lock()
	defer p.lock.Unlock()

	next := p.state.Clone()
	next.Index++
	edit(next)
	edition.UpdateSerials(p.state, next)
	p.dns.Publish(answer.NewView(nil, must(snapshot.Compile(nil, next, snapshot.Local{}))))
	p.RecordState(next)
	close(p.changed)
	p.state, p.changed = next, make(chan struct{})
}

// load replaces example.com with a zone that has the given number of hosts and the extra records.
func (p *testPrimary) load(hosts int, more string) {
	var text strings.Builder
	text.WriteString("$TTL 300\n@ SOA ns hostmaster 1 3600 600 86400 60\n@ NS ns\nns A 127.0.0.1\n" + more + "\n")
	for i := range hosts {
		fmt.Fprintf(&text, "h%d A 10.0.%d.%d\n", i, i>>8&255, i&255)
	}
	z, _, err := zonefile.Parse(strings.NewReader(text.String()), apex, "test", zonefile.Limits{})
	p.change(func(s *policy.State) { s.Zones.Set(apex.Key(), must(z, err)) })
}

// set sets one RRset of a name below example.com.
func (p *testPrimary) set(owner string, set dnszone.RRset) {
	p.change(func(s *policy.State) {
		z := (*s.Zones.Ref(apex.Key())).Copy()
		s.Zones.Set(apex.Key(), must(z, z.Set(dnszone.MustName(owner+".example.com"), set)))
	})
}

// enable sets the transfer settings for all zones.
func (p *testPrimary) enable(t policy.ZoneTransfer) {
	t.Name, t.Zones = "all", []dnszone.Name{dnszone.MustName("*")}
	p.change(func(s *policy.State) { s.ZoneTransfers.Set(t.Name, policy.Object[policy.ZoneTransfer]{Spec: t}) })
}

// signWith signs the zone with a new key.
func (p *testPrimary) signWith(denial zonesign.Denial) {
	private, public, err := sign.Generate(dnskey.ECDSAP256, dnskey.FlagsKSK)
	key := zonesign.Key{ID: "k", DNSKEY: public, Sealed: must(private, err), Published: true, SignsKeys: true, SignsZone: true}
	p.change(func(s *policy.State) {
		s.Signings.Set(apex.Key(), zonesign.Signing{Zone: apex, Denial: denial, Validity: units.Duration(14 * 24 * time.Hour), KeyTTL: 300, Keys: []zonesign.Key{key}})
	})
}

// renew advances the zone's signing time by a day.
func (p *testPrimary) renew() {
	p.change(func(s *policy.State) { edition.RenewSignatures(s, s.Editions.Ref(apex.Key()).SignedAt+86400) })
}

func (p *testPrimary) serial() uint32 { return p.state.Editions.Ref(apex.Key()).Serial }

// await waits until the first secondary has the given state, and returns its status.
func (tp *testPrimary) await(state string) (p policy.TransferPeer) {
	tp.t.Helper()
	peertest.Await(tp.t, "the secondary is "+state, func() error {
		if p = Status(tp.state, apex, tp.Reports([]dnszone.Name{apex})).Secondaries[0]; p.State != state {
			return fmt.Errorf("%+v", p)
		}
		return nil
	})
	return p
}
