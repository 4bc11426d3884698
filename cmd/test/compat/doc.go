// Package compat tests that programs written against a release of web/api still compile. No other Go package has that
// promise. The package has only tests. Start at released_test.go.
//
// testdata/api.txt lists every exported name of the latest release: package-level names, fields and methods, with their
// types. A type may be renamed if an alias stays. Names may be added, and interfaces may gain methods.
//
// At a release, this command checks the list, and then adds the new names:
//
//	go test ./cmd/test/compat -record
package compat
