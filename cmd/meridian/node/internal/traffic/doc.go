// Package traffic reports query rates and sampled queries for the whole cluster. It only reads the DNS server's
// counters and samples, so queries never wait for it. Start with [Service].
package traffic
