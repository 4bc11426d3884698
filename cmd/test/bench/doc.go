// Package bench measures real nodes from outside, and compares them with other nameservers: query cost, large zones,
// transfers, probing and the API. The figures in docs/reference/performance.md come from here.
//
// Everything is skipped unless MERIDIAN_BENCH is set, as by `make bench`. Start with servers_linux_test.go.
package bench
