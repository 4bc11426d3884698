package assess

import (
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/policy/views/querystats"
	"github.com/meridian-gtm/meridian/policy/writes/safety"
)

// The codes of findings. Each has a row in kinds. `make docs` copies what follows "means that" into the manual.
const (
	// ZoneExpired means that a service's secondary zone has expired, so clients get SERVFAIL.
	ZoneExpired Code = "zone-expired"
	// NameHidden means that a delegation or DNAME keeps queries from reaching a service.
	NameHidden Code = "name-hidden"
	// NoPrimary means that a database has no primary, and so takes no writes. During the delay, this is a warning.
	NoPrimary Code = "no-primary"
	// NoAnswer means that some or all clients get no address.
	NoAnswer Code = "no-answer"
	// NothingWorks means that some or all clients get only endpoints that are down.
	NothingWorks Code = "nothing-works"
	// InPanic means that some clients get endpoints that are down, because a pool is in panic mode.
	InPanic Code = "panic"
	// OnLastResort means that some or all clients get a last resort, which is not known to be down.
	OnLastResort Code = "last-resort"
	// OnDrained means that clients get drained endpoints, because there are no others.
	OnDrained Code = "on-drained"
	// GaveWay means that clients get drained endpoints, because the others have failed and the drain gives way.
	GaveWay Code = "gave-way"

	// Down means that some of the endpoints in the answers are down.
	Down Code = "down"
	// Unreliable means that clients get endpoints that fail a share of their probes. For a whole pool, this is
	// critical.
	Unreliable Code = "unreliable"
	// FailingRequests means that an endpoint's access logs show errors for most requests, and the probes do not
	// notice.
	FailingRequests Code = "failing-requests"
	// Overloaded means that a pool or region with clients is above its high watermark.
	Overloaded Code = "overloaded"
	// Depleted means that failures have taken most servers of a pool, or left it below `minAvailable`, and it still
	// has clients.
	Depleted Code = "depleted"
	// Unknown means that clients get monitored endpoints whose health is not decided yet, or that too few nodes can
	// probe.
	Unknown Code = "unknown"
	// Unmonitored means that clients get endpoints that have no monitor, so a failure would go unnoticed.
	Unmonitored Code = "unmonitored"

	// Cascading means that the servers of a service fail in turn, each soon after it gets clients, which looks like an
	// overload. Once they are all up again, this is a warning until they are stable.
	Cascading Code = "cascading"

	// ControlRefused means that a scheduled drain or other control was refused when it was due.
	ControlRefused Code = "control-refused"
	// NoDestination means that a scheduled or restored drain gives way, because some of its clients have no other working
	// server.
	NoDestination Code = "no-destination"
	// FailoverPaused means that a step of a real failover has failed, and the run waits for an operator.
	FailoverPaused Code = "failover-paused"

	// RoleAssumed means that a MySQL or MariaDB server passes as a primary although it may be a replica, because the probe
	// may not read its replication status.
	RoleAssumed Code = "role-assumed"
	// NoStandby means that every replica of a working primary has lagged or stopped replicating for a minute, so a
	// promotion would lose writes. Drained replicas do not count, nor do those whose lag was never known.
	NoStandby Code = "no-standby"

	// SidecarSilent means that the sidecar of a server that is up and has clients no longer reports.
	SidecarSilent Code = "sidecar-silent"
	// SidecarFailing means that the sidecar of a server that is up and has clients cannot do one of its jobs.
	SidecarFailing Code = "sidecar-failing"
	// LogSilent means that an access log of a server that is up and has clients is no longer reported.
	LogSilent Code = "log-silent"

	// AddressDown means that an endpoint works, but one of its addresses is dead.
	AddressDown Code = "address-down"
	// AddressUnverified means that an endpoint works, but one of its addresses has never passed a probe, or cannot be
	// probed.
	AddressUnverified Code = "address-unverified"
	// PrivateAddress means that a flattened hostname puts a private or loopback address in public answers.
	PrivateAddress Code = "private-address"
	// Bypassed means that a monitor's `host` no longer leads to its service, or a zone with services is no longer
	// delegated to the nodes. Automatic failovers and drains do not move those clients.
	Bypassed Code = "bypassed"
	// Unsteered means that a service's name has ordinary A or AAAA records, because the service has no server of that
	// address family. Automatic failovers and drains do not move their clients.
	Unsteered Code = "unsteered"
	// NameserverMoved means that a nameserver's records have the former address of a node.
	NameserverMoved Code = "nameserver-moved"
	// NameserverLocal means that a zone's NS records have a name under `.local` or inside Kubernetes, which other
	// resolvers cannot look up.
	NameserverLocal Code = "nameserver-local"
	// NodeUnlisted means that a zone's NS records list some nodes, but leave out another.
	NodeUnlisted Code = "node-unlisted"
	// StaticSecondary means that a listed secondary of a zone with services does not follow automatic failovers and
	// drains. That is possible only below feature level 21.
	StaticSecondary Code = "static-secondary"
)

// Remedies that several kinds share.
const (
	restoreEndpoint = "Bring a server back. To see why each is left out"
	repairEndpoint  = "Repair it; clients return by themselves. To see the probes"

	explainCommand     = "meridian explain {name}"
	healthCommand      = "meridian get health {name}"
	nameserversCommand = "meridian zone nameservers"

	sidecarManual = "/docs/traffic/sidecar#when-a-sidecar-is-silent-or-fails"
)

// kinds declares every kind of finding, with the fields that [Kind] explains. Outages are listed worst first, because
// a service reports only its worst.
var kinds = []Kind{
	{
		Code: ZoneExpired, Severity: policy.SeverityCritical, State: StateDown,
		Singular: "is down", Plural: "are down",
		Next:    "Bring a primary of the zone back. To see the transfers",
		Command: "meridian zone secondary status",
		Manual:  "/docs/operate/troubleshooting#a-zone-has-expired",
		Past:    "got SERVFAIL, because the secondary zone had expired",
		serves:  querystats.ServesNothing,
	},
	{
		Code: NameHidden, Severity: policy.SeverityCritical, State: StateDown,
		Singular: "is down", Plural: "are down",
		Next:    "Delete those records, or the service. To see the answer",
		Command: explainCommand,
		Manual:  "/docs/operate/troubleshooting#a-name-is-hidden",
		Past:    "did not reach the service, because a delegation or DNAME hid its name",
		serves:  querystats.ServesNothing,
	},
	{
		Code: NoPrimary, Severity: policy.SeverityCritical, State: StateDown,
		Delay:    safety.PrimaryGrace,
		Singular: "is down for writers", Plural: "are down for writers",
		Cause:   "their databases have no primary",
		Next:    "Bring the primary back, or make sure that it is stopped and promote a replica. To follow it",
		Command: "meridian get primaries",
		Manual:  "/docs/operate/troubleshooting#a-database-has-no-primary",
		Past:    "had nowhere to write, because the database had no primary",
		serves:  querystats.ServesLastResort,
	},
	{
		Code: NoAnswer, Severity: policy.SeverityCritical, State: StateDown,
		Singular: "is down", Plural: "are down",
		Cause:      "no server is available for some or all clients, so they get no address",
		Next:       restoreEndpoint,
		Command:    explainCommand,
		Manual:     "/docs/operate/troubleshooting#a-service-is-down",
		Past:       "had nowhere to go, and got no address",
		afterDrain: "the clients of %s get no address",
		serves:     querystats.ServesNothing,
	},
	{
		Code: NothingWorks, Severity: policy.SeverityCritical, State: StateDown,
		Singular: "is down", Plural: "are down",
		Cause:   "no server works for some or all clients",
		Next:    "Bring a server back. To see the errors",
		Command: "meridian server list --service {name}",
		Manual:  "/docs/operate/troubleshooting#a-service-is-down",
		Past:    "had nowhere to go, and got the addresses of servers that were down",
		serves:  querystats.ServesLastResort,
	},
	{
		Code: InPanic, Severity: policy.SeverityCritical, State: StateDegraded,
		Singular: "sends clients to dead servers", Plural: "send clients to dead servers",
		Cause:   "a pool has lost too many servers, so panicThreshold keeps them all in the answers",
		Next:    "Bring them back, or drain the pool so that its clients fail over. To see which they are",
		Command: explainCommand,
		Manual:  "/docs/traffic/health#keep-a-failing-pool",
		Past:    "also got the addresses of servers that were down, because of panicThreshold",
	},
	{
		Code: OnLastResort, Severity: policy.SeverityCritical, State: StateFallback,
		Singular: "is on the last resort", Plural: "are on the last resort",
		Cause:   "none of the usual servers is available for some or all clients",
		Next:    restoreEndpoint,
		Command: explainCommand,
		Manual:  "/docs/operate/troubleshooting#a-service-is-down",
		Past:    "got the last resort",
		serves:  querystats.ServesLastResort,
	},
	{
		Code: OnDrained, Severity: policy.SeverityWarning, State: StateFallback,
		Singular: "is running on drained servers", Plural: "are running on drained servers",
		Cause:   "nothing else is available for some or all clients",
		Next:    restoreEndpoint,
		Command: explainCommand,
		Manual:  "/docs/operate/troubleshooting#a-service-is-down",
		Past:    "got drained servers, because there were no others",
		serves:  querystats.ServesDrained,
	},
	{
		Code: GaveWay, Severity: policy.SeverityWarning, State: StateFallback,
		Singular: "is running on drained servers", Plural: "are running on drained servers",
		Cause:   "nothing else works for some or all clients, so a drain gives way",
		Next:    restoreEndpoint,
		Command: explainCommand,
		Manual:  "/docs/operate/troubleshooting#a-service-is-down",
		Past:    "got drained servers, because the drain gave way",
	},
	{
		Code: Down, Severity: policy.SeverityWarning, State: StateDegraded,
		Singular: "is down", Plural: "are down",
		Next:       repairEndpoint,
		Command:    healthCommand,
		Manual:     "/docs/operate/troubleshooting#a-server-is-down",
		Past:       "went down",
		afterDrain: "its clients get servers of %s that are down",
	},
	{
		Code: Unreliable, Severity: policy.SeverityWarning, State: StateDegraded,
		Singular: "is unreliable", Plural: "are unreliable",
		Next:       repairEndpoint,
		Command:    healthCommand,
		Manual:     "/docs/operate/troubleshooting#a-pool-is-unreliable",
		Past:       "became unreliable",
		afterDrain: "its clients get unreliable servers of %s",
	},
	{
		Code: FailingRequests, Severity: policy.SeverityCritical, State: StateDegraded,
		NoticeKey: "requests", Delay: 30 * time.Second,
		Singular: "fails most of its requests", Plural: "fail most of their requests",
		Next:       "Its probes do not notice, so nothing fails over. Repair it, or move its clients",
		Command:    "meridian drain {target} --give-way --reason errors",
		Manual:     "/docs/traffic/health#errors-that-probes-cannot-see",
		Past:       "began to fail most requests",
		afterDrain: "its clients get servers of %s that fail most of their requests",
		findPlaces: findFailingRequests,
	},
	{
		Code: Overloaded, Severity: policy.SeverityCritical, State: StateDegraded,
		NoticeKey: "overload", Delay: 30 * time.Second,
		Singular: "is overloaded", Plural: "are overloaded",
		Cause:      "its load is above its capacity",
		Next:       "Add capacity. To see the loads",
		Command:    "meridian capacity",
		Manual:     "/docs/operate/troubleshooting#a-pool-or-region-is-overloaded",
		Past:       "became overloaded",
		afterDrain: "its clients get overloaded servers of %s",
		findPlaces: findOverloads,
	},
	{
		Code: Cascading, Severity: policy.SeverityCritical, State: StateUp,
		NoticeKey: "cascade", Delay: 5 * time.Second,
		Singular: "looks overloaded", Plural: "look overloaded",
		Cause:     "servers fail in turn, each soon after it gets clients",
		Next:      "Add capacity or reduce the load, and look for requests that crash the servers. To see them",
		Command:   "meridian server list --service {name}",
		Manual:    "/docs/operate/troubleshooting#servers-fail-in-turn",
		findRisks: findCascades,
	},
	{
		Code: Depleted, Severity: policy.SeverityNote, State: StateUp,
		Singular: "has lost too many of its servers", Plural: "have lost too many of their servers",
		Cause:      "the rest get all its clients",
		Next:       "Repair those that still fail. To move the clients of such a pool, give it a minAvailable, and its services another pool. To see them",
		Command:    "meridian server list",
		Manual:     "/docs/operate/troubleshooting#a-pool-or-region-is-overloaded",
		afterDrain: "its clients go to %s, where too many servers are down (see meridian status)",
	},
	{
		Code: Unknown, Severity: policy.SeverityWarning, State: StateUnknown,
		Singular: "is of unknown health", Plural: "are of unknown health",
		Cause:      "too few probes have reported yet",
		Next:       "If this lasts, see why the probes give no result",
		Command:    healthCommand,
		Manual:     "/docs/operate/troubleshooting#servers-stay-unknown",
		afterDrain: "its clients get servers of %s whose health is not known yet",
	},
	{
		Code: Unmonitored, Severity: policy.SeverityNote, State: StateUnmonitored,
		Singular: "is not monitored", Plural: "are not monitored",
		Next:       "Give the pools a monitor",
		Command:    "meridian get pools",
		Manual:     "/docs/traffic/monitors",
		afterDrain: "its clients get servers of %s that are not monitored",
	},
	{
		Code: ControlRefused, Severity: policy.SeverityCritical, State: StateUp,
		NoticeKey: "refused", Delay: 5 * time.Second,
		Singular: "was refused when it was due", Plural: "were refused when they were due",
		Next:      "Its clients have not moved, so keep the servers running. Remove the cause and repeat the command, or give it up",
		Command:   "meridian lift {name}",
		Manual:    "/docs/operate/troubleshooting#a-scheduled-drain-was-refused",
		findRisks: findRefusedControls,
	},
	{
		Code: NoDestination, Severity: policy.SeverityCritical, State: StateUp,
		NoticeKey: "destination", Delay: 5 * time.Second,
		Singular: "has not moved all its clients", Plural: "have not moved all their clients",
		Next:      "Keep its servers running, and repair the others; it then goes on by itself. To give it up",
		Command:   "meridian undrain {name}",
		Manual:    "/docs/operate/troubleshooting#a-scheduled-drain-gives-way",
		findRisks: findWaitingDrains,
	},
	{
		Code: FailoverPaused, Severity: policy.SeverityCritical, State: StateUp,
		NoticeKey: "paused", Delay: time.Second,
		Singular: "is paused", Plural: "are paused",
		Next:      "Retry the step, skip it or abort the run; its drains stay. To see how",
		Command:   "meridian failover show {name}",
		Manual:    "/docs/operate/failover#when-a-run-pauses",
		findRisks: findPausedFailovers,
	},
	{
		Code: RoleAssumed, Severity: policy.SeverityNote, State: StateUp,
		Singular: "may send writers to a replica", Plural: "may send writers to replicas",
		Cause:      "the probe may not read the replication status, so every writable server passes as a primary",
		Next:       "Grant the monitor's user " + monitor.ReplicationGrant + ". To see the roles",
		Command:    "meridian get health",
		Manual:     "/docs/traffic/databases#mysql",
		afterDrain: "its writers go to %s, where a replica may pass as the primary (see meridian status)",
		findPlaces: findAssumedPrimaries,
	},
	{
		Code: NoStandby, Severity: policy.SeverityWarning, State: StateUp,
		NoticeKey: "standby", Delay: 5 * time.Second,
		Singular: "has no replica that can take over", Plural: "have no replica that can take over",
		Cause:     "their replicas lag, or have stopped replicating",
		Next:      "Repair the replication; until then, a promotion loses writes. To see the lag",
		Command:   "meridian get health",
		Manual:    "/docs/traffic/databases#a-replica-that-cannot-take-over",
		findRisks: findLaggingStandbys,
	},
	{
		Code: SidecarSilent, Severity: policy.SeverityWarning, State: StateUp,
		NoticeKey: "sidecar", Delay: 15 * time.Second,
		Singular: "has a silent sidecar", Plural: "have silent sidecars",
		Cause:     "it has stopped, reaches no node, or its token is refused",
		Next:      "On the server, see journalctl -u meridian-sidecar. If the sidecar is retired, forget it; for its ID",
		Command:   "meridian get sources",
		Manual:    sidecarManual,
		findRisks: lapseFinder(SidecarSilent),
	},
	{
		Code: SidecarFailing, Severity: policy.SeverityWarning, State: StateUp,
		NoticeKey: "jobs", Delay: 5 * time.Minute, // jobs also fail during set-up, until the user has edited the web server's file
		Singular: "has a sidecar with a job that fails", Plural: "have sidecars with jobs that fail",
		Next:      "Correct that on the server. To see each job",
		Command:   "meridian server list",
		Manual:    sidecarManual,
		findRisks: lapseFinder(SidecarFailing),
	},
	{
		Code: LogSilent, Severity: policy.SeverityWarning, State: StateUp,
		NoticeKey: "log", Delay: 15 * time.Second,
		Singular: "has a silent access log", Plural: "have silent access logs",
		Cause:     "errors go unnoticed, and no drain can be called safe",
		Next:      "Restart the program that reports it. If the log is retired, forget it; for its ID",
		Command:   "meridian get sources",
		Manual:    sidecarManual,
		findRisks: lapseFinder(LogSilent),
	},
	{
		Code: AddressDown, Severity: policy.SeverityWarning, State: StateUp,
		NoticeKey: "addresses", Delay: 30 * time.Second,
		Singular: "is down", Plural: "are down",
		Next:      "The other addresses work. To see them",
		Command:   healthCommand,
		Manual:    "/docs/traffic/health#several-addresses",
		findRisks: addressFinder(AddressDown),
	},
	{
		Code: AddressUnverified, Severity: policy.SeverityNote, State: StateUp,
		Singular: "is unverified", Plural: "are unverified",
		Next:      "Let the probes through, or remove an address that does not work",
		Command:   healthCommand,
		Manual:    "/docs/traffic/health#several-addresses",
		findRisks: addressFinder(AddressUnverified),
	},
	{
		Code: PrivateAddress, Severity: policy.SeverityNote, State: StateUp,
		Singular: "puts a private address in public answers", Plural: "put private addresses in public answers",
		Cause:     "their hostnames resolve to private or loopback addresses",
		Next:      "If clients outside your network ask, use a public hostname, or use the pool only under inside. To see the addresses",
		Command:   healthCommand,
		Manual:    "/docs/traffic/steering#flattened-hostnames",
		findRisks: findPrivateAddresses,
	},
	{
		Code: Bypassed, Severity: policy.SeverityWarning, State: StateUp,
		NoticeKey: "bypass", Delay: 5 * time.Second,
		Singular: "now leads elsewhere", Plural: "now lead elsewhere",
		Next:      "Correct its records at your DNS provider. If the move was intended",
		Command:   "meridian service dismiss {name}",
		Manual:    "/docs/operate/troubleshooting#clients-bypass-meridian",
		findRisks: findBypasses,
	},
	{
		Code: Unsteered, Severity: policy.SeverityWarning, State: StateUp,
		NoticeKey: "unsteered", Delay: 5 * time.Second,
		Singular: "has unsteered clients", Plural: "have unsteered clients",
		Next:      "Give its servers such addresses with meridian server add --replace-records, or delete the records. To see the servers",
		Command:   "meridian server list",
		Manual:    "/docs/operate/troubleshooting#an-address-record-is-not-steered",
		findRisks: findUnsteered,
	},
	{
		Code: NameserverMoved, Severity: policy.SeverityWarning, State: StateUp,
		Cause:   "lookups that go there are slow, or fail",
		Next:    "Correct it",
		Command: nameserversCommand,
		Manual:  "/docs/zones/zones#change-the-ip-address-of-a-nameserver",
	},
	{
		Code: NameserverLocal, Severity: policy.SeverityWarning, State: StateUp,
		Cause:   "resolvers that prefer the zone's own NS records, such as BIND, answer SERVFAIL",
		Next:    "Replace them with the names in the delegation",
		Command: "meridian zone set {name} {name}. 3600 NS NAMESERVER",
		Manual:  "/docs/operate/kubernetes#nameservers",
	},
	{
		Code: NodeUnlisted, Severity: policy.SeverityNote, State: StateUp,
		Next:    "Unless that is intended",
		Command: nameserversCommand,
		Manual:  "/docs/zones/zones#change-the-ip-address-of-a-nameserver",
	},
	{
		Code: StaticSecondary, Severity: policy.SeverityNote, State: StateUp,
		Next:    "Unless they answer no clients, set followHealth",
		Command: "meridian zone transfer enable {name} --follow-health",
		Manual:  "/docs/zones/transfers#follow-failovers-and-drains",
	},
}
