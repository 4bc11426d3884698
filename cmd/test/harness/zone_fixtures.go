package harness

import (
	"fmt"
	"path/filepath"
	"strings"
)

// ZoneText is a zone's name and zone file.
type ZoneText struct {
	Name, Text string // the name has no final dot
}

// ZoneFile returns the path of a zone's file under a server's directory.
func ZoneFile(dir string, z ZoneText) string { return filepath.Join(dir, "zones", z.Name) }

// SerialZone returns a zone file with the given number of hosts, and a few records that depend on the serial. Its
// refresh timer is too long to play a part.
func SerialZone(serial, hosts int) string {
	var b strings.Builder
	fmt.Fprintf(&b, "$TTL 300\n@ SOA ns hostmaster %[1]d 3600 600 86400 60\n@ NS ns\n@ MX %[1]d ns\nns A 127.0.0.1\nv%[1]d CNAME ns\n", serial)
	b.WriteString("www A 192.0.2.80\nwww TXT visible\n")
	for i := range hosts {
		fmt.Fprintf(&b, "h%d A 10.%d.%d.%d\n", i, i>>16, i>>8&255, i&255)
	}
	return b.String()
}
