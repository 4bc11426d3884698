// Package login holds the parts of logging in that need no server. [Hasher] hashes and verifies passwords, [Claims] reads
// what an OIDC provider says about a user, and [CodeTable] keeps the codes of command lines that wait for approval.
package login
