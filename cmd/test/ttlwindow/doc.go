// Package ttlwindow checks reported TTL windows against the clients of real caching resolvers, on hosts in network
// namespaces. It learns about the cluster only through the API and DNS.
//
// The tests with resolvers need root. Start with window_linux_test.go.
package ttlwindow
