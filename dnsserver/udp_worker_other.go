//go:build !linux

package dnsserver

import (
	"net"
	"net/netip"
	"sync"
	"time"

	"golang.org/x/net/ipv4"
	"golang.org/x/net/ipv6"

	"github.com/meridian-gtm/meridian/dnsserver/wire"
)

const (
	maxQuery         = 4096
	workersPerSocket = 4 // they share the socket
	receiveBackoff   = 10 * time.Millisecond
)

// packetConn reads and writes UDP packets together with their local address.
type packetConn interface {
	read(b []byte) (n int, local net.IP, from *net.UDPAddr, err error)
	write(b []byte, local net.IP, to *net.UDPAddr) error
}

// conn4 is the packetConn for IPv4.
type conn4 struct{ *ipv4.PacketConn }

// read receives a datagram into b, and returns its length, the local address it was sent to, and its sender.
func (c conn4) read(b []byte) (int, net.IP, *net.UDPAddr, error) {
	n, cm, from, err := c.ReadFrom(b)
	if err != nil || cm == nil {
		return n, nil, udpAddr(from), err
	}
	return n, cm.Dst, udpAddr(from), nil
}

// write sends b, from the address local if that is not nil.
func (c conn4) write(b []byte, local net.IP, to *net.UDPAddr) error {
	var cm *ipv4.ControlMessage
	if local != nil {
		cm = &ipv4.ControlMessage{Src: local}
	}
	_, err := c.WriteTo(b, cm, to)
	return err
}

// conn6 is the packetConn for IPv6.
type conn6 struct{ *ipv6.PacketConn }

// read receives a datagram into b, and returns its length, the local address it was sent to, and its sender.
func (c conn6) read(b []byte) (int, net.IP, *net.UDPAddr, error) {
	n, cm, from, err := c.ReadFrom(b)
	if err != nil || cm == nil {
		return n, nil, udpAddr(from), err
	}
	return n, cm.Dst, udpAddr(from), nil
}

// write sends b, from the address local if that is not nil.
func (c conn6) write(b []byte, local net.IP, to *net.UDPAddr) error {
	var cm *ipv6.ControlMessage
	if local != nil {
		cm = &ipv6.ControlMessage{Src: local}
	}
	_, err := c.WriteTo(b, cm, to)
	return err
}

func udpAddr(a net.Addr) *net.UDPAddr {
	u, _ := a.(*net.UDPAddr)
	return u
}

// newPacketConn wraps a socket. For a wildcard address, it enables the reporting of each packet's destination.
func newPacketConn(conn *net.UDPConn) packetConn {
	local := conn.LocalAddr().(*net.UDPAddr).IP
	if local.To4() != nil {
		c := conn4{ipv4.NewPacketConn(conn)}
		if local.IsUnspecified() {
			c.SetControlMessage(ipv4.FlagDst, true)
		}
		return c
	}

	c := conn6{ipv6.NewPacketConn(conn)}
	if local.IsUnspecified() {
		c.SetControlMessage(ipv6.FlagDst, true)
	}
	return c
}

// serveUDP answers the queries on a socket until reading stops. Without recvmmsg, each system call handles one packet.
func (s *Server) serveUDP(socket *UDPSocket) {
	var wg sync.WaitGroup
	for range workersPerSocket {
		wg.Go(func() { s.serveUDPWorker(newPacketConn(socket.UDPConn)) })
	}
	wg.Wait()
}

// serveUDPWorker answers queries from conn, one at a time, until the server shuts down.
func (s *Server) serveUDPWorker(conn packetConn) {
	w := s.newWorker(udp)
	slot := s.views.register()
	counters := s.metrics.newUDPCounters()
	defer s.views.unregister(slot)

	query, buffer := make([]byte, maxQuery), make([]byte, 0, wire.Slack+1536)
	for {
		n, local, from, err := conn.read(query)
		if s.isShutdown(err) {
			return
		}
		if err != nil {
			time.Sleep(receiveBackoff)
			continue
		}

		client, _ := netip.AddrFromSlice(from.IP)
		w.refresh()
		view := s.views.enter(slot)
		if out := w.respond(view, buffer, query[:n], client.Unmap()); len(out) > 0 {
			if conn.write(out, local, from) != nil {
				w.tally.unsent++
			}
		}

		if w.handoff.pending {
			w.handOffUDP(func(msg []byte) error { return conn.write(msg, local, from) })
		}

		s.views.leave(slot)
		counters.drain(&w.tally)
	}
}
