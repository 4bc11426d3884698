package alarm

import (
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/message"
)

const (
	critical = policy.SeverityCritical
	warning  = policy.SeverityWarning
	note     = policy.SeverityNote
)

// silentDelay is the delay of the alarms about silent nameservers. They have been silent for as long as a lost member by
// then, and this only lets their peers ask once more.
const silentDelay = 8 * time.Second

// splitDelay is the delay of [RegionsSplit]. Clients fail meanwhile, and a link that merely loses packets is heard within it.
const splitDelay = 15 * time.Second

// The effects of [FileBroken] that alter a node's answers. Released nodes send these words, so they must stay.
const (
	WithoutPlaces = "this node locates clients with the built-in data"
	WithoutASNs   = "this node knows no client's AS number"
)

// Alarms about the cluster as a whole.
var (
	NoLeader = declare(Kind{
		Code: "no-leader", Severity: critical, Audience: OwnEvent,
		Meaning: "The node that you asked has no leader, so it takes no changes.",
		Remedy: "Ask another node. If that has none either, [bring a majority " +
			"back](/docs/operate/emergencies#when-the-majority-is-lost).",
	})
	NodeUnreachable = declare(Kind{
		Code: "node-unreachable", Severity: warning,
		Meaning: "A voter cannot be reached. Receivers hear of it as a lost member.",
		Remedy:  "[Restart it, or repair its link](/docs/operate/troubleshooting#a-node-is-cut-off).",
	})
	NoSpareVoter = declare(Kind{
		Code: "no-spare-voter", Severity: warning,
		Meaning: "A voter is missing, and the loss of another would block changes.",
		Remedy:  "Bring it back, or [replace it](/docs/operate/nodes#replace-a-node).",
	})
	NoSpareVantage = declare(Kind{
		Code: "no-spare-vantage", Severity: warning,
		Meaning: "A node or agent is missing, and the loss of another would stop automatic failovers.",
		Remedy:  "Bring it back, or remove it.",
	})
	TooFewVantages = declare(Kind{
		Code: "too-few-vantages", Severity: critical, Audience: Receivers,
		Meaning: "Too few nodes and agents [vote on health](/docs/traffic/health#voting), so nothing can fail over.",
		Remedy:  "Bring the missing ones back, or remove them.",
	})
	AgentSilent = declare(Kind{
		Code: "agent-silent", Severity: warning,
		Meaning: "An agent sends no probe results.",
		Remedy:  "Restart it, or repair its link.",
	})
	AgentAbsent = declare(Kind{
		Code: "agent-absent", Severity: warning,
		Meaning: "An agent has been silent for a minute, and others have taken over its probes.",
		Remedy:  "Restart it, or run `meridian cluster remove`.",
	})
	NoNameserver = declare(Kind{
		Code: "no-nameserver", Severity: critical, Audience: Receivers,
		Meaning: "Only witnesses can be reached, and they serve no DNS.",
		Remedy:  "Start a nameserver, or join a node without `--witness`.",
	})
	DNSSilent = declare(Kind{
		Code: "dns-silent", Severity: critical, MildSeverity: warning, Audience: Receivers, Delay: silentDelay,
		Meaning: "A running node has stopped answering the other nodes' DNS queries. It is a warning while some get answers.",
		Remedy:  "Check its firewall and its log.",
	})
	DNSUnverified = declare(Kind{
		Code: "dns-unverified", Severity: note,
		Meaning: "A node has never answered another's DNS query, so a blocked port would go unnoticed.",
		Remedy:  "Open that port to the nodes, or set `dns.advertise`.",
	})
	EdgesLost = declare(Kind{
		Code: "edges-lost", Severity: warning, Audience: Receivers,
		Meaning: "Edges cannot be reached, or have stopped answering DNS queries.",
		Remedy:  "Repair them, or [confirm that they are off](/docs/operate/edges#when-an-edge-is-dead).",
	})
	EdgesBehind = declare(Kind{
		Code: "edges-behind", Severity: warning, Audience: Receivers,
		Meaning: "Edges can be reached, but are not up to date. They give old answers, or withhold them.",
		Remedy:  "[Check their disks, logs and links](/docs/operate/troubleshooting#a-node-lags).",
	})
	FewNameservers = declare(Kind{
		Code: "few-nameservers", Severity: critical, Audience: Receivers, Delay: silentDelay,
		Meaning: "An edge is lost, and fewer than half of all nameservers are left, or fewer than two. Voters count too.",
		Remedy:  "Bring edges back, or remove those that are gone. A confirmed edge still counts as lost.",
	})
	RegionsSplit = declare(Kind{
		Code: "regions-split", Severity: critical, Audience: Receivers, Delay: splitDelay,
		Meaning: "The voters of two regions have lost each other, but both still report to the leader. One region no longer reaches " +
			"the other's servers, and its clients are still sent there.",
		Remedy: "Repair the link, and leave the databases as they are. If the application may run on both sides, " +
			"[stop the witness meanwhile](/docs/recipes/two-data-centres#when-the-link-is-cut).",
	})
	LargePacketsLost = declare(Kind{
		Code: "large-packets-lost", Severity: warning,
		Meaning: "A link between nodes drops large packets, so changes and automatic failovers may stall.",
		Remedy:  "Correct the MTU, and let ICMP through.",
	})
	StateDiverged = declare(Kind{
		Code: "state-diverged", Severity: critical, MildSeverity: warning, Audience: Receivers, OnEdges: WrongAnswers,
		Meaning: "Nodes hold different states at the same index. It is a warning if only edges are wrong, or if the nodes run " +
			"different builds.",
		Remedy: "A node that differs from the majority rejoins by itself. Otherwise give all nodes the same build, or [replace " +
			"the wrong one](/docs/operate/nodes#replace-a-node).",
	})
	ClusterSplit = declare(Kind{
		Code: "cluster-split", Severity: critical, Audience: Receivers,
		Meaning: "A recovery has split the cluster into two, and both run.",
		Remedy:  "Choose one, and [replace the nodes](/docs/operate/nodes#replace-a-node) of the other.",
	})
	MixedVersions = declare(Kind{
		Code: "mixed-versions", Severity: warning,
		Meaning: "Members run different versions.",
		Remedy:  "[Finish the upgrade](/docs/operate/upgrade).",
	})
	VersionTooOld = declare(Kind{
		Code: "version-too-old", Severity: critical, Audience: Receivers,
		Meaning: "A member runs a version from before the previous release, so it is rejected, and counts as unreachable.",
		Remedy:  "[Give all members the same version](/docs/operate/upgrade#skip-a-release).",
	})
	MemoryLow = declare(Kind{
		Code: "memory-low", Severity: warning, Audience: Receivers,
		Meaning: "The configuration and zones nearly fill the memory of the smallest node, so additions are refused, or soon will be.",
		Remedy:  "[Give it more memory, or shrink them](/docs/reference/limits#when-the-configuration-is-too-large).",
	})
	ClockSkew = declare(Kind{
		Code: "clock-skew", Severity: warning,
		Meaning: "The clocks of two nodes differ.",
		Remedy:  "Check NTP on both.",
	})
	ClusterClock = declare(Kind{
		Code: "cluster-clock", Severity: note,
		Meaning: "The cluster's clock is over a minute from the nodes' clocks.",
		Remedy:  "[Allow for that](/docs/operate/incidents#the-clusters-clock) in freezes and schedules.",
	})
)

// Alarms about the cluster's keys.
var (
	AuthorityExpiring = declare(Kind{
		Code: "authority-expiring", Severity: warning,
		Meaning: "The cluster's certificate authority expires soon.",
		Remedy:  "[Replace it](/docs/operate/emergencies#replace-the-clusters-ca).",
	})
	MemberCertificate = declare(Kind{
		Code: "member-certificate", Severity: critical, MildSeverity: warning, Audience: Receivers,
		Meaning: "A member's cluster certificate has expired. It is a warning while its renewal is only overdue.",
		Remedy:  "Find the renewal's error in that member's log.",
	})
	KeyRefused = declare(Kind{
		Code: "key-refused", Severity: critical, Audience: Receivers,
		Meaning: "A node and those that it reaches refuse each other's keys, so it receives no changes.",
		Remedy:  "[Restart it with a new token](/docs/operate/emergencies#when-nodes-refuse-each-others-keys).",
	})
	RekeyRunning = declare(Kind{
		Code: "rekey-running", Severity: note,
		Meaning: "A rekey is replacing the cluster's keys.",
		Remedy:  "Follow it with `meridian cluster status -w`.",
	})
	RekeyStalled = declare(Kind{
		Code: "rekey-stalled", Severity: warning,
		Meaning: "A rekey has run for over five minutes.",
		Remedy:  "Read the logs of the leader, and of the members that it waits for.",
	})
	RekeyMissed = declare(Kind{
		Code: "rekey-missed", Severity: warning,
		Meaning: "Members missed the last rekey, and get the new keys when they return.",
		Remedy:  "Remove any that may be in other hands.",
	})
	RemovedCalling = declare(Kind{
		Code: "removed-calling", Severity: warning,
		Meaning: "A machine still calls in the name of a removed member.",
		Remedy:  "Shut it down and wipe its disk, or [shut it out](/docs/operate/emergencies#shut-out-a-stolen-node).",
	})
)

// Alarms about one node.
var (
	NodeBehind = declare(Kind{
		Code: "node-behind", Severity: critical, Audience: Receivers, OnEdges: WrongAnswers, edgeKind: EdgesBehind,
		Meaning: "A node is not up to date, so it gives old answers, or withholds them. On edges, this is `edges-behind`.",
		Remedy:  "[Check its disk, log and link](/docs/operate/troubleshooting#a-node-lags).",
	})
	NotParticipating = declare(Kind{
		Code: "not-participating", Severity: critical, Audience: Receivers, OnEdges: WrongAnswers, HoldsBack: true,
		Meaning: "A node takes no part in the cluster, because it is starting, cannot join, or was removed.",
		Remedy:  "Read its log.",
	})
	NotFollowing = declare(Kind{
		Code: "not-following", Severity: critical, Audience: Receivers, OnEdges: WrongAnswers, HoldsBack: true,
		Meaning: "A node cannot store or apply the cluster's changes.",
		Remedy: "Free some space, or repair its disk. If it has stopped applying changes, see [A change hits a " +
			"bug](/docs/operate/troubleshooting#a-change-hits-a-bug).",
	})
	CompileFailed = declare(Kind{
		Code: "compile-failed", Severity: critical, Audience: Receivers, OnEdges: WrongAnswers, HoldsBack: true,
		Meaning: "A node cannot turn the newest state into answers, and serves older ones.",
		Remedy:  "[Take the change back](/docs/operate/troubleshooting#a-change-hits-a-bug).",
	})
	PublisherStuck = declare(Kind{
		Code: "publisher-stuck", Severity: critical, Audience: Receivers, OnEdges: WrongAnswers, HoldsBack: true,
		Meaning: "A node has stopped updating its answers.",
		Remedy:  "[Run `meridian debug`](/docs/operate/troubleshooting#a-node-is-slow-or-stuck), then restart it.",
	})
	SigningFailed = declare(Kind{
		Code: "signing-failed", Severity: critical, Audience: Receivers, OnEdges: WrongAnswers,
		Meaning: "A node cannot sign answers, so validating resolvers get SERVFAIL from it.",
		Remedy:  "Find the cause in its log.",
	})
	ChangesLost = declare(Kind{
		Code: "changes-lost", Severity: critical, Audience: Receivers, Immediate: true, OnEdges: AsOnVoters,
		Meaning: "A node has given up changes that the cluster lacks, so drained servers may get clients, and revoked credentials " +
			"work again.",
		Remedy: "[Repeat what was lost](/docs/operate/emergencies#after-restoring-disk-snapshots).",
	})
	NodeRemoved = declare(Kind{
		Code: "node-removed", Severity: critical, Audience: Receivers,
		Meaning: "The node that you asked was removed from the cluster.",
		Remedy:  "Shut it down, and wipe its data directory.",
	})
	PrimaryUnconfirmed = declare(Kind{
		Code: "primary-unconfirmed", Severity: critical, MildSeverity: warning, Audience: Receivers,
		Meaning: "A node that is behind cannot confirm a database's primary. It is a warning if a cluster manager names one.",
		Remedy:  "[Restore its link to the others](/docs/operate/troubleshooting#a-node-is-cut-off).",
	})
	BreakGlass = declare(Kind{
		Code: "break-glass", Severity: warning,
		Meaning: "A node has a break-glass drain, or has suspended one of the cluster's drains.",
		Remedy:  "[End that](/docs/operate/emergencies#break-glass-drains) once the cluster works.",
	})
	BreakGlassOutage = declare(Kind{
		Code: "break-glass-outage", Severity: critical, Audience: Receivers, OnEdges: WrongAnswers,
		Meaning: "A node with a break-glass drain has no working server for a service.",
		Remedy:  "Undrain its target if that works.",
	})
	CrashLoop = declare(Kind{
		Code: "crash-loop", Severity: critical, Audience: Receivers,
		Meaning: "A member keeps crashing, and has paused its probes and incoming transfers.",
		Remedy:  "[Remove the cause](/docs/reference/guarantees#crash-loops).",
	})
	JournalUnwritable = declare(Kind{
		Code: "journal-unwritable", Severity: critical, Audience: Receivers,
		Meaning: "A node cannot write its journal, so it would serve older data if it restarted alone.",
		Remedy:  "Free some space, or repair its disk.",
	})
	RaftSnapshotUnsaved = declare(Kind{
		Code: "raft-snapshot-unsaved", Severity: warning,
		Meaning: "A node cannot save a raft snapshot, so its log keeps growing.",
		Remedy:  "Free some space, or repair its disk.",
	})
	DiskLow = declare(Kind{
		Code: "disk-low", Severity: warning,
		Meaning: "A node's disk has less than 1 GiB and less than a fifth of its space left.",
		Remedy:  "Free some space.",
	})
	DiskSlow = declare(Kind{
		Code: "disk-slow", Severity: warning,
		Meaning: "A node's disk is so slow that it delays automatic failovers and changes.",
		Remedy:  "Give it a faster disk, or move other work off this one.",
	})
	DataDeleted = declare(Kind{
		Code: "data-deleted", Severity: critical, Audience: Receivers,
		Meaning: "Files in a node's data directory were deleted while it ran.",
		Remedy:  "Find the cause, check its backups, and reload the node.",
	})
	FileBroken = declare(Kind{
		Code: "file-broken", Severity: critical, MildSeverity: warning, Audience: Receivers, OnEdges: WrongAnswers,
		wrongIf: []string{WithoutPlaces, WithoutASNs},
		Meaning: "A node cannot load a certificate, geolocation or ACME file. It is a warning while the node has an earlier copy " +
			"or does not need it yet. An edge notifies only if it lacks a geolocation database.",
		Remedy: "Replace the file, which needs no restart.",
	})
	ConfigBroken = declare(Kind{
		Code: "config-broken", Severity: warning, Audience: Receivers, OnEdges: AsOnVoters,
		Meaning: "A member could not start again with its present node.yaml or Helm values. It runs on with its earlier settings.",
		Remedy:  "Correct them before a restart or an upgrade.",
	})
	PathRestricted = declare(Kind{
		Code: "path-restricted", Severity: warning,
		Meaning: "The systemd unit hides a path in node.yaml, makes it read-only, or deletes its files when the member stops.",
		Remedy:  "Use another path, or [lift the restriction](/docs/operate/install#systemd).",
	})
	ListenerCertificate = declare(Kind{
		Code: "listener-certificate", Severity: critical, MildSeverity: warning, Audience: Receivers,
		Meaning: "The certificate of `api.tls` or `dns.tls` has expired. It is a warning if it soon will.",
		Remedy:  "Replace it.",
	})
	ACME = declare(Kind{
		Code: "acme", Severity: warning,
		Meaning: "A node cannot get or renew its certificate by ACME.",
		Remedy:  "[Check its settings and the challenge](/docs/zones/certificates#meridians-own-certificate).",
	})
	Backup = declare(Kind{
		Code: "backup", Severity: warning,
		Meaning: "A node cannot write its scheduled backups, or writes them with a replaced passphrase.",
		Remedy:  "[Check their directory and passphrase](/docs/operate/backup#schedule-backups).",
	})
	EdgeSetting = declare(Kind{
		Code: "edge-setting", Severity: warning,
		Meaning: "`edge` in node.yaml contradicts how the node joined.",
		Remedy:  "Correct that line, or empty the data directory and join again.",
	})
	SystemResolverSilent = declare(Kind{
		Code: "system-resolver-silent", Severity: note,
		Meaning: "A resolver with which a member finds other nodes and receivers does not answer.",
		Remedy:  "Repair it, or replace it in `/etc/resolv.conf`.",
	})
)

// Alarms about probing.
var (
	ProberStuck = declare(Kind{
		Code: "prober-stuck", Severity: critical, Audience: Receivers,
		Meaning: "A member has stopped probing, so failures may go unnoticed.",
		Remedy:  "[Run `meridian debug`](/docs/operate/troubleshooting#a-node-is-slow-or-stuck), then restart it.",
	})
	VerdictFrozen = declare(Kind{
		Code: "verdict-frozen", Severity: critical, Audience: Receivers,
		Meaning: "Too few members can probe a server, so it stays in the answers even if it fails.",
		Remedy:  "Find the cause with `meridian get health`.",
	})
	QuorumUnreachable = declare(Kind{
		Code: "quorum-unreachable", Severity: critical, Audience: Receivers,
		Meaning: "A monitor's `quorum` needs more members than are probing, so it marks nothing down.",
		Remedy:  "Bring the others back, or relax that setting.",
	})
	CannotProbe = declare(Kind{
		Code: "cannot-probe", Severity: warning,
		Meaning: "A member cannot probe a server, and so does not know its health.",
		Remedy:  "[Find the cause](/docs/operate/troubleshooting#servers-stay-unknown) with `meridian get health`.",
	})
	Abstaining = declare(Kind{
		Code: "abstaining", Severity: critical, MildSeverity: warning, Audience: Receivers,
		Meaning: "The only voter reaches no reference target, and so ignores failed probes. It is a warning for a member of a " +
			"larger cluster.",
		Remedy: "Check its network and its [reference targets](/docs/traffic/health#reference-targets).",
	})
	ReferencesMissing = declare(Kind{
		Code: message.ReferencesMissing, Severity: warning, MildSeverity: note,
		Meaning: "`probing.reference` has too few targets outside your regions. It is a note with nodes in three regions, or under Helm in one.",
		Remedy:  "[List two](/docs/traffic/health#reference-targets).",
	})
	ReferenceUnreachable = declare(Kind{
		Code: "reference-unreachable", Severity: note,
		Meaning: "A reference target stays unreachable.",
		Remedy:  "If it has gone away, replace it in `probing.reference`.",
	})
	HostnameUnresolved = declare(Kind{
		Code: "hostname-unresolved", Severity: warning,
		Meaning: "A server's hostname cannot be resolved.",
		Remedy:  "Find the cause with `meridian get health`.",
	})
	ResolverSilent = declare(Kind{
		Code: "resolver-silent", Severity: warning,
		Meaning: "A resolver does not answer the lookups of probes.",
		Remedy:  "Repair it, or list others in `probing.resolvers`.",
	})
	ProbesNoResolver = declare(Kind{
		Code: "probes-no-resolver", Severity: warning,
		Meaning: "A member cannot look up some servers, and casts no vote on them by itself.",
		Remedy:  "Check its resolvers.",
	})
	ProbesExpiredAddress = declare(Kind{
		Code: "probes-expired-address", Severity: warning,
		Meaning: "A member cannot look up some servers, and probes their last known addresses.",
		Remedy:  "Check its resolvers.",
	})
	ProbesNoRoute = declare(Kind{
		Code: "probes-no-route", Severity: warning,
		Meaning: "A member has no IPv4 or no IPv6 route, and casts no vote on the servers that need it.",
		Remedy:  "Give it one, or probe an address of the other family.",
	})
	ProbesOtherAddress = declare(Kind{
		Code: "probes-other-address", Severity: note,
		Meaning: "A member has no route to the first address of some servers, and probes their other one.",
		Remedy:  "Give it a route, if it should probe the first.",
	})
	ProbesNoCABundle = declare(Kind{
		Code: "probes-no-ca-bundle", Severity: warning,
		Meaning: "A member has no CA certificates, and casts no vote where it needs them.",
		Remedy:  "Install `ca-certificates`, or set `ca` in the monitor.",
	})
	ProbesNoFiles = declare(Kind{
		Code: "probes-no-files", Severity: warning,
		Meaning: "A member has too many open files to probe.",
		Remedy:  "Raise its limit.",
	})
	ProbesNoPorts = declare(Kind{
		Code: "probes-no-ports", Severity: warning,
		Meaning: "A member has no free port or source address for its probes.",
		Remedy:  "Check its addresses and its range of local ports.",
	})
	ProbesNoBuffers = declare(Kind{
		Code: "probes-no-buffers", Severity: warning,
		Meaning: "A member's kernel has no memory for the connections of probes.",
		Remedy:  "Check its free memory and the size of its neighbour table.",
	})
	ProbesOverloaded = declare(Kind{
		Code: "probes-overloaded", Severity: warning,
		Meaning: "A member is short of CPU, so it probes less often than configured.",
		Remedy:  "Give it more CPU, lengthen the monitors' `interval`, or add agents and set `vantages`.",
	})
	ProbesWaiting = declare(Kind{
		Code: "probes-waiting", Severity: warning,
		Meaning: "A member cannot wait for enough probes at once, so it probes less often than configured.",
		Remedy:  "Raise its limit on open files, or shorten the monitors' `timeout`.",
	})
)

// Alarms about zones.
var (
	ZoneExpired = declare(Kind{
		Code: "zone-expired", Severity: critical, Audience: Receivers,
		Meaning: "A secondary zone has expired, and answers SERVFAIL. This shares its code and its notice with the finding about " +
			"the zone's services.",
		Remedy: "[Bring a primary of the zone back](/docs/operate/troubleshooting#a-zone-has-expired).",
	})
	SecondaryZone = declare(Kind{
		Code: "secondary-zone", Severity: critical, MildSeverity: warning, Audience: Receivers,
		Meaning: "A secondary zone with services now arrives signed, and is refused. It is a warning if a refresh has failed, or a catalog waits for " +
			"approval.",
		Remedy: "Find the cause with `meridian zone secondary status`.",
	})
	SignaturesExpired = declare(Kind{
		Code: "signatures-expired", Severity: critical, MildSeverity: warning, Audience: Receivers,
		Meaning: "The signatures that a secondary zone got from its primary have expired. The count of many such zones is a " +
			"warning.",
		Remedy: "Have the primary [sign the zone again](/docs/zones/secondary#signed-zones).",
	})
	SecondaryServer = declare(Kind{
		Code: "secondary-server", Severity: warning,
		Meaning: "A secondary nameserver lags behind a zone.",
		Remedy:  "Find the cause with `meridian zone transfer status`.",
	})
	DSWithoutKey = declare(Kind{
		Code: "ds-without-key", Severity: critical, Audience: OwnEvent,
		Meaning: "The parent of a signed zone has a DS record that matches none of its keys, so validating resolvers fail.",
		Remedy:  "Correct the DS record, as `meridian zone status` says.",
	})
	SignedZone = declare(Kind{
		Code: "signed-zone", Severity: warning,
		Meaning: "A signed zone's parent has a stray DS record, or one of its delegated servers fails.",
		Remedy:  "Do what `meridian zone status` says.",
	})
)
