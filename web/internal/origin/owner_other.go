//go:build !linux

package origin

import "net/netip"

// connOwner returns "", because only Linux reveals the owner of a connection.
func connOwner(_, _ netip.AddrPort) string { return "" }
