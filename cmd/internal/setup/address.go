package setup

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"strconv"
	"strings"
	"syscall"

	"github.com/meridian-gtm/meridian/cmd/internal/host"
)

// chooseAddress returns the only candidate, or the one that the user picks.
func chooseAddress(list []host.Address, ask func(prompt string) (string, error)) (netip.Addr, error) {
	switch len(list) {
	case 0:
		return netip.Addr{}, errors.New("this machine has no address that others could reach; " +
			"to try Meridian here alone, pass --address 127.0.0.1")
	case 1:
		return list[0].IP, nil
	}

	var menu strings.Builder
	for i, c := range list {
		fmt.Fprintf(&menu, "\n  %d  %s", i+1, c)
	}

	for {
		answer, err := ask("This machine has several addresses:" + menu.String() + "\nWhich should the node use? ")
		if err != nil {
			break
		}

		for i, c := range list {
			if answer == strconv.Itoa(i+1) || answer == c.IP.String() {
				return c.IP, nil
			}
		}
	}
	return netip.Addr{}, fmt.Errorf("this machine has several addresses; choose one, as in --address %s:%s", list[0].IP, &menu)
}

// listener is a socket that a node opens, and the flag that sets its port.
type listener struct{ network, addr, flag string }

// check returns an error with a remedy if the socket cannot be opened.
func (l listener) check() (err error) {
	var socket io.Closer
	if l.network == "udp" {
		socket, err = net.ListenPacket(l.network, l.addr)
	} else {
		socket, err = net.Listen(l.network, l.addr)
	}

	switch {
	case err == nil:
		return socket.Close()
	case errors.Is(err, syscall.EADDRNOTAVAIL):
		return fmt.Errorf("%s is not on this machine; behind NAT, give the public address with --public-address, "+
			"and the machine's own with --address", l.addr)
	case errors.Is(err, syscall.EACCES):
		return fmt.Errorf("only root may listen on %s; use sudo, or choose another port with --%s", l.addr, l.flag)
	case errors.Is(err, syscall.EADDRINUSE) && strings.HasSuffix(l.addr, ":53"):
		return fmt.Errorf("another DNS server listens on %s (see ss -lntup); stop it, or limit it to loopback, "+
			"which for dnsmasq takes listen-address=127.0.0.1 and bind-interfaces", l.addr)
	case errors.Is(err, syscall.EADDRINUSE):
		return fmt.Errorf("another program listens on %s (see ss -lntup); stop it, or choose another port with --%s", l.addr, l.flag)
	}
	return err
}
