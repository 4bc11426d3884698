// Package evidence answers operators' questions about endpoints' health: opinions, samples, history and immediate
// probes. It never changes the state. Start with [Service].
package evidence
