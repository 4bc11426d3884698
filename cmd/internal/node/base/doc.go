// Package base groups the helpers that the node's components share: calls to other members (rpc), queries to other DNS
// servers (dnsquery), the proxy and outgoing HTTP and SMTP (egress), lookups in a state (find), loops and the
// cluster's clock (timing), the pause after repeated crashes (crashloop), and fakes for tests (nodetest).
//
// Apart from nodetest, it imports no other group of the node.
package base
