package secondary

import (
	"context"
	"fmt"
	"net"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/budget"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// sendZone answers an SOA query or a transfer request. A transfer has the given number of messages, each with size
// bytes of text.
func sendZone(write func(*dns.Msg) error, request *dns.Msg, messages, size int, pause time.Duration) {
	zone := request.Question[0].Name
	send := func(records ...dns.RR) bool {
		m := new(dns.Msg).SetReply(request)
		m.Authoritative, m.Answer = true, records
		return write(m) == nil
	}

	soa := mustRR(zone + " 60 SOA ns. admin. 1 3600 600 86400 60")
	if request.Question[0].Qtype == dns.TypeSOA {
		send(soa)
		return
	}

	ok := send(soa, mustRR(zone+" 60 NS ns."))
	for i := 0; ok && i < messages; i++ {
		time.Sleep(pause)
		header := dns.RR_Header{Name: fmt.Sprintf("h%d.%s", i, zone), Rrtype: dns.TypeTXT, Class: dns.ClassINET}
		ok = send(&dns.TXT{Hdr: header, Txt: strings.Fields(strings.Repeat(strings.Repeat("x", 250)+" ", size/250))})
	}
	send(soa)
}

func mustRR(text string) dns.RR {
	rr, err := dns.NewRR(text)
	if err != nil {
		panic(err)
	}
	return rr
}

func TestEndlessTransfersDoNotStarveAValidOne(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := &dns.Server{Listener: listener, Handler: dns.HandlerFunc(func(w dns.ResponseWriter, request *dns.Msg) {
		messages := 1 << 30
		if request.Question[0].Name == apex+"." {
			messages = 50 // more than the memory that transfers share
		}
		sendZone(w.WriteMsg, request, messages, 60_000, 0)
	})}
	go server.ActivateAndServe()
	t.Cleanup(func() { listener.Close() })

	r := newFixture(t, func(f *Fetcher) { f.Memory = 128 << 20 })
	var config policy.Config
	for i := range maxLaneTransfers + 2 {
		name := dnszone.MustName(fmt.Sprintf("endless%d.example", i))
		config.SecondaryZones = append(config.SecondaryZones, policy.SecondaryZone{Name: name, Primaries: []string{listener.Addr().String()}})
	}
	if err := r.apply(t.Context(), change.PutConfig{Config: config}); err != nil {
		t.Fatal(err)
	}
	r.configure(policy.SecondaryZone{Primaries: []string{listener.Addr().String()}}, "")
	peertest.Await(t, "every endless transfer fails", func() error {
		for _, z := range config.SecondaryZones {
			if f, _ := r.State().Fetched.Get(z.Name.Key()); !strings.Contains(f.Problem, "can spare of its 128 MiB") {
				return fmt.Errorf("%s has the problem %q", z.Name, f.Problem)
			}
		}
		return nil
	})
}

func TestSlowTransferYieldsToWaitingOnes(t *testing.T) {
	for _, waiting := range []bool{false, true} {
		synctest.Test(t, func(t *testing.T) {
			client, server := net.Pipe()
			defer time.Sleep(time.Minute) // for the primary to notice
			defer client.Close()

			go func() {
				stream := dns.Conn{Conn: server}
				if request, err := stream.ReadMsg(); err == nil {
					sendZone(stream.WriteMsg, request, 20, 250, 10*time.Second)
				}
			}()

			pool := budget.New(0)
			lease := pool.Lease()
			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			_ = lease.Wait(ctx)
			if waiting {
				go pool.Lease().Wait(ctx)
			}

			slow := transfer{conn: &conn{stream: dns.Conn{Conn: client}, now: time.Now}, zone: zoneName, limit: 100, lease: lease}
			if _, err := slow.run(nil); waiting != (err != nil) || (waiting && !strings.Contains(err.Error(), "were waiting")) {
				t.Errorf("others wait: %v; error: %v", waiting, err)
			}
		})
	}
}

func TestRefusedTransferIsReportedAndFreed(t *testing.T) {
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := &dns.Server{Listener: listener, Handler: dns.HandlerFunc(func(w dns.ResponseWriter, request *dns.Msg) {
		sendZone(w.WriteMsg, request, 10, 60_000, 0)
	})}
	go server.ActivateAndServe()
	t.Cleanup(func() { listener.Close() })

	r := newFixture(t, func(f *Fetcher) {
		apply := f.Propose
		f.Propose = func(ctx context.Context, b change.Body) error {
			if b.(change.RecordFetches).Fetches[0].Continues {
				return apierr.Errorf(apierr.Conflict, "no room")
			}
			return apply(ctx, b)
		}
	})

	r.configure(policy.SecondaryZone{Primaries: []string{listener.Addr().String()}}, "no room")
	if r.State().Arrivals.Len() > 0 {
		t.Error("the records that had arrived stay in the state")
	}
}
