// Package island lets a node decide health and database writers by itself when it has no leader, and counts TTLs down
// before a verdict. Its results are local inputs to answers, and never go through Raft. Start with [Watcher].
package island
