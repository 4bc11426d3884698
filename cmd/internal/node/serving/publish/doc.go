// Package publish compiles states into views, swaps them into the DNS server, and confirms when a change is served. It
// knows neither Raft nor where its local inputs come from. Start with [Publisher].
package publish
