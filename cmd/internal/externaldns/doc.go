// Package externaldns is a webhook provider for Kubernetes ExternalDNS. It must know the cluster only through the REST
// API.
//
// ExternalDNS asks for all records every minute. A mirror answers from memory, and reads from the cluster only what
// changed since its revision. A plain record becomes an RRset. A record with steering annotations becomes endpoints of
// a pool, which carry a label for each name that claims them, so the provider stores no state of its own.
//
// Start reading at [Provider.Handler], then apply.go.
package externaldns
