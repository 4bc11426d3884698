package host

import (
	"encoding/hex"
	"net"
	"net/netip"
	"os"
	"slices"
	"strings"
)

// Addresses returns this machine's IP addresses. The unit's RestrictAddressFamilies forbids the netlink socket that
// package net asks, so there they come from /proc.
func Addresses() (list []netip.Addr) {
	addrs, err := net.InterfaceAddrs()
	if err != nil {
		return procAddresses()
	}

	for _, a := range addrs {
		if prefix, err := netip.ParsePrefix(a.String()); err == nil {
			list = append(list, prefix.Addr())
		}
	}
	return list
}

// procAddresses returns the addresses that Linux lists in /proc.
func procAddresses() (list []netip.Addr) {
	routes, _ := os.ReadFile("/proc/self/net/fib_trie") // a missing file lists none
	var leaf netip.Addr
	for line := range strings.Lines(string(routes)) {
		line = strings.TrimSpace(line)
		if text, ok := strings.CutPrefix(line, "|-- "); ok {
			leaf, _ = netip.ParseAddr(text)
		} else if line == "/32 host LOCAL" && leaf.IsValid() && !slices.Contains(list, leaf) {
			list = append(list, leaf)
		}
	}

	interfaces, _ := os.ReadFile("/proc/self/net/if_inet6")
	for line := range strings.Lines(string(interfaces)) {
		digits, _, _ := strings.Cut(line, " ")
		raw, _ := hex.DecodeString(digits)
		if a, ok := netip.AddrFromSlice(raw); ok {
			list = append(list, a)
		}
	}
	return list
}
