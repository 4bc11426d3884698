package feedcmd

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/web/api"
)

// signalCommand returns meridian signal, which reports up or down from an external system.
func signalCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var age, reason string
	var forget, yes bool
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:   "signal NAME up|down",
		Short: "Report up or down from an external system",
		Long: `Report a status from an external system. Signal monitors use it instead of probing:

  monitors: [{name: billing, signal: {name: billing-ok, whenStale: keep}}]

A signal goes stale after --max-age (one minute by default), so send it about three times
per period. Each monitor's whenStale sets what happens then: keep, up, down or unknown.
After --delete, monitors behave as if the signal had never been sent.

Use meridian get signals to list signals, and meridian get health POOL/ENDPOINT to see
their effect.`,
		Example: `  meridian signal billing-ok up
  meridian signal billing-ok down --max-age 5m --reason "error budget is spent"
  meridian signal billing-ok --delete`,
		Args: func(cmd *cobra.Command, args []string) error {
			switch {
			case forget && len(args) == 1, !forget && len(args) == 2:
				return nil
			case forget && len(args) > 1:
				return errors.New("--delete takes only the signal's name, without up or down")
			case len(args) == 1:
				return fmt.Errorf("signal %s needs a status: meridian signal %s up|down", args[0], args[0])
			}
			return fmt.Errorf("%s takes a NAME, and up or down; see %s --help", cmd.CommandPath(), cmd.CommandPath())
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			if err := apierr.CheckLabel(args[0]); err != nil {
				return err
			}
			if forget {
				return deleteSignal(cmd, g, args[0], yes, dryRun)
			}
			if args[1] != "up" && args[1] != "down" {
				return fmt.Errorf("the status must be up or down, not %q", args[1])
			}

			lifetime, err := parseMaxAge(age)
			if err != nil {
				return err
			}
			return sendSignal(cmd, g, args[0], api.SignalPut{Status: api.SignalPutStatus(args[1]), MaxAge: lifetime, Reason: reason}, dryRun)
		},
		ValidArgsFunction: cmdutil.CompleteArgs(g, cmdutil.NamesAt("signals"), fixedNames("up", "down")),
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	cmdutil.AddYesFlag(c, &yes)
	c.Flags().StringVar(&age, "max-age", "", "time until the signal goes stale, 1s to 720h (default 1m)")
	c.Flags().StringVar(&reason, "reason", "", "reason shown in health and events, up to 200 bytes")
	c.Flags().BoolVar(&forget, "delete", false, "delete the signal")
	return c
}

// deleteSignal deletes a signal, after showing what depends on it and asking for confirmation.
func deleteSignal(cmd *cobra.Command, g *cmdutil.GlobalFlags, name string, yes bool, dryRun *cmdutil.DryRunner) error {
	conn, err := g.Connect()
	if err != nil {
		return err
	}

	undoArgs, err := signalUndoCommand(cmd.Context(), conn, name)
	if err != nil {
		return err
	}

	call := func() (*http.Response, error) { return conn.DeleteSignal(cmd.Context(), name, nil) }
	cfg, err := conn.Config(cmd.Context())
	if err != nil {
		return err
	}

	impact := signalImpact(&cfg, name)
	if done, err := dryRun.Preview(cmd, g, conn, call, impact); done || err != nil {
		return err
	}

	if undoArgs[2] != "--delete" { // the signal exists
		if err := cmdutil.Confirm(cmd, yes, "This deletes signal "+name+", as if it had never been sent: "+impact+"."); err != nil {
			return err
		}
	}
	return sendMeasurements(cmd, g, dryRun, nil, "Deleted signal "+name+".", func(*cmdutil.Connection) ([][]string, error) { return [][]string{undoArgs}, nil }, func(*cmdutil.Connection) (*http.Response, error) { return call() })
}

// signalImpact describes the monitors, endpoints and services that depend on a signal.
func signalImpact(cfg *policy.Config, name string) string {
	var monitors []string
	for i := range cfg.Monitors {
		if m := &cfg.Monitors[i]; m.Signal != nil && m.Signal.Name == name {
			monitors = append(monitors, m.Name)
		}
	}

	if len(monitors) == 0 {
		return "no monitor uses it"
	}

	r := cmdutil.CoverageWhere(cfg, "that", func(_ *policy.Region, p *policy.Pool, e *policy.Endpoint) bool {
		return slices.ContainsFunc(monitors, func(m string) bool { return cmdutil.CheckedBy(p, e, m) })
	})
	return fmt.Sprintf("%s (%s) using this signal; %s",
		cmdutil.CountText(len(monitors), "monitor"), cmdutil.ShortList(monitors), r)
}

// signalUndoCommand returns the command line that restores a signal to its current state.
func signalUndoCommand(ctx context.Context, conn *cmdutil.Connection, name string) ([]string, error) {
	v, _, err := cmdutil.Decode[api.Signal](cmdutil.ReadResponse(conn.GetSignal(ctx, name)))
	if cmdutil.IsErrorKind(err, "not-found") {
		return []string{"signal", name, "--delete"}, nil
	}
	undoArgs := []string{"signal", name, string(v.Status), "--max-age", units.Duration(v.StaleAt.Sub(v.At)).String()}
	if v.Reason != "" {
		undoArgs = append(undoArgs, "--reason", v.Reason)
	}
	return undoArgs, err
}

// signalFlags maps the fields of a signal, as JSON pointers, to the flags that set them.
var signalFlags = map[string]string{"/maxAge": "--max-age", "/reason": "--reason"}

// sendSignal reports a signal's status and prints the result.
func sendSignal(cmd *cobra.Command, g *cmdutil.GlobalFlags, name string, body api.SignalPut, dryRun *cmdutil.DryRunner) error {
	conn, err := g.Connect()
	if err != nil {
		return err
	}

	call := func() (*http.Response, error) { return conn.PutSignal(cmd.Context(), name, nil, body) }
	if dryRun.Enabled {
		cfg, err := conn.Config(cmd.Context())
		if err != nil {
			return err
		}
		_, err = dryRun.Preview(cmd, g, conn, call, signalImpact(&cfg, name))
		return err
	}

	undoArgs, err := signalUndoCommand(cmd.Context(), conn, name)
	if err != nil {
		return err
	}

	result, r, err := cmdutil.Decode[api.SignalWritten](cmdutil.ReadResponse(call()))
	if refused, ok := errors.AsType[*cmdutil.APIError](err); ok {
		for i := range refused.Problems {
			p := &refused.Problems[i]
			p.Line = 0 // the user never saw the request body
			if flag, ok := signalFlags[p.Pointer]; ok {
				p.Pointer = flag
			}
		}
	}

	if err != nil {
		return err
	}

	out := cmd.OutOrStdout()
	if done, err := g.PrintStructured(out, r.Body); done || err != nil {
		return err
	}

	fmt.Fprintf(out, "Signal %s is %s. It goes stale at %s unless you send it again.\n", name, body.Status, cmdutil.FormatTime(result.StaleAt))
	g.PrintWriteStatus(out, nil, result.Unpublished, result.Warnings)
	cmdutil.PrintUndo(out, undoArgs...)
	return nil
}

// fixedNames returns a completion source for a constant list.
func fixedNames(names ...string) cmdutil.CompletionSource {
	return func(context.Context, *cmdutil.Connection) []string { return slices.Clone(names) }
}
