package setup

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/netip"
	"path/filepath"
	"strconv"
	"strings"
	"text/template"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/host/localadmin"
	"github.com/meridian-gtm/meridian/cmd/internal/node"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// settings are the parts of node.yaml that init and join choose.
type settings struct {
	Name, Region, DataDir         string
	Address, Public               netip.Addr // Public is set only behind NAT
	DNSPort, ClusterPort, APIPort uint16
	Allow                         []netip.Prefix
	Reference, Join               []string
	HTTPS                         httpsSettings
	Backups                       bool // the node keeps a copy of the backup passphrase in a file
	Witness, Edge                 bool
}

var defaults = settings{
	DataDir: localadmin.DefaultDataDir, DNSPort: 53, ClusterPort: 7300, APIPort: 8080, HTTPS: httpsSettings{Port: 443},
}

// settingsOf returns the settings of an existing configuration.
func settingsOf(cfg *node.Config) settings {
	s := settings{
		Name: cfg.Node, Region: cfg.Region, DataDir: cfg.DataDir, HTTPS: httpsOf(cfg),
		Allow: cfg.Probing.Allow, Reference: cfg.Probing.Reference, Join: cfg.Cluster.Join,
		Witness: cfg.Witness, Edge: cfg.Edge, DNSPort: defaults.DNSPort,
	}

	s.Address, s.ClusterPort = splitAddress(cfg.Cluster.Listen)
	if !cfg.Witness {
		_, s.DNSPort = splitAddress(cfg.DNS.Listen[0])
	}

	_, s.APIPort = splitAddress(localAPI(cfg))
	s.Backups = cfg.Backup.PassphraseFile == s.PassphraseFile()
	if cfg.Cluster.Advertise != cfg.Cluster.Listen {
		s.Public, _ = splitAddress(cfg.Cluster.Advertise)
	}
	return s
}

// splitAddress splits a valid HOST:PORT. The address is zero if the host is empty or a name.
func splitAddress(text string) (netip.Addr, uint16) {
	host, port, _ := net.SplitHostPort(text)
	addr, _ := netip.ParseAddr(host)
	number, _ := strconv.ParseUint(port, 10, 16)
	return addr, uint16(number)
}

// reachedAt returns the address that other machines use.
func (s settings) reachedAt() netip.Addr { return cmp.Or(s.Public, s.Address) }

var configTemplate = template.Must(template.New("").Funcs(template.FuncMap{
	"at": netip.AddrPortFrom,
	"quote": func(v any) (string, error) {
		text, err := json.Marshal(v)
		return string(text), err
	},
}).Parse(`node: {{quote .Name}}
region: {{quote .Region}}
dataDir: {{quote .DataDir}}
{{- if .Edge}}
edge: true
{{- end}}
{{- if .Witness}}
witness: true
{{- else}}
dns:
  listen: ["{{at .Address .DNSPort}}"]
{{- if .Public.IsValid}}
  advertise: "{{at .Public .DNSPort}}"
{{- end}}
{{- end}}
api:
{{- if .HTTPS.Enabled}}
  listen: "{{at .Address .HTTPS.Port}}"
  loopback: "127.0.0.1:{{.APIPort}}"
{{- else}}
  listen: "127.0.0.1:{{.APIPort}}"
{{- end}}
{{- if .HTTPS.TLS.Cert}}
  tls:
    cert: {{quote .HTTPS.TLS.Cert}}
    key: {{quote .HTTPS.TLS.Key}}
{{- end}}
{{- if .HTTPS.ACME.Names}}
acme:
  names: {{quote .HTTPS.ACME.Names}}
  agreeTerms: {{.HTTPS.ACME.AgreeTerms}}
{{- end}}
{{- with .HTTPS.ACME.Email}}
  email: {{quote .}}
{{- end}}
{{- with .HTTPS.ACME.Directory}}
  directory: {{quote .}}
{{- end}}
{{- with .HTTPS.ACME.CA}}
  ca: {{quote .}}
{{- end}}
cluster:
  listen: "{{at .Address .ClusterPort}}"
{{- if .Public.IsValid}}
  advertise: "{{at .Public .ClusterPort}}"
{{- end}}
{{- with .Join}}
  join: {{quote .}}
{{- end}}
{{- if or .Allow .Reference}}
probing:
{{- end}}
{{- with .Allow}}
  allow: {{quote .}}
{{- end}}
{{- with .Reference}}
  reference: {{quote .}}
{{- end}}
{{- if .Backups}}
backup:
  dir: {{quote .BackupDir}}
  passphraseFile: {{quote .PassphraseFile}}
{{- end}}
`))

// render returns the settings as the text of node.yaml.
func (s settings) render() string {
	var text strings.Builder
	_ = configTemplate.Execute(&text, s) // these types always encode
	return text.String()
}

// settingFlags lists the flags that change a setting.
var settingFlags = []struct {
	name, usage string
	list        bool   // it may be repeated
	boolean     bool   // it takes no value
	only        string // the command that has it, if not both
	set         func(s *settings, value string) error
}{
	{name: "region", usage: "the region that this machine is in, such as us-east (required at first)",
		set: func(s *settings, v string) error { return setLabel(&s.Region, v) }},
	{name: "name", usage: "the node's name, unique in the cluster (default: the host name)",
		set: func(s *settings, v string) error { return setLabel(&s.Name, v) }},
	{name: "witness", usage: "vote and probe, but serve no DNS", only: "join",
		boolean: true, set: func(s *settings, v string) error { return assign(&s.Witness, v == "true") }},
	{name: "edge", usage: "serve DNS, but have no vote", only: "join",
		boolean: true, set: func(s *settings, v string) error { return assign(&s.Edge, v == "true") }},
	{name: "address", usage: "the `IP` address to listen on (default: the machine's own)",
		set: func(s *settings, v string) error { return setAddress(&s.Address, v) }},
	{name: "public-address", usage: "behind NAT, as on EC2, the `IP` address at which others reach this machine",
		set: func(s *settings, v string) error { return setAddress(&s.Public, v) }},
	{name: "allow", usage: "private `networks` that may be probed and notified, such as 10.0.0.0/8",
		list: true, set: setAllow},
	{name: "reference", usage: "two servers outside your regions, as `HOST:PORT`, by which the node tests its own network",
		list: true, set: setReference},
	{name: "data-dir", usage: "the node's data `directory` (default " + defaults.DataDir + ")", set: setDataDir},
	{name: "dns-port", usage: "the `port` for DNS (default 53)",
		set: func(s *settings, v string) error { return setPort(&s.DNSPort, v) }},
	{name: "cluster-port", usage: "the `port` for the other nodes (default 7300)",
		set: func(s *settings, v string) error { return setPort(&s.ClusterPort, v) }},
	{name: "api-port", usage: "the `port` for the API and web UI, on 127.0.0.1 (default 8080)",
		set: func(s *settings, v string) error { return setPort(&s.APIPort, v) }},
	{name: "https", usage: "also serve the API and web UI over HTTPS, with an ACME certificate for these `names`; or off",
		list: true, set: setHTTPS},
	{name: "https-cert", usage: "serve HTTPS with the certificate in this PEM `file` instead",
		set: func(s *settings, v string) error { return setCertificateFile(s, &s.HTTPS.TLS.Cert, v) }},
	{name: "https-key", usage: "the PEM `file` with that certificate's key",
		set: func(s *settings, v string) error { return setCertificateFile(s, &s.HTTPS.TLS.Key, v) }},
	{name: "https-port", usage: "the `port` for HTTPS (default 443)",
		set: func(s *settings, v string) error { return setPort(&s.HTTPS.Port, v) }},
	{name: "acme-agree-terms", usage: "accept the certificate authority's terms of service",
		boolean: true, set: func(s *settings, v string) error { return assign(&s.HTTPS.ACME.AgreeTerms, v == "true") }},
	{name: "acme-email", usage: "the contact `address` for the certificate authority",
		set: func(s *settings, v string) error { return assign(&s.HTTPS.ACME.Email, v) }},
	{name: "acme-directory", usage: "the certificate authority's `URL` (default: Let's Encrypt)",
		set: func(s *settings, v string) error { return assign(&s.HTTPS.ACME.Directory, v) }},
	{name: "acme-ca", usage: "a PEM `file` that verifies that URL (default: system roots)",
		set: func(s *settings, v string) error { return setFile(&s.HTTPS.ACME.CA, v) }},
}

// applyFlags applies the flags that cmd was given, and returns those that changed something.
func (s *settings) applyFlags(cmd *cobra.Command) (changed []string, err error) {
	for _, flag := range settingFlags {
		if !cmd.Flags().Changed(flag.name) {
			continue
		}

		value := cmd.Flag(flag.name).Value.String()
		if flag.list {
			values, _ := cmd.Flags().GetStringSlice(flag.name) // it has that type
			value = strings.Join(values, " ")
		}

		before := s.render()
		if err := flag.set(s, value); err != nil {
			return nil, fmt.Errorf("--%s: %w", flag.name, err)
		}
		if s.Public == s.Address {
			s.Public = netip.Addr{}
		}
		if s.render() != before {
			changed = append(changed, "--"+flag.name)
		}
	}

	if s.Witness && s.Edge {
		return nil, errors.New("an edge serves DNS without a vote, and a witness votes without serving DNS; " +
			"choose one, and pass --witness=false or --edge=false if node.yaml has the other")
	}
	if s.Witness && cmd.Flags().Changed("dns-port") {
		return nil, errors.New("a witness serves no DNS; leave out --dns-port")
	}
	return changed, s.HTTPS.check()
}

// assign sets a value that is checked later, with the whole configuration.
func assign[T any](setting *T, value T) error {
	*setting = value
	return nil
}

func setLabel(label *string, value string) error {
	*label = value
	return apierr.CheckLabel(value)
}

func setAddress(addr *netip.Addr, value string) error {
	a, err := netip.ParseAddr(value)
	if err != nil || a.Zone() != "" || !(a.IsGlobalUnicast() || a.IsLoopback()) {
		return fmt.Errorf("%q is not one machine's IP address; write it without a port, as in 192.0.2.53", value)
	}

	*addr = a.Unmap()
	return nil
}

func setPort(port *uint16, value string) error {
	n, err := strconv.ParseUint(value, 10, 16)
	if err != nil || n == 0 {
		return fmt.Errorf("%q is not a port from 1 to 65535", value)
	}

	*port = uint16(n)
	return nil
}

func setDataDir(s *settings, value string) (err error) {
	if value == "" {
		return errors.New("the directory is missing")
	}

	s.DataDir, err = filepath.Abs(value)
	return err
}

func setAllow(s *settings, values string) error {
	s.Allow = nil
	for value := range strings.FieldsSeq(values) {
		if a, err := netip.ParseAddr(value); err == nil {
			value = fmt.Sprintf("%s/%d", a, a.BitLen())
		}

		network, err := netip.ParsePrefix(value)
		if err != nil {
			return fmt.Errorf("%q is not a network such as 10.0.0.0/8", value)
		}
		if network != network.Masked() {
			return fmt.Errorf("%s has host bits set; write %s", network, network.Masked())
		}
		s.Allow = append(s.Allow, network)
	}
	return nil
}

func setReference(s *settings, values string) error {
	s.Reference = nil
	for value := range strings.FieldsSeq(values) {
		target := strings.TrimPrefix(value, "tcp://")
		if !isHostPort(target) {
			return fmt.Errorf("%q is not a host and port such as 198.51.100.7:443", value)
		}
		s.Reference = append(s.Reference, "tcp://"+target)
	}
	return nil
}

// isHostPort reports whether text is a host with a port number.
func isHostPort(text string) bool {
	host, port, err := net.SplitHostPort(text)
	return err == nil && host != "" && setPort(new(uint16), port) == nil
}
