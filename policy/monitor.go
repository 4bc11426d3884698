package policy

import (
	"fmt"
	"iter"
	"strings"
	"time"
)

// Monitor says how to check an endpoint. Exactly one of its kinds is set.
type Monitor struct {
	Name      string          `json:"name"`
	HTTP      *HTTPCheck      `json:"http,omitempty"`
	HTTPS     *HTTPCheck      `json:"https,omitempty"`
	TCP       *TCPCheck       `json:"tcp,omitempty"`
	TLS       *TLSCheck       `json:"tls,omitempty"`
	ICMP      *ICMPCheck      `json:"icmp,omitempty"`
	DNS       *DNSCheck       `json:"dns,omitempty"`
	GRPC      *GRPCCheck      `json:"grpc,omitempty"`
	UDP       *UDPCheck       `json:"udp,omitempty"`
	Postgres  *DatabaseCheck  `json:"postgres,omitempty"`
	MySQL     *DatabaseCheck  `json:"mysql,omitempty"`
	Redis     *RedisCheck     `json:"redis,omitempty"`
	Cassandra *CassandraCheck `json:"cassandra,omitempty"`
	MongoDB   *MongoDBCheck   `json:"mongodb,omitempty"`
	Exec      *ExecCheck      `json:"exec,omitempty"`
	Signal    *SignalCheck    `json:"signal,omitempty"`

	Interval Duration `json:"interval,omitempty"` // between starts of probes; 200ms to 1h, default 10s
	Timeout  Duration `json:"timeout,omitempty"`  // of one probe; default half the interval, at most 5s
	Fall     int      `json:"fall,omitempty"`     // failures in a row until a vantage says down; 1 to 100, default 3
	Confirm  Duration `json:"confirm,omitempty"`  // spacing of the probes that follow a first failure; 10ms to the interval, default off
	Rise     int      `json:"rise,omitempty"`     // successes in a row until a vantage says up again; 1 to 100, default 2
	Quorum   Quorum   `json:"quorum,omitzero"`    // what it takes to say down; "majority" by default
	HoldDown Duration `json:"holdDown,omitempty"` // least time down before up; 0 to 24h, default 0
	Ramp     Duration `json:"ramp,omitempty"`     // time over which weight comes back after recovery; 0 to 24h, default 0

	Vantages  VantageRule  `json:"vantages,omitzero"`   // which vantages probe; all by default
	Target    *ProbeTarget `json:"target,omitempty"`    // probed instead of the endpoint
	Invert    bool         `json:"invert,omitempty"`    // a probe that fails is a success
	Exclusive bool         `json:"exclusive,omitempty"` // at most one endpoint of a pool may be up by it (fencing)
	Resume    string       `json:"resume,omitempty"`    // "manual": what was down stays down until an operator resumes it
}

// Manual is the value of Monitor.Resume that waits for an operator.
const Manual = "manual"

// SecretRef names a secret that the cluster keeps encrypted. A document never holds the value.
type SecretRef struct {
	Secret string `json:"secret"`
}

// checkSpec is what a monitor says under the key of its kind.
type checkSpec interface {
	validate(at, key string, p *Problems)
	// text says on one line what is asked of whom, after the kind's key.
	text() string
}

// A spec that may name credentials has secrets(), and one with keys that are newer than its kind feature(), the level they need.
type (
	secretive interface{ secrets() []keyedSecret }
	renewed   interface{ feature() int }
)

// keyedSecret is a credential, or nil, and its key.
type keyedSecret struct {
	key string
	ref *SecretRef
}

type monitorKind struct {
	key     string
	spec    checkSpec
	feature int // that it came with
}

// kinds are the kinds that are set: one in a valid monitor.
func (m *Monitor) kinds() []monitorKind {
	var list []monitorKind
	add := func(is bool, key string, spec checkSpec, feature int) {
		if is {
			list = append(list, monitorKind{key, spec, feature})
		}
	}
	add(m.HTTP != nil, "http", m.HTTP, 1)
	add(m.HTTPS != nil, "https", m.HTTPS, 1)
	add(m.TCP != nil, "tcp", m.TCP, 1)
	add(m.TLS != nil, "tls", m.TLS, FeatureHealth)
	add(m.ICMP != nil, "icmp", m.ICMP, FeatureHealth)
	add(m.DNS != nil, "dns", m.DNS, FeatureHealth)
	add(m.GRPC != nil, "grpc", m.GRPC, FeatureHealth)
	add(m.UDP != nil, "udp", m.UDP, FeatureHealth)
	add(m.Postgres != nil, "postgres", m.Postgres, FeatureHealth)
	add(m.MySQL != nil, "mysql", m.MySQL, FeatureHealth)
	add(m.Redis != nil, "redis", m.Redis, FeatureHealth)
	add(m.Cassandra != nil, "cassandra", m.Cassandra, FeatureRoles)
	add(m.MongoDB != nil, "mongodb", m.MongoDB, FeatureRoles)
	add(m.Exec != nil, "exec", m.Exec, FeatureHealth)
	add(m.Signal != nil, "signal", m.Signal, FeatureHealth)
	return list
}

// Kind is the key of the monitor's kind, or "none".
func (m *Monitor) Kind() string {
	if set := m.kinds(); len(set) > 0 {
		return set[0].key
	}
	return "none"
}

// Text is the monitor's kind and what it asks for on one line: "http :80/healthz".
func (m *Monitor) Text() string {
	if set := m.kinds(); len(set) > 0 {
		return strings.TrimSpace(set[0].key + " " + set[0].spec.text())
	}
	return "-"
}

// Secrets are the credentials that the monitor names, each with the JSON pointer
// of its name within the monitor.
func (m *Monitor) Secrets() iter.Seq2[string, *SecretRef] {
	return func(yield func(string, *SecretRef) bool) {
		for _, k := range m.kinds() {
			spec, ok := k.spec.(secretive)
			if !ok {
				continue
			}
			for _, s := range spec.secrets() {
				if s.ref != nil && !yield("/"+k.key+"/"+s.key+"/secret", s.ref) {
					return
				}
			}
		}
	}
}

// observes says whether the monitor tells roles, and finds a server of any role up.
func (m *Monitor) observes() bool { return m.wanted() == RoleObserve }

// feature is the level that the monitor's kind and keys need.
func (m *Monitor) feature() int {
	level := 1
	if m.Quorum.String() != AgreeMajority || !m.Vantages.IsZero() || m.Target != nil || m.Invert || m.Exclusive || m.Resume == Manual {
		level = FeatureHealth
	}
	if m.Confirm != 0 {
		level = FeatureFailover
	}
	for _, k := range m.kinds() {
		level = max(level, k.feature)
		if spec, ok := k.spec.(renewed); ok {
			level = max(level, spec.feature())
		}
	}
	return max(level, m.tlsFeature())
}

// WithDefaults fills in what the document left out. A signal has no use for what says how to probe.
func (m Monitor) WithDefaults() Monitor {
	if m.Signal != nil {
		m.Signal = m.Signal.withDefaults()
		return m
	}
	if m.Interval == 0 {
		m.Interval = Duration(10 * time.Second)
	}
	if m.Timeout == 0 {
		m.Timeout = min(m.Interval/2, Duration(5*time.Second))
	}
	if m.Fall == 0 {
		m.Fall = 3
	}
	if m.Rise == 0 {
		m.Rise = 2
	}
	m.HTTP, m.HTTPS = m.HTTP.withDefaults(80), m.HTTPS.withDefaults(443)
	m.TLS, m.DNS = m.TLS.withDefaults(), m.DNS.withDefaults()
	m.Postgres, m.MySQL = m.Postgres.withDefaults(5432, "postgres"), m.MySQL.withDefaults(3306, "")
	m.Redis, m.Cassandra, m.MongoDB = m.Redis.withDefaults(), m.Cassandra.withDefaults(), m.MongoDB.withDefaults()
	return m
}

// portText is ":PORT".
func portText(n int) string { return fmt.Sprintf(":%d", n) }
