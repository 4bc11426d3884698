// Package hostnames resolves endpoints' external hostnames at every vantage, and commits the addresses that they agree
// on. Queries never wait for it. Start with [Resolver] and [Service].
package hostnames
