package probes

import (
	"context"
	"encoding/pem"
	"errors"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// probeScheduled runs a scheduled probe of the Prober's first check, and returns its sample.
func probeScheduled(t *testing.T, p *Prober) policy.Sample {
	first := p.tasks[0]
	p.runProbe(t.Context(), dueProbe{job: first.job, check: first.check})
	s, _ := first.job.recent.last()
	return s
}

// fakeLookups knows only lb.test, and has a fixed outcome.
type fakeLookups struct {
	expired bool
	err     error
	aliases []string
}

func (l fakeLookups) Outcome(string) (bool, error) { return l.expired, l.err }

func (l fakeLookups) Aliases(context.Context, string) []string { return l.aliases }

func (fakeLookups) Resolver() *net.Resolver {
	return (&fakeResolver{lookups: map[string]int{}, table: map[string][][]netip.Addr{"lb.test.": {parseAddrs("127.0.0.1")}}}).resolver()
}

func TestSilentResolversAreNoVote(t *testing.T) {
	open, closed := serveTCP(t, func(net.Conn) {}), closedAddr(t)
	silent := fakeLookups{err: errors.New("no resolver answers")}
	expired := fakeLookups{expired: true, err: silent.err}

	for name, c := range map[string]struct {
		host, at          string
		lookups           fakeLookups
		forbidden         bool
		ok, noVote, alarm bool
	}{
		"no such name":                 {host: "gone.test", at: open},
		"never resolved":               {host: "gone.test", at: open, lookups: silent, noVote: true, alarm: true},
		"a current address fails":      {host: "lb.test", at: closed, lookups: silent},
		"an expired address fails":     {host: "lb.test", at: closed, lookups: expired, noVote: true, alarm: true},
		"an expired address works":     {host: "lb.test", at: open, lookups: expired, ok: true, alarm: true},
		"an expired address is barred": {host: "lb.test", at: open, lookups: expired, forbidden: true, noVote: true},
	} {
		cfg := Config{Guard: loopbackGuard, Lookups: func() Lookups { return c.lookups }}
		if c.forbidden {
			cfg.Guard = Guard{}
		}
		p, err := New(cfg)
		if err != nil {
			t.Fatal(err)
		}

		check := newTarget(t, c.at, monitor.Monitor{TCP: &monitor.TCPCheck{}}).Check
		check.Host = c.host
		p.SetChecks([]policy.Check{check})
		if s := probeScheduled(t, p); s.OK != c.ok || s.Refused != c.noVote || strings.Contains(alarmsOf(p), "no resolver") != c.alarm {
			t.Errorf("%s: got %+v with the alarm %q, want %+v", name, s, alarmsOf(p), c)
		}
	}
}

func TestSystemBundle(t *testing.T) {
	if runtime.GOOS != "linux" {
		t.Skip("other systems verify certificates themselves")
	}

	file := filepath.Join(t.TempDir(), "bundle.pem")
	t.Setenv("SSL_CERT_FILE", file)
	t.Setenv("SSL_CERT_DIR", t.TempDir())
	p, err := New(Config{Guard: loopbackGuard})
	if err != nil {
		t.Fatal(err)
	}

	install := func(der []byte) {
		text := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: der})
		if err := errors.Join(os.WriteFile(file+".new", text, 0o600), os.Rename(file+".new", file)); err != nil {
			t.Fatal(err)
		}
		p.bundle.Roots(0) // instead of waiting for the next check
	}

	cert, _ := newCertificate(t, time.Hour)
	p.SetChecks([]policy.Check{newTarget(t, serveTLSHandshakes(t, cert), monitor.Monitor{TLS: &monitor.TLSCheck{SNI: "{service}"}}).Check})
	if s := probeScheduled(t, p); !s.Refused || !strings.Contains(alarmsOf(p), "no CA certificates") {
		t.Errorf("without a bundle: got %+v with the alarm %q, want no vote and an alarm", s, alarmsOf(p))
	}

	install(cert.Certificate[0])
	wantOK(t, probeScheduled(t, p))
	if got := alarmsOf(p); got != "" {
		t.Errorf("with a bundle, the alarm is %q", got)
	}

	other, _ := newCertificate(t, time.Hour)
	install(other.Certificate[0])
	wantError(t, probeScheduled(t, p), unknownAuthorityText)
}

func TestOtherAddressKeepsTheRateLimit(t *testing.T) {
	for n, want := range map[int]string{policy.MaxTargetRate: "192.0.2.1", policy.MaxTargetRate + 1: ""} {
		checks := makeChecks(n)
		for i := range checks {
			checks[i].OtherHost = "192.0.2.1"
		}

		limitOtherHosts(checks, policy.ProbeKeys(checks))
		if got := checks[0].OtherHost; got != want {
			t.Errorf("at %d probes a second, the other address is %q, want %q", n, got, want)
		}
	}
}
