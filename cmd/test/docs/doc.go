// Package docs checks the documentation and the examples in deploy/ against the program: it runs their commands on real
// clusters, loads their configurations, and follows their links, metrics and requirement codes.
//
// With -update, it rewrites the output samples in the pages. Start with commands_test.go.
package docs
