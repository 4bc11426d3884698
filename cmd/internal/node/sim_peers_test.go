package node

import (
	"fmt"
	"math/rand/v2"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/dnsserver/answer"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// resolverCases are services, and what is asked of each. "fail" marks the pool four down, "mend" undoes that, and A@1
// is a query for a client in region 1. Nothing expires, so that no result depends on timing.
var resolverCases = []struct{ service, steps string }{
	{"steer: {pool: both}", "A AAAA HTTPS A"},
	{"steer: {failover: [{pool: four}, {pool: other}]}", "A fail A AAAA"},
	{"steer: {failover: [{pool: four}, {pool: host}]}", "AAAA HTTPS A"},
	{"steer: {pool: four}, lastResort: {pool: host}", "HTTPS AAAA A"},
	{"steer: {failover: [{pool: four}, {pool: host}]}", "fail AAAA mend A"},
	{"steer: {failover: [{pool: four}, {pool: host}]}", "fail HTTPS mend A AAAA"},
	{"steer: {failover: [{pool: four}, {pool: host}]}", "A fail AAAA A"},
	{"steer: {failover: [{pool: four}, {pool: host}]}", "AAAA fail AAAA"},
	{"steer: {pool: four}, lastResort: nodata", "fail A mend A"},
	{"steer: {weighted: [{pool: four, weight: 9}, {pool: host}]}", "AAAA HTTPS A"},
	{"steer: {failover: [{pool: four}, {pool: flat}]}", "AAAA A"},
	{"steer: {geo: [{match: {cidrs: [45.33.1.0/24]}, pool: four}], default: {pool: other}}", "A@1 A@2 fail A@1"},
	{"steer: {pool: db, role: primary}", "A"}, // the first server declines
}

const resolverPools = `
monitors: [{name: m, tcp: {port: 80}}, {name: db, redis: {role: observe}}]
pools:
  - {name: four, monitor: m, endpoints: [{name: a, address: 192.0.2.1}]}
  - {name: other, endpoints: [{name: a, address: 192.0.2.2}]}
  - {name: both, endpoints: [{name: a, addresses: [192.0.2.3, "2001:db8::3"]}]}
  - {name: host, endpoints: [{name: a, hostname: h3.example.net}]}
  - {name: flat, endpoints: [{name: a, hostname: h4.example.net, resolve: flatten}]}
  - {name: db, monitor: db, unconfirmed: refuse, endpoints: [{name: a, address: 192.0.2.6}]}
services:
`

// realResolvers run in DIR at ADDR and LISTEN, and ask only the two servers at ONE and TWO, on PORT.
var realResolvers = []struct {
	program, args, config string
	subnets               bool
}{
	{"unbound", "-d -c DIR/conf", `server:
  interface: ADDR@LISTEN
  username: ""
  chroot: ""
  pidfile: ""
  directory: "DIR"
  use-syslog: no
  do-not-query-localhost: no
  qname-minimisation: no
  module-config: "subnetcache iterator"
  client-subnet-always-forward: yes
stub-zone:
  name: "."
  stub-addr: ONE@PORT
stub-zone:
  name: "example.com"
  stub-addr: ONE@PORT
  stub-addr: TWO@PORT
stub-zone:
  name: "example.net"
  stub-addr: ONE@PORT
`, true},
	{"named", "-g -4 -n 1 -c DIR/conf", `options { directory "DIR"; port PORT; listen-on port LISTEN { ADDR; }; pid-file none; session-keyfile none;
  allow-recursion { any; }; dnssec-validation no; qname-minimization off; };
controls { };
zone "." { type hint; file "DIR/hints"; };
zone "example.com" { type static-stub; server-addresses { ONE; TWO; }; };
zone "example.net" { type static-stub; server-addresses { ONE; TWO; }; };
`, false},
	{"kresd", "-n -c DIR/conf DIR", `net.listen('ADDR', LISTEN, { kind = 'dns' })
cache.size = 10 * MB
trust_anchors.remove('.')
for _, name in ipairs({'priming', 'detect_time_skew', 'ta_update', 'ta_signal_query'}) do pcall(modules.unload, name) end
policy.add(policy.all(policy.FORWARD({'ONE@PORT', 'TWO@PORT'})))
`, false},
}

// resolverViews compiles the cases for a healthy world and a failed one, and for a server that declines writers.
func resolverViews(t *testing.T) (healthy, failed, declining *answer.View) {
	text := resolverPools
	for i, c := range resolverCases {
		text += fmt.Sprintf("  - {name: s%d.example.com, ttl: 600, %s}\n", i, c.service)
	}

	config, err := document.Decode([]byte(text), "document")
	if err != nil {
		t.Fatal(err)
	}

	s := policy.NewState()
	for _, z := range simZones(600, 600) {
		s.Zones.Set(z.Name.Key(), z)
	}
	for _, m := range config.Monitors {
		s.Monitors.Set(m.Name, policy.Object[monitor.Monitor]{Spec: m})
	}

	for _, p := range config.Pools {
		s.Pools.Set(p.Name, policy.Object[policy.Pool]{Spec: p})
	}

	for _, svc := range config.Services {
		s.Services.Set(svc.ID(), policy.Object[policy.Service]{Spec: svc})
	}

	s = nodetest.WithVerdicts(s, map[string]policy.Status{"four/a@m": policy.Up})
	view := func(local snapshot.Local) *answer.View {
		snap, err := snapshot.Compile(nil, s, local)
		simCheck(err)
		return answer.NewView(nil, snap)
	}

	return view(snapshot.Local{}), view(snapshot.Local{Down: map[string]bool{"four/a@m": true}}),
		view(snapshot.Local{Writers: map[string]steer.Writers{"db": {Unconfirmed: true}}})
}

// TestResolverModel checks that clients of real resolvers get what they get from simResolver, with either order of
// precedence.
func TestResolverModel(t *testing.T) {
	healthy, failed, declining := resolverViews(t)
	for _, peer := range realResolvers {
		t.Run(peer.program, func(t *testing.T) {
			program := peertest.Program(t, peer.program)
			var current atomic.Pointer[answer.View]
			current.Store(healthy)

			viewFor := func(server int, name string) *answer.View {
				if server == 0 && strings.EqualFold(name, fmt.Sprintf("s%d.example.com.", len(resolverCases)-1)) {
					return declining
				}
				return current.Load()
			}

			hosts := []string{"127.69.8.1", "127.69.8.2"}
			port := fmt.Sprint(peertest.CommonPort(t, hosts))
			listen := fmt.Sprint(peertest.Port(t))
			dir := peertest.Dir(t, "")
			source := netip.MustParseAddr("127.0.0.1") // so that every resolver is the same client
			var upstreams []simUpstream
			for i, host := range hosts {
				serveViews(t, net.JoinHostPort(host, port), source, func(name string) *answer.View { return viewFor(i, name) })
				upstreams = append(upstreams, func(q simQuestion, from netip.Addr) *dns.Msg {
					return simAsk(&answer.Responder{UDPSize: 1232}, viewFor(i, q.name), q, answer.Request{Client: from})
				})
			}

			fill := strings.NewReplacer("DIR", dir, "ADDR", source.String(), "LISTEN", listen, "ONE", hosts[0], "TWO", hosts[1], "PORT", port).Replace
			simCheck(os.WriteFile(filepath.Join(dir, "conf"), []byte(fill(peer.config)), 0o644))
			simCheck(os.WriteFile(filepath.Join(dir, "hints"), []byte(fill(". 600 NS root.\nroot. 600 A ONE\n")), 0o644))
			peertest.Start(t, peertest.Command(t, "", dir, program, strings.Fields(fill(peer.args))...), syscall.SIGTERM)
			exchange := func(q simQuestion) (*dns.Msg, error) {
				m, _, err := (&dns.Client{Timeout: 20 * time.Second}).Exchange(q.message(), net.JoinHostPort(source.String(), listen))
				return m, err
			}
			peertest.Await(t, "the resolver answers", func() error {
				m, err := exchange(simQuestion{name: "h0.example.net.", typ: dns.TypeA})
				if err == nil && len(m.Answer) == 0 {
					err = fmt.Errorf("it says %v", m)
				}
				return err
			})

			for i, c := range resolverCases {
				if peer.program == "kresd" && i == len(resolverCases)-1 {
					continue // it can only forward to a port other than 53, and then passes SERVFAIL on
				}

				current.Store(healthy)
				subnets := peer.subnets && strings.Contains(c.steps, "@")
				models := []*simResolver{{address: source, subnets: subnets}, {address: source, subnets: subnets, aliasFirst: true}}
				var got string
				var want [2]string
				for step := range strings.FieldsSeq(c.steps) {
					if view := map[string]*answer.View{"fail": failed, "mend": healthy}[step]; view != nil {
						current.Store(view)
						continue
					}

					typ, region, _ := strings.Cut(step, "@")
					q, client := simQuestion{name: fmt.Sprintf("s%d.example.com.", i), typ: dns.StringToType[typ]}, simClient(0)
					if subnets {
						client = simClient(int(region[0] - '0'))
						q.subnet = netip.PrefixFrom(client, 24).Masked()
					}

					m, err := exchange(q)
					if err != nil {
						t.Fatal(err)
					}

					got += fmt.Sprintln(simAddresses(m), m.Rcode == dns.RcodeSuccess)
					for k, model := range models {
						model.rand = rand.New(rand.NewPCG(1, 1))
						want[k] += fmt.Sprintln(model.resolve(upstreams, q.name, q.typ, client, time.Time{}))
					}
				}

				if got != want[0] && got != want[1] {
					t.Errorf("%s; %s:\n%sthe model:\n%sor:\n%s", c.service, c.steps, got, want[0], want[1])
				}
			}
		})
	}
}

// serveViews answers queries over UDP, as if they came from source, until the test ends.
func serveViews(t *testing.T, addr string, source netip.Addr, view func(name string) *answer.View) {
	conn, err := net.ListenPacket("udp", addr)
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { conn.Close() })

	go func() {
		r, packet := answer.Responder{UDPSize: 1232}, make([]byte, 1500)
		for {
			n, from, err := conn.ReadFrom(packet)
			if err != nil {
				return
			}
			if q := new(dns.Msg); q.Unpack(packet[:n]) == nil && len(q.Question) == 1 {
				_, _ = conn.WriteTo(r.Respond(view(q.Question[0].Name), nil, &answer.Request{Packet: packet[:n], Client: source}), from)
			}
		}
	}()
}
