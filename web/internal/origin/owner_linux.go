package origin

import (
	"bufio"
	"encoding/binary"
	"fmt"
	"net/netip"
	"os"
	"os/user"
	"strings"
)

// connOwner returns the user name of the local process that has a TCP connection from one address to another, according
// to /proc/net. It returns "" if that is unknown.
func connOwner(from, to netip.AddrPort) string {
	for _, file := range []string{"/proc/net/tcp", "/proc/net/tcp6"} {
		format := procAddr4
		if strings.HasSuffix(file, "6") {
			format = procAddr6
		}

		if uid := findUID(file, " "+format(from)+" "+format(to)+" "); uid != "" {
			if u, err := user.LookupId(uid); err == nil {
				return u.Username
			}
			return ""
		}
	}

	return ""
}

// findUID returns the uid in the first line of a /proc/net file that contains row, or "".
func findUID(file, row string) string {
	f, err := os.Open(file)
	if err != nil {
		return ""
	}
	defer f.Close()

	for lines := bufio.NewScanner(f); lines.Scan(); {
		if _, rest, ok := strings.Cut(lines.Text(), row); ok {
			if fields := strings.Fields(rest); len(fields) > 4 { // state, queues, timer, retransmits, uid
				return fields[4]
			}
		}
	}
	return ""
}

// procAddr4 formats an address as /proc/net/tcp does: in hex, in native byte order. It returns "-", which matches
// nothing, for IPv6.
func procAddr4(a netip.AddrPort) string {
	if !a.Addr().Unmap().Is4() {
		return "-"
	}
	ip := a.Addr().Unmap().As4()
	return fmt.Sprintf("%08X:%04X", binary.NativeEndian.Uint32(ip[:]), a.Port())
}

// procAddr6 formats an address as /proc/net/tcp6 does: as four hex words in native byte order.
func procAddr6(a netip.AddrPort) string {
	ip, text := a.Addr().As16(), ""
	for i := 0; i < 16; i += 4 {
		text += fmt.Sprintf("%08X", binary.NativeEndian.Uint32(ip[i:]))
	}
	return fmt.Sprintf("%s:%04X", text, a.Port())
}
