// Package trust decides whom a node or agent accepts on the cluster port, and keeps the member's own key acceptable to
// the others. It must not need a state, because agents have none. Start reading at [Roster.Verify], and then [Keeper.Run].
package trust
