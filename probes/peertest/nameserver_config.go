package peertest

import (
	"fmt"
	"net"
	"os"
	"path/filepath"
	"strings"
	"text/template"
)

const bindConfig = `
{{with .Key}}key "{{.Name}}" { algorithm hmac-sha256; secret "{{.Secret}}"; };{{end}}
{{$key := ""}}{{with .Key}}{{$key = printf "key %q" .Name}}{{end}}
{{if .CertFile}}tls own { cert-file "{{.CertFile}}"; key-file "{{.KeyFile}}"; };{{end}}
controls { };
options {
  directory "{{.Dir}}"; pid-file none; session-keyfile none;
  listen-on port {{port .Addr}} { 127.0.0.1; }; listen-on-v6 { none; };
  {{if .CertFile}}listen-on port {{port .TLSAddr}} tls own { 127.0.0.1; };{{end}}
  recursion no; dnssec-validation no; querylog no; check-names primary ignore; check-integrity no;
  notify explicit; notify-delay 0; ixfr-from-differences yes; max-ixfr-ratio unlimited;
  serial-query-rate 1000; transfers-per-ns 10; min-refresh-time 1; min-retry-time 1;
  max-records-per-type 0; max-types-per-name 0;
  allow-transfer { {{or $key "any"}}; };
  catalog-zones { {{range .Zones}}{{if .Catalog}}
    zone "{{.Name}}" default-primaries { {{host .Primary}} port {{port .Primary}} {{$key}}; }
      in-memory yes min-update-interval 1;
  {{end}}{{end}} };
};
{{range $i, $_ := .Zones}}
{{if .TLSName}}tls tls{{$i}} { ca-file "{{$.CAFile}}"; remote-hostname "{{.TLSName}}"; };{{end}}
zone "{{.Name}}" {
  file "{{.Name}}.zone";
  {{if .Primary}}type secondary; allow-notify { 127.0.0.0/8; };
  primaries { {{host .Primary}} port {{port .Primary}} {{$key}} {{if .TLSName}}tls tls{{$i}}{{end}}; };
  {{else}}type primary;{{end}}
  {{if .Notify}}also-notify { {{range .Notify}}{{host .}} port {{port .}} {{$key}}; {{end}} };{{end}}
  {{if .Updates}}allow-update { {{or $key "any"}}; };{{end}}
  {{if .Signed}}dnssec-policy default; inline-signing yes;{{end}}
  {{.Extra}}
};
{{end}}
`

const knotConfig = `
{{$key := ""}}{{with .Key}}{{$key = printf "key: %s" .Name}}{{end}}
server:
  listen: {{at .Addr}}
  rundir: {{.Dir}}
  udp-workers: 1
  tcp-workers: 2
  tcp-io-timeout: 30000
  background-workers: 2
log:
  - target: stderr
    any: info
database:
  storage: {{.Dir}}
{{with .Key}}
key:
  - id: {{.Name}}
    algorithm: hmac-sha256
    secret: {{.Secret}}
{{end}}
acl:
  - id: transfer
    address: 127.0.0.0/8
    action: [transfer, notify]
    {{$key}}
  - id: update
    address: 127.0.0.0/8
    action: update
    {{$key}}
remote:
{{range $i, $_ := .Zones}}{{if .Primary}}
  - id: primary{{$i}}
    address: {{at .Primary}}
    {{$key}}
{{end}}{{range $j, $_ := .Notify}}
  - id: notify{{$i}}-{{$j}}
    address: {{at .}}
    {{$key}}
{{end}}{{end}}
template:
  - id: default
    storage: {{.Dir}}
    zonefile-sync: -1
{{range $i, $_ := .Zones}}{{if .Catalog}}
  - id: members{{$i}}
    storage: {{$.Dir}}
    zonefile-sync: -1
    journal-content: none
    master: primary{{$i}}
    acl: transfer
{{end}}{{end}}
zone:
{{range $i, $_ := .Zones}}
  - domain: {{.Name}}
    acl: [transfer{{if .Updates}}, update{{end}}]
    {{if .Primary}}master: primary{{$i}}{{else}}zonefile-load: difference{{end}}
    {{range $j, $_ := .Notify}}
    notify: notify{{$i}}-{{$j}}
    {{end}}
    {{if .Signed}}dnssec-signing: on{{end}}
    {{if .Catalog}}catalog-role: interpret
    catalog-template: members{{$i}}{{end}}
    {{.Extra}}
{{end}}
`

const nsdConfig = `
{{$key := "NOKEY"}}{{with .Key}}{{$key = .Name}}{{end}}
server:
  ip-address: {{at .Addr}}
  {{if .CertFile}}ip-address: {{at .TLSAddr}}
  tls-port: {{port .TLSAddr}}
  tls-service-pem: "{{.CertFile}}"
  tls-service-key: "{{.KeyFile}}"{{end}}
  {{with .CAFile}}tls-cert-bundle: "{{.}}"{{end}}
  username: ""
  database: ""
  zonesdir: "{{.Dir}}"
  xfrdir: "{{.Dir}}"
  pidfile: "pid"
  xfrdfile: "xfrd"
  zonelistfile: "list"
  verbosity: 2
  xfrd-reload-timeout: 0
  rrl-ratelimit: 0
  rrl-whitelist-ratelimit: 0
remote-control:
  control-enable: yes
  control-interface: "{{.Dir}}/control"
{{with .Key}}
key:
  name: {{.Name}}
  algorithm: hmac-sha256
  secret: "{{.Secret}}"
{{end}}
{{range $i, $_ := .Zones}}{{if .TLSName}}
tls-auth:
  name: tls{{$i}}
  auth-domain-name: {{.TLSName}}
{{end}}
zone:
  name: {{.Name}}
  zonefile: {{.Name}}.zone
  provide-xfr: 127.0.0.0/8 {{$key}}
  {{if .Primary}}request-xfr: {{at .Primary}} {{$key}} {{if .TLSName}}tls{{$i}}{{end}}
  allow-notify: 127.0.0.0/8 {{$key}}
  {{else}}store-ixfr: yes
  create-ixfr: yes
  ixfr-number: 20{{end}}
  {{range .Notify}}notify: {{at .}} {{$key}}
  {{end}}
  {{.Extra}}
{{end}}
`

const powerDNSConfig = `
local-address={{.Addr}}
socket-dir={{.Dir}}
launch=gsqlite3
gsqlite3-database={{.Dir}}/zones.db
gsqlite3-dnssec=yes
security-poll-suffix=
disable-syslog=yes
loglevel=6
primary=yes
secondary=yes
only-notify=
prevent-self-notification=no
xfr-cycle-interval=1
cache-ttl=0
query-cache-ttl=0
negquery-cache-ttl=0
zone-cache-refresh-interval=0
allow-axfr-ips={{if not .Key}}127.0.0.0/8{{end}}
`

const powerDNSSchema = "/usr/share/pdns-backend-sqlite3/schema/schema.sqlite3.sql"

// addressTemplateFuncs lets templates format host:port as its host, its port, or host@port.
var addressTemplateFuncs = template.FuncMap{
	"host": func(addr string) (string, error) {
		host, _, err := net.SplitHostPort(addr)
		return host, err
	},
	"port": func(addr string) (string, error) {
		_, port, err := net.SplitHostPort(addr)
		return port, err
	},
	"at": func(addr string) string { return strings.Replace(addr, ":", "@", 1) },
}

// configure writes the configuration and returns the server's arguments.
func (n *Nameserver) configure() []string {
	n.t.Helper()
	conf := filepath.Join(n.Dir, "conf")
	how := map[string]struct {
		file, text string
		args       []string
	}{
		BIND:     {"conf", bindConfig, []string{"-g", "-4", "-n", "2", "-c", conf}},
		Knot:     {"conf", knotConfig, []string{"-c", conf}},
		NSD:      {"conf", nsdConfig, []string{"-d", "-c", conf}},
		PowerDNS: {"pdns.conf", powerDNSConfig, []string{"--config-dir=" + n.Dir}},
	}[n.Program]

	var text strings.Builder
	if err := template.Must(template.New("").Funcs(addressTemplateFuncs).Parse(how.text)).Execute(&text, n); err != nil {
		n.t.Fatal(err)
	}

	n.write(how.file, text.String()+n.Extra+"\n")
	return how.args
}

// fillDatabase adds zones to the database of PowerDNS.
func (n *Nameserver) fillDatabase(zones []Zone) {
	n.t.Helper()
	if _, err := os.Stat(powerDNSSchema); err != nil {
		n.t.Skip("pdns-backend-sqlite3 is not installed")
	}
	if _, err := os.Stat(filepath.Join(n.Dir, "zones.db")); err != nil {
		n.Run("sqlite3", "zones.db", "PRAGMA synchronous=OFF", ".read "+powerDNSSchema)
	}

	util := func(args ...string) { n.Run("pdnsutil", append([]string{"--config-dir=."}, args...)...) }
	if n.Key != nil {
		util("import-tsig-key", n.Key.Name, "hmac-sha256", n.Key.Secret)
	}

	var sql strings.Builder
	for _, z := range zones {
		meta := func(kind, content string) {
			fmt.Fprintf(&sql, "INSERT INTO domainmetadata (domain_id, kind, content) SELECT id, '%s', '%s' FROM domains WHERE name = '%s';\n",
				kind, content, z.Name)
		}
		kind := "SLAVE"
		if z.Text != "" {
			kind = "MASTER"
			util("load-zone", z.Name, z.Name+".zone")
		} else {
			util("create-secondary-zone", z.Name, z.Primary)
			if z.Catalog {
				kind = "CONSUMER"
			}
		}

		fmt.Fprintf(&sql, "UPDATE domains SET type = '%s' WHERE name = '%s';\n", kind, z.Name)
		for _, addr := range z.Notify {
			meta("ALSO-NOTIFY", addr)
		}

		if n.Key != nil {
			meta("TSIG-ALLOW-AXFR", n.Key.Name)
			meta("AXFR-MASTER-TSIG", n.Key.Name)
		}
	}

	n.write("zones.sql", sql.String())
	n.Run("sqlite3", "zones.db", "PRAGMA synchronous=OFF", ".read zones.sql")
}
