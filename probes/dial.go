package probes

import (
	"context"
	"errors"
	"io"
	"net"
	"net/http/httptrace"
	"net/netip"
	"slices"
	"strconv"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/probes/internal/route"
	"github.com/meridian-gtm/meridian/probes/internal/timeout"
)

// dial connects to the check's host over TCP, at the endpoint's own port or else at port.
func (t *Target) dial(ctx context.Context, port int) (net.Conn, error) {
	return t.dialTo(ctx, "tcp", t.Check.Host, t.port(port))
}

// watchPeer gives a dialer the limits that a probe's own timeout otherwise sets: 10 s to connect, and 25 s for a peer that
// has vanished.
func watchPeer(d *net.Dialer) {
	d.Timeout = 10 * time.Second
	d.KeepAliveConfig = net.KeepAliveConfig{Enable: true, Idle: 5 * time.Second, Interval: 5 * time.Second, Count: 4}
}

// dialTo resolves host and connects to it. The Guard checks each address just before its socket connects, so the name
// must not be resolved anywhere else. The connection fails when ctx is done, and over TCP after maxSessionBytes.
func (t *Target) dialTo(ctx context.Context, network, host string, port int) (net.Conn, error) {
	host = t.pinned(host)

	if t.conn != nil && host == t.Trace.host {
		t.conn.CreditRedial()
	}

	var attempts dialAttempts
	d := net.Dialer{
		Resolver: t.resolver(), KeepAlive: -1,
		ControlContext: func(_ context.Context, _, address string, _ syscall.RawConn) error {
			to, err := netip.ParseAddrPort(address)
			if err != nil {
				return notSent("refused: %s is not an address (IP:port), so the probe was not sent", address)
			}
			err = t.Guard.Check(to)
			attempts.add(to.Addr(), err)
			return err
		},
	}

	if t.longCall {
		watchPeer(&d)
	}

	start, resolveTime := time.Now(), atomic.Int64{}
	traced := httptrace.WithClientTrace(ctx, &httptrace.ClientTrace{
		DNSDone: func(httptrace.DNSDoneInfo) { resolveTime.CompareAndSwap(0, int64(time.Since(start))) },
	})

	connect := d.DialContext
	if t.connect != nil {
		connect = func(context.Context, string, string) (net.Conn, error) { return t.connect(port), nil }
	}

	var handshake atomic.Int64 // how long the first successful attempt took
	attempt := func(ctx context.Context) (net.Conn, error) {
		began := time.Now()
		conn, err := connect(ctx, network, net.JoinHostPort(host, strconv.Itoa(port)))
		if err == nil {
			handshake.CompareAndSwap(0, int64(time.Since(began)))
		}
		return conn, err
	}

	conn, err := dialHedged(traced, attempt)
	resolved := time.Duration(resolveTime.Load())
	t.Trace.DNS += resolved
	t.Trace.connected = time.Now()
	t.Trace.host = host
	t.Trace.accepted = err == nil && network == "tcp"

	if err != nil {
		t.Trace.tried = new(attempts.list())
		_, t.Trace.lookupFailed = errors.AsType[*net.DNSError](err)
		return nil, attempts.explain(host, err)
	}

	t.Trace.Connect += t.Trace.connected.Sub(start) - resolved
	if to, err := netip.ParseAddrPort(conn.RemoteAddr().String()); err == nil {
		t.Trace.Address = to
		t.Trace.tried = &addrList{to.Addr()}
	}

	if network == "tcp" {
		t.conn = timeout.Watch(ctx, conn, max(0, time.Duration(handshake.Load())-resolved))
		return &limitedConn{Conn: t.conn}, nil
	}

	if deadline, ok := ctx.Deadline(); ok {
		if err := conn.SetDeadline(deadline); err != nil {
			conn.Close()
			return nil, err
		}
	}
	return conn, nil
}

// dialAttempts records the addresses of a host that a dialer tried, which it does concurrently.
type dialAttempts struct {
	mu      sync.Mutex
	allowed []netip.Addr
	refusal error // the Guard's first
}

// add records an address with the Guard's result for it.
func (a *dialAttempts) add(addr netip.Addr, refusal error) {
	a.mu.Lock()
	defer a.mu.Unlock()

	if refusal == nil {
		a.allowed = append(a.allowed, addr)
	} else if a.refusal == nil {
		a.refusal = refusal
	}
}

// list returns the addresses that the Guard has allowed, in the order of their first attempts.
func (a *dialAttempts) list() (list addrList) {
	a.mu.Lock()
	defer a.mu.Unlock()

	for _, addr := range a.allowed {
		if !slices.Contains(list, addr) {
			list = append(list, addr)
		}
	}
	return list
}

// explain returns the error for a dial that failed with err, which concerns only the first address. The host has failed
// if this node was able to try any of them.
func (a *dialAttempts) explain(host string, err error) error {
	if errors.Is(err, syscall.ECONNREFUSED) {
		return err
	}

	a.mu.Lock()
	defer a.mu.Unlock()

	_, refused := errors.AsType[*notSentError](err)
	sent := slices.ContainsFunc(a.allowed, func(addr netip.Addr) bool { return !route.LacksFamily(addr) })
	switch {
	case sent && refused:
		return fail(monitor.CauseUnreachable, 0, "cannot connect to %s: some of its addresses do not respond, and this node is not allowed to probe the others", host)
	case sent:
		return err
	case a.refusal != nil:
		return a.refusal
	case len(a.allowed) > 0:
		return noRoute(a.allowed[0])
	case errors.Is(err, syscall.EAFNOSUPPORT): // a kernel without IPv6 makes no socket
		return noRoute(netip.IPv6Unspecified())
	}
	return err
}

// dialHedged calls dial, and starts a second, concurrent attempt if the first has no result after a third of the
// remaining time. The kernel retransmits a lost SYN only after a second (RFC 6298 section 2), which would make a
// healthy target look down. The first result wins, whether it is a connection or a refusal.
func dialHedged(ctx context.Context, dial func(context.Context) (net.Conn, error)) (net.Conn, error) {
	deadline, ok := ctx.Deadline()
	if !ok {
		return dial(ctx)
	}

	first, cancel := context.WithCancel(ctx)
	defer cancel()

	var mu sync.Mutex
	var done bool // the first attempt has returned
	var second net.Conn
	var secondErr error // of the second attempt
	retry := time.AfterFunc(time.Until(deadline)/3, func() {
		conn, err := dial(first)

		mu.Lock()
		defer mu.Unlock()

		if done {
			if err == nil {
				conn.Close()
			}
			return
		}

		if err != nil && !errors.Is(err, syscall.ECONNREFUSED) && !errors.Is(err, syscall.ECONNRESET) {
			return // not a reply from the target; the first attempt may still get one
		}

		second, secondErr = conn, err
		cancel()
	})

	conn, err := dial(first)
	retry.Stop()

	mu.Lock()
	defer mu.Unlock()

	done = true
	switch {
	case err == nil && second != nil:
		second.Close()
	case err != nil && second != nil:
		return second, nil
	case err != nil && secondErr != nil && ctx.Err() == nil:
		return nil, secondErr // the second attempt cancelled the first
	}
	return conn, err
}

// closeOnDone closes conn when ctx is done, unless stop is called first. It closes the connection that was passed, even
// if the caller later reassigns its variable.
func closeOnDone(ctx context.Context, conn io.Closer) (stop func() bool) {
	return context.AfterFunc(ctx, func() { conn.Close() })
}
