package impact

import (
	"cmp"
	"maps"
	"net"
	"net/netip"
	"net/url"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// The purposes for which a secret can be used.
const (
	Probe        = "probe"        // a monitor's password or Authorization header
	Switchover   = "switchover"   // sent to Patroni, or signs a promote hook
	Notification = "notification" // a receiver's credential or signing key
	Drill        = "drill"        // signs a drill's webhook
	Certificate  = "certificate"  // a TLS client certificate with its key
	CA           = "ca"           // trusted or pinned certificates, which are never sent
	OIDC         = "oidc"         // the OIDC client secret
)

// Purposes lists all purposes of secrets.
var Purposes = []string{Probe, Switchover, Notification, Drill, Certificate, CA, OIDC}

// OIDCObject is the ID of the OIDC settings.
const OIDCObject = "access/oidc"

// A Use is one place to which an object sends a secret.
type Use struct {
	Secret  string
	Object  string // such as "pool/web"
	Purpose string
	Host    string // an address or a name; empty if the object only names the secret
	Port    int
	URL     string // of a hook or receiver
	Via     string // the host name that Meridian's own zones resolve to Host, if any
	body    string // the body that a webhook signs
}

// Destination returns the URL or HOST:PORT that gets the secret, or "" if there is none.
func (u Use) Destination() string {
	if u.URL != "" || u.Host == "" {
		return u.URL
	}
	return net.JoinHostPort(u.Host, strconv.Itoa(u.Port))
}

// String describes the use in a message.
func (u Use) String() string {
	text := u.Object + " (" + u.Purpose
	if u.Host != "" {
		text += " to " + u.Destination()
	}
	if u.Via != "" {
		text += ", where Meridian's zones send " + u.Via
	}
	return text + ")"
}

// Uses lists all uses of secrets in a state, in a fixed order and without duplicates.
func Uses(s *policy.State) []Use {
	c := useCollector{state: s, seen: map[Use]bool{}, targets: map[string][]string{}}
	monitors := map[string]*monitor.Monitor{} // those with secrets
	for name, o := range s.Monitors.Refs {
		for pointer, ref := range o.Spec.Secrets() {
			c.add(Use{Secret: ref.Secret, Object: "monitor/" + name, Purpose: purposeOf(pointer)})
			monitors[name] = new(o.Spec.WithDefaults())
		}
	}

	for _, o := range s.Pools.Refs {
		if len(monitors) > 0 || o.Spec.Switchover != nil {
			c.addPool(&o.Spec, monitors)
		}
	}

	for name, o := range s.Receivers.Refs {
		c.addReceiver("notification/"+name, &o.Spec)
	}

	for name, o := range s.DrillPlans.Refs {
		c.addDrill("drill-plan/"+name, &o.Spec)
	}

	for id, run := range s.Drills.Refs {
		if !run.Ended() { // it has its own copy of the plan
			c.addDrill("drill/"+id, &run.Plan)
		}
	}

	for name, o := range s.SecondaryZones.Refs {
		for pointer, ref := range o.Spec.Secrets() {
			for _, to := range o.Spec.Addresses() {
				c.addHost(Use{Secret: ref.Secret, Object: "secondary-zone/" + name, Purpose: purposeOf(pointer)}, to.Addr().String(), int(to.Port()))
			}
		}
	}

	if name := OIDCSecret(s); name != "" {
		c.add(Use{Secret: name, Object: OIDCObject, Purpose: OIDC})
	}
	return c.list
}

// OIDCSecret returns the name of the OIDC client secret, or "".
func OIDCSecret(s *policy.State) string {
	if o := s.Cluster.OIDC; o != nil && o.ClientSecret != nil {
		return o.ClientSecret.Secret
	}
	return ""
}

// purposeOf classifies a secret by its JSON pointer.
func purposeOf(pointer string) string {
	switch {
	case strings.Contains(pointer, "/secretHeaders/"): // whatever the header's name
		return Probe
	case strings.HasSuffix(pointer, "/ca/secret"), strings.HasSuffix(pointer, "/pin/secret"):
		return CA
	case strings.HasSuffix(pointer, "/clientCertificate/secret"):
		return Certificate
	}
	return Probe
}

// useCollector gathers the uses of secrets in a state, without duplicates.
type useCollector struct {
	state   *policy.State
	list    []Use
	seen    map[Use]bool
	targets map[string][]string // results of resolve
}

// add records u, unless it is a duplicate.
func (c *useCollector) add(u Use) {
	if !c.seen[u] {
		c.seen[u] = true
		c.list = append(c.list, u)
	}
}

// addHost adds a use at a host, and another for each place to which Meridian's zones send that host's name.
func (c *useCollector) addHost(u Use, host string, port int) {
	if u.Purpose == CA {
		c.add(u)
		return
	}

	u.Host, u.Port = canonicalHost(host), port
	c.add(u)
	targets, ok := c.targets[u.Host]
	if !ok {
		targets = resolve(c.state, u.Host)
		c.targets[u.Host] = targets
	}

	u.Via, u.URL = u.Host, ""
	for _, u.Host = range targets {
		c.add(u)
	}
}

// addURL records u as a use that sends its secret to the URL address.
func (c *useCollector) addURL(u Use, address string) {
	u.URL = address
	if address == "" { // a chat receiver's secret is its own destination
		c.add(u)
		return
	}
	host, port := hostOfURL(address)
	c.addHost(u, host, port)
}

// hostOfURL returns the host and port of a URL that the proposing node has accepted. Unlike url.Parse, which has become
// stricter over time, it rejects nothing, so every node finds the same destination.
func hostOfURL(address string) (host string, port int) {
	scheme, host, _ := strings.Cut(address, "://")
	if end := strings.IndexAny(host, "/?#"); end >= 0 {
		host = host[:end]
	}

	host = host[strings.LastIndexByte(host, '@')+1:]
	port = map[string]int{"http": 80, "https": 443}[strings.ToLower(scheme)]
	if colon := strings.LastIndexByte(host, ':'); colon > strings.LastIndexByte(host, ']') {
		if n, err := strconv.Atoi(host[colon+1:]); err == nil {
			port = n
		}
		host = host[:colon]
	}

	if strings.HasPrefix(host, "[") && strings.HasSuffix(host, "]") {
		host = host[1 : len(host)-1]
	}
	if plain, err := url.PathUnescape(host); err == nil {
		host = plain
	}
	return host, port
}

// addReceiver records the secrets that a receiver of notifications uses.
func (c *useCollector) addReceiver(object string, r *notification.Receiver) {
	_, address := r.URL()
	for pointer, ref := range r.Secrets() {
		u := Use{Secret: ref.Secret, Object: object, Purpose: Notification}
		if r.Email == nil {
			c.addURL(u, address)
			continue
		}

		if purposeOf(pointer) == CA {
			u.Purpose = CA
		}
		port, _ := r.Email.Connection()
		c.addHost(u, r.Email.Host, port)
	}
}

// addWebhook records the use of a webhook's secret, if it has one. w may be nil.
func (c *useCollector) addWebhook(object, purpose string, w *policy.DrillWebhook) {
	if w != nil && w.Secret != nil {
		c.addURL(Use{Secret: w.Secret.Secret, Object: object, Purpose: purpose, body: w.Body}, w.URL)
	}
}

// addDrill records the secrets that the webhooks of a drill plan use.
func (c *useCollector) addDrill(object string, plan *policy.DrillPlan) {
	for _, step := range plan.Steps {
		c.addWebhook(object, Drill, step.Webhook)
		for _, parallel := range step.Parallel {
			c.addWebhook(object, Drill, parallel.Webhook)
		}
	}
}

// addPool records the secrets that a pool's monitors and switchover settings use.
func (c *useCollector) addPool(p *policy.Pool, monitors map[string]*monitor.Monitor) {
	object := "pool/" + p.Name
	if p.Switchover != nil {
		c.addWebhook(object, Switchover, p.Switchover.Webhook)
	}

	for i := range p.Endpoints {
		e := &p.Endpoints[i]
		names, _ := p.MonitorsOf(e).Names()
		for _, name := range names {
			if m := monitors[name]; m != nil {
				c.addProbe(object, e, m)
			}
			if o := c.state.Monitors.Ref(name); o != nil && p.Switchover != nil && p.Switchover.Patroni != nil {
				c.addPatroni(object, e, new(o.Spec.WithDefaults()), p.Switchover.Patroni)
			}
		}
	}
}

// addProbe adds the secrets that monitor m sends when it probes an endpoint.
func (c *useCollector) addProbe(object string, e *policy.Endpoint, m *monitor.Monitor) {
	hosts, port := probeTargets(e, m)
	for pointer, ref := range m.Secrets() {
		u := Use{Secret: ref.Secret, Object: object, Purpose: purposeOf(pointer)}
		if strings.HasPrefix(pointer, "/redis/sentinels/") {
			for host, port := range m.Redis.Sentinels.HostPorts() {
				c.addHost(u, host, port)
			}
			continue
		}

		for _, host := range hosts {
			c.addHost(u, host, port)
		}
	}
}

// addPatroni adds the calls to Patroni, which take every setting that the pool leaves unset from an HTTP monitor.
func (c *useCollector) addPatroni(object string, e *policy.Endpoint, m *monitor.Monitor, p *policy.PatroniSwitchover) {
	check := cmp.Or(m.HTTP, m.HTTPS)
	if check == nil {
		return
	}

	hosts, port := probeTargets(e, m)
	for _, host := range hosts {
		if ref := cmp.Or(p.Authorization, check.Authorization); ref != nil {
			c.addHost(Use{Secret: ref.Secret, Object: object, Purpose: Switchover}, host, cmp.Or(p.Port, port))
		}
		for _, name := range slices.Sorted(maps.Keys(check.SecretHeaders)) {
			c.addHost(Use{Secret: check.SecretHeaders[name].Secret, Object: object, Purpose: Switchover}, host, cmp.Or(p.Port, port))
		}
		if ref := check.ClientCertificate; ref != nil {
			c.addHost(Use{Secret: ref.Secret, Object: object, Purpose: Certificate, body: Switchover}, host, cmp.Or(p.Port, port))
		}
	}
}

// probeTargets returns the hosts and the port to which a monitor may connect to check an endpoint. The monitor must
// have its defaults.
func probeTargets(e *policy.Endpoint, m *monitor.Monitor) (hosts []string, port int) {
	hosts, port = hostsOf(e), m.Connection().Port
	for _, t := range []*monitor.ProbeTarget{e.Probe, m.Target} {
		if t == nil {
			continue
		}
		if t.Address.IsValid() {
			hosts = []string{t.Address.String()}
		}
		port = cmp.Or(t.Port, port)
	}

	return hosts, port
}

// hostsOf returns an endpoint's addresses and host name.
func hostsOf(e *policy.Endpoint) (hosts []string) {
	for _, a := range e.Addrs() {
		hosts = append(hosts, a.String())
	}
	if e.Hostname != "" {
		hosts = append(hosts, e.Hostname.String())
	}
	return hosts
}

// canonicalHost returns the canonical spelling of an address or a name.
func canonicalHost(host string) string {
	if a, err := netip.ParseAddr(host); err == nil {
		return a.Unmap().String()
	}
	if n, err := dnszone.ParseName(host); err == nil {
		return n.String()
	}
	return host
}

// AddedUses returns the uses that only the later of two states has.
func AddedUses(before, after *policy.State) []Use {
	old := map[Use]bool{}
	for _, u := range Uses(before) {
		old[u] = true
	}
	return slices.DeleteFunc(Uses(after), func(u Use) bool { return old[u] })
}
