// Package cmdutil holds what the commands of the meridian CLI share. It declares no command, and has no helper that only
// one package of commands needs.
//
// A command gets a [Connection] from [GlobalFlags.Connect], calls the API, reads the result with [ReadResponse] and
// [Decode], and prints it. [CallAndPrint] does all that for a simple read, and [SendWrite] the last three for a write.
//
//	Connecting   connection.go, global_flags.go, settings.go, contexts.go, break_glass.go
//	Requests     failover.go, liveness.go, retry.go, timeout.go, response.go
//	Input        arguments.go, duration_flags.go, input.go, passphrase.go, completion.go
//	Output       output.go, format.go, escape.go, progress.go, watch.go, exit.go
//	Writes       write_flags.go, dry_run.go, undo_hints.go, draft.go, suggestion.go, creation.go
//	Previews     plan.go, plan_effects.go, forecast.go, trial.go, coverage.go
package cmdutil
