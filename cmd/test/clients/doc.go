// Package clients measures how long real HTTP clients fail after their region does, with and without the remedies of
// docs/start/prepare.md. Run it with `make real-clients`.
//
// Each client requests a URL, prints "result: " with the status and body or with an error, waits a second, and repeats.
// The Go client is in poll, and those for curl and Java are in testdata. The script for Node.js and Chromium is in
// web/ui/real-clients, where the UI's tools check it.
package clients
