package nodeconfig

import (
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"

	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// CheckStart returns an error if this machine cannot give a valid configuration what it needs to start: its data
// directory, its addresses and the API's certificate. It skips what c shares with running, which holds the settings of the
// member that runs now, and is zero if none does.
func CheckStart(c, running Config) error {
	if c.DataDir != running.DataDir {
		if err := host.CheckPath(c.DataDir, true); err != nil {
			return fmt.Errorf("dataDir: %w", err)
		}
		if files, _ := os.ReadDir(c.DataDir); len(files) == 0 && running.DataDir != "" {
			return fmt.Errorf("dataDir: %s is empty or missing, so this member would start without its data, which is in %s", c.DataDir, running.DataDir)
		}
	}

	if t := c.API.TLS; t != nil && (running.API.TLS == nil || *t != *running.API.TLS) {
		if _, err := tls.LoadX509KeyPair(t.Cert, t.Key); err != nil {
			return fmt.Errorf("api.tls: %w", host.Explain(err))
		}
	}

	held := listenAddresses(running)
	if err := checkOverlaps(c, held); err != nil {
		return err
	}
	return checkListeners(listenAddresses(c), held)
}

// A listener is an address with the setting that names it.
type listener struct{ setting, addr string }

// listeners returns all listeners of a member.
func listeners(c Config) (list []listener) {
	add := func(setting string, addrs ...string) {
		for _, addr := range addrs {
			if addr != "" {
				list = append(list, listener{setting, addr})
			}
		}
	}

	add("api.listen", c.API.Listen)
	add("api.loopback", c.API.Loopback)
	add("cluster.listen", c.Cluster.Listen)
	add("dns.listen", c.DNS.Listen...)
	add("dns.tls.listen", c.DNS.TLS.Listen...)
	return list
}

// covers reports whether l takes the port of other, on its address.
func (l listener) covers(other listener) bool {
	name, port, _ := net.SplitHostPort(l.addr)
	_, otherPort, _ := net.SplitHostPort(other.addr)
	if port != otherPort || port == "0" {
		return false
	}

	ip, _ := ValidateAddress(new(apierr.Problems), "", l.addr)
	otherIP, _ := ValidateAddress(new(apierr.Problems), "", other.addr)
	if ip.IsUnspecified() {
		oneFamily := name != "" && strings.HasPrefix(l.setting, "dns.")
		return !oneFamily || ip.Is4() == otherIP.Is4()
	}
	return l.addr == other.addr || (ip.IsValid() && ip == otherIP)
}

// checkOverlaps returns an error if two settings need the same port. Opening them cannot show that while the running member
// holds it.
func checkOverlaps(c Config, held []string) error {
	list := listeners(c)
	for _, a := range list {
		for _, b := range list {
			coexist := a.addr != b.addr && slices.Contains(held, a.addr) && slices.Contains(held, b.addr)
			if a.setting != b.setting && !coexist && a.covers(b) {
				return fmt.Errorf("%s (%s) and %s (%s) overlap; give one of them another port", a.setting, a.addr, b.setting, b.addr)
			}
		}
	}
	return nil
}

// listenAddresses returns all addresses on which a member listens.
func listenAddresses(c Config) (addrs []string) {
	for _, l := range listeners(c) {
		addrs = append(addrs, l.addr)
	}
	return addrs
}

// checkListeners opens the wanted addresses together, and closes them again. The ports of the held ones may be in use.
func checkListeners(wanted, held []string) error {
	for _, addr := range wanted {
		if slices.Contains(held, addr) {
			continue
		}

		socket, err := net.Listen(networkOf(addr), addr)
		if err == nil {
			defer socket.Close()
			continue
		}

		ownPort := slices.ContainsFunc(held, func(other string) bool { return mayCollide(addr, other) })
		if !ownPort || !errors.Is(err, syscall.EADDRINUSE) {
			return err
		}
	}
	return nil
}

// mayCollide reports whether two addresses have one port, and are not plainly different IP addresses.
func mayCollide(a, b string) bool {
	hostA, portA, _ := net.SplitHostPort(a)
	hostB, portB, _ := net.SplitHostPort(b)
	ipA, ipB := net.ParseIP(hostA), net.ParseIP(hostB)

	specific := ipA != nil && ipB != nil && !ipA.IsUnspecified() && !ipB.IsUnspecified()
	return portA == portB && (!specific || ipA.Equal(ipB))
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
	if c.Backup.Scheduled() {
		if filepath.Dir(c.Backup.Dir) != filepath.Clean(c.DataDir) { // otherwise it would repeat the error above
			check("backup.dir", c.Backup.Dir, true)
		}
		check("backup.passphraseFile", c.Backup.PassphraseFile, false)
	}

	if c.Dnstap != nil {
		check("dnstap.address", strings.TrimPrefix(c.Dnstap.Address, "unix:"), false)
	}
	for _, name := range slices.Sorted(maps.Keys(c.Probing.Exec)) {
		check("probing.exec."+name, c.Probing.Exec[name], false)
	}
	return list
}
