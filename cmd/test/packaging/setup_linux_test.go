package packaging

import (
	"os"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// prepareMachine installs the package, adds a user who may use sudo, and takes the port of a stub resolver.
const prepareMachine = `
echo "127.0.1.1 $(hostname)" >>/etc/hosts
apt-get install -y /mnt/1.0.0/*.deb
useradd --create-home alice
echo 'alice ALL=NOPASSWD: ALL' >/etc/sudoers.d/alice
systemd-run --socket-property=ListenDatagram=127.0.0.53:53 --socket-property=ListenStream=127.0.0.53:53 sleep infinity
`

// installByHand replaces the package with the binary alone, and a unit whose text must follow.
const installByHand = `
cp /usr/bin/meridian /usr/local/bin
apt-get purge -y meridian
userdel meridian
ln -s /usr/local/bin/meridian /usr/bin
cat >/etc/systemd/system/meridian.service <<'END'
`

// asAlice returns a script that runs a command as an ordinary user.
func asAlice(command string) string { return "su - alice -c '" + command + "'" }

// initAndJoin sets up three machines under systemd, and brings back one that has lost its data.
func initAndJoin(t *testing.T, base, packages string) {
	lan := harness.NewLAN(t)
	boot := func(name, addr string) *debian {
		d := bootDebianIn(t, lan.AddHost(name, addr), base, packages)
		d.expect("hostname "+name+prepareMachine, "meridian init")
		return d
	}
	ns1, ns2, ns3 := boot("ns1", "192.0.2.53"), boot("ns2", "198.51.100.53"), boot("ns3", "203.0.113.53")

	ns1.expect("! "+asAlice("meridian init --region us-east"), "Use sudo")
	ns1.expect(asAlice("meridian init --region us-east --dry-run"), "192.0.2.53:53")
	ns1.expect(asAlice("sudo meridian init --region us-east >token"), "ns1 is ready. The cluster has 1 node")
	ns1.expect("systemctl is-enabled meridian; stat -c %U:%G:%a /etc/meridian/node.yaml", "root:meridian:640")
	ns1.expect("echo foreign=$(find /home/alice ! -user alice; find /var/lib/meridian ! -user meridian).", "foreign=.")

	token := strings.TrimSpace(mustOutput(t, ns1.shell("cat /home/alice/token")))
	join := "echo " + token + " | meridian join"
	ns2.expect(installByHand+harness.ReadRepoFile(t, "deploy/systemd/meridian.service")+"END\nsystemctl daemon-reload", "")
	ns2.expect(join+" --region eu-central", "2 nodes, and none may fail")

	// Somebody has tried the package's own node.yaml, which creates a cluster on loopback.
	ns3.expect("systemctl start meridian; "+awaitReady+"! "+join+" --region us-west", "already a node of cluster")
	ns3.expect("meridian init --region us-west --yes; meridian get config -o yaml", "keep-names")
	ns3.expect("systemctl stop meridian; rm -r /var/lib/meridian", "")
	ns3.expect(join+" --name ns3", "3 nodes, and 1 may fail")
	ns1.expect(asAlice("meridian cluster check"), "No problems found in 3 members")
	ns2.expect(asAlice("sudo meridian token list"), "local/root")
	ns2.expect("! "+asAlice("meridian token list"), "no API token")

	ns1.expect("before="+mainProcess+"; meridian init --region us-east; test $before = "+mainProcess, "1 may fail")
	ns2.expect("before="+mainProcess+"; meridian join --allow 10.0.0.0/8 --yes; test $before != "+mainProcess, "1 may fail")

	serveHTTPS(ns3, "203.0.113.53")

	ns1.expect("systemctl stop meridian; rm -r /var/lib/meridian/*; systemctl start meridian", "")
	ns1.expect("! meridian init --yes", "no second one was created")
	ns1.expect(join+" --peer 198.51.100.53", "3 nodes, and 1 may fail")
	ns1.expect(asAlice("meridian get config -o yaml"), "keep-names")

	for _, d := range []*debian{ns1, ns2, ns3} {
		d.expect("systemctl stop meridian", "")
	}
	ns1.expect(asAlice("sudo meridian recover --yes"), "sudo systemctl start meridian")
	ns1.expect("systemctl start meridian; "+awaitReady+"! meridian serve", "chown -R")
}

// serveHTTPS gives a node a key that its unit cannot read, and follows the advice of the refusal.
func serveHTTPS(d *debian, address string) {
	c := &harness.Cluster{T: d.t, Dir: d.t.TempDir()}
	cert, key := c.WriteSelfSignedCert(address)
	for name, file := range map[string]string{"cert.pem": cert, "key.pem": key} {
		data, err := os.ReadFile(file)
		c.Must(err)
		d.expect("echo '"+string(data)+"' >/etc/meridian/"+name, "")
	}

	const cd, join = "cd /etc/meridian; ", "meridian join --yes --https-cert cert.pem --https-key "
	d.expect(cd+"cp key.pem /home; ln -s /home/key.pem link.pem; ! "+join+"link.pem", "/home/ is hidden")
	d.expect(cd+"mkdir -m 700 live; cp key.pem live; ! "+join+"live/key.pem", "cannot enter a directory")
	d.expect(cd+"install -m 600 key.pem /etc/shared.pem; ! "+join+"/etc/shared.pem", "copy it")
	d.expect(cd+"chmod 600 key.pem; "+join+"key.pem 2>&1 | grep -o 'sudo chgrp.*' >advice; sh advice", "")
	d.expect(cd+join+"key.pem 2>log; test -z \"$(grep 'cannot be loaded' log)\"; curl -fs --cacert cert.pem https://"+address, "/assets/")

	d.expect(cd+"chmod 600 key.pem; systemctl restart meridian; meridian join", "does not serve the API with a valid certificate")
}
