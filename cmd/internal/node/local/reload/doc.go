// Package reload keeps TLS certificates and geographic databases up to date with their files or with ACME, and reports
// the files that are broken. It does not know who uses them. Start with [Open].
package reload
