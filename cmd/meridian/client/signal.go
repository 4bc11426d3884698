package client

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"slices"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

func signalCommand(g *globals) *cobra.Command {
	var age, reason string
	var forget, yes bool
	var rehearse *dry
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
			if err := policy.CheckLabel(args[0]); err != nil {
				return err
			}
			if forget {
				return forgetSignal(cmd, g, args[0], yes, rehearse)
			}
			if args[1] != "up" && args[1] != "down" {
				return fmt.Errorf("the status must be up or down, not %q", args[1])
			}
			lasts, err := maxAge(age)
			if err != nil {
				return err
			}
			return giveSignal(cmd, g, args[0], api.SignalPut{Status: api.SignalPutStatus(args[1]), MaxAge: lasts, Reason: reason}, rehearse)
		},
		ValidArgsFunction: complete(g, kindNames("signals"), fixed("up", "down")),
	}
	rehearse = dryFlag(c)
	yesFlag(c, &yes)
	c.Flags().StringVar(&age, "max-age", "", "time until the signal goes stale, 1s to 720h (default 1m)")
	c.Flags().StringVar(&reason, "reason", "", "reason shown in health and events, up to 200 bytes")
	c.Flags().BoolVar(&forget, "delete", false, "delete the signal")
	return c
}

// deleteSignal deletes a signal, after showing what depends on it and asking for confirmation.
func forgetSignal(cmd *cobra.Command, g *globals, name string, yes bool, rehearse *dry) error {
	conn, err := g.connect()
	if err != nil {
		return err
	}
	back, err := conn.signalBefore(cmd.Context(), name)
	if err != nil {
		return err
	}
	call := func() (*http.Response, error) { return conn.DeleteSignal(cmd.Context(), name, nil) }
	cfg, err := conn.config(cmd.Context())
	if err != nil {
		return err
	}
	goes := signalReach(&cfg, name)
	if done, err := rehearse.show(cmd, g, conn, call, goes); done || err != nil {
		return err
	}
	if back[2] != "--delete" { // the signal exists
		if err := Confirm(cmd, yes, "This deletes signal "+name+", as if it had never been sent: "+goes+"."); err != nil {
			return err
		}
	}
	return putMeasured(cmd, g, rehearse, nil, "Deleted signal "+name+".", func(*client) ([][]string, error) { return [][]string{back}, nil }, func(*client) (*http.Response, error) { return call() })
}

// signalImpact describes the monitors, endpoints and services that depend on a signal.
func signalReach(cfg *policy.Config, name string) string {
	var monitors []string
	for i := range cfg.Monitors {
		if m := &cfg.Monitors[i]; m.Signal != nil && m.Signal.Name == name {
			monitors = append(monitors, m.Name)
		}
	}
	if len(monitors) == 0 {
		return "no monitor uses it"
	}
	r := reachWhere(cfg, "that", func(_ *policy.Region, p *policy.Pool, e *policy.Endpoint) bool {
		return slices.ContainsFunc(monitors, func(m string) bool { return checkedBy(p, e, m) })
	})
	return count(len(monitors), "monitor") + " (" + some(monitors) + ") using this signal; " + r.String()
}

// signalUndoCommand returns the command line that restores a signal to its current state.
func (c *client) signalBefore(ctx context.Context, name string) ([]string, error) {
	v, _, err := decode[api.Signal](read(c.GetSignal(ctx, name)))
	if isKind(err, "not-found") {
		return []string{"signal", name, "--delete"}, nil
	}
	back := []string{"signal", name, string(v.Status), "--max-age", policy.Duration(v.StaleAt.Sub(v.At)).String()}
	if v.Reason != "" {
		back = append(back, "--reason", v.Reason)
	}
	return back, err
}

// sendSignal reports a signal's status and prints the result.
func giveSignal(cmd *cobra.Command, g *globals, name string, body api.SignalPut, rehearse *dry) error {
	conn, err := g.connect()
	if err != nil {
		return err
	}
	call := func() (*http.Response, error) { return conn.PutSignal(cmd.Context(), name, nil, body) }
	if rehearse.on {
		cfg, err := conn.config(cmd.Context())
		if err != nil {
			return err
		}
		_, err = rehearse.show(cmd, g, conn, call, signalReach(&cfg, name))
		return err
	}
	back, err := conn.signalBefore(cmd.Context(), name)
	if err != nil {
		return err
	}
	result, r, err := decode[api.SignalWritten](read(call()))
	var refused *refusal
	if errors.As(err, &refused) {
		for i := range refused.Problems {
			p := &refused.Problems[i]
			p.Line = 0 // the user never saw the request body
			if flag, ok := map[string]string{"/maxAge": "--max-age", "/reason": "--reason"}[p.Pointer]; ok {
				p.Pointer = flag
			}
		}
	}
	if err != nil {
		return err
	}
	out := cmd.OutOrStdout()
	if done, err := g.structured(out, r.body); done || err != nil {
		return err
	}
	fmt.Fprintf(out, "Signal %s is %s. It goes stale at %s unless you send it again.\n", name, body.Status, second(result.StaleAt))
	printAfter(out, nil, result.Unpublished, result.Warnings)
	undo(out, back...)
	return nil
}
