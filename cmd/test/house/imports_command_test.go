package house

// commandImports has the rules for the packages in cmd, except for the node.
var commandImports = importRules{
	"cmd/meridian":                     {"cmd/internal/host", "cmd/internal/host/atomicfile", "raftstore", "policy", "policy/base/feature", "cmd/internal/host/localadmin", "cmd/internal/node", "cmd/internal/cli", "cmd/internal/host/logqueue", "cmd/internal/host/memlimit", "cmd/internal/manual", "docs", "cmd/internal/host/resolver", "cmd/internal/setup"},
	"cmd/internal/externaldns":         {"web/api", "policy", "policy/zones/zonefile"},
	"cmd/internal/sidecar/accesslog":   {},
	"cmd/internal/cli/dnscheck":        {"policy", "policy/zones/dnskey", "policy/zones/zonefile", "cmd/internal/host/dnsclient"},
	"cmd/internal/migrate":             {"policy", "policy/document", "policy/zones/zonefile", "policy/answers/geo"},
	"cmd/terraform-provider-meridian":  {"cmd/internal/tfconfig", "web/api", "policy", "policy/writes/impact", "policy/zones/zonefile"},
	"cmd/internal/tfconfig":            {"web/api", "policy", "policy/document", "policy/zones/zonefile"},
	"cmd/internal/migrate/zonecompare": {"policy", "policy/answers/geo", "policy/zones/zonefile"},
	"cmd/internal/host/atomicfile":     {},
	"cmd/internal/host/dnsaddr":        {"policy"},
	"cmd/internal/host/dnsclient":      {},
	"cmd/internal/host/typed":          {"policy"},
	"cmd/internal/host/resolver":       {},
	"cmd/internal/host/localadmin":     {},
	"cmd/internal/host":                {"cmd/internal/host/atomicfile"},
	"cmd/internal/host/logqueue":       {},
	"cmd/internal/setup":               {"cmd/internal/host/localaddr", "cmd/internal/host/localadmin", "cmd/internal/host/memlimit", "cmd/internal/node/local/acme", "policy", "policy/writes/backup", "policy/health", "web/api", "cmd/internal/cli", "cmd/internal/node", "cmd/internal/host/atomicfile"},
	"cmd/internal/sidecar/shipper":     {"policy", "cmd/internal/sidecar/accesslog"},
	"cmd/internal/host/localaddr":      {"policy"},
	"cmd/internal/sidecar/webserver":   {"cmd/internal/host/atomicfile", "policy/views/wording"},
	"cmd/internal/manual":              {},
	"cmd/internal/host/memlimit":       {},
	"cmd/internal/manual/reference":    {"cmd/internal/node", "policy/views/alarm", "policy/views/assess"},

	"cmd/internal/cli": {
		"cmd/internal/cli/accesscmd", "cmd/internal/cli/cmdutil",
		"cmd/internal/cli/clustercmd", "cmd/internal/cli/drillcmd",
		"cmd/internal/cli/feedcmd", "cmd/internal/cli/sidecarcmd",
		"cmd/internal/cli/zonecmd", "cmd/internal/externaldns",
		"cmd/internal/host/typed", "cmd/internal/migrate", "cmd/internal/tfconfig", "policy", "policy/answers/capacity",
		"policy/document", "policy/answers/geo", "policy/health", "policy/zones/zonefile", "web/api",
	},
	"cmd/internal/cli/accesscmd": {
		"cmd/internal/cli/cmdutil", "policy", "policy/document", "web/api",
	},
	"cmd/internal/cli/cmdutil": {
		"cmd/internal/host",
		"cmd/internal/host/atomicfile", "cmd/internal/host/localadmin", "policy", "policy/answers/capacity",
		"policy/document", "policy/views/wording", "web/api",
	},
	"cmd/internal/cli/clustercmd": {
		"cmd/internal/host/localadmin",
		"cmd/internal/cli/cmdutil", "cmd/internal/host/atomicfile", "policy", "policy/writes/backup", "web/api",
	},
	"cmd/internal/cli/drillcmd": {
		"cmd/internal/cli/cmdutil", "policy", "policy/writes/drill", "web/api",
	},
	"cmd/internal/cli/feedcmd": {
		"cmd/internal/cli/cmdutil", "cmd/internal/sidecar/logfeed", "policy", "web/api",
	},
	"cmd/internal/sidecar/logfeed": {
		"cmd/internal/sidecar/accesslog", "cmd/internal/cli/cmdutil", "cmd/internal/sidecar/logproof",
		"cmd/internal/sidecar/shipper", "policy", "web/api",
	},
	"cmd/internal/sidecar/logproof": {
		"cmd/internal/sidecar/accesslog", "cmd/internal/sidecar/marker", "cmd/internal/sidecar/shipper",
		"cmd/internal/sidecar/webserver", "policy", "web/api",
	},
	"cmd/internal/sidecar/marker": {"cmd/internal/sidecar/shipper", "cmd/internal/sidecar/webserver", "web/api"},
	"cmd/internal/sidecar": {
		"cmd/internal/sidecar/accesslog", "cmd/internal/cli/cmdutil", "cmd/internal/sidecar/logfeed",
		"cmd/internal/sidecar/logproof", "cmd/internal/sidecar/marker",
		"cmd/internal/host/localaddr", "cmd/internal/sidecar/webserver", "policy", "web/api",
	},
	"cmd/internal/cli/sidecarcmd": {
		"cmd/internal/host",
		"cmd/internal/cli/cmdutil", "cmd/internal/sidecar/logfeed", "cmd/internal/sidecar",
		"cmd/internal/host/atomicfile", "cmd/internal/sidecar/webserver", "policy", "policy/document",
	},
	"cmd/internal/cli/zonecmd": {
		"cmd/internal/cli/cmdutil", "cmd/internal/cli/dnscheck", "cmd/internal/host/dnsaddr",
		"cmd/internal/host/dnsclient", "cmd/internal/host/typed", "cmd/internal/migrate",
		"cmd/internal/migrate/zonecompare", "policy", "policy/writes/backup", "policy/zones/keyfile", "policy/zones/zonefile", "web/api",
	},
}
