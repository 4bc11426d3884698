// Package cookies rolls the cluster's DNS cookie key on the leader, and loads it into the DNS server on every node. It
// does not compute cookies. Start with [Roller].
package cookies
