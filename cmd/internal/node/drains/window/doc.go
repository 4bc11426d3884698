// Package window follows what happens after an endpoint has left a node's answers: how long resolvers may still cache
// it, and which traffic still reaches it. It only observes, and never affects answers. DESIGN.md has a map of
// the package.
//
// Each node records when it stopped serving an address, and for how long its answers with that address may still be
// cached, under any service or former endpoint name. Nodes report these times as ages, so their clocks need not agree.
// A window closes [policy.WindowSlack] after the last TTL has run out. A node's report still counts if the node later
// becomes unreachable, unless it may have begun to serve the endpoint again.
//
// A node that is off takes part through its [policy.Stop]. Its own report settles the controls that it had published. After
// an operator's statement, it counts as having served everything until then. Witnesses take no part.
//
// A window also waits until every listed secondary has a version of the zone without the address, and then for the TTL.
// A node may not know what a secondary has served, because the secondary is newly listed, or because the node is new,
// has lost its records or has missed versions. It then waits until the secondary has the current version, and for the
// longest TTL with which the audit log shows the address.
package window
