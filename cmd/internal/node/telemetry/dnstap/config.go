package dnstap

import (
	"net"
	"net/netip"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

const (
	defaultEvery  = 100
	maxEvery      = 1_000_000
	maxSocketPath = 107
)

// Config is the dnstap section of node.yaml.
type Config struct {
	// Address is the collector's address, as `unix:/ABSOLUTE/PATH` or `tcp://HOST:PORT`. The node's user needs write
	// access to a Unix socket. Required.
	Address string `json:"address" form:"collector"`
	// Every sends one in this many queries: 1 to 1,000,000. Default `100`.
	Every *int `json:"every,omitempty"`
	// Insecure allows a TCP collector that is not on loopback. Samples are not encrypted, and contain the full
	// addresses of resolvers.
	Insecure bool `json:"insecure,omitempty"`
}

// Validate adds the section's problems to p.
func (c *Config) Validate(p *apierr.Problems) {
	if n := c.sampleEvery(); n < 1 || n > maxEvery {
		p.Add("/dnstap/every", "dnstap logs one query in every N, and N must be between 1 (every query) and %[2]d, not %[1]d; to turn dnstap off, remove the section", n, maxEvery)
	}

	const at = "/dnstap/address"
	network, address := c.collectorAddr()
	host, port, _ := net.SplitHostPort(address)
	number, err := strconv.ParseUint(port, 10, 16)
	ip, _ := netip.ParseAddr(host)
	switch {
	case network == "unix" && filepath.IsAbs(address):
		if len(address) > maxSocketPath {
			p.Add(at, "the path of a socket can have at most %d bytes, not %d", maxSocketPath, len(address))
		}
	case network != "tcp" || host == "" || err != nil || number == 0:
		p.Add(at, "%q is not a collector's address; write unix:/ABSOLUTE/PATH or tcp://HOST:PORT", c.Address)
	case !c.Insecure && !ip.IsLoopback() && host != "localhost":
		p.Add(at, "%s is not loopback, and client addresses would be sent unencrypted; "+
			"use a local collector, or set dnstap.insecure: true on a trusted network", host)
	}
}

// collectorAddr splits Address into arguments for net.Dial.
func (c *Config) collectorAddr() (network, address string) {
	network, address, _ = strings.Cut(c.Address, ":")
	return network, strings.TrimPrefix(address, "//")
}

// sampleEvery returns Every or its default.
func (c *Config) sampleEvery() int {
	if c.Every == nil {
		return defaultEvery
	}
	return *c.Every
}
