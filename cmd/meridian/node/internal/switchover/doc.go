// Package switchover asks Patroni or a webhook to promote another database primary when the current one is drained. It
// never decides which server is the primary: probes do. Start with [RunHandovers].
package switchover
