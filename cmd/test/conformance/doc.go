// Package conformance compares a real node's DNS responses with those of BIND, NSD and Knot DNS and with the Ferret
// dataset, and has Zonemaster and DNSViz check a zone. It judges only what is on the wire.
//
// docs/reference/guarantees.md lists the results. Start with differential_test.go.
package conformance
