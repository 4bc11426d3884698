package dnstap

import (
	"context"
	"errors"
	"log/slog"
	"net"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	pb "github.com/dnstap/golang-dnstap"
	"github.com/miekg/dns"
	"google.golang.org/protobuf/proto"

	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

const zoneText = `$TTL 60
@ SOA ns.example. h 1 1 1 1 1
@ NS ns.example.
$GENERATE 1-200 huge TXT "record number $ of a very large set"
`

// fixture holds a DNS server that samples every query, its Sender and the collector's socket.
type fixture struct {
	*testing.T
	sender   *Sender
	listener *net.UnixListener
	dns      string
}

func newFixture(t *testing.T) *fixture {
	r, log := &fixture{T: t}, slog.New(slog.DiscardHandler)
	zone, _, err := zonefile.Parse(strings.NewReader(zoneText), dnszone.MustName("test"), "", zonefile.Limits{})
	r.must(err)
	state := policy.NewState()
	state.Zones.Set(zone.Name.Key(), zone)
	snap, err := snapshot.Compile(nil, state, snapshot.Local{})
	r.must(err)
	config := dnsserver.Config{Listen: []string{"127.0.0.1:0"}}
	sockets, err := dnsserver.Listen(config)
	r.must(err)
	server, err := dnsserver.New(config, sockets, log, nil)
	r.must(err)
	server.Publish(answer.NewView(nil, snap))

	path := filepath.Join(t.TempDir(), "s")
	r.listener, err = net.ListenUnix("unix", &net.UnixAddr{Name: path})
	r.must(err)
	r.dns = server.Addrs()[0].String()
	r.sender = New(Config{Address: "unix:" + path, Every: new(1)}, server, "ns1", "v1", log)
	var running sync.WaitGroup
	running.Go(func() { _ = server.Run(t.Context()) })
	running.Go(func() { r.sender.Run(t.Context()) })
	t.Cleanup(func() {
		running.Wait()
		r.listener.Close()
	})
	return r
}

func (f *fixture) must(err error) {
	f.Helper()
	if err != nil {
		f.Fatal(err)
	}
}

// accept waits for the Sender to connect, and completes the Frame Streams handshake.
func (f *fixture) accept() (net.Conn, pb.Reader) {
	f.must(f.listener.SetDeadline(time.Now().Add(time.Minute)))
	conn, err := f.listener.Accept()
	f.must(err)
	f.must(conn.SetDeadline(time.Now().Add(time.Minute)))
	context.AfterFunc(f.Context(), func() { conn.Close() })
	reader, err := pb.NewReader(conn, &pb.ReaderOptions{Bidirectional: true})
	f.must(err)
	return conn, reader
}

func (f *fixture) query(network, name string) {
	_, _, err := (&dns.Client{Net: network, Timeout: time.Minute}).Exchange(new(dns.Msg).SetQuestion(name, dns.TypeTXT), f.dns)
	f.must(err)
}

// readResponse skips frames until it has read a DNS response.
func (f *fixture) readResponse(reader pb.Reader) (*pb.Dnstap, *dns.Msg) {
	frame := new(pb.Dnstap)
	m := new(dns.Msg)
	buf := make([]byte, 1<<16)

	for frame.GetMessage().GetType() != pb.Message_AUTH_RESPONSE {
		n, err := reader.ReadFrame(buf)
		f.must(err)
		f.must(proto.Unmarshal(buf[:n], frame))
	}
	f.must(m.Unpack(frame.Message.ResponseMessage))
	return frame, m
}

func TestLargeResponseStaysReadable(t *testing.T) {
	r := newFixture(t)
	_, reader := r.accept()
	r.query("tcp", "huge.test.")
	frame, m := r.readResponse(reader)
	if m.Question[0].Name != "huge.test." || string(frame.Identity) != "ns1" || frame.Message.GetSocketProtocol() != pb.SocketProtocol_TCP ||
		!strings.HasPrefix(string(frame.Extra), `{"every":1,"responseSize":`) {
		t.Errorf("got %v", frame)
	}
}

func TestCollectorHangsAndRestarts(t *testing.T) {
	r := newFixture(t)
	hung, _ := r.accept()
	for r.sender.tap.Dropped()+r.sender.lost.Load() == 0 {
		r.query("udp", "before.test.")
	}

	hung.Close()
	peertest.Await(t, "the sender notices", func() error {
		r.query("udp", "before.test.")
		if r.sender.connected.Load() == 1 {
			return errors.New("still connected")
		}
		return nil
	})

	_, reader := r.accept()
	r.query("udp", "after.test.")
	for _, m := r.readResponse(reader); m.Question[0].Name != "after.test."; {
		_, m = r.readResponse(reader)
	}
}
