package packaging

import (
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// webServers has a script for each of Debian's web servers that makes it answer, and one that adds $LINE.
var webServers = map[string]struct{ addr, configure, addLine string }{
	"nginx": {"192.0.2.11", "", `sed -i "s|^http {|&\nkeepalive_timeout 65;\n$LINE|" /etc/nginx/nginx.conf`},
	"haproxy": {
		"192.0.2.12",
		`printf 'frontend web\n bind :80\n http-request return status 200\n' >>/etc/haproxy/haproxy.cfg`,
		`echo "$LINE" >>/etc/haproxy/haproxy.cfg`,
	},
	"caddy": {
		"192.0.2.13",
		`printf ':80 {\nlog\nrespond ok\n}\n' >/etc/caddy/Caddyfile
		echo '127.0.0.1 localhost' >>/etc/hosts
		sed -i /^Limit/d /lib/systemd/system/caddy.service # a container may not grant them
		systemctl daemon-reload`,
		`sed -i "s|^log|&\n$LINE|" /etc/caddy/Caddyfile`,
	},
}

// startService creates a service on one server, which is the node itself, and saves a token for sidecars.
const startService = `
meridian init --region us-east --allow 192.0.2.0/24
sed -i 's/^  listen: "127.0.0.1:8080"/  listen: "0.0.0.0:8080"\n  insecure: true/' /etc/meridian/node.yaml
systemctl restart meridian
systemctl start nginx
` + awaitReady + `
meridian service create www.gtm.example.com --check http://www.example.com/ --server us-east=192.0.2.53 --yes
meridian token create web --role sidecar --scope 'pool/*' >/root/token
`

// startApplication enables and starts a service that stands for the application behind a web server.
const startApplication = `
printf '[Service]\nExecStart=sleep infinity\n[Install]\nWantedBy=multi-user.target\n' >/etc/systemd/system/app.service
systemctl enable --now app
`

// sidecarsUnderSystemd equips each of Debian's web servers without naming it, and then upgrades, kills and shuts down
// its sidecar.
func sidecarsUnderSystemd(t *testing.T, base, packages string) {
	lan := harness.NewLAN(t)
	boot := func(t *testing.T, name, addr string) *debian {
		d := bootDebianIn(t, lan.AddHost(name, addr), base, packages)
		d.expect("hostname "+name+prepareMachine, "meridian sidecar setup")
		return d
	}

	node := boot(t, "ns1", "192.0.2.53")
	node.expect(startService, "")
	token := strings.TrimSpace(mustOutput(t, node.shell("cat /root/token")))

	for kind, server := range webServers {
		t.Run(kind, func(t *testing.T) {
			t.Parallel()
			web := boot(t, kind, server.addr)
			web.expect(startApplication+server.configure+"\nsystemctl start "+kind, "")

			setup := "meridian sidecar setup --addr http://192.0.2.53:8080 --pool www-us-east"
			web.expect("! echo "+token+" | "+setup+" >out; cat out", "logs       ok")
			web.expect(`LINE=$(sed -n '/^Add this line/{n;n;p}' out); `+server.addLine+"; meridian sidecar setup", "close      ok")

			awaitOutput(t, node, "meridian server list "+server.addr, " up ", "logs, close, register ")
			web.expect("apt-get install -y /mnt/1.0.1/*.deb; systemctl restart meridian-sidecar; systemctl is-active meridian-sidecar", "active")
			node.expect("! meridian audit | grep 'from "+server.addr+" *control'", "")

			awaitOutput(t, node, "meridian drain "+server.addr+" --reason test --wait", "drained")
			awaitOutput(t, web, "curl -sI --rate 1/s 'localhost/?[1-13]'", "lose\r") // which outlasts nginx's limit on the age
			web.expect("systemctl kill --kill-who=main -s KILL meridian-sidecar", "")
			awaitOutput(t, web, "journalctl -u meridian-sidecar", "Keep-alive is on again")
			awaitOutput(t, web, "systemctl show -P SubState meridian-sidecar", "running")
			awaitOutput(t, node, "meridian undrain "+server.addr+" --wait", "Undrained")

			shutDownUnderLoad(t, node, web, server.addr)
		})
	}
}

// awaitOutput repeats a script until it prints all of some texts.
func awaitOutput(t *testing.T, d *debian, script string, want ...string) {
	t.Helper()
	harness.Eventually(t, 4*time.Minute, script, func() error {
		out, err := d.shell(script).CombinedOutput()
		for _, text := range want {
			if !strings.Contains(string(out), text) {
				return fmt.Errorf("%v, want %q in:\n%s", err, text, out)
			}
		}
		return nil
	})
}

// shutDownUnderLoad powers a server off while a client keeps a connection to it. The client leaves when that is closed.
func shutDownUnderLoad(t *testing.T, node, web *debian, addr string) {
	client := &http.Client{Timeout: 10 * time.Second, Transport: &http.Transport{DialContext: node.net.DialContext}}
	ask := func() (closed bool) {
		res, err := client.Head("http://" + addr)
		if err != nil {
			t.Fatalf("a request failed: %v", err)
		}
		res.Body.Close()
		return res.Close
	}

	harness.Eventually(t, time.Minute, "keep-alive is on", func() error {
		if ask() {
			return errors.New("it is off")
		}
		return nil
	})

	_ = web.shell("systemctl --no-block poweroff").Run() // the shutdown may end the shell
	harness.Eventually(t, 2*time.Minute, "the connection is closed", func() error {
		if !ask() {
			return errors.New("it is open")
		}
		return nil
	})

	web.expect("systemctl show -P SubState app", "running")
	awaitOutput(t, node, "meridian audit --kind endpoint.delete", addr)
	awaitOutput(t, node, "meridian get controls", "There are no controls")
}
