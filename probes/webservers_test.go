package probes

import (
	"fmt"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/meridian-gtm/meridian/probes/peertest"
)

// webSite is what each real web server is set up to serve, in cleartext and over TLS:
//
//	/ok, /bom  JSON, compressed on request; the second has a byte-order mark
//	/named     200 for www.example.com, and otherwise 404
//	/down      503
//	/auth      401 without an Authorization header
//	/relative  a redirect to /auth
//	/absolute  the same, with the scheme, the host and always the port
//	/insecure  a redirect to /ok in cleartext
type webSite struct {
	dir           string // holds cert.pem, with its key, and the files
	plain, secure []netip.AddrPort
}

// newWebSite picks addresses: IPv4 and IPv6, on default and other ports, as far as this user can bind them.
func newWebSite(t *testing.T, pem string) webSite {
	s := webSite{dir: peertest.Dir(t, "")}
	body := `{"status": "UP", "padding": "` + strings.Repeat("x", 2000) + `"}`
	for name, text := range map[string]string{"cert.pem": pem, "ok": body, "bom": "\ufeff" + body} {
		s.write(t, name, text)
	}

	if err := os.Chmod(s.dir, 0o755); err != nil {
		t.Fatal(err)
	}

	for _, host := range []string{peertest.Host, "::1"} {
		for _, ports := range [][2]int{{peertest.Port(t), peertest.Port(t)}, {80, 443}} {
			at := func(i int) netip.AddrPort { return netip.AddrPortFrom(netip.MustParseAddr(host), uint16(ports[i])) }
			if !canListen(at(0)) || !canListen(at(1)) {
				t.Logf("leaving out %v and %v, which cannot be bound", at(0), at(1))
				continue
			}
			s.plain, s.secure = append(s.plain, at(0)), append(s.secure, at(1))
		}
	}

	return s
}

func canListen(at netip.AddrPort) bool {
	l, err := net.Listen("tcp", at.String())
	return err == nil && l.Close() == nil
}

func (s webSite) write(t *testing.T, name, text string) string {
	t.Helper()
	file := filepath.Join(s.dir, name)
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return file
}

// config writes a configuration, in which DIR is the site's directory and PLAIN its first cleartext port.
func (s webSite) config(t *testing.T, text string) string {
	return s.write(t, "config", strings.NewReplacer("DIR", s.dir, "PLAIN", strconv.Itoa(int(s.plain[0].Port()))).Replace(text))
}

// start runs a web server and waits until it listens on all of the site's addresses.
func (s webSite) start(t *testing.T, program string, args ...string) {
	t.Helper()
	cmd := peertest.Command(t, "", s.dir, peertest.Program(t, program), args...)
	cmd.Env = []string{"HOME=" + s.dir}
	peertest.Start(t, cmd, syscall.SIGTERM)

	for _, at := range append(s.plain[:len(s.plain):len(s.plain)], s.secure...) {
		peertest.Await(t, "waiting for "+program, func() error {
			c, err := net.Dial("tcp", at.String())
			if err != nil {
				return err
			}
			return c.Close()
		})
	}
}

// eachAddress formats each address with format and concatenates the results.
func eachAddress(format string, list []netip.AddrPort) (text string) {
	for _, at := range list {
		text += fmt.Sprintf(format, at)
	}
	return text
}

// nginxWith starts nginx with the given servers.
func (s webSite) nginxWith(t *testing.T, servers string) {
	s.start(t, "nginx", "-p", s.dir, "-e", "stderr", "-c", s.config(t, `daemon off; master_process off; pid DIR/pid; error_log stderr; events {}
http {
  access_log off; client_body_temp_path DIR; proxy_temp_path DIR; fastcgi_temp_path DIR; uwsgi_temp_path DIR; scgi_temp_path DIR;
  root DIR; ssl_certificate DIR/cert.pem; ssl_certificate_key DIR/cert.pem;
`+servers+"}"))
}

// nginx starts nginx serving the site.
func (s webSite) nginx(t *testing.T) {
	s.nginxWith(t, "server {"+eachAddress("listen %v;", s.plain)+eachAddress("listen %v ssl http2;", s.secure)+`
  gzip on; gzip_types *;
  location /named { if ($host != www.example.com) { return 404; } return 200; }
  location /down { return 503; }
  location /auth { if ($http_authorization = "") { return 401; } return 200; }
  location /relative { return 302 /auth; }
  location /absolute { return 302 $scheme://$host:$server_port/auth; }
  location /insecure { return 302 http://$host:PLAIN/ok; }
}`)
}

// haproxy starts HAProxy serving the site. It compresses only responses from a backend, so it forwards the files to
// itself.
func (s webSite) haproxy(t *testing.T) {
	s.start(t, "haproxy", "-db", "-f", s.config(t, `defaults
  mode http
  timeout connect 30s
  timeout client 30s
  timeout server 30s
frontend files
  bind unix@DIR/socket
  http-request return status 200 content-type application/json file DIR/bom if { path /bom }
  http-request return status 200 content-type application/json file DIR/ok
listen site
`+eachAddress("  bind %v\n", s.plain)+eachAddress("  bind %v ssl crt DIR/cert.pem alpn h2,http/1.1\n", s.secure)+`
  compression algo gzip deflate
  http-request return status 404 if { path /named } !{ hdr_beg(host) www.example.com }
  http-request return status 503 if { path /down }
  http-request return status 401 if { path /auth } !{ hdr(authorization) -m found }
  http-request redirect location /auth if { path /relative }
  http-request redirect location https://www.example.com:%[dst_port]/auth if { path /absolute } { ssl_fc }
  http-request redirect location http://www.example.com:%[dst_port]/auth if { path /absolute }
  http-request redirect location http://www.example.com:PLAIN/ok if { path /insecure }
  server files unix@DIR/socket
`))
}

// caddy starts Caddy serving the site.
func (s webSite) caddy(t *testing.T) {
	text := `{
  admin off
  auto_https off
  ocsp_stapling off
  default_sni www.example.com
  servers {
    protocols h1 h2 h2c
  }
}
`

	for i, at := range append(s.plain[:len(s.plain):len(s.plain)], s.secure...) {
		scheme, tls := "http", ""
		if i >= len(s.plain) {
			scheme, tls = "https", "tls DIR/cert.pem DIR/cert.pem"
		}

		text += fmt.Sprintf(`%[1]s://:%[2]d {
  bind %[3]s
  %[4]s
  root * DIR
  file_server
  encode zstd gzip {
    match {
      status 200
    }
  }
  @named expression {path} == "/named" && {host} == "www.example.com"
  respond @named 200
  respond /down 503
  @authorized header Authorization *
  route /auth {
    respond @authorized 200
    respond 401
  }
  redir /relative /auth
  redir /absolute %[1]s://{host}:%[2]d/auth
  redir /insecure http://{host}:PLAIN/ok
}
`, scheme, at.Port(), strings.TrimSuffix(at.String(), fmt.Sprintf(":%d", at.Port())), tls)
	}
	s.start(t, "caddy", "run", "--adapter", "caddyfile", "--config", s.config(t, text))
}

// apache starts Apache serving the site.
func (s webSite) apache(t *testing.T) { s.apacheWith(t, "") }

// apacheWith starts Apache with an extra line in the TLS host. That host also has /private, for which it asks for a
// client certificate after the request.
func (s webSite) apacheWith(t *testing.T, line string) {
	modules := filepath.Dir(peertest.Program(t, "mod_http2.so", "/usr/lib/apache2/modules"))
	text := ""
	for m := range strings.FieldsSeq("mpm_event authz_core ssl http2 rewrite filter deflate brotli") {
		text += fmt.Sprintf("LoadModule %s_module %s/mod_%[1]s.so\n", m, modules)
	}

	if os.Getuid() == 0 {
		text += "User #65534\nGroup #65534\n"
	}

	s.start(t, "apache2", "-DFOREGROUND", "-d", s.dir, "-f", s.config(t, text+eachAddress("Listen %v http\n", s.plain)+eachAddress("Listen %v https\n", s.secure)+`
ServerName localhost
PidFile DIR/pid
DefaultRuntimeDir DIR
ErrorLog /dev/stderr
DocumentRoot DIR
StartServers 1
Protocols h2 h2c http/1.1
SetOutputFilter BROTLI_COMPRESS;DEFLATE
RewriteEngine on
RewriteOptions InheritDown
RewriteCond %{HTTP_HOST} ^www.example.com
RewriteRule ^/named /ok [L]
RewriteRule ^/down - [R=503]
RewriteCond %{HTTP:Authorization} ^$
RewriteRule ^/auth - [R=401]
RewriteRule ^/auth /ok [L]
RewriteRule ^/relative /auth [R]
RewriteRule ^/absolute %{REQUEST_SCHEME}://%{SERVER_NAME}:%{SERVER_PORT}/auth [R]
RewriteRule ^/insecure http://%{SERVER_NAME}:PLAIN/ok [R]
RewriteRule ^/private /ok [L]
UseCanonicalPhysicalPort on
<VirtualHost`+eachAddress(" %v", s.secure)+`>
  RewriteEngine on
  ServerName www.example.com
  SSLEngine on
  `+line+`
  SSLCertificateFile DIR/cert.pem
  SSLCACertificateFile DIR/cert.pem
  <Location /private>
    SSLVerifyClient require
  </Location>
</VirtualHost>
`))
}
