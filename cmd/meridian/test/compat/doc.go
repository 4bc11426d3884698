// Package compat tests that programs written against released versions of
// Meridian's Go packages still compile. It has only tests, and reads the other
// packages as source instead of importing them. Start at released_test.go.
//
// The file testdata/released.txt lists every exported name of commit 2cb4030:
// package-level names, fields and methods, with their types. A name may move
// or be renamed if an alias or forwarder stays in deprecated.go. Names may be
// added, and interfaces may gain methods.
//
// To generate the list for a release, unpack that release and pass its
// directory to the test:
//
//	mkdir /tmp/release && git archive 2cb4030 | tar -x -C /tmp/release
//	go test ./cmd/meridian/test/compat -run TestReleasedAPI -generate /tmp/release
//
// Never generate the list again just to make the test pass.
package compat
