package setup

import (
	"errors"
	"fmt"
	"io"
	"net"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"github.com/meridian-gtm/meridian/policy"
)

// candidate is an address of this machine.
type candidate struct {
	addr   netip.Addr
	device string
}

func (c candidate) String() string { return fmt.Sprintf("%s (%s)", c.addr, c.device) }

// internalDevice matches the loopback interface, which may hold an anycast address, and the bridges of containers and
// virtual machines.
var internalDevice = regexp.MustCompile(`^(lo\d*$|anycast|docker|br-[0-9a-f]{12}$|podman|virbr|lx[cd]br|cni|flannel|kube-)`)

// isPublic reports whether the Internet may be able to reach an address.
func isPublic(a netip.Addr) bool {
	return a.IsGlobalUnicast() && !policy.IsPrivateAddress(a)
}

// localAddresses returns the addresses of the interfaces that are up.
func localAddresses() ([]candidate, error) {
	devices, err := net.Interfaces()
	if err != nil {
		return nil, err
	}

	var list []candidate
	for _, device := range devices {
		addrs, err := device.Addrs()
		if err != nil {
			return nil, err
		}

		for _, a := range addrs {
			if prefix, err := netip.ParsePrefix(a.String()); err == nil && device.Flags&net.FlagUp != 0 {
				list = append(list, candidate{prefix.Addr(), device.Name})
			}
		}
	}
	return list, nil
}

// bestAddresses returns the addresses that suit a nameserver best. IPv4 comes first even if it is private, because
// many resolvers have no IPv6. public is the value of --public-address, if any.
func bestAddresses(list []candidate, public netip.Addr) []candidate {
	only := func(keep func(candidate) bool) []candidate {
		return slices.DeleteFunc(slices.Clone(list), func(c candidate) bool { return !keep(c) })
	}

	list = only(func(c candidate) bool { return c.addr.IsGlobalUnicast() })
	for _, preferred := range []func(candidate) bool{
		func(c candidate) bool { return c.addr == public },
		func(c candidate) bool { return !internalDevice.MatchString(c.device) },
		func(c candidate) bool { return c.addr.Is6() == public.Is6() },
		func(c candidate) bool { return isPublic(c.addr) != public.IsValid() }, // NAT leads to a private one
	} {
		if better := only(preferred); len(better) > 0 {
			list = better
		}
	}
	return list
}

// chooseAddress returns the only candidate, or the one that the user picks.
func chooseAddress(list []candidate, ask func(prompt string) (string, error)) (netip.Addr, error) {
	switch len(list) {
	case 0:
		return netip.Addr{}, errors.New("this machine has no address that others could reach; " +
			"to try Meridian here alone, pass --address 127.0.0.1")
	case 1:
		return list[0].addr, nil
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
			if answer == strconv.Itoa(i+1) || answer == c.addr.String() {
				return c.addr, nil
			}
		}
	}
	return netip.Addr{}, fmt.Errorf("this machine has several addresses; choose one, as in --address %s:%s", list[0].addr, &menu)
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
