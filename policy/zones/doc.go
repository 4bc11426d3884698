// Package zones groups what works on zones without steering: parsing and validating zone files and records (zonefile),
// DNSSEC keys and their files (dnskey, keyfile), and the steps of signing and rolling keys (rollover).
//
// It may import base, model and package policy.
package zones
