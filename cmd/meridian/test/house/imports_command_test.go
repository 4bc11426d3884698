package house

// commandImports has the rules for the packages in cmd, except for the node.
var commandImports = importRules{
	"cmd/meridian":                     {"cmd/meridian/internal/host", "cmd/meridian/internal/atomicfile", "raftstore", "policy", "policy/feature", "cmd/meridian/internal/localadmin", "cmd/meridian/node", "cmd/meridian/client", "cmd/meridian/internal/logqueue", "cmd/meridian/internal/memlimit", "cmd/meridian/internal/manual", "docs", "cmd/meridian/internal/resolver", "cmd/meridian/internal/setup"},
	"cmd/meridian/externaldns":         {"web/api", "policy", "policy/zonefile"},
	"cmd/meridian/accesslog":           {},
	"cmd/meridian/dnscheck":            {"policy", "policy/dnskey", "policy/zonefile", "cmd/meridian/internal/dnsclient"},
	"cmd/meridian/migrate":             {"policy", "policy/document", "policy/zonefile", "policy/geo"},
	"cmd/terraform-provider-meridian":  {"cmd/meridian/tfconfig", "web/api", "policy", "policy/impact", "policy/zonefile"},
	"cmd/meridian/tfconfig":            {"web/api", "policy", "policy/document", "policy/zonefile"},
	"cmd/meridian/zonecompare":         {"policy", "policy/geo", "policy/zonefile"},
	"cmd/meridian/internal/atomicfile": {},
	"cmd/meridian/internal/dnsaddr":    {"policy"},
	"cmd/meridian/internal/dnsclient":  {},
	"cmd/meridian/internal/typed":      {"policy"},
	"cmd/meridian/internal/resolver":   {},
	"cmd/meridian/internal/localadmin": {},
	"cmd/meridian/internal/host":       {"cmd/meridian/internal/atomicfile"},
	"cmd/meridian/internal/logqueue":   {},
	"cmd/meridian/internal/setup":      {"cmd/meridian/internal/localaddr", "cmd/meridian/internal/localadmin", "cmd/meridian/internal/memlimit", "cmd/meridian/node/acme", "policy", "policy/backup", "policy/health", "web/api", "cmd/meridian/client", "cmd/meridian/node", "cmd/meridian/internal/atomicfile"},
	"cmd/meridian/internal/shipper":    {"policy", "cmd/meridian/accesslog"},
	"cmd/meridian/internal/localaddr":  {"policy"},
	"cmd/meridian/internal/webserver":  {"cmd/meridian/internal/atomicfile", "policy/wording"},
	"cmd/meridian/internal/manual":     {},
	"cmd/meridian/internal/memlimit":   {},
	"cmd/meridian/internal/reference":  {"cmd/meridian/node", "policy/alarm", "policy/assess"},

	"cmd/meridian/client": {
		"cmd/meridian/client/internal/accesscmd", "cmd/meridian/client/internal/cli",
		"cmd/meridian/client/internal/clustercmd", "cmd/meridian/client/internal/drillcmd",
		"cmd/meridian/client/internal/feedcmd", "cmd/meridian/client/internal/sidecarcmd",
		"cmd/meridian/client/internal/zonecmd", "cmd/meridian/externaldns",
		"cmd/meridian/internal/typed", "cmd/meridian/migrate", "cmd/meridian/tfconfig", "policy", "policy/capacity",
		"policy/document", "policy/geo", "policy/health", "policy/zonefile", "web/api",
	},
	"cmd/meridian/client/internal/accesscmd": {
		"cmd/meridian/client/internal/cli", "policy", "policy/document", "web/api",
	},
	"cmd/meridian/client/internal/cli": {
		"cmd/meridian/internal/host",
		"cmd/meridian/internal/atomicfile", "cmd/meridian/internal/localadmin", "policy", "policy/capacity",
		"policy/document", "policy/wording", "web/api",
	},
	"cmd/meridian/client/internal/clustercmd": {
		"cmd/meridian/internal/localadmin",
		"cmd/meridian/client/internal/cli", "cmd/meridian/internal/atomicfile", "policy", "policy/backup", "web/api",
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
		"cmd/meridian/internal/localaddr", "cmd/meridian/internal/webserver", "policy", "web/api",
	},
	"cmd/meridian/client/internal/sidecarcmd": {
		"cmd/meridian/internal/host",
		"cmd/meridian/client/internal/cli", "cmd/meridian/client/internal/logfeed", "cmd/meridian/client/internal/sidecar",
		"cmd/meridian/internal/atomicfile", "cmd/meridian/internal/webserver", "policy", "policy/document",
	},
	"cmd/meridian/client/internal/zonecmd": {
		"cmd/meridian/client/internal/cli", "cmd/meridian/dnscheck", "cmd/meridian/internal/dnsaddr",
		"cmd/meridian/internal/dnsclient", "cmd/meridian/internal/typed", "cmd/meridian/migrate",
		"cmd/meridian/zonecompare", "policy", "policy/backup", "policy/keyfile", "policy/zonefile", "web/api",
	},
}
