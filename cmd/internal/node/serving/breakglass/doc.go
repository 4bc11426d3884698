// Package breakglass lets an operator drain targets on one node that has no leader. Its token and drains are local
// files, and never go through Raft. Start with [Controller].
package breakglass
