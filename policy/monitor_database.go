package policy

import (
	"cmp"
	"iter"
	"net/netip"
	"strconv"
	"strings"
)

// The roles that a database server may be wanted in.
const (
	RolePrimary = "primary" // takes writes
	RoleReplica = "replica"
	// RoleObserve, at a monitor, wants neither: the server is up in any role, and its role is told beside that.
	RoleObserve = "observe"
)

// roleFeature is the level that a monitor's role needs.
func roleFeature(role string) int {
	if role == RoleObserve {
		return FeatureRoles
	}
	return 1
}

// DatabaseCheck is a PostgreSQL or MySQL server that must let the user in, answer
// a query, and be in the role that is wanted, if one is.
type DatabaseCheck struct {
	Port     int        `json:"port,omitempty"`     // default 5432, 3306
	Database string     `json:"database,omitempty"` // default "postgres" for postgres, none for mysql
	User     string     `json:"user"`
	Password *SecretRef `json:"password,omitempty"`
	TLS      string     `json:"tls,omitempty"`    // TLSVerify (default), TLSRequire or TLSDisable
	SNI      string     `json:"sni,omitempty"`    // as for TLSCheck
	Role     string     `json:"role,omitempty"`   // RolePrimary, RoleReplica or RoleObserve; by default nobody asks
	MaxLag   Duration   `json:"maxLag,omitempty"` // of a replica; default any
	// Pin holds certificates or public keys in PEM. A server with one of their keys is verified, whatever its name or issuer.
	Pin *SecretRef `json:"pin,omitempty"`
	TLSTrust
	TLSCompat
}

func (c *DatabaseCheck) withDefaults(port int, database string) *DatabaseCheck {
	if c == nil {
		return nil
	}
	d := *c
	if d.Port == 0 {
		d.Port = port
	}
	if d.Database == "" {
		d.Database = database
	}
	if d.TLS == "" {
		d.TLS = TLSVerify
	}
	return &d
}

func (c *DatabaseCheck) text() string { return strings.TrimSpace(portText(c.Port) + " " + c.Role) }
func (c *DatabaseCheck) feature() int { return c.level(roleFeature(c.Role)) }
func (c *DatabaseCheck) secrets() []keyedSecret {
	return append(c.TLSTrust.secrets(), keyedSecret{"password", c.Password}, keyedSecret{"pin", c.Pin})
}

// RedisCheck is a Redis server that must answer a PING, and be in the role that is wanted, if any is.
type RedisCheck struct {
	Port     int        `json:"port,omitempty"` // default 6379
	User     string     `json:"user,omitempty"` // default Redis's own, "default"
	Password *SecretRef `json:"password,omitempty"`
	TLS      string     `json:"tls,omitempty"`    // TLSVerify (default), TLSRequire or TLSDisable
	SNI      string     `json:"sni,omitempty"`    // as for TLSCheck
	Role     string     `json:"role,omitempty"`   // RolePrimary, RoleReplica or RoleObserve; by default nobody asks
	MaxLag   Duration   `json:"maxLag,omitempty"` // since a replica last heard of its primary, which sends something every 10 s; default any
	TLSTrust
	TLSCompat
	Sentinels *Sentinels `json:"sentinels,omitempty"` // who decide which server is the primary; with a role
}

// Sentinels are Redis Sentinels that watch over the server. What a majority of them says counts.
type Sentinels struct {
	Master    string     `json:"master"`         // the name that they have for what they watch
	Addresses []string   `json:"addresses"`      // HOST or HOST:PORT, port 26379 by default
	User      string     `json:"user,omitempty"` // default Redis's own, "default"
	Password  *SecretRef `json:"password,omitempty"`
	TLS       string     `json:"tls,omitempty"` // default that of the server
	TLSTrust             // default that of the server
}

// MaxSentinels is how many a monitor may name.
const MaxSentinels = 9

// Places are the hosts and ports of the addresses, as far as they are valid.
func (s *Sentinels) Places() iter.Seq2[string, int] {
	return func(yield func(string, int) bool) {
		for _, a := range s.Addresses {
			if host, port, err := sentinelPlace(a); err == nil && !yield(host, port) {
				return
			}
		}
	}
}

func sentinelPlace(address string) (host string, port int, err error) {
	host, port = strings.Trim(address, "[]"), 26379
	if _, err := netip.ParseAddr(host); err != nil && strings.Contains(address, ":") {
		at := strings.LastIndexByte(address, ':')
		text := address[at+1:]
		if host = strings.Trim(address[:at], "[]"); strings.Contains(host, ":") != strings.HasPrefix(address, "[") {
			return "", 0, Errorf(Invalid, "%q is not an address; write HOST or HOST:PORT", address)
		}
		if port, err = strconv.Atoi(text); err != nil || port < 1 || port > 65535 {
			return "", 0, Errorf(Invalid, "port %q in %q must be between 1 and 65535; use HOST or HOST:PORT", text, address)
		}
	}
	if _, err := netip.ParseAddr(host); err == nil {
		return host, port, nil
	}
	name, err := ParseName(host)
	return strings.TrimSuffix(name.String(), "."), port, err
}

func (c *RedisCheck) withDefaults() *RedisCheck {
	if c == nil {
		return nil
	}
	d := *c
	if d.Port == 0 {
		d.Port = 6379
	}
	if d.TLS == "" {
		d.TLS = TLSVerify
	}
	if d.Sentinels != nil {
		s := *d.Sentinels
		if s.TLS == "" {
			s.TLS = d.TLS
		}
		if s.TLS != TLSDisable {
			s.CA, s.ClientCertificate = cmp.Or(s.CA, d.CA), cmp.Or(s.ClientCertificate, d.ClientCertificate)
		}
		d.Sentinels = &s
	}
	return &d
}

func (c *RedisCheck) text() string { return strings.TrimSpace(portText(c.Port) + " " + c.Role) }
func (c *RedisCheck) feature() int {
	if c.Sentinels != nil {
		return FeatureRoles
	}
	return c.level(roleFeature(c.Role))
}
func (c *RedisCheck) secrets() []keyedSecret {
	list := append(c.TLSTrust.secrets(), keyedSecret{"password", c.Password})
	if c.Sentinels != nil {
		for _, s := range append(c.Sentinels.TLSTrust.secrets(), keyedSecret{"password", c.Sentinels.Password}) {
			list = append(list, keyedSecret{"sentinels/" + s.key, s.ref})
		}
	}
	return list
}
