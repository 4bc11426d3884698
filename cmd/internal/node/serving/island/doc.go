// Package island lets a node that is behind decide health and database writers by itself, and counts TTLs down before a
// verdict. Its results are local inputs to answers. Only the failures and promotions that the leader adopts go through
// Raft. Start with [Watcher].
package island
