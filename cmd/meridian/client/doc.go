// Package client implements the operator commands of the meridian CLI. It must know a
// cluster only through the REST API (package web/api), so that any program can do what a
// command does.
//
// Start reading at [Command], which builds the command tree, and [Run], which executes a
// command line. resume.go is a short example of a command. Each command is in a file
// named after it, except that undrain is in lift.go and undo in rollback.go. The shared
// code is in:
//
//	api_client.go                       the API client and global flags
//	api_failover.go                     retrying a request at the next node
//	api_response.go                     decoding responses and API errors
//	connection.go      the address and token, from flags, environment or context
//	arguments.go                 validating arguments and flag values
//	input.go         reading files and passwords
//	help.go                             the introduction, groups and topics of the help
//	completion.go                       shell completion
//	write_flags.go     --reason, --override, --yes, and sending a write
//	dry_run.go            --dry-run
//	undo_hints.go                       printing how to undo a change
//	target_endpoints.go  the endpoints and services that a target covers
//	output.go                           tables, JSON, YAML and colours
//	escape.go                  escaping control characters in untrusted text
//	format.go                    numbers, times and lists as text
//	watch.go                       --watch
package client
