// Package host adapts a process to what runs it: a systemd unit with its sandbox and its journal, or the Helm chart. It
// learns of those from the environment. Elsewhere, its functions change nothing.
package host
