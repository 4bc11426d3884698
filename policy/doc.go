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
// File names group the subjects:
//   - config_*.go: the objects of the configuration document, each with its validation;
//   - access_*.go: roles, scopes and credentials;
//   - control*.go: drains and other overrides;
//   - health_*.go: checks, reports and verdicts;
//   - database_*.go: the primaries of database pools;
//   - zone_*.go: incoming and outgoing transfers, with their configuration;
//   - status_*.go: results that nodes compute for the API, and that are not replicated.
package policy
