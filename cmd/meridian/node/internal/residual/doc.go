// Package residual finds the clients that still reach drained endpoints, from the access logs sent to the nodes. Its
// data is never replicated or saved. Start with [Service].
package residual
