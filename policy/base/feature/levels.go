// Package feature defines the feature levels, which let nodes of different versions share a cluster during an upgrade.
// It holds only the numbers: each package decides which level its own settings need. [Latest] is the highest.
package feature

// The feature levels. Each node announces the highest level that it can apply. A change that needs a level is held back
// until every member supports it and the leader has raised the level in force.
const (
	Cookies  = 2  // State may hold cookie keys
	Steering = 3  // State may hold measured latencies and loads, and every kind of branch
	Health   = 4  // every kind of monitor, composed health, failure domains, planned drains
	Access   = 5  // tokens with roles
	Review   = 6  // audit and revisions, users and scopes, drafts, notifications
	Drill    = 7  // every kind of control, ramps, every kind of safety rule, switches, drills and reports
	Restore  = 8  // absent agents, and restoring backups
	Roles    = 9  // database roles, and resolving external host names
	Zones    = 10 // DNSSEC, zone transfers, dynamic updates and shared certificates
	Guards   = 11 // DNSSEC heeds canaries and delegations; rollovers can be drafted or interrupted

	// Level 12 has a name for each of its subjects.
	Codes     = 12 // the state hash covers decisions and reason codes, not their wording
	Grants    = 12 // using a secret or hiding a service needs permission
	Failover  = 12 // new settings for monitors, pools and drains
	Records   = 12 // one change can turn records into a service, or back
	Wildcards = 12 // transfers copy a wildcard service to the names that challenges would take from it
	Backoff   = 12 // failed ACME orders wait for Retry-After, and for up to a day
	Shedding  = 12 // the leader commits the share that overloaded pools shed
	Beacons   = 12 // beacons steer by AS and country, and only with enough networks
	Moves     = 12 // DNSSEC steps heed the delegated servers; signing drops copied signatures; imports keep DS records
	Owners    = 12 // objects and endpoints have owners, and endpoints can be written one at a time
	Inside    = 12 // a service can answer inside sources from a tree of their own
	Forecasts = 12 // committed weights of clients, the safety rule maxLoad, and predicted loads in drills

	// Transfers keep every steered name and fit the limits of BIND, and a zone that starts arriving signed cannot lower
	// its serial.
	Secondaries = 12

	// Drills wait for traffic to leave and report how it did, and servers have tokens to ask whether they are drained.
	Tail = 12

	// Level 13 has a name for each of its subjects.
	FailureRates    = 13 // verdicts on the share of failed probes, and the monitor setting maxFailureRate
	NewAddresses    = 13 // an endpoint's new address does not inherit the verdicts on the old one
	IPv6Answers     = 13 // secondaries get no IPv6 last resort beside working IPv4 endpoints
	EarlyLoadChecks = 13 // a log entry can carry the results of maxLoad rules
	Subdivisions    = 13 // the cluster can select the built-in geolocation data with states and provinces

	// The cluster remembers the sources of traffic data and retracted loads, forecasts conserve load, reports keep the
	// rows of their verdict, a control can target an address, drains and drill steps keep their threshold, and tokens can
	// have the role observer.
	Evidence = 13

	// Level 14 has a name for each of its subjects.
	ServerRates = 14 // each server keeps its own failure rate, and rates only add moves
	Islands     = 14 // members record where they answer DNS, and the leader adopts the failures that an island saw
	Receivers   = 14 // notifications by email, and to Teams and Discord
	Findings    = 14 // safety rules and ramps do not count an unreliable endpoint as healthy
	Outages     = 14 // drills simulate outages, and the leader judges every drill by where the clients are
	KeepNames   = 14 // the safety rule maxRemoved, the record of large losses of names, and trials of checks

	// Level 15 has a name for each of its subjects.
	Addresses  = 15 // each address of an endpoint has verdicts of its own
	Responsive = 15 // verdicts record how a target fails, and lastResort can be responsive
	Pages      = 15 // the record of an open page lists its problems, and alerts have the label cause
	Undrains   = 15 // the state records the drains that have just ended
	Timeline   = 15 // the reports of single servers evict no others
	Endpoints  = 15 // the audit log stores single endpoints, and registrations and their drains can end
	Nodes      = 15 // root on any node is an admin, former addresses are remembered, and expired tokens make room

	SecretHeaders = 15 // HTTP monitors take request headers from secrets

	// Level 16 has a name for each of its subjects.
	WindowTimeouts  = 16 // the timeout of a drill's window step fails it, instead of standing for the end of the window
	FlattenedHints  = 16 // the refusal of a control on an address names the flattened endpoints that have it
	RenamedDrains   = 16 // a change warns if the address of a drained endpoint returns under another name
	SteeredRules    = 16 // the never-empty and healthy rules judge the answers
	IdleFailures    = 16 // downWhen ignores the failures of endpoints that are drained, unused or standbys
	RefusedControls = 16 // a control replaces a scheduled one like it that was refused
	Subjects        = 16 // two logins with one issuer and subject are one person
	ProbedNames     = 16 // a change to the name that a pool's probes ask for needs the scopes of the pool and its secrets
	KeptEntries     = 16 // each writer's newest audit entries outlast a flood of others
	NAT64           = 16 // flattening leaves out NAT64 addresses, also those in the cluster's own zones
	LiveEndpoints   = 16 // a restore leaves registered endpoints as they are
	GradualMoves    = 16 // shares, steps and ramps divide the clients, instead of being weights inside a pool
	LiveHints       = 16 // the hints in an endpoint's SVCB and HTTPS records leave out its dead addresses
	Banners         = 16 // TCP monitors can send data and expect a reply
	MultiPrimary    = 16 // the members of a Galera cluster are not rivals, and verdicts mark a role that is only assumed
	DivergedRivals  = 16 // a rival that lacks the primary's writes does not take over when the primary fails
	Receipts        = 16 // the state records what each receiver has accepted, and which are failing
	RemovedFailures = 16 // an audit entry lists the endpoints that were down when its change removed them
	HostnameDrains  = 16 // a control can target a server by its hostname

	// Level 17 has a name for each of its subjects.
	PoolRamps    = 17 // a ramp keeps clients in a pool that stayed available
	Destinations = 17 // steps and scheduled drains wait until their clients have a working destination
	DeadIPv6     = 17 // a service's last IPv6 server can be drained while it is down
	OwnLifts     = 17 // another team's use of a server does not keep a scoped token from lifting its own drain
	Renames      = 17 // drains and holds follow the servers that a change renames
	Donors       = 17 // verdicts mark the members of a Galera cluster that are not synced, and writers avoid them
	Repairs      = 17 // an audit entry lists the endpoints that were down when its change altered their probes
	Relapses     = 17 // verdicts record relapses, and clients are spread over destinations that fail in turn
	AliasDrains  = 17 // a drain that gives way counts in the choice between a service's hostnames and its addresses
	Memory       = 17 // nodes announce their memory

	Promotions = 17 // the leader adopts the promotions that nodes followed without it

	CombinedKeys = 17 // an emergency rollover can replace a combined DNSSEC key

	Witnesses = 17 // a member can be a witness, and the state records which nodes have stopped

	Failovers = 17 // a plan can be run as a real failover, and drills run beside the controls that agree with them

	Bypasses = 17 // the state records entry points, a restore elsewhere pauses scheduled drills, and simulated outages take new servers

	MemberKeys = 17 // the state records each member's public key, and the cluster can replace its keys

	AgentTokens = 17 // tokens can have the role agent, a restore can leave out access, and the backups' passphrase can change

	AccessEvents = 17 // receivers can subscribe to changes of access

	Leavers = 17 // tokens record the person behind them, the CLI can get a session, and a person's access can be ended

	Sidecars = 17 // tokens can have the role sidecar, and the cluster remembers the sidecars that have checked in

	OffSettings   = 17 // a monitor's confirm and maxFailureRate can be off
	Unpruned      = 17 // a document does not delete the receivers and safety rules that no file has written
	MonitorScopes = 17 // a scope can cover monitors

	Edges = 17 // a member can be an edge

	Undos = 17 // an audit entry says which revision its change undid

	Reboots = 18 // a sidecar's token can have the scope reboot/POOL, and drain its server for a reboot

	// Level 19 has a name for each of its subjects.
	ReplicaLag = 19 // verdicts record whether a replica's lag has been known, and since when it lags
	RealRuns   = 19 // runs judge servers as the answers do and record stalls, and a real one does not wait for its dead targets

	// Level 20 has a name for each of its subjects.
	Machines  = 20 // a drain of a registered server holds for its machine, and not for the next one with its address
	JobTokens = 20 // the audit log counts short-lived tokens as one writer, and the state remembers the names of former tokens

	RekeyTokens = 20 // the admin token of a rekey belongs to no person

	// Level 21 has a name for each of its subjects.
	SafeDefaults    = 21 // confirm, maxFailureRate, lastResort and ttl have new defaults
	LiveTransfers   = 21 // every transfer follows failovers and drains
	IPv4First       = 21 // IPv6 moves no IPv4 client, unless a service sets families
	ProvenAddresses = 21 // a further address is served only once it has passed a probe, and a new service waits for its first choice
	Unsteered       = 21 // a service with only IPv4 takes the place of AAAA records, and a probe fails on a CNAME loop
	HashedNames     = 21 // a zone that is newly signed gets NSEC3
	NarrowGrants    = 21 // a new TSIG grant without types leaves out NS, SOA and DS
	UserAgents      = 21 // HTTP monitors can set the User-Agent

	ForcedDrains = 21 // an immediate drain needs a working destination, unless it is forced

	KeptNames   = 21 // every cluster gets the rule against mass deletions
	SparedZones = 21 // a document does not delete the transfers and secondary zones that no file has written

	ClusterPassphrase = 21 // every cluster has a passphrase for its backups, and the state records whether it has been shown

	RestoredDrains = 21 // a restore brings back no drain that has ended, and keeps those of a real failover as such
)

// Latest is the highest level that this version can apply. A new cluster starts at level 1.
const Latest = SafeDefaults

// PreviousRelease is the release before this version, and Previous is its level. This version runs beside no member with
// a lower one. It still applies every lower level, because stored data can have any.
const (
	PreviousRelease = "0.9.0"
	Previous        = 20
)
