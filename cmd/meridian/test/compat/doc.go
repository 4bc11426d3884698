// Package compat tests that programs written against released versions of
// Meridian's Go packages still compile. It has only tests, and reads the other
// packages as source instead of importing them. Start at released_test.go.
//
// Each file in testdata lists every exported name of one released commit:
// package-level names, fields and methods, with their types. A name may move
// or be renamed if an alias or forwarder stays in deprecated.go. Names may be
// added, and interfaces may gain methods.
//
// To generate the list for a release, add its commit to TestReleasedAPI, unpack
// it, and pass its directory to the test:
//
//	mkdir /tmp/28b444f2 && git archive 28b444f2 | tar -x -C /tmp/28b444f2
//	go test ./cmd/meridian/test/compat -run TestReleasedAPI -generate /tmp/28b444f2
//
// Never generate the list again just to make the test pass.
package compat
