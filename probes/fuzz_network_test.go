package probes

import (
	"bytes"
	"compress/gzip"
	"compress/zlib"
	"context"
	"crypto/tls"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"unicode"

	"github.com/miekg/dns"
	"golang.org/x/net/http2"
	"golang.org/x/net/http2/hpack"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

const healthyJSON = `{"checks": [{"state": "ok"}]}`

// replayHTTPMonitor returns a monitor that follows redirects and uses every kind of body check.
func replayHTTPMonitor(version string, secure bool) monitor.Monitor {
	c := &monitor.HTTPCheck{Version: version, Host: replayName, FollowRedirects: 2,
		Body: &monitor.BodyCheck{Contains: "checks", Matches: "s.*e", JSON: &monitor.JSONCheck{Path: "$.checks[0].state", Equals: "ok"}}}
	if secure {
		c.TLSTrust = replayTrust
		return monitor.Monitor{HTTPS: c}
	}
	return monitor.Monitor{HTTP: c}
}

func compressed[W io.WriteCloser](newWriter func(io.Writer) W, text string) string {
	var b strings.Builder
	w := newWriter(&b)
	_, _ = io.WriteString(w, text)
	w.Close()
	return b.String()
}

var httpReplayers = []replayer{{monitor: replayHTTPMonitor("", false)}, {monitor: replayHTTPMonitor("", true), serve: serveTLS}, {monitor: defaultHTTPMonitor}}

func FuzzHTTP(f *testing.F) {
	const ok = "HTTP/1.1 200 OK\r\n"
	chunked := fmt.Sprintf("%sTransfer-Encoding: chunked\r\nTrailer: A\r\n\r\n%x;x=y\r\n%s\r\n0\r\nA: b\r\n\r\n", ok, len(healthyJSON), healthyJSON)
	fuzzReplayers(f, httpReplayers,
		replaySeed{0, "HTTP/1.1 103 Early Hints\r\n\r\n" + chunked, true}, replaySeed{1, chunked, true},
		replaySeed{0, ok + "Content-Encoding: gzip\r\n\r\n" + compressed(gzip.NewWriter, healthyJSON), true},
		replaySeed{0, ok + "Content-Encoding: deflate\r\n\r\n" + compressed(zlib.NewWriter, "\ufeff"+healthyJSON), true},
		replaySeed{0, ok + "\r\n\xfe\xff\x00" + strings.Join(strings.Split(healthyJSON, ""), "\x00"), true},
		replaySeed{0, ok + "Content-Encoding: br\r\n\r\n" + healthyJSON, false},
		replaySeed{0, "HTTP/1.1 302 Found\r\nLocation: http://u@bücher.example:81/a?b#c\r\n\r\n", false},
		replaySeed{0, ok + "Content-Length: 99\r\n\r\n" + healthyJSON, false}, replaySeed{2, ok + "Content-Length: 99\r\n\r\n", true})
}

// http2Response encodes a server's frames for one response. Headers and trailers are pairs of names and values.
func http2Response(headers []string, body string, trailers ...string) string {
	var out, block bytes.Buffer
	frames, encoder := http2.NewFramer(&out, nil), hpack.NewEncoder(&block)
	write := func(pairs []string, end bool) {
		for block.Reset(); len(pairs) > 0; pairs = pairs[2:] {
			_ = encoder.WriteField(hpack.HeaderField{Name: pairs[0], Value: pairs[1]})
		}
		_ = frames.WriteHeaders(http2.HeadersFrameParam{StreamID: 1, BlockFragment: block.Bytes()[:1], EndStream: end})
		_ = frames.WriteContinuation(1, true, block.Bytes()[1:])
	}

	_ = frames.WriteSettings(http2.Setting{ID: http2.SettingMaxFrameSize, Val: 1 << 14}, http2.Setting{ID: http2.SettingHeaderTableSize, Val: 4096})
	_ = frames.WritePing(false, [8]byte{})
	_ = frames.WriteWindowUpdate(0, 1)
	write(headers, false)
	_ = frames.WriteData(1, trailers == nil, []byte(body))

	if trailers != nil {
		write(trailers, true)
	}
	return out.String()
}

// serveHTTP2 waits for the end of the request, because frames for an unknown stream end the connection at once.
func serveHTTP2(c *replayConn, _ int, script []byte) {
	c.readN(len(http2.ClientPreface))
	for frames := http2.NewFramer(nil, c); ; {
		f, err := frames.ReadFrame()
		if err != nil {
			return
		}
		if f.Header().StreamID == 1 && f.Header().Flags.Has(http2.FlagDataEndStream) {
			break
		}
	}

	go waitClosed(c) // acknowledgements must not fill the socket
	c.send(script)
}

func serveHTTP2OverTLS(c *replayConn, port int, script []byte) {
	c.startTLS("h2")
	serveHTTP2(c, port, script)
}

var http2Replayers = []replayer{{monitor: replayHTTPMonitor("2", false), serve: serveHTTP2}, {monitor: replayHTTPMonitor("2", true), serve: serveHTTP2OverTLS}}

func FuzzHTTP2(f *testing.F) {
	plain := http2Response([]string{":status", "200"}, healthyJSON, "a", "b")
	fuzzReplayers(f, http2Replayers, replaySeed{0, plain, true}, replaySeed{1, plain, true},
		replaySeed{0, http2Response([]string{":status", "200", "content-encoding", "gzip"}, compressed(gzip.NewWriter, healthyJSON)), true},
		replaySeed{0, http2Response([]string{":status", "307", "location", "/a"}, ""), false})
}

func FuzzGRPC(f *testing.F) {
	response := func(message, status string) string {
		return http2Response([]string{":status", "200", "content-type", "application/grpc"}, string(grpcFrame([]byte(message))), "grpc-status", status)
	}
	fuzzReplayers(f, []replayer{
		{monitor: monitor.Monitor{GRPC: &monitor.GRPCCheck{Port: 1}}, serve: serveHTTP2},
		{monitor: monitor.Monitor{GRPC: &monitor.GRPCCheck{Port: 1, TLS: true, Host: replayName, TLSTrust: replayTrust}}, serve: serveHTTP2OverTLS},
	}, replaySeed{0, response("\x12\x01a\x1b\x1c\x08\x01", "0"), true}, replaySeed{1, response("\x08\x01", "0"), true}, replaySeed{0, response("", "14"), false})
}

var patroniReplayers = []replayer{
	{monitor: monitor.Monitor{HTTP: &monitor.HTTPCheck{Roles: &monitor.HTTPRoles{Primary: "/primary", Replica: "/replica"}}}},
	{monitor: defaultHTTPMonitor, attempt: func(ctx context.Context, t *Target) error {
		c, err := t.fetchPatroniCluster(ctx)
		if name, why := c.Successor([]string{"a", "b"}); err == nil && name == "" {
			err = fmt.Errorf("no successor: %v", why)
		}
		return err
	}},
	{monitor: defaultHTTPMonitor, attempt: func(ctx context.Context, t *Target) error {
		return t.callPatroni(ctx, http.MethodPost, "/switchover", "{}", func(*http.Response) error { return nil })
	}},
}

func FuzzPatroni(f *testing.F) {
	const ok = "HTTP/1.0 200 OK\r\n\r\n"
	fuzzReplayers(f, patroniReplayers,
		replaySeed{0, "HTTP/1.0 503 No\r\n\r\n" + `{"state": "running", "role": "replica", "timeline": 2, "replication_state": "streaming",
			"xlog": {"received_location": 1, "replayed_location": 1}, "tags": {"noloadbalance": true}}`, true},
		replaySeed{0, ok + `{"state": "running", "role": "primary", "database_system_identifier": "7"}`, true},
		replaySeed{1, ok + `{"members": [{"name": "a", "role": "leader", "timeline": 1}, {"name": "b", "role": "quorum_standby", "state": "streaming",
			"lag": 0, "tags": {"failover_priority": "2", "nofailover": false}}], "scheduled_switchover": {"at": "x"}}`, true},
		replaySeed{2, ok + "Successfully switched over", true})
}

var tlsReplayers = []replayer{
	{monitor: monitor.Monitor{TLS: &monitor.TLSCheck{SNI: replayName, TLSTrust: replayTrust, LegacyTLS: true}}},
	// The script is the server's certificate.
	{monitor: monitor.Monitor{TLS: &monitor.TLSCheck{SNI: replayName, TLSTrust: replayTrust, LegacyTLS: true}},
		serve: func(c *replayConn, _ int, script []byte) {
			c.cert = tls.Certificate{Certificate: [][]byte{script}, PrivateKey: c.cert.PrivateKey, Leaf: c.cert.Leaf}
			serveTLS(c, 0, []byte("x"))
		}},
}

// writeRecorder records the bytes written to a connection.
type writeRecorder struct {
	net.Conn
	written []byte
}

func (r *writeRecorder) Write(b []byte) (int, error) {
	r.written = append(r.written, b...)
	return r.Conn.Write(b)
}

func FuzzTLS(f *testing.F) {
	cert, _ := newIdentity(f)
	seeds := []replaySeed{{1, string(cert.Certificate[0]), false}}
	for _, version := range []uint16{tls.VersionTLS10, tls.VersionTLS12, tls.VersionTLS13} {
		client, server := socketPair()
		done := make(chan error)
		go func() {
			done <- tls.Client(client, &tls.Config{InsecureSkipVerify: true, MinVersion: version}).Handshake()
		}()
		r := &writeRecorder{Conn: server}

		err := tls.Server(r, &tls.Config{Certificates: []tls.Certificate{cert}, MinVersion: version, MaxVersion: version, ClientAuth: tls.RequestClientCert}).Handshake()
		server.Close()
		if <-done != nil || err != nil {
			f.Fatalf("recording a handshake: %v", err)
		}

		client.Close()
		seeds = append(seeds, replaySeed{0, string(r.written), false})
	}
	fuzzReplayers(f, tlsReplayers, seeds...)
}

// serveDNS sends the script as a message with the query's ID.
func serveDNS(c *replayConn, _ int, script []byte) {
	message := append(c.readN(4)[2:], script[min(2, len(script)):]...)
	c.send(append(binary.BigEndian.AppendUint16(nil, uint16(len(message))), message...))
}

func dnsReplayer(rrtype string, answers ...string) replayer {
	return replayer{monitor: monitor.Monitor{DNS: &monitor.DNSCheck{Protocol: "tcp", Name: replayName, Type: rrtype, Answers: answers}}, serve: serveDNS}
}

func FuzzDNS(f *testing.F) {
	var replayers []replayer
	var seeds []replaySeed
	for i, record := range []string{"A 192.0.2.1", "SOA a.example.com. b.example.com. 1 2 3 4 5", `TXT "a" "b"`, "HTTPS 1 . alpn=h2 ipv4hint=192.0.2.1",
		`NAPTR 1 2 "u" "s" "r" a.example.com.`, `CAA 0 issue "ca"`} {
		rrtype, data, _ := strings.Cut(record, " ")
		rr, err := dns.NewRR(replayName + ". 1 IN " + record)
		if err != nil {
			f.Fatal(err)
		}

		m := new(dns.Msg).SetQuestion(replayName+".", dns.StringToType[rrtype]).SetEdns0(1232, false)
		m.Id = 0
		m.Response = true
		m.Compress = true
		m.Answer = []dns.RR{rr}
		m.Ns = []dns.RR{rr}
		raw, err := m.Pack()
		if err != nil {
			f.Fatal(err)
		}

		replayers = append(replayers, dnsReplayer(rrtype, data))
		seeds = append(seeds, replaySeed{uint8(i), string(raw), true})
	}
	fuzzReplayers(f, replayers, seeds...)
}

// FuzzUDP uses a stream in place of the datagram, which the probe reads in one call.
func FuzzUDP(f *testing.F) {
	fuzzReplayers(f, []replayer{
		{monitor: monitor.Monitor{UDP: &monitor.UDPCheck{Port: 1, Send: "ping", Matches: "^p(o+)ng"}}},
		{monitor: monitor.Monitor{UDP: &monitor.UDPCheck{Port: 1, Send: "ping", ExpectHex: "00ff"}}},
	}, replaySeed{0, "pong", true}, replaySeed{1, "a\x00\xff", true}, replaySeed{1, "pong", false})
}

func FuzzICMP(f *testing.F) {
	f.Add([]byte("\x00\x00ccidsqtoken"), false)
	f.Add([]byte("\x81\x00ccidsqtoken"), true)
	f.Fuzz(func(t *testing.T, packet []byte, v6 bool) {
		if isEchoReply(packet, v6, []byte("token")) && !bytes.HasSuffix(packet, []byte("token")) {
			t.Error("a reply without the token was accepted")
		}
	})
}

func FuzzExecOutput(f *testing.F) {
	f.Add([]byte("\r\nno \x1b[31mroute\xff\nmore"))
	f.Fuzz(func(t *testing.T, output []byte) {
		var line firstLineWriter
		_, _ = line.Write(output)
		_, _ = line.Write(output)
		if text := line.String(); len(line.b) > 256 || strings.ContainsFunc(text, unicode.IsControl) {
			t.Errorf("kept %d bytes, and shows %q", len(line.b), text)
		}
	})
}
