package probes

import (
	"bytes"
	"context"
	"crypto/rand"
	"errors"
	"net"
	"net/netip"
	"os"
	"syscall"
	"time"

	"golang.org/x/net/icmp"
	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"
)

// probeICMP sends an echo request and waits for its reply. If the process may use neither ping sockets nor raw sockets,
// it reports that the probe was not sent.
func probeICMP(ctx context.Context, t *Target) error {
	addr, err := t.resolveAllowed(ctx, 0)
	if err != nil {
		return err
	}

	conn, raw, err := listenICMP(addr)
	if err != nil {
		return err
	}
	defer conn.Close()
	defer closeOnDone(ctx, conn)()

	if deadline, ok := ctx.Deadline(); ok {
		if err := conn.SetDeadline(deadline); err != nil {
			return err
		}
	}

	token := make([]byte, 24)
	_, _ = rand.Read(token) // crashes rather than fail
	id := int(token[0])<<8 | int(token[1])
	m := icmp.Message{Type: ipv4.ICMPTypeEcho, Body: &icmp.Echo{ID: id, Seq: 1, Data: token}}
	if addr.Is6() {
		m.Type = ipv6.ICMPTypeEchoRequest
	}

	packet, err := m.Marshal(nil)
	if err != nil {
		return err
	}

	var to net.Addr = net.UDPAddrFromAddrPort(netip.AddrPortFrom(addr, 0))
	if raw {
		to = &net.IPAddr{IP: addr.AsSlice(), Zone: addr.Zone()}
	}

	sent := time.Now()
	if _, err := conn.WriteTo(packet, to); err != nil {
		return err
	}

	buf := make([]byte, 1500)
	for {
		n, _, err := conn.ReadFrom(buf)
		if err != nil {
			return err
		}
		if isEchoReply(buf[:n], addr.Is6(), token) {
			t.Trace.FirstByte = time.Since(sent)
			return nil
		}
	}
}

// isEchoReply reports whether packet answers our request. It matches on the token, because ping sockets choose the ID.
// Other messages are not parsed: a raw socket receives those of the whole host.
func isEchoReply(packet []byte, v6 bool, token []byte) bool {
	reply := byte(ipv4.ICMPTypeEchoReply)
	if v6 {
		reply = byte(ipv6.ICMPTypeEchoReply)
	}
	const header = 8 // type, code, checksum, id and sequence number
	return len(packet) >= header && packet[0] == reply && bytes.Equal(packet[header:], token)
}

// listenICMP opens a ping socket, or a raw one where only that is allowed.
func listenICMP(to netip.Addr) (conn *icmp.PacketConn, raw bool, err error) {
	ping := "udp4"
	packets := "ip4:icmp"
	unspecified := "0.0.0.0"

	if to.Is6() {
		ping = "udp6"
		packets = "ip6:ipv6-icmp"
		unspecified = "::"
	}
	if conn, err = icmp.ListenPacket(ping, unspecified); err == nil {
		return conn, false, nil
	}
	if conn, err = icmp.ListenPacket(packets, unspecified); err == nil {
		return conn, true, nil
	}
	if errors.Is(err, os.ErrPermission) || errors.Is(err, syscall.EPROTONOSUPPORT) {
		return nil, false, notSent("not probed: this node may not send ICMP; allow it with sysctl -w net.ipv4.ping_group_range=\"%d %[1]d\", "+
			"and keep that in /etc/sysctl.d (under Helm, in podSecurityContext.sysctls). Or give it CAP_NET_RAW, which systemd "+
			"withholds unless a drop-in adds it to CapabilityBoundingSet= and AmbientCapabilities=", os.Getegid())
	}

	return nil, false, err
}
