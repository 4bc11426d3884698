// Package drains groups what follows the clients after a drain or a failover: how long resolvers may still cache an
// answer (window), query rates and client networks (traffic), requests in access logs (requests), and running drills
// (drills). A drain itself is applied by policy/writes/change, and it is the CLI that waits for these results.
//
// Of the node's groups, it may import serving and what that may import.
package drains
