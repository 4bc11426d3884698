// Package zonefile converts between master files and zones, and validates zones. It reads RFC 1035 section 5, with $TTL
// (RFC 2308) and BIND's $GENERATE.
//
// [Parse] accepts or rejects a file as a whole, and reports each error with its file, line and column. [Write] exports
// a zone so that Parse returns the same zone. [Check] applies the rules that a zone must follow to be served. Any file
// that BIND, NSD and Knot DNS all load is accepted, with the exceptions listed in DESIGN.md.
//
// The package splits the text into records itself, and uses github.com/miekg/dns for the RDATA of the less common
// types. No other package may depend on that library's text forms. It opens no files and knows nothing of steering.
// Start reading at parse.go.
package zonefile
