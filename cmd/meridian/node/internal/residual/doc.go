// Package residual measures the traffic that still reaches drained endpoints: its clients from the access logs sent to
// the nodes, and its rate from those logs or from reported loads. Its data is never replicated or saved. Start with
// [Service].
package residual
