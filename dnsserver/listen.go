package dnsserver

import (
	"context"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"os"
	"runtime"
	"slices"
	"syscall"
)

// Sockets holds the open sockets of a server.
type Sockets struct {
	UDP []*UDPSocket // each has its own worker
	TCP []*net.TCPListener
	TLS []*net.TCPListener // for DNS over TLS

	inherited bool // another process may have been reading from them
}

// Listen opens the sockets that config names. Each plain address gets one TCP listener, and one UDP socket per
// processor (GOMAXPROCS) if the system balances packets among them (SO_REUSEPORT). Each TLS address gets one TCP
// listener. With port 0 the system chooses one port for both UDP and TCP. If any socket cannot be opened, none stays
// open.
//
// The given files are sockets inherited from systemd or another process (see [Sockets.Files]). Listen uses those that
// are bound to a configured address, and closes the rest.
func Listen(config Config, files ...*os.File) (*Sockets, error) {
	inherited := inheritSockets(files)
	defer inherited.Close()

	if err := config.Validate(); err != nil {
		return nil, err
	}

	config = config.WithDefaults()
	s := &Sockets{inherited: len(files) > 0}
	for _, text := range config.Listen {
		if err := openListenAddrs(text, func(a netip.AddrPort) error { return s.openPlain(a, config.ReadBuffer, inherited) }); err != nil {
			s.Close()
			return nil, fmt.Errorf("cannot listen for DNS on %s: %w", text, err)
		}
	}

	for _, text := range config.TLS.Listen {
		if err := openListenAddrs(text, func(a netip.AddrPort) error { return s.openTLS(a, inherited) }); err != nil {
			s.Close()
			return nil, fmt.Errorf("cannot listen for DNS over TLS on %s: %w", text, err)
		}
	}
	return s, nil
}

// stopReading stops accepting queries and connections, leaving them to any other process that shares the sockets.
// Queries already read can still be answered.
func (s *Sockets) stopReading() {
	for _, c := range s.UDP {
		c.stopReading()
	}
	for _, l := range slices.Concat(s.TCP, s.TLS) {
		l.Close()
	}
}

// Close closes all sockets.
func (s *Sockets) Close() {
	for _, c := range s.UDP {
		c.Close()
	}
	for _, l := range slices.Concat(s.TCP, s.TLS) {
		l.Close()
	}
}

// Addrs returns the addresses served over UDP and TCP, each once.
func (s *Sockets) Addrs() []net.Addr { return addrsOf(s.TCP) }

// TLSAddrs returns the addresses served over TLS.
func (s *Sockets) TLSAddrs() []net.Addr { return addrsOf(s.TLS) }

func addrsOf(listeners []*net.TCPListener) []net.Addr {
	list := make([]net.Addr, len(listeners))
	for i, l := range listeners {
		list[i] = l.Addr()
	}
	return list
}

// openListenAddrs calls openAddr for each address in one element of a listen list. For ":PORT", one of the two wildcard
// addresses suffices on a system with only one address family.
func openListenAddrs(text string, openAddr func(netip.AddrPort) error) error {
	addrs, err := parseListen(text)
	if err != nil {
		return err
	}

	var missing error
	opened := 0
	for _, a := range addrs {
		switch err := openAddr(a); {
		case err == nil:
			opened++
		case len(addrs) > 1 && (errors.Is(err, syscall.EAFNOSUPPORT) || errors.Is(err, syscall.EADDRNOTAVAIL)):
			missing = err
		default:
			return err
		}
	}

	if opened == 0 {
		return missing
	}
	return nil
}

// maxPortAttempts limits the attempts to find an ephemeral port that is free for both TCP and UDP.
const maxPortAttempts = 20

// openPlain opens the UDP sockets and the TCP listener for addr. With port 0, it retries if the chosen port is in use
// for UDP.
func (s *Sockets) openPlain(addr netip.AddrPort, buffer int, inherited *Sockets) error {
	for try := 1; ; try++ {
		opened, err := openUDPAndTCP(addr, buffer, inherited)
		if err == nil {
			s.UDP, s.TCP = append(s.UDP, opened.UDP...), append(s.TCP, opened.TCP...)
			return nil
		}
		if addr.Port() != 0 || try == maxPortAttempts || !errors.Is(err, syscall.EADDRINUSE) {
			return err
		}
	}
}

// openTLS opens the listener for DNS over TLS on addr.
func (s *Sockets) openTLS(addr netip.AddrPort, inherited *Sockets) error {
	l, err := listenTCP(addr, inherited)
	if err != nil {
		return err
	}
	s.TLS = append(s.TLS, l)
	return nil
}

// networkSuffix returns "4" or "6", the suffix that restricts a network name in package net to a's family.
func networkSuffix(a netip.Addr) string {
	if a.Is4() {
		return "4"
	}
	return "6"
}

// listenTCP takes the inherited listener for addr, or opens a new one.
func listenTCP(addr netip.AddrPort, inherited *Sockets) (*net.TCPListener, error) {
	if l, ok := takeSocket(&inherited.TCP, (*net.TCPListener).Addr, addr); ok {
		return l, nil
	}
	var config net.ListenConfig
	l, err := config.Listen(context.Background(), "tcp"+networkSuffix(addr.Addr()), addr.String())
	if err != nil {
		return nil, err
	}
	return l.(*net.TCPListener), nil
}

// openUDPAndTCP opens a TCP listener and the UDP sockets on the same port, using inherited sockets where it can.
func openUDPAndTCP(addr netip.AddrPort, buffer int, inherited *Sockets) (*Sockets, error) {
	l, err := listenTCP(addr, inherited)
	if err != nil {
		return nil, err
	}

	s := &Sockets{TCP: []*net.TCPListener{l}}
	addr = netip.AddrPortFrom(addr.Addr(), l.Addr().(*net.TCPAddr).AddrPort().Port())
	for c, ok := takeSocket(&inherited.UDP, (*UDPSocket).LocalAddr, addr); ok; c, ok = takeSocket(&inherited.UDP, (*UDPSocket).LocalAddr, addr) {
		s.UDP = append(s.UDP, c)
		if err := setUDPOptions(c, addr.Addr(), buffer); err != nil {
			s.Close()
			return nil, err
		}
	}

	config := net.ListenConfig{Control: func(_, _ string, c syscall.RawConn) error { return setUDPOptions(c, addr.Addr(), buffer) }}
	taken := len(s.UDP)
	for len(s.UDP) < udpSocketsPerAddr() {
		c, err := config.ListenPacket(context.Background(), "udp"+networkSuffix(addr.Addr()), addr.String())
		if taken > 0 && errors.Is(err, syscall.EADDRINUSE) { // another user, such as systemd, opened the inherited ones
			c, err = duplicateUDP(s.UDP[len(s.UDP)%taken])
		}

		var own *UDPSocket
		if err == nil {
			own, err = detachUDP(c.(*net.UDPConn))
		}
		if err != nil {
			s.Close()
			return nil, err
		}
		s.UDP = append(s.UDP, own)
	}

	return s, nil
}

// udpSocketsPerAddr returns how many UDP sockets to open on each address.
func udpSocketsPerAddr() int {
	if !reusePortBalances {
		return 1
	}
	return runtime.GOMAXPROCS(0)
}
