// Package cli implements the operator commands of the meridian CLI. It must know a cluster only through the REST API
// (package web/api), so that any program can do what a command does.
//
// Start reading at [Command], which builds the command tree, and [Run], which executes a command line. resume.go is a
// short example of a command.
//
// This package has the commands that show, configure and move traffic, such as status, get, apply and drain. Each is in
// a file named after it, except that undrain is in lift.go, undo in rollback.go and check in validate.go. The other
// commands are in the packages below internal, and internal/cli has what all of them share. DESIGN.md lists the
// packages, and the steps to add a command.
package cli
