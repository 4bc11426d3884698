package dnsserver

import (
	"net"
	"net/netip"
	"os"
	"slices"
)

// Files returns duplicates of the sockets, to pass to another process. The sockets are shared, so packets that arrive
// while neither process reads are queued for the next reader. The caller must close the files.
func (s *Sockets) Files() (list []*os.File, err error) {
	var all []func() (*os.File, error)
	for _, c := range s.UDP {
		all = append(all, c.file)
	}
	for _, l := range slices.Concat(s.TCP, s.TLS) {
		all = append(all, func() (*os.File, error) { return socketFile(l) })
	}

	for _, file := range all {
		f, err := file()
		if err != nil {
			for _, f := range list {
				f.Close()
			}
			return nil, err
		}
		list = append(list, f)
	}

	return list, nil
}

// inheritSockets converts files opened by another process into UDP sockets and TCP listeners, and closes the files. It
// discards sockets of other kinds.
func inheritSockets(files []*os.File) *Sockets {
	s := &Sockets{}
	for _, f := range files {
		if c, err := net.FilePacketConn(f); err == nil {
			if udp, ok := c.(*net.UDPConn); ok {
				if own, err := detachUDP(udp); err == nil {
					s.UDP = append(s.UDP, own)
				}
			} else {
				c.Close()
			}
		} else if l, err := net.FileListener(f); err == nil {
			if tcp, ok := l.(*net.TCPListener); ok {
				s.TCP = append(s.TCP, tcp)
			} else {
				l.Close()
			}
		}
		f.Close()
	}

	return s
}

// takeSocket removes from list, and returns, a socket that is bound to addr.
func takeSocket[S any](list *[]S, bound func(S) net.Addr, addr netip.AddrPort) (taken S, ok bool) {
	i := slices.IndexFunc(*list, func(s S) bool { return bound(s).String() == addr.String() })
	if i < 0 {
		return taken, false
	}
	taken = (*list)[i]
	*list = slices.Delete(*list, i, i+1)
	return taken, true
}

// duplicateUDP returns a second descriptor for s, so that another worker can share the socket.
func duplicateUDP(s *UDPSocket) (net.PacketConn, error) {
	f, err := s.file()
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return net.FilePacketConn(f)
}
