package nodeconfig

import (
	"crypto/x509"
	"net"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/egress"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

// maxURLLength limits api.url, so that links leave room in a chat message.
const maxURLLength = 200

func (a API) validateURL(p *apierr.Problems) {
	if u, ok := egress.ParseOrigin(a.URL); a.URL != "" && (!ok || u.User != nil || len(a.URL) > maxURLLength) {
		p.Add("/api/url", "expected a URL of up to %d bytes without a path or a login, such as https://gtm.example.com", maxURLLength)
	}
}

// UIOrigin returns the scheme, host and port at which people reach a node's UI, or "" if it knows of none. cert is the
// API's certificate, or nil.
func UIOrigin(c *Config, cert *x509.Certificate) string {
	if c.API.URL != "" {
		return strings.TrimSuffix(c.API.URL, "/")
	}
	if !c.HTTPS() || cert == nil { // browsers drop the session cookie over plain HTTP
		return ""
	}

	host, port, _ := net.SplitHostPort(c.API.Listen)
	if isLocal(host) || len(c.API.TrustedProxies) > 0 { // only the proxy knows its name
		return ""
	}
	if isWildcard(host) {
		host, _, _ = net.SplitHostPort(c.Cluster.Advertise)
	}

	hosts := cert.DNSNames
	if cert.VerifyHostname(host) == nil {
		hosts = append([]string{host}, hosts...)
	}

	for _, host := range hosts {
		internal := strings.HasSuffix(host, ".svc") || strings.Contains(host, ".svc.") // to a Kubernetes cluster
		if !isLocal(host) && !isWildcard(host) && !internal {
			return "https://" + net.JoinHostPort(host, port)
		}
	}
	return ""
}

func isLocal(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }

func isWildcard(host string) bool {
	return host == "" || strings.HasPrefix(host, "*") || net.ParseIP(host).IsUnspecified()
}
