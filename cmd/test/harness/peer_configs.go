package harness

import (
	"fmt"
	"net"
	"path/filepath"
	"strings"
)

// NSDConfig returns the configuration of an NSD that serves the zones without rate limits.
func NSDConfig(dir, host, port string, zones []ZoneText) string {
	var b strings.Builder
	fmt.Fprintf(&b, `server:
  ip-address: %s@%s
  username: ""
  chroot: ""
  zonesdir: %q
  database: ""
  pidfile: %q
  xfrdfile: %q
  xfrdir: %q
  zonelistfile: %q
  server-count: 1
  minimal-responses: yes
  refuse-any: no
  rrl-ratelimit: 0
  rrl-whitelist-ratelimit: 0
remote-control:
  control-enable: no
`, host, port, dir, dir+"/pid", dir+"/xfrd", dir, dir+"/list")

	for _, z := range zones {
		fmt.Fprintf(&b, "zone:\n  name: %q\n  zonefile: %q\n", z.Name, ZoneFile(dir, z))
	}
	return b.String()
}

// UnboundConfig returns the configuration of a caching unbound that queries servers for example.com.
func UnboundConfig(dir, host, port string, servers []string) string {
	var stubs strings.Builder
	for _, s := range servers {
		h, n, _ := net.SplitHostPort(s)
		fmt.Fprintf(&stubs, "  stub-addr: %s@%s\n", h, n)
	}

	return fmt.Sprintf(`server:
  interface: %s
  port: %s
  username: ""
  chroot: ""
  directory: %q
  pidfile: %q
  use-syslog: no
  do-daemonize: no
  do-not-query-localhost: no
  module-config: "iterator"
  access-control: %s/8 allow
  domain-insecure: "example.com"
remote-control:
  control-enable: no
stub-zone:
  name: "example.com"
%s`, host, port, dir, filepath.Join(dir, "unbound.pid"), host, stubs.String())
}
