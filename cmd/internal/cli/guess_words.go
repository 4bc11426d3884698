package cli

import (
	"cmp"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
)

// A verb is what a user wants to do with a subject.
type verb int

const (
	read verb = iota + 1
	add
	update
	remove
	end
)

// verbs holds the words that users try for each verb.
var verbs = map[string]verb{
	"list": read, "ls": read, "show": read, "get": read, "describe": read, "status": read, "info": read, "inspect": read, "view": read,
	"add": add, "create": add, "new": add, "start": add, "run": add,
	"update": update, "edit": update, "set": update, "change": update, "modify": update,
	"remove": remove, "delete": remove, "rm": remove, "del": remove, "destroy": remove,
	"unset": remove, "revoke": remove, "forget": remove, "withdraw": remove, "retract": remove,
	"end": end, "stop": end, "cancel": end, "abort": end,
}

// A subject is a kind of thing that users name on the command line, with the real command line for each verb. {NAME}
// stands for the name that they gave. A change may have several lines to choose from.
type subject struct {
	names                    string // singular, separated by commas
	list, show               string // these are run, so they must change nothing
	add, update, remove, end string
}

// lines returns the command lines for a verb, or "" if there are none.
func (s subject) lines(v verb, named bool) string {
	switch {
	case v == add:
		return cmp.Or(s.add, s.update)
	case v == update:
		return s.update
	case v == remove:
		return cmp.Or(s.remove, s.end)
	case v == end:
		return s.end
	case named:
		return cmp.Or(s.show, s.list)
	}
	return s.list
}

// editDocument is the way to add or update an object that has no command of its own.
const editDocument = "get config > meridian.yaml  # then edit that file\napply -f meridian.yaml"

// anySubject is the subject of a verb that has none, as in meridian ls.
var anySubject = subject{
	list: "service list", show: "describe {NAME}", update: editDocument,
	add:    "service create --help\nserver add --help\napply -f FILE  # any other object",
	remove: "service delete {NAME}\nserver remove {ADDRESS}\ndelete {OBJECT}  # any other object",
	end:    "drill abort {ID}\nfailover abort {ID}\nundrain {TARGET}  # end its drain",
}

// subjects lists what users name. Of two with the same name, the first counts.
var subjects = append([]subject{
	{
		names: "service", list: "service list", show: "describe service/{NAME}",
		add: "service create {NAME} --check URL --server REGION=ADDRESS", update: "service update {NAME}", remove: "service delete {NAME}",
	},
	{
		names: "server,backend,origin", list: "server list", show: "get health {ADDRESS}",
		add: "server add REGION=ADDRESS --service NAME", update: "server replace {OLD} NEW", remove: "server remove {ADDRESS}",
	},
	{
		names: "endpoint", list: "get health", show: "get health {NAME}", add: "server add REGION=ADDRESS --service NAME",
		update: "server replace OLD NEW", remove: "server remove ADDRESS\ndelete endpoint/POOL/NAME  # from one pool",
	},
	{
		names: "node,member,vantage,nameserver,cluster,cluster node,cluster member", list: "cluster status",
		add: "join --region REGION  # on the new machine", remove: "cluster remove {NODE}",
	},
	{
		names: "notify,receiver,notification,notifier", list: "notify list",
		add: "notify add {KIND}", update: editDocument, remove: "delete notification/{NAME}",
	},
	{names: "problem,alert,alarm", list: "status"},
	{names: "incident,outage", list: "incidents", show: "incidents {ID}"},

	{names: "drain", list: "get drains", show: "describe {ID}", add: "drain {TARGET} --reason TEXT", end: "undrain {TARGET}"},
	{names: "share", list: "get controls", show: "describe {ID}", update: "share {TARGET} PERCENT --reason TEXT", end: "lift {TARGET}"},
	{names: "force", list: "get controls", show: "describe {ID}", end: "lift {TARGET}"},
	{names: "control,override", list: "get controls", show: "get controls {ID}", end: "undrain {TARGET}\nlift {TARGET}  # also its shares and forced states"},
	{
		names: "drill", list: "drill list", show: "drill show {ID}", add: "drill start {PLAN}\ndrill start --outage TARGET",
		end: "drill abort {ID}", remove: "drill abort {ID}  # a drill that is running\ndelete drill-plan/{PLAN}  # a plan",
	},
	{
		names: "failover", list: "failover list", show: "failover show {ID}", add: "failover start {PLAN}",
		end: "failover abort {ID}", remove: "failover abort {ID}  # a real failover that is running\ndelete drill-plan/{PLAN}  # a plan",
	},
	{
		names: "plan,drill plan,failover plan,runbook", list: "drill plans", show: "get drill-plans {PLAN}",
		update: editDocument, remove: "delete drill-plan/{PLAN}",
	},
	{names: "report,failover report", list: "drill report", show: "drill report {ID}"},

	{names: "config,configuration", list: "get config", update: editDocument},
	{names: "draft", list: "draft list", show: "draft show {ID}", add: "draft create --title TEXT -f FILE", end: "draft withdraw {ID}"},
	{names: "history,revision", list: "history", show: "diff {REVISION}", remove: "undo {REVISION}"},
	{names: "audit", list: "audit"},
	{names: "safety", list: "safety", update: editDocument, remove: "delete safety-rule/{NAME}"},
	{
		names: "switch", list: "switch list",
		update: "switch on {NAME} --reason TEXT\nswitch off {NAME} --reason TEXT", remove: "switch delete {NAME}",
	},

	{
		names: "zone", list: "zone list", show: "get zones {ZONE}", add: "zone create {ZONE}", update: "zone set {ZONE} NAME TTL TYPE RDATA",
		remove: "zone unset {ZONE} NAME TYPE  # records\nzone delete {ZONE}  # the whole zone",
	},
	{
		names: "record,zone record", list: "get records", show: "get records {ZONE}",
		add: "zone add ZONE NAME TTL TYPE RDATA", update: "zone set ZONE NAME TTL TYPE RDATA", remove: "zone unset ZONE NAME TYPE",
	},
	{
		names: "zone key", list: "zone key list", show: "zone key list {ZONE}", add: "zone sign {ZONE}", update: "zone key roll {ZONE}",
		remove: "zone key roll {ZONE}  # replace a key\nzone key remove-foreign {ZONE} TAG  # another signer's key\nzone unsign {ZONE}  # all keys",
	},
	{
		names: "zone secondary,secondary", list: "zone secondary status", show: "zone secondary status {ZONE}",
		add: "zone secondary add {ZONE} --primary ADDRESS", remove: "zone secondary remove {ZONE}",
	},
	{
		names: "zone transfer,transfer", list: "zone transfer status", show: "zone transfer status {ZONE}",
		update: "zone transfer enable {ZONE}", end: "zone transfer disable {NAME}",
	},
	{names: "tsig", list: "tsig list", add: "tsig create {NAME}", update: "tsig set {NAME}", remove: "tsig delete {NAME}"},
	{names: "geo", list: "get places", show: "geo lookup {ADDRESS}", update: editDocument, remove: "delete place/{NETWORK}"},

	{names: "token", list: "token list", add: "token create {NAME} --role ROLE", remove: "token revoke {NAME}"},
	{names: "user", list: "user list", add: "user add {NAME} --role ROLE", update: "user set {NAME} --role ROLE", remove: "user remove {NAME}"},
	{names: "oidc,sso", list: "oidc show", update: "oidc set -f FILE", remove: "oidc delete  # single sign-on itself\noidc end-access {NAME}  # one person"},
	{names: "secret", list: "get secrets", update: "secret set {NAME}", remove: "secret delete {NAME}"},
	{
		names: "context", list: "context list", show: "context show {NAME}",
		add: "context add {NAME} --addr ADDRESS", update: "context use {NAME}", remove: "context remove {NAME}",
	},

	{
		names: "sidecar", list: "get sources", add: "sidecar setup --addr URL  # on the server",
		remove: "sidecar leave  # on the server\nsource forget sidecar/{ADDRESS}  # once it is gone",
	},
	{names: "source", list: "get sources", remove: "source forget {ID}"},
	{
		names: "load", list: "get loads", update: "load set TARGET=VALUE",
		remove: "load retract {TARGET} --above VALUE  # a mistaken value\nsource forget load/TARGET  # one that is no longer reported",
	},
	{names: "latency", list: "get latency", show: "get latency {SUBJECT}", update: "latency set {SUBJECT} REGION=MS", remove: "latency forget {SUBJECT}"},
	{names: "signal", list: "get signals", show: "get signals {NAME}", update: "signal {NAME} up|down"},
}, kindSubjects()...)

// kindSubjects returns a subject for each kind that get lists.
func kindSubjects() (list []subject) {
	for _, k := range getKinds {
		s := subject{names: singular(k.name), list: "get " + k.name}
		if k.get != nil {
			s.show = s.list + " {NAME}"
		}

		if i := slices.IndexFunc(policy.ObjectKinds, func(o policy.ObjectKind) bool { return o.Path == k.name }); i >= 0 {
			id := policy.ObjectKinds[i].ID
			s.update, s.remove = editDocument, "delete "+id+"/{NAME}"
			if slices.Contains(describableKinds, id) {
				s.show = "describe " + id + "/{NAME}"
			}
		}
		list = append(list, s)
	}

	return list
}

// findSubject returns the subject that the first one or two words name, and their number. That is 0 for anySubject.
func findSubject(words []string) (s subject, used int) {
	for n := min(2, len(words)); n > 0; n-- {
		name := strings.Join(words[:n], " ")
		for _, s := range subjects {
			if names := strings.Split(s.names, ","); slices.Contains(names, name) || slices.Contains(names, singular(name)) {
				return s, n
			}
		}
	}
	return anySubject, 0
}

// singular returns a noun without the ending of its plural.
func singular(noun string) string {
	if stem, ok := strings.CutSuffix(noun, "ies"); ok {
		return stem + "y"
	}
	if stem, ok := strings.CutSuffix(noun, "ches"); ok {
		return stem + "ch"
	}
	return strings.TrimSuffix(noun, "s")
}
