package dnsserver

import (
	"net"
	"testing"
	"time"

	"github.com/miekg/dns"
)

// BenchmarkUDP measures a worker's time per query in a full batch, including system calls and excluding the client's
// time.
func BenchmarkUDP(b *testing.B) {
	for _, listen := range []string{"127.0.0.1:0", "0.0.0.0:0"} {
		b.Run(listen, func(b *testing.B) {
			w, client := newManualUDPWorker(b, Config{Listen: []string{listen}})
			packet, err := query("www.example.test", dns.TypeA).Pack()
			if err != nil {
				b.Fatal(err)
			}

			var busy time.Duration
			b.ReportAllocs()
			for b.Loop() {
				for range batchSize {
					if _, err := client.Write(packet); err != nil {
						b.Fatal(err)
					}
				}

				began := time.Now()
				if !w.serveBatch() || w.queued != batchSize {
					b.Fatalf("%d answers to %d queries", w.queued, batchSize)
				}
				busy += time.Since(began)
			}
			b.ReportMetric(float64(busy.Nanoseconds())/float64(b.N)/batchSize, "ns/query")
		})
	}
}

// newManualUDPWorker returns a UDP worker that the test drives by calling serveBatch, and a client whose packets all
// reach that worker.
func newManualUDPWorker(t testing.TB, config Config) (*udpWorker, *net.UDPConn) {
	t.Helper()
	sockets, err := Listen(config)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(sockets.Close)

	s, err := New(config, sockets, nil, nil)
	if err != nil {
		t.Fatal(err)
	}

	s.Publish(viewAt(t, exampleZone, 1))
	for _, extra := range sockets.UDP[1:] {
		extra.Close()
	}

	w, err := s.newUDPWorker(sockets.UDP[0])
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { s.views.unregister(w.slot) })

	to := sockets.UDP[0].LocalAddr().(*net.UDPAddr)
	if to.IP.IsUnspecified() {
		to = &net.UDPAddr{IP: net.IPv4(127, 0, 0, 5), Port: to.Port}
	}

	client, err := net.DialUDP("udp", nil, to)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { client.Close() })

	client.SetDeadline(time.Now().Add(time.Hour))
	return w, client
}
