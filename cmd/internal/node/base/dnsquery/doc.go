// Package dnsquery queries resolvers and other nameservers on the node's behalf, subject to the address rules for
// probes. It does not interpret the responses. Start with [Client].
package dnsquery
