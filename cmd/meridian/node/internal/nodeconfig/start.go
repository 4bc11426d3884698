package nodeconfig

import (
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"slices"
	"strings"
	"syscall"

	"github.com/meridian-gtm/meridian/cmd/meridian/internal/host"
)

// CheckStart returns an error if this machine cannot give a valid configuration what it needs to start: its data
// directory, its addresses and the API's certificate. It skips what c shares with running, which holds the settings of the
// member that runs now, and is zero if none does.
func CheckStart(c, running Config) error {
	if c.DataDir != running.DataDir {
		if err := host.CheckPath(c.DataDir, true); err != nil {
			return fmt.Errorf("dataDir: %w", err)
		}
	}

	if t := c.API.TLS; t != nil && (running.API.TLS == nil || *t != *running.API.TLS) {
		if _, err := tls.LoadX509KeyPair(t.Cert, t.Key); err != nil {
			return fmt.Errorf("api.tls: %w", host.Explain(err))
		}
	}
	return checkListeners(listenAddresses(c), listenAddresses(running))
}

// listenAddresses returns all addresses on which a member listens.
func listenAddresses(c Config) []string {
	list := slices.Concat([]string{c.API.Listen, c.API.Loopback, c.Cluster.Listen}, c.DNS.Listen, c.DNS.TLS.Listen)
	return slices.DeleteFunc(list, func(addr string) bool { return addr == "" })
}

// checkListeners opens the wanted addresses together, and closes them again. The ports of the held ones may be in use.
func checkListeners(wanted, held []string) error {
	for _, addr := range wanted {
		if slices.Contains(held, addr) {
			continue
		}

		listener, err := net.Listen(networkOf(addr), addr)
		if err == nil {
			defer listener.Close()
			continue
		}

		port := addr[strings.LastIndex(addr, ":")+1:]
		ownPort := slices.ContainsFunc(held, func(other string) bool { return strings.HasSuffix(other, ":"+port) })
		if !ownPort || !errors.Is(err, syscall.EADDRINUSE) {
			return err
		}
	}
	return nil
}

// networkOf returns the network in which a listener takes only the family of its address.
func networkOf(addr string) string {
	switch parsed, err := netip.ParseAddrPort(addr); {
	case err != nil:
		return "tcp"
	case parsed.Addr().Unmap().Is4():
		return "tcp4"
	}
	return "tcp6"
}

// RestrictedPaths returns an error for each path in c that the sandbox of this process keeps from working.
func RestrictedPaths(c Config) (list []error) {
	check := func(setting, path string, write bool) {
		if err := host.CheckPath(path, write); err != nil {
			list = append(list, fmt.Errorf("%s: %w", setting, err))
		}
	}

	check("dataDir", c.DataDir, true)
	check("backup.dir", c.Backup.Dir, true)
	check("backup.passphraseFile", c.Backup.PassphraseFile, false)

	if c.Dnstap != nil {
		check("dnstap.address", strings.TrimPrefix(c.Dnstap.Address, "unix:"), false)
	}
	for _, name := range slices.Sorted(maps.Keys(c.Probing.Exec)) {
		check("probing.exec."+name, c.Probing.Exec[name], false)
	}
	return list
}
