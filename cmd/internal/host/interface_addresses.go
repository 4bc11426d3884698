package host

import (
	"fmt"
	"net"
	"net/netip"
	"regexp"
	"slices"

	"github.com/meridian-gtm/meridian/policy"
)

// An Address is an address of this machine.
type Address struct {
	IP     netip.Addr
	Device string
}

// String returns the address with its device.
func (c Address) String() string { return fmt.Sprintf("%s (%s)", c.IP, c.Device) }

// internalDevice matches the loopback interface, which may hold an anycast address, and the bridges of containers and
// virtual machines.
var internalDevice = regexp.MustCompile(`^(lo\d*$|anycast|docker|br-[0-9a-f]{12}$|podman|virbr|lx[cd]br|cni|flannel|kube-)`)

// IsPublic reports whether the Internet may be able to reach an address.
func IsPublic(a netip.Addr) bool {
	return a.IsGlobalUnicast() && !policy.IsPrivateAddress(a)
}

// InterfaceAddresses returns the addresses of the interfaces that are up. It fails in the sandbox of a node, which
// must use [Addresses].
func InterfaceAddresses() ([]Address, error) {
	devices, err := net.Interfaces()
	if err != nil {
		return nil, err
	}

	var list []Address
	for _, device := range devices {
		addrs, err := device.Addrs()
		if err != nil {
			return nil, err
		}

		for _, a := range addrs {
			if prefix, err := netip.ParsePrefix(a.String()); err == nil && device.Flags&net.FlagUp != 0 {
				list = append(list, Address{prefix.Addr(), device.Name})
			}
		}
	}
	return list, nil
}

// BestAddresses returns the addresses that suit a server best. IPv4 comes first even if it is private, because many
// resolvers and clients have no IPv6. public is the address at which others reach the machine, if that is known.
func BestAddresses(list []Address, public netip.Addr) []Address {
	only := func(keep func(Address) bool) []Address {
		return slices.DeleteFunc(slices.Clone(list), func(c Address) bool { return !keep(c) })
	}

	list = only(func(c Address) bool { return c.IP.IsGlobalUnicast() })
	for _, preferred := range []func(Address) bool{
		func(c Address) bool { return c.IP == public },
		func(c Address) bool { return !internalDevice.MatchString(c.Device) },
		func(c Address) bool { return c.IP.Is6() == public.Is6() },
		func(c Address) bool { return IsPublic(c.IP) != public.IsValid() }, // NAT leads to a private one
	} {
		if better := only(preferred); len(better) > 0 {
			list = better
		}
	}
	return list
}
