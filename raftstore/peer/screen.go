package peer

import (
	"context"
	"crypto/tls"
	"log/slog"
	"time"
)

// StatusName names the call that asks a member for its status. Every release serves it, and gives its version in the
// reply. It is the only call that a member which fails [Config.Screen] may make, because two members would otherwise wait
// for each other.
const StatusName = "status"

// screen returns an error if the member with an ID is shut out by [Config.Screen].
func (p *Port) screen(ctx context.Context, id string) error {
	if p.cfg.Screen == nil {
		return nil
	}
	return p.cfg.Screen(ctx, id)
}

// dialScreened is like dial, but fails if the other end is shut out by [Config.Screen].
func (p *Port) dialScreened(ctx context.Context, expect, addr, proto string) (*tls.Conn, time.Time, error) {
	conn, expires, err := p.dial(ctx, expect, addr, proto)
	if err != nil {
		return nil, expires, err
	}

	to, err := credentialsOf(conn.ConnectionState(), p.Identity().ClusterID)
	if err == nil {
		err = p.screen(ctx, to.ID)
	}
	if err != nil {
		_ = conn.NetConn().Close()
		return nil, expires, err
	}
	return conn, expires, nil
}

// Unscreened returns a sender that does not consult [Config.Screen], which may therefore use it. Unless id is empty, the
// member that it calls must have that ID. Each call has a connection of its own.
func (p *Port) Unscreened(id string) Sender {
	return SenderFunc(func(ctx context.Context, addr, name string, body []byte) ([]byte, error) {
		client := newClient(id, p.dial)
		client.DisableKeepAlives = true
		defer client.CloseIdleConnections() // also ends a dial that ctx has abandoned

		return callWith(ctx, client, addr, name, body)
	})
}

// Disconnect closes the open connections to a member that has begun to fail [Config.Screen].
func (p *Port) Disconnect(id string) {
	p.streams.closeIf(func(other Credentials) bool { return other.ID == id })
	p.calls.resetClient()
}

// NewCaller returns a port without a listener, for a process that only uses [Port.Unscreened]. It must not be run.
func NewCaller(identity *Identity) *Port {
	p := &Port{log: slog.New(slog.DiscardHandler)}
	p.identity.Store(identity)
	return p
}
