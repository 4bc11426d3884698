package policy

import (
	"strings"
)

// CassandraCheck is a node of Apache Cassandra or ScyllaDB that must answer a query.
type CassandraCheck struct {
	Port     int        `json:"port,omitempty"` // default 9042
	User     string     `json:"user,omitempty"`
	Password *SecretRef `json:"password,omitempty"`
	TLS      string     `json:"tls,omitempty"` // TLSVerify (default), TLSRequire or TLSDisable
	SNI      string     `json:"sni,omitempty"` // as for TLSCheck
	TLSTrust
	TLSCompat
	Query       string `json:"query,omitempty"`       // a SELECT; default one of what the node knows of itself
	Consistency string `json:"consistency,omitempty"` // of Query: how many replicas must answer, of Consistencies; default LOCAL_QUORUM
}

// CassandraSelf asks a node of itself alone.
const CassandraSelf = "SELECT key FROM system.local"

// Consistencies are the levels at which Cassandra reads, by their numbers in its protocol.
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

func (c *CassandraCheck) text() string { return strings.TrimSpace(portText(c.Port) + " " + c.Query) }
func (c *CassandraCheck) secrets() []keyedSecret {
	return append(c.TLSTrust.secrets(), keyedSecret{"password", c.Password})
}

// MongoDBCheck is a MongoDB server that must be the primary, a secondary or a router, and in the role that is wanted.
type MongoDBCheck struct {
	Port   int      `json:"port,omitempty"`   // default 27017
	TLS    string   `json:"tls,omitempty"`    // TLSVerify (default), TLSRequire or TLSDisable
	SNI    string   `json:"sni,omitempty"`    // as for TLSCheck
	Role   string   `json:"role,omitempty"`   // RolePrimary, RoleReplica or RoleObserve (default)
	MaxLag Duration `json:"maxLag,omitempty"` // of a replica; default any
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

func (c *MongoDBCheck) text() string { return strings.TrimSpace(portText(c.Port) + " " + c.Role) }
