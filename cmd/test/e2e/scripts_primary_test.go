package e2e

import (
	"bytes"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/miekg/dns"
	"github.com/rogpeppe/go-internal/testscript"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// scriptPrimary serves the script's zone files until the script ends.
func scriptPrimary(ts *testscript.TestScript, _ bool, _ []string) {
	var tcp net.Listener
	var udp net.PacketConn
	ts.Check(harness.Poll(time.Minute, func() (err error) { // until a port is free for both
		if tcp, err = net.Listen("tcp", "127.0.0.1:0"); err != nil {
			return err
		}
		if udp, err = net.ListenPacket("udp", tcp.Addr().String()); err != nil {
			tcp.Close()
		}
		return err
	}))

	ts.Defer(func() {
		tcp.Close()
		udp.Close()
	})
	zones := zoneDirectory(ts.Getenv("WORK"))
	go dns.ActivateAndServe(tcp, nil, zones)
	go dns.ActivateAndServe(nil, udp, zones)
	ts.Setenv("PRIMARY", tcp.Addr().String())
}

// zoneDirectory answers SOA queries and transfers from files named ZONE.zone, which start with their SOA record.
type zoneDirectory string

func (dir zoneDirectory) ServeDNS(w dns.ResponseWriter, request *dns.Msg) {
	q, reply := request.Question[0], new(dns.Msg).SetReply(request)
	reply.Authoritative = true
	text, err := os.ReadFile(filepath.Join(string(dir), q.Name+"zone"))
	parser := dns.NewZoneParser(bytes.NewReader(text), q.Name, "")
	var records []dns.RR
	for rr, ok := parser.Next(); ok; rr, ok = parser.Next() {
		records = append(records, rr)
	}

	switch {
	case err != nil || parser.Err() != nil || len(records) == 0:
		reply.Rcode = dns.RcodeRefused
	case q.Qtype == dns.TypeSOA:
		reply.Answer = records[:1]
	default:
		reply.Answer = append(records, records[0])
	}
	w.WriteMsg(reply)
}
