package e2e

import (
	"crypto/sha1"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

// tlsSites has the {site} with which each web server also listens on port 8443, with TLS.
var tlsSites = map[string]string{
	"nginx":   "listen {host}:8443 ssl http2; ssl_certificate {cert}; ssl_certificate_key {key};",
	"haproxy": "bind {host}:8443 ssl crt {dir}/both.pem alpn h2,http/1.1",
	"caddy":   ":8443 {\n\ttls {cert} {key}\n\timport site\n}",
}

// quicSites adds HTTP/3 to a web server that offers that. Caddy always does.
var quicSites = map[string]string{
	"nginx":   "listen {host}:8443 quic reuseport;",
	"haproxy": "bind quic4@{host}:8443 ssl crt {dir}/both.pem alpn h3",
}

// protocolFlags has the flags that make Chromium use each version of HTTP.
var protocolFlags = map[string][]string{
	"http/1.1": {"--disable-http2", "--disable-quic"},
	"h2":       {"--disable-quic"},
	"h3":       {"--enable-quic", "--origin-to-force-quic-on=shop.example.com:8443"},
}

// newestPrograms has the paths at which .ci/install puts the newest web servers.
var newestPrograms = map[string]string{
	"nginx": "bin/newest/conda/sbin/nginx", "haproxy": "bin/newest/haproxy/bin/haproxy", "caddy": "bin/newest/conda/bin/caddy",
}

// TestClosingFailsNoRequest drains each web server, while a browser for each version of HTTP stays on it. The servers take
// turns, because the browsers need the cores.
func TestClosingFailsNoRequest(t *testing.T) {
	tier.Long(t, "runs browsers for minutes")
	harness.RequireProgram(t, "chromium")
	shared := startSidecarLab(t)
	token := shared.createToken("web", "region/*")

	for kind, newest := range newestPrograms {
		t.Run(kind, func(t *testing.T) {
			drainUnderBrowsers(shared.forTest(t), token, kind, harness.RequireProgram(t, kind))
		})
		t.Run(kind+"-newest", func(t *testing.T) {
			program := filepath.Join(harness.Root, newest)
			if _, err := os.Stat(program); err != nil {
				t.Skipf("%s is not installed; .ci/install e2e installs it", newest)
			}
			drainUnderBrowsers(shared.forTest(t), token, kind, program)
		})
	}
}

// drainUnderBrowsers is that test for one program.
func drainUnderBrowsers(l *sidecarLab, token, kind, program string) {
	shop := &shop{arrivals: map[string]int{}}
	app := httptest.NewServer(shop)
	l.T.Cleanup(app.Close)

	m := l.newMachine(kind, program)
	cert, key := l.WriteSelfSignedCert("shop.example.com")
	pair, err := tls.LoadX509KeyPair(cert, key)
	l.Must(err)
	l.Must(exec.Command("sh", "-c", `cat "$0" "$1" >"$2"`, cert, key, m.path("both.pem")).Run())

	site, protocols := tlsSites[kind], []string{"http/1.1", "h2"}
	if offersHTTP3(kind, program) {
		site, protocols = site+"\n"+quicSites[kind], append(protocols, "h3")
	}

	global := map[string]string{"haproxy": haproxyLog}[kind]
	config := strings.NewReplacer("{global}", global, "{site}", site).Replace(proxyConfigs[kind])
	m.start(strings.NewReplacer("{app}", app.Listener.Addr().String(), "{log}", m.path("access.log"), "{cert}", cert, "{key}", key).Replace(config), m.path("access.log"))

	name := strings.ReplaceAll(m.host, ".", "-")
	l.addService("at-"+name, "endpoints: [{name: a, address: "+m.host+"}]")
	m.equip(token)

	hash := sha256.Sum256(pair.Leaf.RawSubjectPublicKeyInfo)
	var browsers []*browser
	for _, protocol := range protocols {
		browsers = append(browsers, m.startBrowser(protocol, base64.StdEncoding.EncodeToString(hash[:])))
	}
	awaitPages := func(more int) {
		for _, b := range browsers {
			b.want = b.pages() + more
		}
		for _, b := range browsers {
			b.await()
		}
	}

	awaitPages(3)
	l.cli("drain", m.host, "--reason", "test", "--no-wait") // the browsers never leave
	m.awaitKeepAlive(false)
	awaitPages(35) // which takes longer than a second reload of HAProxy, and than two of nginx's limits on the age

	// Only HTTP/3 keeps an HAProxy from being reloaded here, so nothing else may be taken for a loss.
	if out := l.cli("server", "list", m.host); strings.Contains(out, "warning") != (kind == "haproxy" && len(protocols) == 3) {
		l.T.Errorf("the server's warnings are wrong:\n%s", out)
	}

	l.cli("undrain", m.host)
	m.awaitLog("keep-alive is on again")
	awaitPages(3)

	for _, b := range browsers {
		b.check()
	}
	shop.check(l.T)
}

// offersHTTP3 reports whether a web server's program has HTTP/3.
func offersHTTP3(kind, program string) bool {
	out, _ := exec.Command(program, map[string]string{"nginx": "-V", "haproxy": "-vv", "caddy": "version"}[kind]).CombinedOutput()
	return kind == "caddy" || regexp.MustCompile(`http_v3_module|\+QUIC `).Match(out)
}

// A shop is the application behind a web server. It counts how often each request arrives.
type shop struct {
	mu       sync.Mutex
	arrivals map[string]int
}

func (s *shop) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	kind, _, counted := strings.Cut(r.URL.Path[1:], "/")
	if counted {
		s.mu.Lock()
		s.arrivals[r.URL.Path]++
		s.mu.Unlock()
	}

	switch kind {
	case "shop":
		http.ServeFile(w, r, filepath.Join("testdata", "shop.html"))
	case "script":
		w.Header().Set("Content-Type", "text/javascript")
		_, _ = io.WriteString(w, ";")
	case "post": // a slow one is more often in progress when connections are closed
		<-time.After(200 * time.Millisecond)
	case "socket":
		acceptWebSocket(w, r)
	}
}

// acceptWebSocket answers a handshake, and closes the connection once the client sends anything.
func acceptWebSocket(w http.ResponseWriter, r *http.Request) {
	conn, rest, err := http.NewResponseController(w).Hijack()
	if err != nil {
		return
	}
	defer conn.Close()

	accept := sha1.Sum([]byte(r.Header.Get("Sec-WebSocket-Key") + "258EAFA5-E914-47DA-95CA-C5AB0DC85B11"))
	fmt.Fprintf(conn, "HTTP/1.1 101 Switching Protocols\r\nUpgrade: websocket\r\nConnection: Upgrade\r\nSec-WebSocket-Accept: %s\r\n\r\n",
		base64.StdEncoding.EncodeToString(accept[:]))

	_, _ = rest.ReadByte()
	_, _ = conn.Write([]byte{0x88, 0})
}

// check fails the test if a request has arrived twice.
func (s *shop) check(t *testing.T) {
	s.mu.Lock()
	defer s.mu.Unlock()

	t.Logf("the application got %d requests", len(s.arrivals))
	for path, n := range s.arrivals {
		if n > 1 {
			t.Errorf("%s arrived %d times", path, n)
		}
	}
}

// A browser is a Chromium that runs testdata/shop.html.
type browser struct {
	t             *testing.T
	protocol, dir string
	process       *daemon
	want          int // pages
}

// startBrowser starts a browser that always has the machine's address. keyHash is that of the certificate to trust.
func (m *machine) startBrowser(protocol, keyHash string) *browser {
	b := &browser{t: m.lab.T, protocol: protocol, dir: m.lab.T.TempDir()}
	args := []string{
		"chromium", "--headless", "--no-sandbox", "--disable-gpu", "--no-first-run", "--no-proxy-server", "--disable-sync",
		"--disable-background-networking", "--disable-component-update", "--enable-logging=stderr",
		"--user-data-dir=" + b.dir, "--log-net-log=" + filepath.Join(b.dir, "net.json"),
		"--ignore-certificate-errors-spki-list=" + keyHash, "--host-resolver-rules=MAP shop.example.com " + m.host + ", MAP * ~NOTFOUND",
	}

	args = append(append(args, protocolFlags[protocol]...), "https://shop.example.com:8443/shop")
	b.process = m.lab.startDaemon(filepath.Join(b.dir, "console.log"), args...)
	return b
}

// read returns the content of one of the browser's files.
func (b *browser) read(name string) string {
	data, _ := os.ReadFile(filepath.Join(b.dir, name)) // it may not have started yet
	return string(data)
}

// pages returns how many pages the browser has loaded over its protocol.
func (b *browser) pages() int {
	return strings.Count(b.read("console.log"), "result: loaded over "+b.protocol)
}

// await waits until the browser has loaded the pages that are wanted.
func (b *browser) await() {
	b.t.Helper()
	harness.Eventually(b.t, 4*time.Minute, "pages load over "+b.protocol, func() error {
		if n := b.pages(); n < b.want {
			return fmt.Errorf("%d of %d", n, b.want)
		}
		return nil
	})
}

// check stops the browser, and fails the test if a request has failed.
//
// Chromium has a race of its own: if it reads any GOAWAY after it has given a request an HTTP/2 connection, and before it has
// opened the stream, it fails the request with ERR_FAILED (-2), without sending it. No server can avoid that, so it may cost
// one page.
func (b *browser) check() {
	console := b.read("console.log")
	_ = b.process.stop() // that completes the log of its network

	raced := 0
	if b.protocol == "h2" {
		raced = min(strings.Count(b.read("net.json"), `"net_error":-2}`)/2, 30) // each is logged twice
	}

	failures := regexp.MustCompile(`result: failed [^"]*`).FindAllString(console, -1)
	b.t.Logf("%s: %d pages, %d requests lost to Chromium's race", b.protocol, b.pages(), raced)
	if len(failures) > raced {
		b.t.Errorf("%s: %d requests failed: %q", b.protocol, len(failures), failures)
	}
}
