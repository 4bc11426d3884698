// Package policy defines Meridian's data model: the configuration that operators declare, the decisions of the cluster,
// and the immutable [State] that holds both. Start reading at state.go and config.go. DESIGN.md says how
// to add a field or an object to the configuration.
//
// It knows nothing of sockets, files, clocks or randomness, and imports no package of Meridian but its own leaves, such
// as dnszone, monitor and zonesign. A published State never changes. To make a new one, call [State.Clone] and modify the
// clone's trees, which copy only the parts that change.
//
// Times of type int64 are by the state clock unless stated otherwise: nanoseconds, close to Unix time, which the leader
// advances (see [Header]).
//
// # Files
//
// File names group the subjects:
//   - state*.go: the state and its tables; change_outcome.go and decision_reason.go: what it keeps of each change;
//   - config*.go: the objects of the configuration document, each with its validation;
//   - validate_*.go: the validation of steering trees and drill plans, and of only what a change has touched;
//   - draft.go: changes that wait for a review or a canary; name_loss.go: changes that removed many names;
//   - access*.go: roles, scopes and credentials;
//   - members*.go: the cluster's members, with their keys and stops; level.go: the feature level that they support;
//   - control*.go and shared_addresses.go: drains and other overrides;
//   - traffic_*.go: the logs and loads that show whether a drained server's traffic has left;
//   - registration.go and fleet.go: servers that register themselves;
//   - health_*.go: checks, reports and verdicts; address_*.go: those of an endpoint's single addresses;
//   - hostname_*.go: endpoints that are given by name;
//   - database_*.go: the primaries of database pools;
//   - drill_*.go: the runs of drills, and simulated outages;
//   - zone_*.go: incoming and outgoing transfers, with their configuration;
//   - nameservers.go and entry_point.go: the names that lead clients to the cluster;
//   - status_*.go: results that nodes compute for the API, and that are not replicated.
//
// # Subpackages
//
// docs/design.md lists these in the order of their imports. By subject, they are:
//   - Changing the state: change applies every write, and safety rejects the dangerous ones. impact and
//     internal/renames work out what else a write affects. feature has the levels, and backup the format of backups.
//   - The audit log: auditlog defines its entries, and internal/auditscan reads parts of them.
//   - Holding the state: cowtree and internal/statehash.
//   - Reading the configuration: document and textfile parse it. units, schedule, location and secrets define its
//     values, with internal/jsonform and internal/validate.
//   - Health: monitor has the settings, and health turns probe results into verdicts.
//   - Answers: steer evaluates steering trees, snapshot compiles the state, and geo locates clients with
//     data that geo/gen builds.
//   - Load: feed has the reported latencies and loads, and querystats the query rates. capacity predicts loads, and
//     shed moves clients away from an overload.
//   - Whether clients are all right: assess decides it, with internal/grade and internal/whatif. tail decides whether
//     traffic has left a drained server, and drill runs drills and writes their reports.
//   - Zones: dnszone holds them, zonefile parses and validates them, and edition makes their versions for secondaries.
//   - Keys: zonesign, dnskey, keyfile and rollover for DNSSEC; tsigkey for TSIG; acmecert for TLS certificates.
//   - Text for people: message has what change may store, and apierr the refusals. wording describes activity, and
//     notification defines events and their receivers. alarm declares the alarms of nodes and of the cluster.
//   - Memory: budget shares it among requests and transfers, and prefetch gives hints to the processor's cache.
//     internal/caches holds the process-wide caches.
package policy
