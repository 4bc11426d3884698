package client

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// targetForms lists the forms of a control's target, for help and errors.
const targetForms = policy.TargetForms

// targetFormsHelp is targetForms, wrapped and indented for help texts.
var targetFormsHelp = "  " + strings.Replace(targetForms, " endpoint/", "\n  endpoint/", 1)

func drainCommand(g *globalFlags) *cobra.Command {
	f := &controlFlags{body: api.ControlRequest{Action: "drain"}}
	c := &cobra.Command{
		Use:   "drain TARGET --reason TEXT",
		Short: "Take a region, pool, endpoint or other target out of service",
		Long: `Remove TARGET from DNS answers on every node. A drain that would leave a service with only
drained endpoints is rejected. To end a drain, run meridian undrain.

TARGET is one of
` + targetFormsHelp + `.

The command returns once every reachable node has stopped serving TARGET. Resolvers can
still serve cached answers for one TTL, called the TTL window. Use --wait before you power
anything off: it counts down and exits with 0 when the window closes. If nodes are
unreachable, or a service is left with no working endpoint, it says so and exits with 1.

A drain holds even if everything else is down. On a terminal, the command asks before it
takes a service's last working endpoints. With --give-way, TARGET serves clients again
whenever nothing else works for them; do not power it off then.

Use --over or --steps to move clients gradually. --pause-when pauses the steps and
--back-when rolls them back. Both take one of these conditions:
` + conditionFormsHelp + `.`,
		Example: `  meridian drain region/us-east --reason "power maintenance" --for 2h
  meridian drain endpoint/web-us-east/a --reason "disk is failing" --wait
  meridian drain provider/aws --in 2h --for 1h --reason "rehearsal"
  meridian drain region/us-east --over 10m --pause-when 'load:region/eu-central>90' --reason "moving out"`,
		Args: exactlyOneArg("TARGET", targetForms), ValidArgsFunction: completeArgs(g, targetNames),
		RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd, g, args[0]) },
	}
	f.addFlags(c, g)
	f.addRampFlags(c)
	f.breakGlass.addFlags(c)
	c.Flags().BoolVar(&f.body.GiveWay, "give-way", false, "serve TARGET anyway while nothing else works")
	c.Flags().BoolVar(&f.wait, "wait", false, "wait until the TTL window closes")
	return c
}

// conditionFormsHelp lists the conditions that --pause-when and --back-when accept.
const conditionFormsHelp = "  down:TARGET, signal:NAME, load:pool/NAME>90 (percent of its capacity),\n  load:region/NAME>90 or latency:region/NAME>250ms"

// exactlyOneArg returns a validator that requires one argument. Its error gives the argument's name and the hint what.
func exactlyOneArg(name, what string) cobra.PositionalArgs {
	return func(cmd *cobra.Command, args []string) error {
		if len(args) != 1 {
			return fmt.Errorf("%s needs exactly one %s (%s) but got %d; see %s --help", cmd.CommandPath(), name, what, len(args), cmd.CommandPath())
		}
		return nil
	}
}

func undrainCommand(g *globalFlags) *cobra.Command {
	return liftControlsCommand(g, &cobra.Command{
		Use:   "undrain TARGET|ID",
		Short: "Return a drained target to service",
		Long: `Lift one drain by ID, or all drains on a target. Other drains still apply: undraining
pool/web does not lift a drain on its region.

With --over, clients return gradually and the drain is lifted at the end.`,
		Example: "  meridian undrain region/us-east\n  meridian undrain c17\n  meridian undrain region/us-east --over 10m",
		Args:    exactlyOneArg("TARGET or ID", "from meridian get controls"), ValidArgsFunction: completeArgs(g, controlNames("drain")),
	}, "drain", "drained")
}

func liftCommand(g *globalFlags) *cobra.Command {
	return liftControlsCommand(g, &cobra.Command{
		Use:   "lift TARGET|ID",
		Short: "Lift a drain, share or forced state",
		Long: `Lift one control by ID, or all controls on a target: drains, shares, force up and force
down. Other controls that cover the same endpoints still apply.`,
		Example: "  meridian lift c17\n  meridian lift service/www.example.com\n  meridian lift pool/web --over 10m",
		Args:    exactlyOneArg("TARGET or ID", "from meridian get controls"), ValidArgsFunction: completeArgs(g, controlNames("")),
	}, "", "under any control")
}

// liftControlsCommand makes c a command that lifts controls by ID or target. A target matches controls with the given
// action, or all controls if action is "". word completes the error "TARGET is not ...".
func liftControlsCommand(g *globalFlags, c *cobra.Command, action, word string) *cobra.Command {
	var breakGlass breakGlassFlags
	var over string
	dryRun := addDryRunFlag(c)
	c.RunE = func(cmd *cobra.Command, args []string) error {
		params, err := gradualLiftParams(over)
		if err != nil {
			return err
		}
		if err := breakGlass.apply(g); err != nil {
			return err
		}
		conn, err := g.connect()
		if err != nil {
			return err
		}
		list, _, err := decode[api.ControlList](readResponse(conn.ListControls(cmd.Context())))
		if err != nil {
			return err
		}
		var found []api.Control
		var others []string
		for _, v := range list.Items {
			if v.Id == args[0] || v.Target == args[0] && (action == "" || v.Action == action) {
				found = append(found, v)
			} else {
				others = append(others, fmt.Sprintf("%s (%s)", v.Id, v.Target))
			}
		}
		if len(found) == 0 {
			if len(others) == 0 {
				return fmt.Errorf("%s is not %s; there are no controls", args[0], word)
			}
			return fmt.Errorf("%s is not %s; current controls: %s", args[0], word, strings.Join(others, ", "))
		}
		return liftControls(cmd, g, conn, found, params, dryRun)
	}
	c.Flags().StringVar(&over, "over", "", "return clients gradually over this period, such as 10m (default: all at once)")
	breakGlass.addFlags(c)
	addReasonFlag(c, g)
	addOverrideFlag(c, g)
	return c
}

// durationUntil formats the time until at as a flag value, in whole seconds and at least 1s.
func durationUntil(at time.Time) string {
	return max(time.Second, time.Until(at).Round(time.Second)).String()
}

// gradualLiftParams converts --over to the parameters of DeleteControl. It returns nil if over is empty.
func gradualLiftParams(over string) (*api.DeleteControlParams, error) {
	if over == "" {
		return nil, nil
	}
	d, err := parsePositiveDuration("over", over)
	return &api.DeleteControlParams{Over: d}, err
}

// liftControls deletes the given controls, and prints the commands that would create them again.
func liftControls(cmd *cobra.Command, g *globalFlags, conn *apiClient, found []api.Control, params *api.DeleteControlParams, dryRun *dryRunner) error {
	ctx, out := cmd.Context(), cmd.OutOrStdout()
	var bodies []json.RawMessage
	for i, v := range found {
		call := func() (*http.Response, error) { return conn.DeleteControl(ctx, v.Id, params) }
		if done, err := dryRun.preview(cmd, g, conn, call, fmt.Sprintf("lifts the %s of %s (%s)", v.Action, v.Target, v.Id)); done || err != nil {
			if err != nil || i == len(found)-1 {
				return err
			}
			continue
		}
		result, r, err := decode[api.WriteResult](readResponse(call()))
		if err != nil {
			return fmt.Errorf("cannot lift %s on %s: %w", v.Id, v.Target, err)
		}
		bodies = append(bodies, r.body)
		if g.output != "table" {
			continue
		}
		if params == nil {
			fmt.Fprintf(out, "Lifted %s of %s (%s).\n", v.Action, v.Target, v.Id)
		} else {
			fmt.Fprintf(out, "Lifting the %s of %s (%s) gradually over %s.\n", v.Action, v.Target, v.Id, params.Over)
		}
		if i == len(found)-1 {
			printWriteStatus(out, result.Nodes, result.Unpublished, result.Warnings)
		}
	}
	if g.output == "table" {
		for _, v := range found {
			recreate := append(controlCommandLine(v), "--reason", v.Reason)
			if v.Phase == "planned" || v.Phase == "near" {
				recreate = append(recreate, "--in", durationUntil(v.StartsAt))
			}
			if r := v.Ramp; r != nil && r.Done < len(r.Steps) { // resume the ramp at its current step
				steps := fmt.Sprint(r.Steps[max(0, r.Done-1):])
				recreate = append(recreate, "--steps", strings.ReplaceAll(strings.Trim(steps, "[]"), " ", ","), "--every", r.Every)
			}
			if !v.ExpiresAt.IsZero() { // keep the remaining duration
				lifetime := durationUntil(v.ExpiresAt)
				if v.StartsAt.After(time.Now()) {
					lifetime = v.ExpiresAt.Sub(v.StartsAt).String()
				}
				recreate = append(recreate, "--for", lifetime)
			}
			printUndo(out, recreate...)
		}
		return nil
	}
	all, err := json.MarshalIndent(bodies, "", "  ")
	if err != nil {
		return err
	}
	_, err = g.printStructured(out, append(all, '\n'))
	return err
}

// breakGlassFlags holds the flags that let a command act on a single node with that node's own token, while the cluster
// has no leader.
type breakGlassFlags struct {
	enabled bool
	file    string
}

func (b *breakGlassFlags) addFlags(c *cobra.Command) {
	c.Flags().BoolVar(&b.enabled, "break-glass", false, "act on this node only, while it has no leader; such drains last 1h (--for: up to 24h)")
	c.Flags().StringVar(&b.file, "token-file", "", "for --break-glass: path to breakglass.token in the node's data directory")
}

// apply replaces the user's token in g with the node's break-glass token, if --break-glass is set.
func (b *breakGlassFlags) apply(g *globalFlags) error {
	switch {
	case !b.enabled && b.file == "":
		return nil
	case !b.enabled:
		return errors.New("--token-file requires --break-glass; set MERIDIAN_TOKEN for other tokens")
	case b.file == "":
		return errors.New("--break-glass needs --token-file with the path to breakglass.token in the node's data directory")
	}
	data, err := os.ReadFile(b.file)
	if err != nil {
		return fmt.Errorf("cannot read the break-glass token: %w", err)
	}
	g.token = strings.TrimSpace(string(data))
	// Using the socket next to the token proves that the caller is on the node. There is none for an older node or a
	// copied token.
	if at, err := filepath.Abs(filepath.Join(filepath.Dir(b.file), policy.SocketName)); err == nil {
		if f, err := os.Stat(at); err == nil && f.Mode()&os.ModeSocket != 0 {
			g.socket = at
		}
	}
	return nil
}
