package nodeconfig

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/host/dnsclient"
	"github.com/meridian-gtm/meridian/cmd/internal/node/base/egress"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/acme"
	"github.com/meridian-gtm/meridian/dnsserver"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/textfile"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/document"
)

// Config is a node's own configuration file. It is not replicated.
//
// `make docs` builds the manual's reference from the comments on the fields of this struct and of its sections, so
// they are written for operators. A comment may end in "Required." or in "Default" and a value.
//
// It also builds the Helm chart's schema of config. The tags form and enum tell it which texts are valid, a comment
// such as "1 to 20" which numbers are, and the tag needs which other keys must be set.
type Config struct {
	// Node is the node's [name](/docs/change/configuration#syntax), which must be unique in the cluster. Required.
	Node string `json:"node" form:"name"`
	// Role is `node`, or `agent` for a [member that only probes](/docs/operate/nodes#add-an-agent), and runs no DNS, API or
	// Raft. Default `node`.
	Role string `json:"role,omitempty" enum:"node,agent"`
	// Witness makes a node a [witness](/docs/operate/nodes#add-a-witness), which votes and probes, but serves no DNS.
	Witness bool `json:"witness,omitempty"`
	// Edge makes a node join as an [edge](/docs/operate/edges), which serves DNS, but has no vote. It does not change a
	// node that has already joined.
	Edge bool `json:"edge,omitempty"`
	// Region is the region from which the node probes, as named in the configuration. A monitor's `vantages` and
	// `quorum` refer to it.
	Region string `json:"region,omitempty" form:"name"`
	// LogFormat is `text`, or `json` for a [log](/docs/operate/monitoring#ship-the-log) with one JSON object on each line.
	// Without it, the log is text.
	LogFormat string `json:"logFormat,omitempty" enum:"text,json"`
	// DataDir is the [data directory](/docs/reference/formats#the-data-directory). Required.
	DataDir string  `json:"dataDir"`
	DNS     DNS     `json:"dns"`
	API     API     `json:"api"`
	Cluster Cluster `json:"cluster"`
	Geo     Geo     `json:"geo"`
	Probing Probing `json:"probing"`
	Metrics Metrics `json:"metrics,omitzero"`
	Dnstap  *Dnstap `json:"dnstap,omitempty"`
	Census  Census  `json:"census,omitzero"`

	Notifications Notifications `json:"notifications"`
	Backup        Backup        `json:"backup"`
	ACME          *acme.Config  `json:"acme,omitempty"`
	Proxy         *egress.Proxy `json:"proxy,omitempty"`
}

// Census configures the counts of queries and requests by client network.
type Census struct {
	// Disabled turns off the counting of [queries and requests by client network](/docs/traffic/capacity#the-census), and
	// deletes the saved counts.
	Disabled bool `json:"disabled,omitempty"`
}

// Notifications restricts where notifications may be sent.
type Notifications struct {
	// Allow lists the loopback and private networks to which the node may send notifications, in addition to
	// `probing.allow`. Plain HTTP is allowed only to hosts in one of these two lists.
	Allow []netip.Prefix `json:"allow,omitempty"`
}

// DNS configures the DNS server.
type DNS = dnsserver.Config

// API configures the REST API's listener.
type API struct {
	// Listen is the address of the API and the web UI. Unless it is on loopback, it needs `api.tls`, `acme` or
	// `api.insecure`. An agent listens only if this is set, and serves only `/healthz`, `/readyz` and `/metrics`,
	// without a token. Default `127.0.0.1:8080`.
	Listen string `json:"listen" form:"hostPort"`
	TLS    *TLS   `json:"tls,omitempty"` // serve HTTPS
	// URL is where people reach the web UI, such as `https://gtm.example.com`, for the links in pages. Without it, a node
	// that serves HTTPS uses an address or name in its certificate, unless it listens on loopback or has `api.trustedProxies`.
	URL string `json:"url,omitempty" form:"origin"`
	// Insecure allows plain HTTP on an address other than loopback, for example behind a proxy that terminates TLS.
	Insecure bool `json:"insecure,omitempty"`
	// Loopback is a second address, on loopback, that serves plain HTTP even if `api.listen` has TLS.
	Loopback string `json:"loopback,omitempty" form:"hostPort"`
	// TrustedProxies lists the networks of [reverse proxies](/docs/operate/access#local-requests). Their `X-Forwarded-For`
	// header identifies the client, and their requests never count as local. Without it, the node guesses that a
	// loopback request came through a proxy from a `Forwarded`, `Via`, `X-Real-IP` or `X-Forwarded-*` header, a
	// foreign `Host`, HTTP/1.0 with `Connection: close`, or a web server's account.
	TrustedProxies []netip.Prefix `json:"trustedProxies,omitempty"`
}

// TLS names the PEM files of a certificate and its key.
type TLS struct {
	// Cert is the PEM file with the certificate chain for HTTPS.
	Cert string `json:"cert"`
	// Key is the PEM file with that certificate's private key.
	Key string `json:"key"`
}

// Cluster configures the cluster port, and how the node finds the others.
type Cluster struct {
	// Listen is the address of the cluster port, on which members talk to each other with mutual TLS 1.3. Default
	// `0.0.0.0:7300`.
	Listen string `json:"listen" form:"hostPort"`
	// Advertise is the address or hostname, with a port, that the other members dial. It cannot be `0.0.0.0`. Without
	// it, they dial `cluster.listen`.
	Advertise string `json:"advertise,omitempty" form:"hostPort"`
	// Bootstrap creates a cluster of one node, if the data directory is empty.
	Bootstrap bool `json:"bootstrap,omitempty"`
	// Join lists the cluster addresses of nodes to join. If those nodes already belong to a cluster, this node joins
	// it, even if `cluster.bootstrap` is set.
	Join []string `json:"join,omitempty" form:"hostPort"`
	// Grace is how long the node must be behind the cluster before it decides the health of endpoints by itself, in
	// [island mode](/docs/traffic/health#island-mode), and how long it may miss changes that it knows of before it
	// [withholds its answers](/docs/operate/troubleshooting#a-node-withholds-its-answers): 1s to 1h. Default `10s`.
	Grace units.Duration `json:"grace,omitempty"`
	// WaitForPeers makes a node with `cluster.bootstrap` wait before it creates a cluster, until every node in
	// `cluster.join` is running and has no data. This keeps a node that has lost its disk from creating a second
	// cluster.
	WaitForPeers bool `json:"waitForPeers,omitempty"`
	// RaftMultiplier multiplies Raft's timeouts: 1 to 20. The default suits
	// [links between continents](/docs/operate/nodes#slow-links). A higher value delays automatic failover when the
	// leader is lost.
	// Default `1`.
	RaftMultiplier float64 `json:"raftMultiplier,omitempty"`
	// UpgradeAfter is how long every member must have run a newer version before this node, as the leader,
	// [switches on the new features](/docs/operate/upgrade#switch-on-the-new-features): 1s to 8760h. Default `24h`.
	UpgradeAfter units.Duration `json:"upgradeAfter,omitempty"`
}

// Geo names the databases that locate clients. Both are reloaded when they change.
type Geo struct {
	// Database is a MaxMind City or Country file for [geolocation](/docs/traffic/geolocation). Without it, the node uses the
	// built-in data.
	Database string `json:"database,omitempty"`
	// ASN is a MaxMind ASN file. Without it, the node knows no AS numbers.
	ASN string `json:"asn,omitempty"`
}

// Probing configures which targets a member may probe, and how it detects that its own network has failed.
type Probing struct {
	// Allow lists the [private, loopback and other reserved networks](/docs/traffic/health#allowed-addresses) (RFC 6890) that
	// the node may probe, and send notifications to. A cloud's metadata address must be listed by itself, as a /32 or
	// /128. A node never probes its own ports. Use the same list on every node.
	Allow []netip.Prefix `json:"allow,omitempty"`
	// Reference lists the [reference targets](/docs/traffic/health#reference-targets) that the node contacts to test its own
	// network, each as `ADDRESS:PORT` or `tcp://ADDRESS:PORT`. While none responds, and no node or endpoint in another region does either,
	// the node does not vote on health. Without it, replies from the node's own region count too. If all are silent in a
	// cluster of one node, it keeps its answers and raises a critical alarm.
	Reference []string `json:"reference,omitempty" form:"reference"`
	// Exec maps the program names that [exec monitors](/docs/traffic/monitors#run-a-script-exec) use to absolute paths. No other programs
	// may run.
	Exec map[string]string `json:"exec,omitempty" form:"path"`
	// Resolvers lists the resolvers for endpoints' hostnames, monitors' hosts and parent zones, each as `IP:PORT`. Without
	// it, the node uses the system's. Connections to other members and to receivers always use those in
	// `/etc/resolv.conf`.
	Resolvers []string `json:"resolvers,omitempty" form:"ipPort"`
	// Budget is the most probes per second that the node is assigned: up to 1,000,000, or 0 for no limit. The node
	// exceeds it if no member has room for an endpoint, or to stand in for a lost region. Default `0`.
	Budget int `json:"budget,omitempty"`
}

// The values of [Config.Role].
const (
	RoleNode  = "node"
	RoleAgent = "agent"
)

// Load reads a node's configuration file.
func Load(file string) (*Config, error) {
	data, err := os.ReadFile(file)
	if err != nil {
		return nil, fmt.Errorf("reading the node's configuration: %w", err)
	}
	return Parse(data, file)
}

// Parse parses and validates a node's configuration. The error lists every problem with its line and column.
func Parse(data []byte, file string) (*Config, error) {
	var c Config
	if err := document.DecodeInto(data, file, &c); err != nil {
		return nil, cmp.Or(document.DecodeInto(withoutPasswords(data), file, new(Config)), err) // the error may quote a value
	}
	c.setDefaults()
	if err := c.Validate(); err != nil {
		return nil, document.Locate(data, file, err)
	}
	return &c, nil
}

// urlPassword matches the password in a URL, after its user.
var urlPassword = regexp.MustCompile(`(?:\w+://)?[^\s:"']+:([^\s"]+)@`)

// withoutPasswords returns a file with the passwords in its URLs overwritten. Lines and columns stay the same.
func withoutPasswords(data []byte) []byte {
	text, err := textfile.Decode(data, "")
	if err != nil {
		return data // decoding it fails again, and quotes no value
	}

	for _, at := range urlPassword.FindAllSubmatchIndex(text, -1) {
		copy(text[at[2]:], strings.Repeat("x", at[3]-at[2]))
	}
	return text
}

func (c *Config) setDefaults() {
	if c.Role == "" {
		c.Role = RoleNode
	}

	if c.Role != RoleAgent {
		listen := c.DNS.Listen
		c.DNS = c.DNS.WithDefaults()
		if c.Witness {
			c.DNS.Listen = listen
		}
		if c.API.Listen == "" {
			c.API.Listen = "127.0.0.1:8080"
		}
	}

	if c.Cluster.Listen == "" {
		c.Cluster.Listen = "0.0.0.0:7300"
	}
	if c.Cluster.Advertise == "" {
		c.Cluster.Advertise = c.Cluster.Listen
	}
	if c.Cluster.Grace == 0 {
		c.Cluster.Grace = units.Duration(10 * time.Second)
	}
	if c.Cluster.UpgradeAfter == 0 {
		c.Cluster.UpgradeAfter = units.Duration(24 * time.Hour)
	}
	if c.Cluster.RaftMultiplier == 0 {
		c.Cluster.RaftMultiplier = 1
	}
	c.setBackupDefaults()

	c.Probing.Reference = slices.Clone(c.Probing.Reference)
	for i, target := range c.Probing.Reference {
		if host, _, err := net.SplitHostPort(target); err == nil && host != "" && !strings.Contains(target, "/") {
			c.Probing.Reference[i] = "tcp://" + target
		}
	}
}

// Validate returns an error that lists every problem in c, or nil.
func (c *Config) Validate() error {
	var p apierr.Problems
	if err := apierr.CheckLabel(c.Node); err != nil {
		p.Add("/node", "%v", err)
	}

	if c.Region != "" {
		if err := apierr.CheckLabel(c.Region); err != nil {
			p.Add("/region", "%v", err)
		}
	}

	if c.DataDir == "" {
		p.Add("/dataDir", "a node needs a directory for its state (dataDir: /var/lib/meridian)")
	}

	switch c.Role {
	case RoleNode:
		if dns, ok := errors.AsType[*apierr.Error](c.validateDNS()); ok {
			p = append(p, dns.Problems...)
		}
		c.validateExposure(&p, "tokens would be sent unencrypted; set api.tls: {cert, key}, or api.insecure: true if a proxy terminates TLS")
	case RoleAgent:
		c.validateAgent(&p)
	default:
		p.Add("/role", "%q is not a role; use node or agent", c.Role)
	}

	if c.Witness {
		c.validateWitness(&p)
	}
	if c.Edge {
		c.validateEdge(&p)
	}

	if t := c.API.TLS; t != nil && (t.Cert == "" || t.Key == "") {
		p.Add("/api/tls", `api.tls needs both "cert" and "key", the files of a certificate and its private key`)
	}

	if addr := c.API.Loopback; addr != "" {
		if ip, ok := ValidateAddress(&p, "/api/loopback", addr); ok && (!ip.IsLoopback() || addr == c.API.Listen) {
			p.Add("/api/loopback", "api.loopback serves plain HTTP, so it must be a loopback address, and differ from api.listen")
		}
	}

	ValidateAddress(&p, "/cluster/listen", c.Cluster.Listen)
	if ip, _ := ValidateAddress(&p, "/cluster/advertise", c.Cluster.Advertise); ip.IsUnspecified() && (len(c.Cluster.Join) > 0 || c.Cluster.Bootstrap) {
		p.Add("/cluster/advertise", "other nodes cannot dial %s; set cluster.advertise to this node's own address and port", c.Cluster.Advertise)
	}

	for i, j := range c.Cluster.Join {
		ValidateAddress(&p, fmt.Sprintf("/cluster/join/%d", i), j)
	}

	if g := time.Duration(c.Cluster.Grace); g < time.Second || g > time.Hour {
		p.Add("/cluster/grace", "the grace period must be between 1s and 1h, not %v", c.Cluster.Grace)
	}
	if u := time.Duration(c.Cluster.UpgradeAfter); u < time.Second || u > 8760*time.Hour {
		p.Add("/cluster/upgradeAfter", "the delay before an upgraded cluster enables new features must be between 1s and 8760h, not %v", c.Cluster.UpgradeAfter)
	}
	if m := c.Cluster.RaftMultiplier; m < 1 || m > 20 {
		p.Add("/cluster/raftMultiplier", "the Raft timeout multiplier %v must be between 1 and 20", m)
	}
	if b := c.Probing.Budget; b < 0 || b > maxBudget {
		p.Add("/probing/budget", "the probe budget %d must be between 0 and %d probes a second", b, maxBudget)
	}

	for i, r := range c.Probing.Reference {
		addr, ok := strings.CutPrefix(r, "tcp://")
		if !ok {
			p.Add(fmt.Sprintf("/probing/reference/%d", i), "%q is not a reference target (an address that the node contacts to test its own network); write tcp://ADDRESS:PORT", r)
			continue
		}
		ValidateAddress(&p, fmt.Sprintf("/probing/reference/%d", i), addr)
	}

	for i, r := range c.Probing.Resolvers {
		if _, err := netip.ParseAddrPort(r); err != nil {
			p.Add(fmt.Sprintf("/probing/resolvers/%d", i), "%q is not the address and port of a resolver (192.0.2.53:53, [2001:db8::53]:53)", r)
		}
	}

	for i, a := range c.Probing.Allow {
		if a != a.Masked() {
			p.Add(fmt.Sprintf("/probing/allow/%d", i), "%s has host bits set; write %s", a, a.Masked())
		}
	}

	for i, a := range c.Notifications.Allow {
		if a != a.Masked() {
			p.Add(fmt.Sprintf("/notifications/allow/%d", i), "%s has host bits set; write %s", a, a.Masked())
		}
	}

	for i, a := range c.API.TrustedProxies {
		if a != a.Masked() {
			p.Add(fmt.Sprintf("/api/trustedProxies/%d", i), "%s has host bits set; write %s", a, a.Masked())
		}
	}

	for _, name := range slices.Sorted(maps.Keys(c.Probing.Exec)) {
		if err := apierr.CheckLabel(name); err != nil {
			p.Add("/probing/exec", "%v", err)
		}
		if path := c.Probing.Exec[name]; !filepath.IsAbs(path) {
			p.Add("/probing/exec/"+name, "%q is not an absolute path", path)
		}
	}

	c.Backup.validate(&p)
	c.Proxy.Validate(&p)
	c.API.validateURL(&p)
	c.validateTelemetry(&p)
	c.validateACME(&p)
	return p.Err("the node's configuration is not valid")
}

// validateExposure rejects an unencrypted API on an address other than loopback, unless api.insecure allows it.
func (c *Config) validateExposure(p *apierr.Problems, why string) {
	if ip, ok := ValidateAddress(p, "/api/listen", c.API.Listen); ok && !ip.IsLoopback() && !c.HTTPS() && !c.API.Insecure {
		p.Add("/api/listen", "%s is not loopback, so other hosts can connect to it over plain HTTP, and %s", c.API.Listen, why)
	}
}

// maxBudget is the upper limit of probing.budget.
const maxBudget = 1_000_000

// validateWitness rejects settings that do not apply to a witness.
func (c *Config) validateWitness(p *apierr.Problems) {
	if c.Role == RoleAgent {
		p.Add("/witness", `a witness votes on changes, which an agent does not; remove "witness" or "role: agent"`)
	}
	if len(c.DNS.Listen) > 0 || len(c.DNS.TLS.Listen) > 0 || c.DNS.Advertise != "" {
		p.Add("/dns", `a witness does not serve DNS; remove the "dns" section, or "witness: true"`)
	}
	if c.Cluster.Bootstrap {
		p.Add("/cluster/bootstrap", "a witness cannot start a cluster; start with a node that serves DNS, and list it in cluster.join")
	}
}

// validateEdge rejects settings that do not apply to an edge.
func (c *Config) validateEdge(p *apierr.Problems) {
	if c.Role == RoleAgent {
		p.Add("/edge", `an edge serves DNS, which an agent does not; remove "edge" or "role: agent"`)
	}
	if c.Witness {
		p.Add("/edge", `an edge serves DNS without a vote, and a witness votes without serving DNS; remove "edge" or "witness"`)
	}
	if c.Cluster.Bootstrap {
		p.Add("/cluster/bootstrap", "an edge cannot start a cluster; start with a node that votes, and list it in cluster.join")
	}
}

// validateAgent rejects settings that do not apply to an agent.
func (c *Config) validateAgent(p *apierr.Problems) {
	if c.API.Listen != "" {
		c.validateExposure(p, "an agent serves /metrics without authentication; listen on loopback, or set api.insecure: true on a trusted network")
	}
	if len(c.DNS.Listen) > 0 || len(c.DNS.TLS.Listen) > 0 || c.DNS.Advertise != "" {
		p.Add("/dns", "an agent does not serve DNS; remove the \"dns\" section, or set \"role: node\"")
	}
	if len(c.Notifications.Allow) > 0 {
		p.Add("/notifications", "an agent does not send notifications; remove the \"notifications\" section")
	}
	if c.Proxy != nil {
		p.Add("/proxy", "an agent only probes, and probes use no proxy; remove the \"proxy\" section")
	}
	if c.Backup != (Backup{}) {
		p.Add("/backup", "an agent has no state to back up; remove the \"backup\" section")
	}
	if c.Geo != (Geo{}) {
		p.Add("/geo", "an agent does not use geographic data; remove the \"geo\" section")
	}
	if c.API.TLS != nil {
		p.Add("/api/tls", "an agent serves /healthz, /readyz and /metrics over plain HTTP; remove api.tls")
	}
	if c.API.URL != "" {
		p.Add("/api/url", "an agent has no UI; remove api.url")
	}
	if c.API.Loopback != "" {
		p.Add("/api/loopback", "an agent has no API; remove api.loopback")
	}
	if len(c.API.TrustedProxies) > 0 {
		p.Add("/api/trustedProxies", "an agent does not use client addresses; remove api.trustedProxies")
	}
	if c.Cluster.Bootstrap {
		p.Add("/cluster/bootstrap", "an agent cannot start a cluster; list existing nodes in cluster.join")
	}
	if len(c.Cluster.Join) == 0 {
		p.Add("/cluster/join", "an agent needs the cluster ports of some nodes in order to join; list them in cluster.join (join: [192.0.2.53:7300])")
	}
}

// ValidateAddress validates "HOST:PORT", adding any problem to p at the given JSON pointer. It returns HOST as an IP
// address, which is the zero Addr for a name other than localhost.
func ValidateAddress(p *apierr.Problems, at, s string) (ip netip.Addr, ok bool) {
	host, port, err := net.SplitHostPort(s)
	if err != nil {
		p.Add(at, "%q is not an address and port (127.0.0.1:5300, [::1]:5300)", s)
		return netip.Addr{}, false
	}
	if n, err := strconv.Atoi(port); err != nil || n < 0 || n > 65535 {
		p.Add(at, "port must be between 1 and 65535, not %q", port)
		return netip.Addr{}, false
	}
	if host == "" {
		return netip.IPv6Unspecified(), true
	}
	if strings.EqualFold(host, "localhost") {
		return netip.AddrFrom4([4]byte{127, 0, 0, 1}), true
	}

	ip, _ = netip.ParseAddr(host)
	return ip, true
}

// Complete fills in the defaults of a configuration built in code, and validates it.
func (c *Config) Complete() error {
	c.setDefaults()
	return c.Validate()
}

// DNSAddress returns dns.advertise or its default.
func DNSAddress(c Config) string {
	if c.DNS.Advertise != "" {
		return c.DNS.Advertise
	}
	return dnsclient.DefaultAddress(c.DNS.Listen, c.Cluster.Listen, c.Cluster.Advertise)
}

// OwnPorts returns the addresses of a member's own listeners, which no probe may reach (S-16).
func OwnPorts(c Config) []netip.AddrPort {
	var list []netip.AddrPort
	for _, l := range slices.Concat([]string{c.API.Listen, c.API.Loopback, c.Cluster.Listen}, c.DNS.Listen, c.DNS.TLS.Listen) {
		host, port, err := net.SplitHostPort(l)
		if err != nil {
			continue
		}

		number, err := strconv.ParseUint(port, 10, 16)
		if err != nil {
			continue
		}

		ip, err := netip.ParseAddr(host)
		if err != nil {
			ip = netip.IPv6Unspecified()
		}
		list = append(list, netip.AddrPortFrom(ip, uint16(number)))
	}

	return list
}
