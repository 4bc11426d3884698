package secondary

import (
	"bytes"
	"crypto/x509"
	"encoding/pem"
	"io"
	"math"
	"net"
	"net/http/httptest"
	"net/netip"
	"sync/atomic"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// forEachNameserver runs test in a parallel subtest for each program.
func forEachNameserver(t *testing.T, programs []string, test func(t *testing.T, program string)) {
	t.Parallel()
	for _, program := range programs {
		t.Run(program, func(t *testing.T) {
			t.Parallel()
			test(t, program)
		})
	}
}

func TestFollowsAPrimary(t *testing.T) {
	forEachNameserver(t, peertest.Nameservers, func(t *testing.T, program string) {
		const hosts = 3000 // more than one log entry
		ns, r := startPrimary(t, program, peerKey, zoneText(10, hosts)), newFixture(t)
		spec := policy.SecondaryZone{Primaries: []string{ns.Addr}, MaxRecords: 100}
		r.configure(spec, "allows this key")
		spec.Key = keyName
		r.configure(spec, "over the limit of 100")
		spec.MaxRecords = 0
		r.configure(spec, "")
		r.wantSameZone(ns)

		for serial := range uint32(3) {
			ns.Load(apex, zoneText(11+serial, hosts))
		}
		if f := r.refresh(""); f.Last.Incremental != (program != peertest.PowerDNS) {
			t.Errorf("a chain of three changes came as %+v", f.Last)
		}
		r.wantSameZone(ns)

		for _, skew := range []time.Duration{time.Hour, -time.Hour} {
			r.skew.Store(int64(skew))
			r.refresh("clock")
		}
		r.skew.Store(int64(2 * time.Minute)) // within the fudge
		r.refresh("")

		ns.Stop()
		r.refresh("connection refused")
		ns.Wipe()
		ns.Start(peertest.Zone{Name: apex, Text: zoneText(4, 10)})
		r.refresh("serial 4 is older than 13")
		r.applyAndAwait(change.RefreshZone{Zone: zoneName, Full: true}, "")
		r.wantSameZone(ns)
	})
}

// startCorruptingProxy starts a proxy to a primary that passes the second message of each transfer through damage. It
// returns the proxy's address.
func startCorruptingProxy(t *testing.T, primary string, damage *atomic.Pointer[func([]byte) []byte]) string {
	l, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { l.Close() })

	relay := func(client net.Conn) {
		defer client.Close()

		server, err := dns.Dial("tcp", primary)
		if err != nil {
			return
		}

		go func() {
			_, _ = io.Copy(server.Conn, client)
			server.Close()
		}()

		for n := 0; ; n++ {
			msg, err := server.ReadMsgHeader(nil)
			if f := damage.Load(); err == nil && n == 2 && f != nil { // 0 answers the SOA query
				msg = (*f)(msg)
			}
			if msg == nil {
				return
			}
			_, _ = (&dns.Conn{Conn: client}).Write(msg)
		}
	}

	go func() {
		for client, err := l.Accept(); err == nil; client, err = l.Accept() {
			go relay(client)
		}
	}()
	return l.Addr().String()
}

func TestGarbageInTheMiddleChangesNothing(t *testing.T) {
	forEachNameserver(t, peertest.Nameservers, func(t *testing.T, program string) {
		for key, damages := range map[*peertest.Key]map[string]func([]byte) []byte{
			nil: {
				"closed the connection": func([]byte) []byte { return nil },
				"malformed":             func(m []byte) []byte { return append(m[:200], bytes.Repeat([]byte{0xff}, 500)...) },
				"something other":       func([]byte) []byte { return []byte("HTTP/1.1 400 Bad Request") },
			},
			peerKey: {"BADSIG": func(m []byte) []byte { return bytes.Replace(m, []byte{0, 4, 10, 0}, []byte{0, 4, 66, 6}, 1) }},
		} {
			var damage atomic.Pointer[func([]byte) []byte]
			ns, r := startPrimary(t, program, key, zoneText(1, 3000)), newFixture(t)
			spec := policy.SecondaryZone{Primaries: []string{startCorruptingProxy(t, ns.Addr, &damage)}}
			if key != nil {
				spec.Key = keyName
			}

			r.configure(spec, "")
			for problem, f := range damages {
				damage.Store(&f)
				r.applyAndAwait(change.RefreshZone{Zone: zoneName, Full: true}, problem)
			}
			r.wantSameZone(ns)
		}
	})
}

func TestTimersAndSeveralPrimaries(t *testing.T) {
	t.Parallel()
	const last = math.MaxUint32
	behind := startPrimary(t, peertest.Knot, nil, zoneText(last, 5))
	ahead := startPrimary(t, peertest.Knot, nil, zoneText(last, 6))
	r := newFixture(t)
	spec := policy.SecondaryZone{Primaries: []string{behind.Addr, ahead.Addr}}
	r.configure(spec, "")

	ahead.Load(apex, zoneText(1, 4)) // the serial wraps, and the IXFR deletes a record that the other primary never had
	r.ahead.Add(int64(time.Hour))
	if f := r.await("the refresh timer", func(f policy.SecondaryZoneState) bool { return f.Last.Serial == 1 }); f.Last.Incremental {
		t.Error("an IXFR from a different version was applied")
	}
	r.wantSameZone(ahead)

	behind.Stop()
	ahead.Load(apex, zoneText(2, 4))
	r.Inbox.Add(Notices{zoneName: netip.MustParseAddr("127.0.0.1")})
	r.await("NOTIFY", func(f policy.SecondaryZoneState) bool { return f.Last.Serial == 2 })

	ahead.Stop()
	r.ahead.Add(int64(23 * time.Hour))
	r.await("failing", func(f policy.SecondaryZoneState) bool { return f.Problem != "" && !f.Expired })
	r.ahead.Add(int64(time.Hour))
	r.await("expiry", func(f policy.SecondaryZoneState) bool { return f.Expired })
	for _, spec.ServeExpired = range []bool{true, false} {
		r.configure(spec, "refused")
		r.await("serveExpired", func(f policy.SecondaryZoneState) bool { return f.Expired != spec.ServeExpired })
	}

	behind.Start()
	r.ahead.Add(int64(10 * time.Minute))
	r.await("an expired zone takes any serial", func(f policy.SecondaryZoneState) bool { return !f.Expired })
	r.wantSameZone(behind)
}

func TestTLS(t *testing.T) {
	forEachNameserver(t, []string{peertest.BIND, peertest.NSD}, func(t *testing.T, program string) {
		web := httptest.NewTLSServer(nil) // for its certificate, which names example.com
		web.Close()
		private, err := x509.MarshalPKCS8PrivateKey(web.TLS.Certificates[0].PrivateKey)
		if err != nil {
			t.Fatal(err)
		}

		cert := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw})
		ns, r := peertest.NewNameserver(t, program), newFixture(t)
		ns.Key, ns.CertFile = peerKey, peertest.PrivateFile(t, "", string(cert))
		ns.KeyFile = peertest.PrivateFile(t, "", string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: private})))
		ns.Start(peertest.Zone{Name: apex, Text: zoneText(1, 1000)})
		r.applyAndAwait(change.PutSecret{Name: "ca", Sealed: cert}, "")
		over := func(settings policy.PrimaryTLS) policy.SecondaryZone {
			return policy.SecondaryZone{Primaries: []string{ns.TLSAddr}, Key: keyName, TLS: &settings}
		}
		ca := &secrets.Ref{Secret: "ca"}
		r.configure(over(policy.PrimaryTLS{ServerName: "example.com"}), "unknown authority")
		r.configure(over(policy.PrimaryTLS{ServerName: "other.example", CA: ca}), "not other.example")
		r.configure(over(policy.PrimaryTLS{ServerName: "example.com", CA: ca}), "")
		ns.Load(apex, zoneText(2, 1000))
		r.refresh("")
		r.wantSameZone(ns)
	})
}

func TestSignedZoneKeepsItsSignatures(t *testing.T) {
	t.Parallel()
	ns, r := peertest.NewNameserver(t, peertest.Knot), newFixture(t)
	ns.Start(peertest.Zone{Name: apex, Text: zoneText(10, 50), Signed: true})
	r.configure(policy.SecondaryZone{Primaries: []string{ns.Addr}}, "")
	ns.Load(apex, zoneText(21, 50))
	if f := r.refresh(""); !f.Last.Incremental || f.Last.SignaturesExpire < time.Now().Unix() {
		t.Errorf("the transfer was %+v", f.Last)
	}
	r.wantSameZone(ns)
}
