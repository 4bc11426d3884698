// Package serving groups what decides which state a node serves: handing new states to the DNS server (publish),
// noticing that it is behind (freshness), deciding by itself while it is (island), withholding old answers (stranded),
// and drains without a leader (breakglass).
//
// Of the node's groups, it may import base, telemetry, local, cluster and health.
package serving
