package clients

import (
	"fmt"
	"path/filepath"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// nginxConfig takes the directory, the age limit, the address, the certificate, its key, the server's role and the
// browser's script.
const nginxConfig = `daemon off;
user root;
pid %[1]s/pid;
events {}
http {
	access_log off;
	%[2]s
	server {
		listen %[3]s:443 ssl http2;
		ssl_certificate %[4]s;
		ssl_certificate_key %[5]s;
		include %[1]s/sidecar/nginx*.conf;
		add_header Cache-Control no-store always;

		location / {
			if (-f %[1]s/broken) {
				return 503;
			}
			return 200 "%[6]s $server_protocol";
		}
		location = /poll.html {
			return 200 '<script type="module" src="poll.mjs"></script>';
		}
		location = /poll.mjs {
			default_type text/javascript;
			alias %[7]s;
		}
	}
}
`

// server is the nginx of one region.
type server struct {
	lab       *lab
	addr, dir string
}

// startServer starts an nginx that answers with its role, and has the servers' part of a remedy.
func (l *lab) startServer(role, addr string, r remedy) *server {
	s := &server{lab: l, addr: addr, dir: l.T.TempDir()}

	ageLimit := ""
	if r.ageLimit {
		ageLimit = settingsOf(l.T, "nginx")[0]
	}

	config := fmt.Sprintf(nginxConfig, s.dir, ageLimit, addr, l.cert, l.key, role, filepath.Join(harness.Root, scriptSource))
	harness.WriteFile(l.T, filepath.Join(s.dir, "nginx.conf"), config)

	l.servers.AddAddress(addr, "eth0")
	l.servers.Start(nil, s.nginx()...)
	harness.Eventually(l.T, time.Minute, "nginx listens", func() error {
		conn, err := l.servers.Dial("tcp", addr+":443")
		if err != nil {
			return err
		}
		return conn.Close()
	})

	if r.sidecar && role == "primary" {
		s.startSidecar()
	}
	return s
}

// startSidecar starts a sidecar that only closes connections.
func (s *server) startSidecar() {
	meridian, err := harness.Binary()
	s.lab.Must(err)

	env := []string{"MERIDIAN_ADDR=http://" + s.lab.Nodes[0].APIAddr, "MERIDIAN_TOKEN=" + s.lab.token, "no_proxy=*"}
	s.lab.servers.Start(env, meridian, "sidecar", "--server", s.addr, "--dir", filepath.Join(s.dir, "sidecar"),
		"--web-server", "nginx", "--web-server-config", filepath.Join(s.dir, "nginx.conf"))
}

// nginx returns the server's command line, with more arguments.
func (s *server) nginx(args ...string) []string {
	return append([]string{harness.RequireProgram(s.lab.T, "nginx"), "-e", "stderr", "-c", filepath.Join(s.dir, "nginx.conf")}, args...)
}

// refuse stops nginx, which closes its connections.
func (s *server) refuse() {
	s.lab.servers.MustRun(s.nginx("-s", "stop")...)
}

// answer503 makes every request fail, without a reload, which would close connections.
func (s *server) answer503() {
	harness.WriteFile(s.lab.T, filepath.Join(s.dir, "broken"), "")
}

// dropPackets drops the server's packets in both directions. It does so on arrival, so that the sender gets no error.
func (s *server) dropPackets() {
	s.lab.servers.MustRun("nft", "add rule ip lab in ip daddr "+s.addr+" drop")
	s.lab.clients.MustRun("nft", "add rule ip lab in ip saddr "+s.addr+" drop")
}
