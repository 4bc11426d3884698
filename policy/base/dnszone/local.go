package dnszone

import "regexp"

// localName matches a name under .local (RFC 6762), or that of a pod or Service of the Helm chart in a Kubernetes
// cluster with any domain, such as meridian-0.meridian-peers.meridian.svc.k8s.example.
var localName = regexp.MustCompile(`(?i)\.local$|^([^.]+-\d+\.[^.]+-peers|[^.]+-dns)\.[^.]+\.svc(\.|$)`)

// IsLocal reports whether a name resolves only on one link or inside one Kubernetes cluster, so that resolvers elsewhere
// cannot use it as a nameserver.
func (n Name) IsLocal() bool { return localName.MatchString(n.String()) }
