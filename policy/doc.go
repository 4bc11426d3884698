// Package policy defines Meridian's data model: the configuration that operators declare, the decisions of the cluster,
// and the immutable [State] that holds both. Start reading at state.go and config.go. DESIGN.md says how
// to add a field or an object to the configuration.
//
// It knows nothing of sockets, files, clocks or randomness, and imports only the groups base and model. A
// published State never changes. To make a new one, call [State.Clone] and modify the clone's trees,
// which copy only the parts that change.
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
//   - control*.go, reboot.go and shared_addresses.go: drains and other overrides; target.go and endpoint_id.go: what they name;
//   - traffic_*.go: the logs and loads that show whether a drained server's traffic has left;
//   - registration.go, fleet.go and machine.go: servers that register themselves;
//   - health_*.go: checks, reports and verdicts; address_*.go: those of an endpoint's single addresses;
//   - hostname_*.go: endpoints that are given by name;
//   - database_*.go: the primaries of database pools;
//   - drill_*.go: the runs of drills, and simulated outages;
//   - zone_*.go: incoming and outgoing transfers, with their configuration;
//   - nameservers.go and entry_point.go: the names that lead clients to the cluster; certificate.go: certificates from ACME;
//   - status_*.go: results that nodes compute for the API, and that are not replicated.
//
// # Subfolders
//
// From the bottom up: base has the building blocks, and model the parts of the state that this package imports. zones
// parses zones and rolls their keys, and document parses the configuration. health turns probes' results into verdicts,
// answers decides which servers a client gets, writes changes the state, and views describes it for people. All of them
// are as pure as this package.
package policy
