// Package cli implements the commands that operators type. It must know a cluster only through the REST API (package
// web/api), so that any program can do what a command does. It may import the sidecar, the importers, tfconfig, host and
// the parts of policy that do not apply or compile a state.
//
// This package has the command tree, and the commands that show, configure and move traffic, such as status, get, apply
// and drain. Each is in files named after it. The other commands are in a folder for their subject: zonecmd, with
// dnscheck, and accesscmd, clustercmd, drillcmd, feedcmd and sidecarcmd. cmdutil has what all of them share.
//
// Start reading at [Command], which builds the command tree, and [Run], which executes a command line. resume.go is a
// short example of a command, and DESIGN.md has the steps to add one.
package cli
