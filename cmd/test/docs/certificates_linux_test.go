package docs

import (
	"path/filepath"
	"strings"
	"syscall"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

const authorityAddr = "203.0.113.5"

// useAuthority makes the manual's commands use the test's certificate authority, and keep their files in the machine's
// directory.
const useAuthority = `acme=https://` + authorityAddr + `/dir
certbot() { command certbot "$@" --server $acme --no-eff-email --config-dir certbot --work-dir certbot --logs-dir certbot; }
lego() { command lego --server $acme "$@"; }
`

// getCertificates delegates the challenges as docs/zones/certificates.md says. A server in each region then follows its
// recipes for certbot and lego.
func (in *internet) getCertificates(ns1 *machine) {
	_, section, _ := strings.Cut(harness.ReadRepoFile(in.t, "docs/zones/certificates.md"), "## Keep certificates renewing")
	blocks := productionStep.FindAllStringSubmatch(section, -1)
	command, records := blocks[0][2], blocks[1][2]
	checkPrinted(in.t, ns1.follow(command), records)
	in.publish(records)
	ns1.follow("meridian zone delegation _acme-challenge.www.example.com # shows: is correct")

	if !tier.IsLong() {
		in.t.Log("certbot and lego are left to the long tier")
		return
	}

	root := in.startAuthority()
	servers := map[string]*machine{ // by the address of the region's node
		"192.0.2.53":    in.addMachine("us-east", "192.0.2.11"),
		"198.51.100.53": in.addMachine("eu-central", "198.51.100.11"),
	}

	recipes, _, _ := strings.Cut(harness.ReadRepoFile(in.t, "docs/zones/certificates.md"), "## cert-manager")
	var onServer []string
	for _, d := range harness.DocCommands("certificates.md", recipes) {
		if !strings.Contains(d.Command, "meridian tsig") {
			onServer = append(onServer, d.Command)
		} else if out := ns1.follow(d.Command + " 2>&1"); strings.Contains(out, "warning") {
			in.t.Errorf("%s: the command printed a warning, want none: %s", d.Position, out)
		}
	}

	for node, server := range servers {
		ns1.follow("cp -p rfc2136.ini lego.env " + server.dir)
		server.env = append(server.env, "NS="+node, "PORT=53", "REQUESTS_CA_BUNDLE="+root, "LEGO_CA_CERTIFICATES="+root)
		for _, line := range onServer {
			server.follow(useAuthority + line)
		}

		for _, file := range []string{"certbot/live/www.example.com/cert.pem", ".lego/certificates/www.example.com.crt"} {
			server.follow("openssl x509 -noout -checkhost www.example.com -in " + file + " # shows: does match")
		}
	}
}

// startAuthority starts pebble, and returns the file of its server certificate. It has a resolver of its own that caches
// nothing, so that the test need not wait between two challenges.
func (in *internet) startAuthority() (cert string) {
	m := in.addMachine("authority", authorityAddr)
	cert, _ = (&harness.Cluster{T: in.t, Dir: m.dir}).WriteSelfSignedCert(authorityAddr)

	resolver := harness.UnboundConfig(m.dir, "127.0.0.1", "53", []string{providerAddr + ":53"})
	harness.WriteFile(in.t, filepath.Join(m.dir, "unbound.conf"), resolver+"server:\n  do-ip6: no\n  cache-max-ttl: 0\n")
	m.network.Start(nil, peertest.Program(in.t, "unbound"), "-c", filepath.Join(m.dir, "unbound.conf"))

	const config = `{"pebble": {"listenAddress": ":443", "certificate": "own.crt", "privateKey": "own.key", "keyAlgorithm": "ecdsa"}}`
	harness.WriteFile(in.t, filepath.Join(m.dir, "pebble.json"), config)
	m.env = append(m.env, "PEBBLE_VA_NOSLEEP=1", "PEBBLE_WFE_NONCEREJECT=0", "PEBBLE_AUTHZREUSE=0")
	peertest.Start(in.t, m.command("exec pebble -config pebble.json -dnsserver 127.0.0.1:53"), syscall.SIGKILL)

	m.follow("dig @127.0.0.1 example.com SOA # shows: NOERROR")
	m.follow("curl -fsS --retry 60 --retry-delay 1 --retry-all-errors --cacert own.crt https://" + authorityAddr + "/dir")
	return cert
}
