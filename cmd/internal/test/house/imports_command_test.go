package house

// commandImports has the rules for the packages in cmd, except for the node.
var commandImports = importRules{
	"cmd/meridian":                     {"cmd/internal/host", "cmd/internal/host/atomicfile", "raftstore", "policy", "policy/feature", "cmd/internal/host/localadmin", "cmd/meridian/node", "cmd/meridian/client", "cmd/internal/host/logqueue", "cmd/internal/host/memlimit", "cmd/meridian/internal/manual", "docs", "cmd/internal/host/resolver", "cmd/meridian/internal/setup"},
	"cmd/internal/externaldns":         {"web/api", "policy", "policy/zonefile"},
	"cmd/meridian/accesslog":           {},
	"cmd/meridian/dnscheck":            {"policy", "policy/dnskey", "policy/zonefile", "cmd/internal/host/dnsclient"},
	"cmd/internal/migrate":             {"policy", "policy/document", "policy/zonefile", "policy/geo"},
	"cmd/terraform-provider-meridian":  {"cmd/internal/tfconfig", "web/api", "policy", "policy/impact", "policy/zonefile"},
	"cmd/internal/tfconfig":            {"web/api", "policy", "policy/document", "policy/zonefile"},
	"cmd/internal/migrate/zonecompare": {"policy", "policy/geo", "policy/zonefile"},
	"cmd/internal/host/atomicfile":     {},
	"cmd/internal/host/dnsaddr":        {"policy"},
	"cmd/internal/host/dnsclient":      {},
	"cmd/internal/host/typed":          {"policy"},
	"cmd/internal/host/resolver":       {},
	"cmd/internal/host/localadmin":     {},
	"cmd/internal/host":                {"cmd/internal/host/atomicfile"},
	"cmd/internal/host/logqueue":       {},
	"cmd/meridian/internal/setup":      {"cmd/internal/host/localaddr", "cmd/internal/host/localadmin", "cmd/internal/host/memlimit", "cmd/meridian/node/acme", "policy", "policy/backup", "policy/health", "web/api", "cmd/meridian/client", "cmd/meridian/node", "cmd/internal/host/atomicfile"},
	"cmd/meridian/internal/shipper":    {"policy", "cmd/meridian/accesslog"},
	"cmd/internal/host/localaddr":      {"policy"},
	"cmd/meridian/internal/webserver":  {"cmd/internal/host/atomicfile", "policy/wording"},
	"cmd/meridian/internal/manual":     {},
	"cmd/internal/host/memlimit":       {},
	"cmd/meridian/internal/reference":  {"cmd/meridian/node", "policy/alarm", "policy/assess"},

	"cmd/meridian/client": {
		"cmd/meridian/client/internal/accesscmd", "cmd/meridian/client/internal/cli",
		"cmd/meridian/client/internal/clustercmd", "cmd/meridian/client/internal/drillcmd",
		"cmd/meridian/client/internal/feedcmd", "cmd/meridian/client/internal/sidecarcmd",
		"cmd/meridian/client/internal/zonecmd", "cmd/internal/externaldns",
		"cmd/internal/host/typed", "cmd/internal/migrate", "cmd/internal/tfconfig", "policy", "policy/capacity",
		"policy/document", "policy/geo", "policy/health", "policy/zonefile", "web/api",
	},
	"cmd/meridian/client/internal/accesscmd": {
		"cmd/meridian/client/internal/cli", "policy", "policy/document", "web/api",
	},
	"cmd/meridian/client/internal/cli": {
		"cmd/internal/host",
		"cmd/internal/host/atomicfile", "cmd/internal/host/localadmin", "policy", "policy/capacity",
		"policy/document", "policy/wording", "web/api",
	},
	"cmd/meridian/client/internal/clustercmd": {
		"cmd/internal/host/localadmin",
		"cmd/meridian/client/internal/cli", "cmd/internal/host/atomicfile", "policy", "policy/backup", "web/api",
	},
	"cmd/meridian/client/internal/drillcmd": {
		"cmd/meridian/client/internal/cli", "policy", "policy/drill", "web/api",
	},
	"cmd/meridian/client/internal/feedcmd": {
		"cmd/meridian/client/internal/cli", "cmd/meridian/client/internal/logfeed", "policy", "web/api",
	},
	"cmd/meridian/client/internal/logfeed": {
		"cmd/meridian/accesslog", "cmd/meridian/client/internal/cli", "cmd/meridian/client/internal/logproof",
		"cmd/meridian/internal/shipper", "policy", "web/api",
	},
	"cmd/meridian/client/internal/logproof": {
		"cmd/meridian/accesslog", "cmd/meridian/client/internal/marker", "cmd/meridian/internal/shipper",
		"cmd/meridian/internal/webserver", "policy", "web/api",
	},
	"cmd/meridian/client/internal/marker": {"cmd/meridian/internal/shipper", "cmd/meridian/internal/webserver", "web/api"},
	"cmd/meridian/client/internal/sidecar": {
		"cmd/meridian/accesslog", "cmd/meridian/client/internal/cli", "cmd/meridian/client/internal/logfeed",
		"cmd/meridian/client/internal/logproof", "cmd/meridian/client/internal/marker",
		"cmd/internal/host/localaddr", "cmd/meridian/internal/webserver", "policy", "web/api",
	},
	"cmd/meridian/client/internal/sidecarcmd": {
		"cmd/internal/host",
		"cmd/meridian/client/internal/cli", "cmd/meridian/client/internal/logfeed", "cmd/meridian/client/internal/sidecar",
		"cmd/internal/host/atomicfile", "cmd/meridian/internal/webserver", "policy", "policy/document",
	},
	"cmd/meridian/client/internal/zonecmd": {
		"cmd/meridian/client/internal/cli", "cmd/meridian/dnscheck", "cmd/internal/host/dnsaddr",
		"cmd/internal/host/dnsclient", "cmd/internal/host/typed", "cmd/internal/migrate",
		"cmd/internal/migrate/zonecompare", "policy", "policy/backup", "policy/keyfile", "policy/zonefile", "web/api",
	},
}
