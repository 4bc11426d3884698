// Package client implements the operator commands of the meridian CLI. It must know a
// cluster only through the REST API (package web/api), so that any program can do what a
// command does.
//
// Start reading at [Command], which builds the command tree, and [Run], which executes a
// command line. resume_endpoint.go is a short example of a command. Each command is in a file
// named after it, except that undrain is in lift_controls.go and undo in rollback_and_undo.go. The shared
// code is in:
//
//	api_client.go                       the API client and global flags
//	api_failover.go                     retrying a request at the next node
//	api_response.go                     decoding responses and API errors
//	resolve_connection_settings.go      the address and token, from flags, environment or context
//	argument_parsing.go                 validating arguments and flag values
//	read_files_and_passwords.go         reading files and passwords
//	completion.go                       shell completion
//	write_flags_and_confirmation.go     --reason, --override, --yes, and sending a write
//	dry_run_print_request.go            --dry-run
//	undo_hints.go                       printing how to undo a change
//	target_endpoints_and_dependents.go  the endpoints and services that a target covers
//	output.go                           tables, JSON, YAML and colours
//	output_escaping.go                  escaping control characters in untrusted text
//	format_values.go                    numbers, times and lists as text
//	watch_flag.go                       --watch
package client
