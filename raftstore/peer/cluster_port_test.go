package peer

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"go.uber.org/goleak"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

func TestMain(m *testing.M) { goleak.VerifyTestMain(m) }

func discardLogger() *slog.Logger { return slog.New(slog.DiscardHandler) }

func must[T any](v T, err error) T {
	if err != nil {
		panic(err)
	}
	return v
}

// newTestIdentity returns a node's identity. If names are given, they replace the DNS names that Issue would sign.
func newTestIdentity(t *testing.T, a *Authority, node string, names ...string) *Identity {
	t.Helper()
	key := must(NewKey())
	csr := must(NewRequest(key, node))
	var cert []byte
	if names == nil {
		cert = must(a.Issue(csr, node))
	} else {
		cert = must(a.issue(csr, node, names))
	}

	id := &Identity{NodeID: node, ClusterID: a.ClusterID, CA: x509.NewCertPool()}
	id.CA.AddCert(must(x509.ParseCertificate(a.Certificate)))
	id.Certificate = tls.Certificate{Certificate: [][]byte{cert}, PrivateKey: must(parseKey(key)), Leaf: must(x509.ParseCertificate(cert))}
	return id
}

// backdated returns a copy of a whose certificate starts two node lifetimes earlier.
func backdated(a *Authority) *Authority { return redated(a, -2*NodeLifetime) }

// redated returns a copy of a whose certificate starts later by d.
func redated(a *Authority, d time.Duration) *Authority {
	cert, key := must(x509.ParseCertificate(a.Certificate)), must(parseKey(a.Key))
	cert.NotBefore = cert.NotBefore.Add(d)
	old := *a
	old.Certificate = must(x509.CreateCertificate(rand.Reader, cert, cert, key.Public(), key))
	return &old
}

// startPort runs a port on loopback until the test ends.
func startPort(t *testing.T, id *Identity, change ...func(*Config)) *Port {
	t.Helper()
	cfg := Config{Listener: must(net.Listen("tcp", "127.0.0.1:0")), Identity: id, Logger: discardLogger()}
	for _, c := range change {
		c(&cfg)
	}

	p := must(New(cfg))
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan error, 1)
	go func() { done <- p.Run(ctx) }()
	t.Cleanup(func() {
		cancel()
		if err := <-done; err != nil {
			t.Errorf("Run: %v", err)
		}
	})
	return p
}

func echo(_ context.Context, from string, body []byte) ([]byte, error) {
	return []byte(from + ":" + string(body)), nil
}

func TestCalls(t *testing.T) {
	a := must(NewAuthority("c1"))
	p1 := startPort(t, newTestIdentity(t, a, "n1"))
	p2 := startPort(t, newTestIdentity(t, a, "n2"))
	p2.Register(Spec{Name: "echo"}, echo)
	p2.Register(Spec{Name: "refuse"}, func(context.Context, string, []byte) ([]byte, error) {
		return nil, &apierr.Error{Kind: apierr.Invalid, Message: "no", Problems: apierr.Problems{{Pointer: "/a", Message: "b"}}}
	})
	p2.Register(Spec{Name: "plain"}, func(context.Context, string, []byte) ([]byte, error) { return nil, errors.New("plain") })
	p2.Register(Spec{Name: "panic"}, func(context.Context, string, []byte) ([]byte, error) { panic("handler") })
	ctx, addr := t.Context(), p2.Addr().String()

	for range 3 { // the second and third reuse the connection
		got, err := p1.Send(ctx, addr, "echo", []byte("hello"))
		if err != nil || string(got) != "n1:hello" {
			t.Fatalf("echo: %q, %v", got, err)
		}
	}
	_, err := p1.Send(ctx, addr, "refuse", nil)
	var refusal *apierr.Error
	if !errors.As(err, &refusal) || refusal.Kind != apierr.Invalid || len(refusal.Problems) != 1 || refusal.Problems[0].Pointer != "/a" {
		t.Errorf("a refusal came back as %#v", err)
	}
	for name, want := range map[string]apierr.Kind{"plain": apierr.Unavailable, "panic": apierr.Unavailable, "unknown": apierr.NotFound} {
		if _, err := p1.Send(ctx, addr, name, nil); apierr.KindOf(err) != want || IsUnsent(err) {
			t.Errorf("%s: %v (kind %q, unsent %v), want kind %q", name, err, apierr.KindOf(err), IsUnsent(err), want)
		}
	}
	if _, err := p1.Send(ctx, addr, "echo", make([]byte, MaxBody+1)); apierr.KindOf(err) != apierr.Invalid {
		t.Errorf("a call over the limit: %v", err)
	}
	big := must(p1.Send(ctx, addr, "echo", make([]byte, MaxBody-3)))
	if len(big) != MaxBody {
		t.Errorf("a call of the full size answered %d bytes", len(big))
	}
}

// Call returns when its context is done, whatever the other end does.
func TestCallEndsWithContext(t *testing.T) {
	a := must(NewAuthority("c1"))
	p1 := startPort(t, newTestIdentity(t, a, "n1"))
	p2 := startPort(t, newTestIdentity(t, a, "n2"))
	entered := make(chan struct{})
	ended := make(chan struct{})
	p2.Register(Spec{Name: "hang"}, func(ctx context.Context, _ string, _ []byte) ([]byte, error) {
		close(entered)
		<-ctx.Done()
		close(ended)
		return nil, ctx.Err()
	})
	ctx, cancel := context.WithCancel(t.Context())
	go func() {
		<-entered
		cancel()
	}()
	_, err := p1.Send(ctx, p2.Addr().String(), "hang", nil)
	if apierr.KindOf(err) != apierr.Unavailable || IsUnsent(err) || !errors.Is(err, context.Canceled) {
		t.Errorf("the call ended with %v", err)
	}
	<-ended // the handler's context is canceled too

	l := must(net.Listen("tcp", "127.0.0.1:0"))
	closed := l.Addr().String()
	_ = l.Close()
	if _, err := p1.Send(t.Context(), closed, "hang", nil); apierr.KindOf(err) != apierr.Unavailable || !IsUnsent(err) {
		t.Errorf("calling a closed port: %v, unsent %v", err, IsUnsent(err))
	}
}

// A connection that died while idle does not fail the next call.
func TestCallAfterRestartOfOtherNode(t *testing.T) {
	a := must(NewAuthority("c1"))
	p1 := startPort(t, newTestIdentity(t, a, "n1"))
	addr := "127.66.0.1:0" // no connection originates from this address, so the port stays free across restarts
	for i := range 3 {
		p2 := must(New(Config{Listener: must(net.Listen("tcp", addr)), Identity: newTestIdentity(t, a, "n2"), Logger: discardLogger()}))
		p2.Register(Spec{Name: "echo"}, echo)
		ctx, cancel := context.WithCancel(t.Context())
		done := make(chan error, 1)
		go func() { done <- p2.Run(ctx) }()
		addr = p2.Addr().String()
		var err error
		for range 3 { // net/http may use the dead connection before its reader notices
			if _, err = p1.Send(t.Context(), addr, "echo", []byte("x")); err == nil {
				break
			}
		}

		if err != nil {
			t.Fatalf("after %d restarts: %v", i, err)
		}

		cancel()
		<-done
	}
}

// The cluster was created by a clock that was fast, and has since been corrected.
func TestAuthorityFromTheFuture(t *testing.T) {
	for _, fast := range []time.Duration{2 * time.Hour, 2 * NodeLifetime} {
		a := redated(must(NewAuthority("c1")), fast)
		start := func(id string) *Port {
			key := must(NewKey())
			cert := must(a.Issue(must(NewRequest(key, id)), id))
			return startPort(t, must(NewIdentity(id, "c1", a.Certificate, cert, key)))
		}

		first := start("n1")
		first.Register(Spec{Name: "echo"}, echo)
		if _, err := start("n2").Send(t.Context(), first.Addr().String(), "echo", nil); err != nil {
			t.Errorf("%v fast: got %v, want a reply", fast, err)
		}
	}
}

// S-18: each kind of invalid certificate is rejected in both directions, before any data passes.
func TestCertificateMatrix(t *testing.T) {
	a, other := backdated(must(NewAuthority("c1"))), must(NewAuthority("c2"))
	impostor := must(NewAuthority("c1")) // same cluster ID, another key
	made := func(ago time.Duration) *Authority {
		then := *a
		then.Now = func() time.Time { return time.Now().Add(-ago) }
		return &then
	}
	good := newTestIdentity(t, a, "n1")

	withCA := func(id *Identity) *Identity {
		id.CA = good.CA
		id.ClusterID = "c1"
		return id
	}
	bare := withCA(&Identity{NodeID: "n3"})
	cases := map[string]*Identity{
		"no certificate":           bare,
		"another authority":        withCA(newTestIdentity(t, impostor, "n3")),
		"another cluster":          withCA(newTestIdentity(t, other, "n3")),
		"another cluster, same CA": withCA(newTestIdentity(t, a, "n3", serverRoleName("c2"), nodeIDName("n3", "c2"))),
		"no server role":           withCA(newTestIdentity(t, a, "n3", "prober.c1.meridian", nodeIDName("n3", "c1"))),
		"no node":                  withCA(newTestIdentity(t, a, "n3", serverRoleName("c1"))),
		"two nodes":                withCA(newTestIdentity(t, a, "n3", serverRoleName("c1"), nodeIDName("n3", "c1"), nodeIDName("n1", "c1"))),
		"expired":                  withCA(newTestIdentity(t, made(NodeLifetime+clockTolerance+time.Minute), "n3")),
		"not good yet":             withCA(newTestIdentity(t, made(-clockTolerance-backdate-time.Minute), "n3")),
	}
	server := startPort(t, good)
	var called atomic.Int32
	server.Register(Spec{Name: "echo"}, func(ctx context.Context, from string, body []byte) ([]byte, error) {
		called.Add(1)
		return echo(ctx, from, body)
	})
	for _, ago := range []time.Duration{0, NodeLifetime + clockTolerance - time.Minute, time.Minute - clockTolerance - backdate} { // clocks may differ
		friend := startPort(t, newTestIdentity(t, made(ago), "n2"))
		if _, err := friend.Send(t.Context(), server.Addr().String(), "echo", nil); err != nil {
			t.Errorf("a good node is refused whose certificate was made %v ago: %v", ago, err)
		}
		if conn, err := server.Streams().Dial("", friend.Addr().String(), time.Second); err != nil {
			t.Errorf("a good node is not called whose certificate was made %v ago: %v", ago, err)
		} else {
			_ = conn.Close()
		}
	}
	called.Store(0)
	for name, id := range cases {
		t.Run(name, func(t *testing.T) {
			bad := startPort(t, id)
			if _, err := bad.Send(t.Context(), server.Addr().String(), "echo", nil); err == nil {
				t.Error("it may call")
			}

			if conn, err := bad.Streams().Dial("", server.Addr().String(), time.Second); err == nil {
				if _, err := conn.Read(make([]byte, 1)); err == nil {
					t.Error("its stream is open")
				}
				_ = conn.Close()
			}

			if _, err := server.Send(t.Context(), bad.Addr().String(), "echo", nil); err == nil {
				t.Error("it may be called")
			}
			if conn, err := server.Streams().Dial("", bad.Addr().String(), time.Second); err == nil {
				t.Error("a stream to it opens")
				_ = conn.Close()
			}
		})
	}
	if n := called.Load(); n != 0 {
		t.Errorf("%d calls of refused nodes reached the handler", n)
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Millisecond)
	defer cancel()
	if _, err := server.Streams().Accept(ctx); err == nil {
		t.Error("a stream of a refused node reached Raft")
	}
}

func TestPlainAndForeignBytesAreRefused(t *testing.T) {
	a := must(NewAuthority("c1"))
	p := startPort(t, newTestIdentity(t, a, "n1"))
	raw := must(net.Dial("tcp", p.Addr().String()))
	_, _ = raw.Write([]byte("GET / HTTP/1.1\r\nHost: x\r\n\r\n"))
	answer, _ := io.ReadAll(raw)
	_ = raw.Close()

	if strings.Contains(string(answer), "HTTP/1.1 200") {
		t.Errorf("plain HTTP was answered: %q", answer)
	}

	id := newTestIdentity(t, a, "n2")
	for name, proto := range map[string][]string{"no ALPN": nil, "foreign ALPN": {"h2"}} {
		cfg := p.clientConfig(id, protoRaft, "", false)
		cfg.NextProtos, cfg.VerifyConnection = proto, nil
		conn, err := tls.Dial("tcp", p.Addr().String(), cfg)
		if err == nil {
			_, err = conn.Read(make([]byte, 1))
			_ = conn.Close()
		}
		if err == nil {
			t.Errorf("%s: the connection is open", name)
		}
	}

	old := p.clientConfig(id, protoRaft, "", false)
	old.MinVersion, old.MaxVersion = tls.VersionTLS12, tls.VersionTLS12
	if conn, err := tls.Dial("tcp", p.Addr().String(), old); err == nil {
		_ = conn.Close()
		t.Error("TLS 1.2 is accepted")
	}
}

func TestRefusedAndUnexpectedNodes(t *testing.T) {
	a := must(NewAuthority("c1"))
	server := startPort(t, newTestIdentity(t, a, "n1"), func(c *Config) { c.Refuse = func(node string) bool { return node == "gone" } })
	server.Register(Spec{Name: "echo"}, echo)

	gone := startPort(t, newTestIdentity(t, a, "gone"))
	for range 2 { // on one connection
		if _, err := gone.Send(t.Context(), server.Addr().String(), "echo", nil); !IsRemoved(err, "gone") || IsRemoved(err, "n2") {
			t.Errorf("a removed node gets %v", err)
		}
	}

	if conn, err := gone.Streams().Dial("", server.Addr().String(), time.Second); err == nil {
		_ = conn.SetReadDeadline(time.Now().Add(5 * time.Second))
		if _, err := conn.Read(make([]byte, 1)); !errors.Is(err, io.EOF) {
			t.Errorf("a removed node has a part in Raft: %v", err)
		}
		_ = conn.Close()
	}

	if _, err := startPort(t, newTestIdentity(t, a, "n2")).Streams().Dial("n9", server.Addr().String(), time.Second); err == nil || !strings.Contains(err.Error(), "where node n9 is expected") {
		t.Errorf("n1 answers for n9: %v", err)
	}
}

// The accept loop does not wait for a handshake that never comes.
func TestSilentConnectionsDoNotBlock(t *testing.T) {
	a := must(NewAuthority("c1"))
	server := startPort(t, newTestIdentity(t, a, "n1"))
	server.Register(Spec{Name: "echo"}, echo)

	for range 20 {
		raw := must(net.Dial("tcp", server.Addr().String()))
		defer func() { _ = raw.Close() }()
	}

	p := startPort(t, newTestIdentity(t, a, "n2"))
	if _, err := p.Send(t.Context(), server.Addr().String(), "echo", nil); err != nil {
		t.Error(err)
	}
}

func TestConnectionsPerAddressAreBounded(t *testing.T) {
	logged := filepath.Join(t.TempDir(), "log")
	file := must(os.Create(logged))
	defer file.Close()

	server := startPort(t, newTestIdentity(t, must(NewAuthority("c1")), "n1"), func(cfg *Config) {
		cfg.Logger = slog.New(slog.NewTextHandler(file, nil))
	})

	var conns []net.Conn
	for range maxPerAddress + 2 {
		conns = append(conns, must(net.Dial("tcp", server.Addr().String())))
	}

	// Two of them are closed at once; the others wait for a handshake.
	closed := make(chan struct{}, len(conns))
	for _, c := range conns {
		go func() {
			_ = c.SetReadDeadline(time.Now().Add(5 * time.Second))
			if _, err := c.Read(make([]byte, 1)); errors.Is(err, io.EOF) || (err != nil && strings.Contains(err.Error(), "reset")) {
				closed <- struct{}{}
			}
		}()
	}

	<-closed
	<-closed
	if log := string(must(os.ReadFile(logged))); strings.Count(log, "too many are open") != 1 {
		t.Errorf("the log has %q, want one warning about the limit", log)
	}

	for _, c := range conns {
		_ = c.Close()
	}
}

// A node without a cluster learns of one from an incoming call, and can ask which cluster is at an address.
func TestClusterDiscovery(t *testing.T) {
	a := must(NewAuthority("c1"))
	lost, member := startPort(t, nil), startPort(t, newTestIdentity(t, a, "n1"))
	for _, p := range []*Port{lost, member} {
		p.ServeJoin(func(context.Context, JoinRequest) (JoinReply, error) { return JoinReply{}, nil }, func() [][]byte { return nil })
	}

	if v, err := DiscoverCluster(t.Context(), lost.Addr().String()); err == nil {
		t.Errorf("a node without a cluster says that it is of %v", v)
	}
	if v, err := DiscoverCluster(t.Context(), member.Addr().String()); err != nil || v.Cluster != "c1" || !v.From.IsLoopback() {
		t.Errorf("a member says that it is %+v, %v", v, err)
	}

	ctx, cancel := context.WithCancel(t.Context())
	called := make(chan error, 1)
	go func() {
		_, err := member.Send(ctx, lost.Addr().String(), "echo", nil)
		called <- err
	}()

	if v, ok := lost.AwaitCluster(t.Context()); !ok || v.Cluster != "c1" || !v.From.IsLoopback() {
		t.Errorf("the caller is %+v, %v", v, ok)
	}

	cancel()
	<-called
	if v, ok := lost.AwaitCluster(ctx); ok {
		t.Errorf("nobody else has called, and it is %+v", v)
	}
}
