// Package accesslog follows and parses the access logs of nginx, HAProxy, Envoy, Caddy and Traefik, for meridian sidecar
// and meridian observe. Start with [Open] and [Parse].
package accesslog
