// Package nodetest has the states, fakes and helpers that the tests of the node's components share. Only tests may
// import it, and it imports no component but nodeconfig. Start with [State].
package nodetest
