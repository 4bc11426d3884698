package probes

import "context"

// probeHTTPS makes an HTTP request over TLS. Unless the monitor is insecure, the certificate must be valid for the
// server name: the monitor's sni, else its host, else the endpoint's host or address.
func probeHTTPS(ctx context.Context, t *Target) error {
	return t.runHTTPCheck(ctx, "https", t.Check.Monitor.HTTPS)
}
