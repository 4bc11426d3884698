package docs

import (
	"crypto/tls"
	"encoding/binary"
	"io"
	"net"
	"strings"
	"sync"
	"testing"

	"github.com/miekg/dns"
)

// serveHostnames starts the nodes' resolver, and returns its addresses by the first label of their names.
func (r *recipe) serveHostnames() *sync.Map {
	conn, err := net.ListenPacket("udp", officeAddr+":53")
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() { conn.Close() })

	hosts := new(sync.Map)
	answer := func(w dns.ResponseWriter, query *dns.Msg) {
		reply := new(dns.Msg).SetReply(query)
		reply.RecursionAvailable = true

		q := query.Question[0]
		label, _, _ := strings.Cut(q.Name, ".")
		if addr, ok := hosts.Load(label); ok && q.Qtype == dns.TypeA {
			header := dns.RR_Header{Name: q.Name, Rrtype: dns.TypeA, Class: dns.ClassINET, Ttl: 5}
			reply.Answer = []dns.RR{&dns.A{Hdr: header, A: net.ParseIP(addr.(string))}}
		}
		_ = w.WriteMsg(reply)
	}

	go func() { _ = dns.ActivateAndServe(nil, conn, dns.HandlerFunc(answer)) }()
	return hosts
}

// tlsConfig returns the configuration of a server that the nodes trust. It uses TLS 1.2, which takes more round trips.
func (r *recipe) tlsConfig() *tls.Config {
	cert, err := tls.LoadX509KeyPair(r.cert, r.key)
	if err != nil {
		r.t.Fatal(err)
	}
	return &tls.Config{Certificates: []tls.Certificate{cert}, MaxVersion: tls.VersionTLS12}
}

// PostgreSQL behind hostnames stands in for RDS.
func TestRecipeRDS(t *testing.T) {
	skipUnlessOceans(t)
	runRecipe(t, "active-passive.md", []string{"initdb"}, func(r *recipe) {
		const first, standby, remote = "192.0.2.51", "192.0.2.52", "198.51.100.51"
		for _, addr := range []string{first, standby, remote} {
			r.run("ip address add " + addr + " dev lo")
		}

		primary := r.startPostgres(first, 5432, r.postgresTLS()...)
		replica := primary.ReplicaAt(t, remote, 5432)
		hosts := r.serveHostnames()
		hosts.Store("billing", first)
		hosts.Store("billing-copy", remote)

		r.run("meridian secret set rds < " + r.cert)
		r.apply()
		r.awaitUp("billing/main", "billing/copy")
		r.await("billing-db.example.com", american, first)
		r.stayHealthy()

		r.expectFailure("billing/main")
		primary.Stop()
		primary.Host = standby
		primary.Restart(t)
		hosts.Store("billing", standby)
		r.await("billing-db.example.com", american, standby)

		r.expectFailure()
		r.loseAmerica()
		replica.Promote(t)
		r.await("billing-db.example.com", american, remote)
	})
}

func TestRecipeTwoClouds(t *testing.T) {
	skipUnlessOceans(t)
	runRecipe(t, "two-clouds.md", nil, func(r *recipe) {
		const aws, gcp = "192.0.2.101", "203.0.113.101"
		r.run("ip address add " + aws + " dev lo")
		r.serveHostnames().Store("shop-1234", aws)

		failing := new(healthHandler)
		r.serve(aws+":443", failing, r.tlsConfig())
		r.serve(gcp+":443", new(healthHandler), r.tlsConfig())

		r.apply()
		r.awaitUp("shop-aws/lb", "shop-gcp/lb")
		r.stayHealthy()

		r.expectFailure("shop-aws/lb")
		failing.Store(true)
		r.await("example.com", american, gcp)
	})
}

// Neither Debian nor conda-forge has Cassandra, so a mock with its login and round trips stands in.
func TestRecipeRings(t *testing.T) {
	skipUnlessOceans(t)
	runRecipe(t, "rings.md", nil, func(r *recipe) {
		hosts := documentationAddr.FindAllString(r.text, -1)
		var servers []io.Closer
		for _, host := range hosts {
			servers = append(servers, r.mockCassandra(host))
		}

		r.run("meridian secret set ring-ca < " + r.cert)
		r.apply()
		r.awaitUp("ring-us/a", "ring-us/b", "ring-us/c", "ring-eu/a", "ring-eu/b", "ring-eu/c")
		r.stayHealthy()

		r.expectFailure("ring-us/a")
		servers[0].Close()
		r.await("ring.example.com", american, hosts[1:3]...)

		r.expectFailure("ring-us/b")
		servers[1].Close()
		r.await("ring.example.com", american, hosts[3:]...)
	})
}

// mockCassandra starts a server that accepts any login and query.
func (r *recipe) mockCassandra(host string) io.Closer {
	l, err := tls.Listen("tcp", host+":9042", r.tlsConfig())
	if err != nil {
		r.t.Fatal(err)
	}
	r.t.Cleanup(func() { l.Close() })

	go func() {
		for {
			conn, err := l.Accept()
			if err != nil {
				return
			}
			go answerCQL(conn)
		}
	}()
	return l
}

// answerCQL answers the three requests of a probe with empty frames.
func answerCQL(conn net.Conn) {
	const authenticate, authSuccess, result = 0x03, 0x10, 0x08
	defer conn.Close()

	for _, opcode := range []byte{authenticate, authSuccess, result} {
		var header [9]byte
		if _, err := io.ReadFull(conn, header[:]); err != nil {
			return
		}
		_, _ = io.CopyN(io.Discard, conn, int64(binary.BigEndian.Uint32(header[5:])))
		_, _ = conn.Write([]byte{0x84, 0, 0, 0, opcode, 0, 0, 0, 0})
	}
}
