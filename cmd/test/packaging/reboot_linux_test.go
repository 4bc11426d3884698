package packaging

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// startShop creates a node with the document in $DOCUMENT, and saves a token for their sidecars.
const startShop = `
meridian init --region us-east --allow 192.0.2.0/24
sed -i 's/^  listen: "127.0.0.1:8080"/  listen: "0.0.0.0:8080"\n  insecure: true/' /etc/meridian/node.yaml
systemctl restart meridian
` + awaitReady + `
meridian zone create gtm.example.com --yes
echo "$DOCUMENT" | meridian apply -f - --yes
meridian token create web --role sidecar --scope 'region/*' --scope 'reboot/*' >/root/token
`

// shopDocument takes a shop's regions, pools and branches. Each server has a region of its own, so that its failure pages.
const shopDocument = `{regions: [%s], pools: [%s],
monitors: [{name: web, http: {path: /healthz, host: www.gtm.example.com}, interval: 2s}],
services: [{name: www.gtm.example.com, ttl: 5, steer: {weighted: [%s]}}]}`

// startSocketApplication has nginx pass requests to a service that only a socket starts. That takes three seconds after each boot.
const startSocketApplication = `
printf '[Socket]\nListenStream=127.0.0.1:9000\n[Install]\nWantedBy=sockets.target\n' >/etc/systemd/system/shop.socket
printf '[Service]\nExecStartPre=sleep 3\nExecStart=/lib/systemd/systemd-socket-proxyd 127.0.0.1:9001\n' >/etc/systemd/system/shop.service
echo "include /etc/meridian/sidecar/nginx*.conf;
	server { listen 80; location / { proxy_pass http://127.0.0.1:9000; } }
	server { listen 127.0.0.1:9001; access_log off; return 200 $(hostname); }" >/etc/nginx/sites-enabled/default
systemctl enable --now shop.socket nginx
`

// setUpSidecar sets a sidecar up with the token in $TOKEN.
const setUpSidecar = "echo $TOKEN | meridian sidecar setup --addr http://192.0.2.53:8080 >out; cat out"

// A shop is a node and its servers, each on a machine of its own.
type shop struct {
	node    *debian
	servers []*debian
	token   string
}

// serverAddress returns the address of a shop's server.
func serverAddress(i int) string { return fmt.Sprint("192.0.2.", 11+i) }

// bootShop boots a shop with some servers, each of which runs a script.
func bootShop(t *testing.T, base, packages string, servers int, script string) (s shop) {
	lan := harness.NewLAN(t)
	boot := func(name, addr string) *debian {
		d := bootDebianIn(t, lan.AddHost(name, addr), base, packages)
		d.expect("echo "+name+" >/etc/hostname; hostname "+name+prepareMachine, "meridian sidecar setup")
		return d
	}

	var regions, pools, branches string
	for i := range servers {
		s.servers = append(s.servers, boot(fmt.Sprint("web", i), serverAddress(i)))
		s.servers[i].expect(script, "")

		regions += fmt.Sprintf("{name: r%d, place: {iata: IAD}},", i)
		pools += fmt.Sprintf("{name: p%d, region: r%[1]d, monitor: web, endpoints: [{name: a, address: %s}]},", i, serverAddress(i))
		branches += fmt.Sprintf("{pool: p%d},", i)
	}

	s.node = boot("ns1", "192.0.2.53")
	s.node.expect("DOCUMENT='"+fmt.Sprintf(shopDocument, regions, pools, branches)+"'"+startShop, "")
	s.token = strings.TrimSpace(mustOutput(t, s.node.shell("cat /root/token")))

	t.Cleanup(func() { // the node stops first, and the sidecars would wait for it
		for _, web := range s.servers {
			_ = web.shell("systemctl stop meridian-sidecar").Run()
		}
	})
	return s
}

// rebootsUnderLoad reboots three servers that a document declares, one after another. No request may fail, and nobody may be
// paged.
func rebootsUnderLoad(t *testing.T, base, packages string) {
	s := bootShop(t, base, packages, 3, startSocketApplication)
	for i, web := range s.servers {
		web.expect("TOKEN="+s.token+"; "+setUpSidecar, "After=shop.service")
		web.expect(`mkdir /etc/systemd/system/meridian-sidecar.service.d
			sed -n '/^  \[Unit\]/,$p' out >/etc/systemd/system/meridian-sidecar.service.d/override.conf
			systemctl daemon-reload
			meridian sidecar setup >out; cat out; ! grep warning out`, "in the running sidecar")
		awaitOutput(t, s.node, "meridian server list "+serverAddress(i), " up ", "logs, close, reboot")
	}

	pages := s.receivePages(t)
	clients := s.startClients(t)
	for i, web := range s.servers {
		clients.awaitServer(t, fmt.Sprint("web", i))
		_ = web.shell("systemctl --no-block reboot").Run() // the shutdown may end the shell
		_ = web.container.Wait()                           // its status asks for the next boot

		awaitOutput(t, s.node, "meridian get health", " down ")
		web.boot()
		awaitOutput(t, s.node, "meridian get controls", "There are no controls")
		clients.awaitServer(t, fmt.Sprint("web", i))
	}

	if got := pages(); got != "" {
		t.Errorf("the receiver got:\n%s", got)
	}

	// A server that fails does reach that receiver.
	clients.stop()
	s.servers[0].expect("systemctl stop nginx", "")
	harness.Eventually(t, 2*time.Minute, "a failure pages", func() error {
		if pages() == "" {
			return errors.New("it does not")
		}
		return nil
	})
}

// receivePages adds a receiver, and returns a function that returns the critical messages that it has got since.
func (s shop) receivePages(t *testing.T) func() string {
	listener, err := s.node.net.Listen("192.0.2.53:9090")
	if err != nil {
		t.Fatal(err)
	}

	var mu sync.Mutex
	var got strings.Builder
	receiver := &http.Server{Handler: http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		mu.Lock()
		defer mu.Unlock()

		if strings.Contains(string(body), `"severity":"critical"`) {
			fmt.Fprintf(&got, "%s\n", body)
		}
	})}

	go func() { _ = receiver.Serve(listener) }()
	t.Cleanup(func() { receiver.Close() })

	s.node.expect(`echo 'notifications: [{name: hook, webhook: {url: "http://192.0.2.53:9090/"}}]' | meridian apply -f - --yes`, "")
	return func() string {
		mu.Lock()
		defer mu.Unlock()
		return got.String()
	}
}

// shopClients ask a shop's service. Each keeps an address for as long as its TTL allows.
type shopClients struct {
	stop func()

	mu       sync.Mutex
	servedBy map[string]int
}

// startClients starts clients, of which every other keeps its connections. Each failed request fails the test.
func (s shop) startClients(t *testing.T) *shopClients {
	ctx, cancel := context.WithCancel(t.Context())
	c := &shopClients{servedBy: map[string]int{}}

	var running sync.WaitGroup
	for i := range 12 {
		client := &http.Client{Timeout: 30 * time.Second, Transport: &http.Transport{DialContext: s.dialer(), DisableKeepAlives: i%2 == 0}}
		running.Go(func() { c.keepAsking(ctx, t, client) })
	}

	c.stop = sync.OnceFunc(func() {
		cancel()
		running.Wait()
		t.Logf("requests by server: %v", c.servedBy)
	})
	t.Cleanup(c.stop)
	return c
}

// dialer returns a function that connects to the service's address, which it caches for the TTL.
func (s shop) dialer() func(context.Context, string, string) (net.Conn, error) {
	var mu sync.Mutex
	var address string
	var expiresAt time.Time

	return func(context.Context, string, string) (net.Conn, error) {
		mu.Lock()
		defer mu.Unlock()

		if time.Now().After(expiresAt) {
			conn, err := s.node.net.Dial("udp", "192.0.2.53:53")
			if err != nil {
				return nil, err
			}
			defer conn.Close()

			askedAt := time.Now()
			reply, _, err := (&dns.Client{Timeout: 10 * time.Second}).ExchangeWithConn(new(dns.Msg).SetQuestion("www.gtm.example.com.", dns.TypeA), &dns.Conn{Conn: conn})
			if err != nil || len(reply.Answer) == 0 {
				return nil, fmt.Errorf("no address: %v, %v", err, reply)
			}
			address, expiresAt = harness.AnswerAddresses(reply)[0], askedAt.Add(time.Duration(reply.Answer[0].Header().Ttl)*time.Second)
		}
		return s.node.net.Dial("tcp", address+":80")
	}
}

// keepAsking sends five requests a second until ctx is done.
func (c *shopClients) keepAsking(ctx context.Context, t *testing.T, client *http.Client) {
	defer client.CloseIdleConnections()

	for tick := time.Tick(200 * time.Millisecond); ctx.Err() == nil; <-tick {
		var body []byte
		res, err := client.Get("http://www.gtm.example.com/page")
		if err == nil {
			body, err = io.ReadAll(res.Body)
			res.Body.Close()
		}
		if err != nil || res.StatusCode != http.StatusOK {
			t.Errorf("a request failed: %v, %s", err, body)
			continue
		}

		c.mu.Lock()
		c.servedBy[string(body)]++
		c.mu.Unlock()
	}
}

// awaitServer waits until a server has served a hundred more requests.
func (c *shopClients) awaitServer(t *testing.T, name string) {
	count := func() int {
		c.mu.Lock()
		defer c.mu.Unlock()
		return c.servedBy[name]
	}

	want := count() + 100
	harness.Eventually(t, 3*time.Minute, "clients use "+name, func() error {
		if n := count(); n < want {
			return fmt.Errorf("%d of %d requests", n, want)
		}
		return nil
	})
}

// startLimitedHAProxy starts an HAProxy that logs to the journal, with a rate limit that its clients exceed.
const startLimitedHAProxy = `
printf 'frontend web\n bind :80\n http-request return status 200\n' >>/etc/haproxy/haproxy.cfg
sed -i '/^\tchroot/d' /etc/haproxy/haproxy.cfg
mkdir /etc/systemd/journald.conf.d
printf '[Journal]\nRateLimitBurst=50\n' >/etc/systemd/journald.conf.d/limit.conf
systemctl restart systemd-journald
systemctl start haproxy
`

// liftRateLimit follows the manual.
const liftRateLimit = `
mkdir /etc/systemd/system/haproxy.service.d
printf '[Service]\nLogRateLimitIntervalSec=1s\nLogRateLimitBurst=1000000\n' >/etc/systemd/system/haproxy.service.d/limit.conf
systemctl daemon-reload
systemctl restart haproxy
`

// journalAboveItsLimit drains a server whose clients stay, while journald drops most of their lines.
func journalAboveItsLimit(t *testing.T, base, packages string) {
	s := bootShop(t, base, packages, 2, startLimitedHAProxy)
	web := s.servers[0]
	web.expect("TOKEN="+s.token+"; "+strings.Replace(setUpSidecar, " >out", " --web-server none --log journal:haproxy --load >out", 1), "has appeared")

	var staying atomic.Bool
	var client sync.WaitGroup
	stay := func() {
		staying.Store(true)
		client.Go(func() {
			busy := &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{DialContext: s.node.net.DialContext}}
			for tick := time.Tick(5 * time.Millisecond); staying.Load(); <-tick {
				if res, err := busy.Head("http://" + serverAddress(0)); err == nil {
					res.Body.Close()
				}
			}
		})
	}

	stay()
	defer client.Wait()
	defer staying.Store(false)

	awaitOutput(t, web, "journalctl -u meridian-sidecar", "journald drops lines")
	s.node.expect("! meridian drain "+serverAddress(0)+" --reason test --require-safe --timeout 70s", "stopped waiting")
	awaitOutput(t, s.node, "meridian server list", "warning: logs: ", "LogRateLimitBurst")

	// With the limit lifted, the log has all requests, and proves it when they end.
	web.expect(liftRateLimit, "")
	awaitOutput(t, web, "test $(journalctl -u haproxy --since -20s | wc -l) -gt 1500 && echo complete", "\ncomplete")

	staying.Store(false)
	s.node.expect("meridian drain "+serverAddress(0)+" --reason test --require-safe --timeout 4m >out; cat out; ! grep 'not verified' out", "safe to power off")
}
