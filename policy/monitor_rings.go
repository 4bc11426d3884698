package policy

import (
	"strings"
)

// CassandraCheck probes an Apache Cassandra or ScyllaDB node, which must answer a query.
type CassandraCheck struct {
	Port     int        `json:"port,omitempty"` // default 9042
	User     string     `json:"user,omitempty"`
	Password *SecretRef `json:"password,omitempty"`
	TLS      string     `json:"tls,omitempty"` // TLSVerify (default), TLSRequire or TLSDisable
	SNI      string     `json:"sni,omitempty"` // as for TLSCheck
	TLSTrust
	TLSCompat
	Query       string `json:"query,omitempty"`       // a SELECT; default CassandraSelf
	Consistency string `json:"consistency,omitempty"` // consistency level of Query, from Consistencies; default LOCAL_QUORUM
}

// CassandraSelf is the default query. The node can answer it without other nodes.
const CassandraSelf = "SELECT key FROM system.local"

// Consistencies maps Cassandra's read consistency levels to their numbers in its protocol.
var Consistencies = map[string]uint16{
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
		d.Query, d.Consistency = CassandraSelf, "ONE"
	}
	return &d
}

func (c *CassandraCheck) summary() string { return strings.TrimSpace(portText(c.Port) + " " + c.Query) }
func (c *CassandraCheck) secretFields() []secretField {
	return append(c.TLSTrust.secretFields(), secretField{"password", c.Password})
}

// MongoDBCheck probes a MongoDB server, which must be a primary, a secondary or a router, and have the required role.
type MongoDBCheck struct {
	Port   int      `json:"port,omitempty"`   // default 27017
	TLS    string   `json:"tls,omitempty"`    // TLSVerify (default), TLSRequire or TLSDisable
	SNI    string   `json:"sni,omitempty"`    // as for TLSCheck
	Role   string   `json:"role,omitempty"`   // RolePrimary, RoleReplica or RoleObserve (default)
	MaxLag Duration `json:"maxLag,omitempty"` // maximum replication lag; default unlimited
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

func (c *MongoDBCheck) summary() string { return strings.TrimSpace(portText(c.Port) + " " + c.Role) }
