// Package delegation checks whether the records at other providers lead clients to the cluster. A [Checker] checks how a
// zone's parent delegates it. A [Watcher] repeats that, follows the hosts of monitors, and records where they lead.
package delegation
