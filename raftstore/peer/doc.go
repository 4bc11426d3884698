// Package peer implements the cluster port, over which the members of a cluster communicate. It must not know what
// Raft's streams or the calls contain. Start reading at [Port.Run] in cluster_port.go.
//
// The port accepts only TLS 1.3, and routes connections by ALPN:
//   - "meridian-raft/1": streams for Raft ([Streams]), with mutual TLS;
//   - "meridian-call/1": RPCs between members ([Call]), with mutual TLS;
//   - "meridian-join/1": the exchange in which a new node gets its certificate ([Port.ServeJoin], [Join]);
//   - "meridian-vacant/1": a check whether a node has no cluster's data ([IsVacant]).
//
// Two nodes compress the first two if both offer them with the suffix "+s2"; see compress.go.
//
// With mutual TLS, both ends must prove the key that the cluster has recorded for them ([Config.Verify]), or while there
// is none, show a certificate from the cluster's own authority. The certificate must carry this cluster's server role
// ("server.<cluster-id>.meridian"), or for some calls its agent role, and one node ID
// ("<node-id>.node.<cluster-id>.meridian"). No byte of a connection reaches Raft or a handler before that is verified.
package peer
