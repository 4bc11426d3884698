// Package serve implements meridian serve and meridian recover. It holds what belongs to a node's process: flags, signals,
// inherited sockets, systemd notifications, the queue of the log and the pacing of the garbage collector. It knows
// nothing about DNS, Raft or the API's routes, which are behind package node. Start at [Command].
package serve
