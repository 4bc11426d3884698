// Package accesslog follows and parses the access logs of nginx, HAProxy and Envoy, for meridian observe. Start with
// [Open] and [Parse].
package accesslog
