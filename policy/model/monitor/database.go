package monitor

import (
	"cmp"
	"iter"
	"net/netip"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

// The database roles that a monitor can require.
const (
	RolePrimary = "primary" // takes writes
	RoleReplica = "replica"
	// RoleObserve requires neither role: the server is up in any role, and the monitor reports which one it has.
	RoleObserve = "observe"
)

// roleFeature returns the feature level that a monitor's role needs.
func roleFeature(role string) int {
	if role == RoleObserve {
		return feature.Roles
	}
	return 1
}

// DatabaseCheck probes a PostgreSQL or MySQL server. The server must accept the login, answer a query, and have the
// required role, if any.
type DatabaseCheck struct {
	Port     int            `json:"port,omitempty"`     // default 5432, 3306
	Database string         `json:"database,omitempty"` // default "postgres" for postgres, none for mysql
	User     string         `json:"user"`
	Password *secrets.Ref   `json:"password,omitempty"`
	TLS      string         `json:"tls,omitempty"`    // TLSVerify (default), TLSRequire or TLSDisable
	SNI      string         `json:"sni,omitempty"`    // as for TLSCheck
	Role     string         `json:"role,omitempty"`   // RolePrimary, RoleReplica or RoleObserve; by default the role is not queried
	MaxLag   units.Duration `json:"maxLag,omitempty"` // maximum replication lag; default unlimited
	// Pin holds certificates or public keys in PEM. A server with one of their keys is verified, whatever its name or issuer.
	Pin *secrets.Ref `json:"pin,omitempty"`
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

// summary describes the probe on one line, without the name of its kind.
func (c *DatabaseCheck) summary() string {
	return strings.TrimSpace(portText(c.Port) + " " + c.Role)
}

// feature returns the feature level that the check's settings need.
func (c *DatabaseCheck) feature() int { return c.featureAtLeast(roleFeature(c.Role)) }

// secretFields returns the settings that can refer to a secret.
func (c *DatabaseCheck) secretFields() []secretField {
	return append(c.TLSTrust.secretFields(), secretField{"password", c.Password}, secretField{"pin", c.Pin})
}

// RedisCheck probes a Redis server. The server must answer a PING and have the required role, if any.
type RedisCheck struct {
	Port     int            `json:"port,omitempty"` // default 6379
	User     string         `json:"user,omitempty"` // default Redis's own, "default"
	Password *secrets.Ref   `json:"password,omitempty"`
	TLS      string         `json:"tls,omitempty"`    // TLSVerify (default), TLSRequire or TLSDisable
	SNI      string         `json:"sni,omitempty"`    // as for TLSCheck
	Role     string         `json:"role,omitempty"`   // RolePrimary, RoleReplica or RoleObserve; by default the role is not queried
	MaxLag   units.Duration `json:"maxLag,omitempty"` // maximum time since a replica heard from its primary, which pings every 10 s; default unlimited
	TLSTrust
	TLSCompat
	Sentinels *Sentinels `json:"sentinels,omitempty"` // they decide which server is the primary; needs Role
}

// Sentinels lists the Redis Sentinels that watch a server. Their majority decides which server is the primary.
type Sentinels struct {
	Master    string       `json:"master"`         // the master name in the Sentinels' configuration
	Addresses []string     `json:"addresses"`      // HOST or HOST:PORT, port 26379 by default
	User      string       `json:"user,omitempty"` // default Redis's own, "default"
	Password  *secrets.Ref `json:"password,omitempty"`
	TLS       string       `json:"tls,omitempty"` // default that of the server
	TLSTrust               // default that of the server
}

// MaxSentinels is the maximum number of Sentinels in one monitor.
const MaxSentinels = 9

// HostPorts iterates over the host and port of each valid address.
func (s *Sentinels) HostPorts() iter.Seq2[string, int] {
	return func(yield func(string, int) bool) {
		for _, a := range s.Addresses {
			if host, port, err := parseSentinelAddress(a); err == nil && !yield(host, port) {
				return
			}
		}
	}
}

// parseSentinelAddress parses HOST or HOST:PORT. The default port is 26379.
func parseSentinelAddress(address string) (host string, port int, err error) {
	host, port = strings.Trim(address, "[]"), 26379
	if _, err := netip.ParseAddr(host); err != nil && strings.Contains(address, ":") {
		bracketed, text, _ := strings.CutLast(address, ":")
		host = strings.Trim(bracketed, "[]")
		if strings.Contains(host, ":") != strings.HasPrefix(address, "[") {
			return "", 0, apierr.Errorf(apierr.Invalid, "%q is not an address; write HOST or HOST:PORT", address)
		}
		if port, err = strconv.Atoi(text); err != nil || port < 1 || port > 65535 {
			return "", 0, apierr.Errorf(apierr.Invalid, "port %q in %q must be between 1 and 65535; use HOST or HOST:PORT", text, address)
		}
	}

	if _, err := netip.ParseAddr(host); err == nil {
		return host, port, nil
	}

	name, err := dnszone.ParseName(host)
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
			s.CA = cmp.Or(s.CA, d.CA)
			s.ClientCertificate = cmp.Or(s.ClientCertificate, d.ClientCertificate)
		}
		d.Sentinels = &s
	}

	return &d
}

// summary describes the probe on one line, without the name of its kind.
func (c *RedisCheck) summary() string {
	return strings.TrimSpace(portText(c.Port) + " " + c.Role)
}

// feature returns the feature level that the check's settings need.
func (c *RedisCheck) feature() int {
	if c.Sentinels != nil {
		return feature.Roles
	}
	return c.featureAtLeast(roleFeature(c.Role))
}

// secretFields returns the settings that can refer to a secret.
func (c *RedisCheck) secretFields() []secretField {
	list := append(c.TLSTrust.secretFields(), secretField{"password", c.Password})
	if c.Sentinels != nil {
		for _, s := range append(c.Sentinels.TLSTrust.secretFields(), secretField{"password", c.Sentinels.Password}) {
			list = append(list, secretField{"sentinels/" + s.key, s.ref})
		}
	}
	return list
}

// CassandraCheck probes an Apache Cassandra or ScyllaDB node, which must answer a query.
type CassandraCheck struct {
	Port     int          `json:"port,omitempty"` // default 9042
	User     string       `json:"user,omitempty"`
	Password *secrets.Ref `json:"password,omitempty"`
	TLS      string       `json:"tls,omitempty"` // TLSVerify (default), TLSRequire or TLSDisable
	SNI      string       `json:"sni,omitempty"` // as for TLSCheck
	TLSTrust
	TLSCompat
	Query       string `json:"query,omitempty"`       // a SELECT; default CassandraDefaultQuery
	Consistency string `json:"consistency,omitempty"` // consistency level of Query, from Consistencies; default LOCAL_QUORUM
}

// CassandraDefaultQuery is the default query. The node can answer it without other nodes.
const CassandraDefaultQuery = "SELECT key FROM system.local"

// CassandraConsistencies maps Cassandra's read consistency levels to their numbers in its protocol.
var CassandraConsistencies = map[string]uint16{
	"ONE": 1, "TWO": 2, "THREE": 3, "QUORUM": 4, "ALL": 5, "LOCAL_QUORUM": 6, "EACH_QUORUM": 7, "LOCAL_ONE": 10,
}

func (c *CassandraCheck) withDefaults() *CassandraCheck {
	if c == nil {
		return nil
	}

	d := *c
	if d.Port == 0 {
		d.Port = 9042
	}
	if d.TLS == "" {
		d.TLS = TLSVerify
	}
	if d.Consistency == "" {
		d.Consistency = "LOCAL_QUORUM"
	}
	if d.Query == "" {
		d.Query, d.Consistency = CassandraDefaultQuery, "ONE"
	}

	return &d
}

// summary describes the probe on one line, without the name of its kind.
func (c *CassandraCheck) summary() string {
	return strings.TrimSpace(portText(c.Port) + " " + c.Query)
}

// secretFields returns the settings that can refer to a secret.
func (c *CassandraCheck) secretFields() []secretField {
	return append(c.TLSTrust.secretFields(), secretField{"password", c.Password})
}

// MongoDBCheck probes a MongoDB server, which must be a primary, a secondary or a router, and have the required role.
type MongoDBCheck struct {
	Port   int            `json:"port,omitempty"`   // default 27017
	TLS    string         `json:"tls,omitempty"`    // TLSVerify (default), TLSRequire or TLSDisable
	SNI    string         `json:"sni,omitempty"`    // as for TLSCheck
	Role   string         `json:"role,omitempty"`   // RolePrimary, RoleReplica or RoleObserve (default)
	MaxLag units.Duration `json:"maxLag,omitempty"` // maximum replication lag; default unlimited
	TLSTrust
	TLSCompat
}

func (c *MongoDBCheck) withDefaults() *MongoDBCheck {
	if c == nil {
		return nil
	}

	d := *c
	if d.Port == 0 {
		d.Port = 27017
	}
	if d.TLS == "" {
		d.TLS = TLSVerify
	}
	if d.Role == "" {
		d.Role = RoleObserve
	}

	return &d
}

// summary describes the probe on one line, without the name of its kind.
func (c *MongoDBCheck) summary() string {
	return strings.TrimSpace(portText(c.Port) + " " + c.Role)
}

// requiredRole returns the monitor's role setting, or "" if it does not observe database roles.
func (m *Monitor) requiredRole() string {
	for _, c := range []*DatabaseCheck{m.Postgres, m.MySQL} {
		if c != nil {
			return c.Role
		}
	}

	if m.Redis != nil {
		return m.Redis.Role
	}
	if m.MongoDB != nil {
		return m.MongoDB.withDefaults().Role
	}

	for _, c := range []*HTTPCheck{m.HTTP, m.HTTPS} {
		if c != nil && c.Roles != nil {
			return RoleObserve
		}
	}
	return ""
}

// ObservesRoles reports whether the monitor observes the role of a database server.
func (m *Monitor) ObservesRoles() bool { return m.requiredRole() != "" }

// LimitsLag reports whether a replica that is far behind counts as lagging. Over HTTP, the server decides that.
func (m *Monitor) LimitsLag() bool {
	switch {
	case m.Postgres != nil:
		return m.Postgres.MaxLag != 0
	case m.MySQL != nil:
		return m.MySQL.MaxLag != 0
	case m.Redis != nil:
		return m.Redis.MaxLag != 0
	case m.MongoDB != nil:
		return m.MongoDB.MaxLag != 0
	}
	return m.ObservesRoles()
}

// ReplicationGrant names the privilege with which a mysql monitor can tell a replica from a primary.
const ReplicationGrant = "REPLICA MONITOR on MariaDB, or REPLICATION CLIENT on MySQL"

// RequiresPrimary reports whether the monitor counts only a primary as up.
func (m *Monitor) RequiresPrimary() bool {
	return m.requiredRole() == RolePrimary
}

// acceptsAnyRole reports whether the monitor observes database roles without requiring one.
func (m *Monitor) acceptsAnyRole() bool {
	return m.requiredRole() == RoleObserve
}
