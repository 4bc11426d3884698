// Package local groups what belongs to one node alone: node.yaml (nodeconfig), the data directory and scheduled
// backups (datadir), its own copy of the state (journal), certificates and geographic data (reload, acme), the API's
// sockets (apiserver), and the handover to a new process (restart).
//
// Of the node's groups, it may import base and telemetry.
package local
