// Package harness builds the meridian binary and runs real clusters of it for the test packages beside this one. It
// also has their shared helpers: DNS and API clients, network namespaces, and a runner for the commands in docs/.
//
// It knows a node only through its files, commands and network interfaces, and product code must not import it. Test
// packages run as parallel processes, so take every port from [FreeAddr] or use a [Namespace]. Start with [Cluster].
package harness
