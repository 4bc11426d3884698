package assess

import (
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/querystats"
	"github.com/meridian-gtm/meridian/policy/safety"
)

// The codes of findings. Each has a row in kinds.
const (
	ZoneExpired  Code = "zone-expired"  // a name of the service gets SERVFAIL
	NameHidden   Code = "name-hidden"   // a delegation or DNAME takes precedence over a name of the service
	NoPrimary    Code = "no-primary"    // database writers have no server
	NoAnswer     Code = "no-answer"     // clients get no address
	NothingWorks Code = "nothing-works" // clients get only endpoints that are down
	InPanic      Code = "panic"         // some clients get endpoints that are down, because a pool is in panic mode
	OnLastResort Code = "last-resort"   // clients get a last resort that is not known to be down
	OnDrained    Code = "on-drained"    // clients get drained endpoints, because nothing else is undrained
	GaveWay      Code = "gave-way"      // clients get drained endpoints, because their drain gives way

	Down            Code = "down"
	Unreliable      Code = "unreliable"
	FailingRequests Code = "failing-requests" // access logs show errors for most requests, and the probes do not notice
	Overloaded      Code = "overloaded"
	Depleted        Code = "depleted"    // a pool has lost most of its servers, or is below minAvailable, and keeps its clients
	Unknown         Code = "unknown"     // it is monitored, but has no verdict, or one that too few vantages can renew
	Unmonitored     Code = "unmonitored" // a failure would go unnoticed

	ControlRefused Code = "control-refused" // a scheduled drain or other control did not start when it was due

	AddressDown       Code = "address-down"       // an endpoint is up, but one of its addresses is not
	AddressUnverified Code = "address-unverified" // an address has never passed a probe, or cannot be probed
	PrivateAddress    Code = "private-address"    // a flattened hostname puts a private or loopback address in public answers
	NameserverMoved   Code = "nameserver-moved"   // a nameserver is at a node's former address
	NodeUnlisted      Code = "node-unlisted"      // a zone lists other nodes, but not this one
	StaticSecondary   Code = "static-secondary"   // a listed secondary of a zone with services does not follow health
)

// Remedies that several kinds share.
const (
	restoreEndpoint = "Bring an endpoint back. To see why each is left out"
	repairEndpoint  = "Repair it; clients return by themselves. To see the probes"

	explainCommand     = "meridian explain {name}"
	healthCommand      = "meridian get health {name}"
	nameserversCommand = "meridian zone nameservers"
)

// kinds declares every kind of finding, with the fields that [Kind] explains. Outages are listed worst first, because
// a service reports only its worst.
var kinds = []Kind{
	{
		Code: ZoneExpired, Severity: policy.SeverityCritical, State: StateDown,
		Singular: "is down", Plural: "are down",
		Next:    "Bring a primary of the zone back. To see the transfers",
		Command: "meridian zone secondary status",
		Manual:  "/docs/troubleshooting#a-zone-has-expired",
		Past:    "got SERVFAIL, because the secondary zone had expired",
		serves:  querystats.ServesNothing,
	},
	{
		Code: NameHidden, Severity: policy.SeverityCritical, State: StateDown,
		Singular: "is down", Plural: "are down",
		Next:    "Delete those records, or the service. To see the answer",
		Command: explainCommand,
		Manual:  "/docs/troubleshooting#a-name-is-hidden",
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
		Manual:  "/docs/troubleshooting#a-database-has-no-primary",
		Past:    "had nowhere to write, because the database had no primary",
		serves:  querystats.ServesLastResort,
	},
	{
		Code: NoAnswer, Severity: policy.SeverityCritical, State: StateDown,
		Singular: "is down", Plural: "are down",
		Cause:      "no endpoint is available for some or all clients, so they get no address",
		Next:       restoreEndpoint,
		Command:    explainCommand,
		Manual:     "/docs/troubleshooting#a-service-is-down",
		Past:       "had nowhere to go, and got no address",
		afterDrain: "the clients of %s get no address",
		serves:     querystats.ServesNothing,
	},
	{
		Code: NothingWorks, Severity: policy.SeverityCritical, State: StateDown,
		Singular: "is down", Plural: "are down",
		Cause:   "nothing works for some or all clients, so they get endpoints that are down",
		Next:    restoreEndpoint,
		Command: explainCommand,
		Manual:  "/docs/troubleshooting#a-service-is-down",
		Past:    "had nowhere to go, and got the addresses of endpoints that were down",
		serves:  querystats.ServesLastResort,
	},
	{
		Code: InPanic, Severity: policy.SeverityCritical, State: StateDegraded,
		Singular: "sends clients to dead servers", Plural: "send clients to dead servers",
		Cause:   "a pool has lost too many servers, so panicThreshold keeps them all in the answers",
		Next:    "Bring them back, or drain the pool so that its clients fail over. To see which they are",
		Command: explainCommand,
		Manual:  "/docs/health#keep-a-failing-pool",
		Past:    "also got the addresses of endpoints that were down, because of panicThreshold",
	},
	{
		Code: OnLastResort, Severity: policy.SeverityCritical, State: StateFallback,
		Singular: "is on the last resort", Plural: "are on the last resort",
		Cause:   "none of the usual endpoints is available for some or all clients",
		Next:    restoreEndpoint,
		Command: explainCommand,
		Manual:  "/docs/troubleshooting#a-service-is-down",
		Past:    "got the last resort",
		serves:  querystats.ServesLastResort,
	},
	{
		Code: OnDrained, Severity: policy.SeverityWarning, State: StateFallback,
		Singular: "is running on drained endpoints", Plural: "are running on drained endpoints",
		Cause:   "nothing else is available for some or all clients",
		Next:    restoreEndpoint,
		Command: explainCommand,
		Manual:  "/docs/troubleshooting#a-service-is-down",
		Past:    "got drained endpoints, because there were no others",
		serves:  querystats.ServesDrained,
	},
	{
		Code: GaveWay, Severity: policy.SeverityWarning, State: StateFallback,
		Singular: "is running on drained endpoints", Plural: "are running on drained endpoints",
		Cause:   "nothing else works for some or all clients, so a drain gives way",
		Next:    restoreEndpoint,
		Command: explainCommand,
		Manual:  "/docs/troubleshooting#a-service-is-down",
		Past:    "got drained endpoints, because the drain gave way",
	},
	{
		Code: Down, Severity: policy.SeverityWarning, State: StateDegraded,
		Singular: "is down", Plural: "are down",
		Next:       repairEndpoint,
		Command:    healthCommand,
		Manual:     "/docs/troubleshooting#an-endpoint-is-down",
		Past:       "went down",
		afterDrain: "its clients get endpoints of %s that are down",
	},
	{
		Code: Unreliable, Severity: policy.SeverityWarning, State: StateDegraded,
		Singular: "is unreliable", Plural: "are unreliable",
		Next:       repairEndpoint,
		Command:    healthCommand,
		Manual:     "/docs/troubleshooting#a-pool-is-unreliable",
		Past:       "became unreliable",
		afterDrain: "its clients get unreliable endpoints of %s",
	},
	{
		Code: FailingRequests, Severity: policy.SeverityCritical, State: StateDegraded,
		NoticeKey: "requests", Delay: 30 * time.Second,
		Singular: "fails most of its requests", Plural: "fail most of their requests",
		Next:       "Its probes do not notice, so nothing fails over. Repair it, or move its clients",
		Command:    "meridian drain {target} --give-way --reason errors",
		Manual:     "/docs/errors",
		Past:       "began to fail most requests",
		afterDrain: "its clients get endpoints of %s that fail most of their requests",
		findPlaces: findFailingRequests,
	},
	{
		Code: Overloaded, Severity: policy.SeverityCritical, State: StateDegraded,
		NoticeKey: "overload", Delay: 30 * time.Second,
		Singular: "is overloaded", Plural: "are overloaded",
		Cause:      "its load is above its capacity",
		Next:       "Add capacity, or end a drain. To see the loads",
		Command:    "meridian capacity",
		Manual:     "/docs/troubleshooting#a-pool-or-region-is-overloaded",
		Past:       "became overloaded",
		afterDrain: "its clients get overloaded endpoints of %s",
		findPlaces: findOverloads,
	},
	{
		Code: Depleted, Severity: policy.SeverityNote, State: StateUp,
		Singular: "has lost too many of its servers", Plural: "have lost too many of their servers",
		Cause:      "the rest get all its clients",
		Next:       "Repair those that still fail. To move the clients of such a pool, give it a minAvailable, and its services another pool. To see the probes",
		Command:    "meridian get health --state down",
		Manual:     "/docs/troubleshooting#a-pool-or-region-is-overloaded",
		afterDrain: "its clients go to %s, where too many servers are down (see meridian status)",
	},
	{
		Code: Unknown, Severity: policy.SeverityWarning, State: StateUnknown,
		Singular: "is of unknown health", Plural: "are of unknown health",
		Cause:      "too few probes have reported yet",
		Next:       "If this lasts, see why the probes give no result",
		Command:    healthCommand,
		Manual:     "/docs/troubleshooting#endpoints-stay-unknown",
		afterDrain: "its clients get endpoints of %s that have no verdict yet",
	},
	{
		Code: Unmonitored, Severity: policy.SeverityNote, State: StateUnmonitored,
		Singular: "is not monitored", Plural: "are not monitored",
		Next:       "Give the pools a monitor",
		Command:    "meridian get pools",
		Manual:     "/docs/monitors",
		afterDrain: "its clients get endpoints of %s that are not monitored",
	},
	{
		Code: ControlRefused, Severity: policy.SeverityCritical, State: StateUp,
		NoticeKey: "refused", Delay: 5 * time.Second,
		Singular: "was refused when it was due", Plural: "were refused when they were due",
		Next:      "Its clients have not moved, so keep the servers running. Remove the cause and repeat the command, or give it up",
		Command:   "meridian lift {name}",
		Manual:    "/docs/troubleshooting#a-scheduled-drain-was-refused",
		findRisks: findRefusedControls,
	},
	{
		Code: AddressDown, Severity: policy.SeverityWarning, State: StateUp,
		NoticeKey: "addresses", Delay: 30 * time.Second,
		Singular: "is down", Plural: "are down",
		Next:      "The other addresses work. To see them",
		Command:   healthCommand,
		Manual:    "/docs/health#several-addresses",
		findRisks: addressFinder(AddressDown),
	},
	{
		Code: AddressUnverified, Severity: policy.SeverityNote, State: StateUp,
		Singular: "is served unchecked", Plural: "are served unchecked",
		Next:      "Let the probes through, or remove an address that does not work",
		Command:   healthCommand,
		Manual:    "/docs/health#several-addresses",
		findRisks: addressFinder(AddressUnverified),
	},
	{
		Code: PrivateAddress, Severity: policy.SeverityNote, State: StateUp,
		Singular: "puts a private address in public answers", Plural: "put private addresses in public answers",
		Cause:     "their hostnames resolve to private or loopback addresses",
		Next:      "If clients outside your network ask, use a public hostname, or use the pool only under inside. To see the addresses",
		Command:   healthCommand,
		Manual:    "/docs/steering-reference#flattened-hostnames",
		findRisks: findPrivateAddresses,
	},
	{
		Code: NameserverMoved, Severity: policy.SeverityWarning, State: StateUp,
		Cause:   "lookups that go there are slow, or fail",
		Next:    "Correct it",
		Command: nameserversCommand,
		Manual:  "/docs/zones#change-the-ip-address-of-a-nameserver",
	},
	{
		Code: NodeUnlisted, Severity: policy.SeverityNote, State: StateUp,
		Next:    "Unless that is intended",
		Command: nameserversCommand,
		Manual:  "/docs/zones#change-the-ip-address-of-a-nameserver",
	},
	{
		Code: StaticSecondary, Severity: policy.SeverityNote, State: StateUp,
		Next:    "Unless they answer no clients, set followHealth",
		Command: "meridian zone transfer enable {name} --follow-health",
		Manual:  "/docs/transfers#follow-failovers-and-drains",
	},
}
