// Package monitor defines the settings of health monitors, with their defaults and validation, and the causes of failed
// probes. It sends no probes (see package probes), and knows nothing of pools or verdicts. Start reading at [Monitor].
package monitor

import (
	"fmt"
	"iter"
	"net/netip"
	"strings"

	"github.com/meridian-gtm/meridian/policy/base/jsonform"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

// Monitor configures how an endpoint is probed and how the results are judged. Exactly one of the fields from HTTP to
// Signal is set.
type Monitor struct {
	Name      string          `json:"name"`
	Owner     *string         `json:"owner,omitempty"` // who manages it; see policy.OwnerName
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

	Interval units.Duration `json:"interval,omitempty"` // between starts of probes; 200ms to 1h, default 10s
	Timeout  units.Duration `json:"timeout,omitempty"`  // for connecting and the server's work; default half the interval, at most 5s
	Fall     int            `json:"fall,omitempty"`     // consecutive failures before a vantage votes down; 1 to 100, default 3
	Confirm  units.Duration `json:"confirm,omitempty"`  // spacing of the probes that follow a first failure; 10ms to the interval, usually 1s by default
	Rise     int            `json:"rise,omitempty"`     // consecutive successes before a vantage votes up again; 1 to 100, default 2
	Quorum   Quorum         `json:"quorum,omitzero"`    // the votes needed for a down verdict; default "majority"
	HoldDown units.Duration `json:"holdDown,omitempty"` // minimum time that a verdict stays down; 0 to 24h, default 0
	Ramp     units.Duration `json:"ramp,omitempty"`     // time over which the clients return after recovery; 0 to 24h, default 0

	// MaxFailureRate is the share of failed probes above which clients leave; 1% to 90%, usually 20% by default.
	MaxFailureRate *units.Percent `json:"maxFailureRate,omitempty"`

	// These record that the document has "off" for Confirm or MaxFailureRate. They need feature.OffSettings.
	ConfirmOff        bool `json:"-"`
	MaxFailureRateOff bool `json:"-"`

	Vantages  VantageRule  `json:"vantages,omitzero"`   // which vantages probe; all by default
	Target    *ProbeTarget `json:"target,omitempty"`    // probed instead of the endpoint
	Invert    bool         `json:"invert,omitempty"`    // a failed probe counts as a success
	Exclusive bool         `json:"exclusive,omitempty"` // at most one endpoint of a pool may be up (fencing)
	Resume    string       `json:"resume,omitempty"`    // "manual": stay down until an operator resumes the endpoint
}

// ResumeManual is the value of Monitor.Resume that waits for an operator.
const ResumeManual = "manual"

// checkSpec is implemented by the settings of each kind of monitor, such as HTTPCheck.
type checkSpec interface {
	validate(at, key string, p *apierr.Problems)
	// summary describes the probe on one line, without the name of its kind.
	summary() string
	// connection describes how the probe reaches its server. key is the name of the kind.
	connection(key string) Connection
}

// Optional methods of a checkSpec. One that can refer to secrets has secretFields. One with settings that are newer
// than its kind has feature, which returns the level that they need.
type (
	secretUser  interface{ secretFields() []secretField }
	featureUser interface{ feature() int }
)

// secretField is a reference to a secret, possibly nil, with its key in the document.
type secretField struct {
	key string
	ref *secrets.Ref
}

// monitorKind is one kind of monitor with its settings and its key in the document.
type monitorKind struct {
	key   string
	spec  checkSpec
	level int // the level that introduced the kind
}

// kinds returns the kinds that are set. A valid monitor has exactly one.
func (m *Monitor) kinds() []monitorKind {
	var list []monitorKind
	add := func(is bool, key string, spec checkSpec, level int) {
		if is {
			list = append(list, monitorKind{key, spec, level})
		}
	}

	add(m.HTTP != nil, "http", m.HTTP, 1)
	add(m.HTTPS != nil, "https", m.HTTPS, 1)
	add(m.TCP != nil, "tcp", m.TCP, 1)
	add(m.TLS != nil, "tls", m.TLS, feature.Health)
	add(m.ICMP != nil, "icmp", m.ICMP, feature.Health)
	add(m.DNS != nil, "dns", m.DNS, feature.Health)
	add(m.GRPC != nil, "grpc", m.GRPC, feature.Health)
	add(m.UDP != nil, "udp", m.UDP, feature.Health)
	add(m.Postgres != nil, "postgres", m.Postgres, feature.Health)
	add(m.MySQL != nil, "mysql", m.MySQL, feature.Health)
	add(m.Redis != nil, "redis", m.Redis, feature.Health)
	add(m.Cassandra != nil, "cassandra", m.Cassandra, feature.Roles)
	add(m.MongoDB != nil, "mongodb", m.MongoDB, feature.Roles)
	add(m.Exec != nil, "exec", m.Exec, feature.Health)
	add(m.Signal != nil, "signal", m.Signal, feature.Health)
	return list
}

// Kind returns the name of the monitor's kind, such as "http", or "none".
func (m *Monitor) Kind() string {
	if set := m.kinds(); len(set) > 0 {
		return set[0].key
	}
	return "none"
}

// Text summarizes the monitor on one line, such as "http :80/healthz".
func (m *Monitor) Text() string {
	if set := m.kinds(); len(set) > 0 {
		return strings.TrimSpace(set[0].key + " " + set[0].spec.summary())
	}
	return "-"
}

// Secrets iterates over the secrets that the monitor refers to, each with its JSON pointer within the monitor.
func (m *Monitor) Secrets() iter.Seq2[string, *secrets.Ref] {
	return func(yield func(string, *secrets.Ref) bool) {
		for _, k := range m.kinds() {
			spec, ok := k.spec.(secretUser)
			if !ok {
				continue
			}
			for _, s := range spec.secretFields() {
				if s.ref != nil && !yield("/"+k.key+"/"+s.key+"/secret", s.ref) {
					return
				}
			}
		}
	}
}

// Feature returns the feature level that the monitor's kind and settings need.
func (m *Monitor) Feature() int {
	level := 1
	if m.Quorum.String() != AgreeMajority || !m.Vantages.IsZero() || m.Target != nil || m.Invert || m.Exclusive || m.Resume == ResumeManual {
		level = feature.Health
	}
	if m.Confirm != 0 {
		level = feature.Failover
	}
	if m.MaxFailureRate != nil {
		level = feature.FailureRates
	}
	if m.ConfirmOff || m.MaxFailureRateOff {
		level = feature.OffSettings
	}

	for _, k := range m.kinds() {
		level = max(level, k.level)
		if spec, ok := k.spec.(featureUser); ok {
			level = max(level, spec.feature())
		}
	}
	return max(level, m.tlsFeature())
}

// Fingerprint returns a text that changes with every setting that decides whether a probe succeeds. The revisions of
// checks are hashed from it, so its format must not change. m must have its defaults.
func (m *Monitor) Fingerprint() string {
	var text strings.Builder
	fmt.Fprintf(&text, "%s %s %s", jsonform.String(m.HTTP), jsonform.String(m.HTTPS), jsonform.String(m.TCP))
	if m.Invert {
		text.WriteString(" inverted")
	}

	for _, k := range m.kinds() {
		if k.level > 1 { // the three original kinds keep their original hash
			text.WriteString(" " + k.key + " " + jsonform.String(k.spec))
		}
	}
	return text.String()
}

// portText formats a port as ":PORT".
func portText(n int) string { return fmt.Sprintf(":%d", n) }

// ProbeTarget overrides the address or port at which an endpoint is probed.
type ProbeTarget struct {
	Address netip.Addr `json:"address,omitzero"`
	Port    int        `json:"port,omitempty"`
}
