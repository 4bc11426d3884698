package client

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// controlFlags holds the flags shared by the commands that create a control: drain, share and force.
type controlFlags struct {
	body          api.ControlRequest
	lasts, begins string
	over, every   string
	steps         []int
	pause, back   []string
	glass         breakGlassFlags
	wait, yes     bool
	rehearse      *dry
}

func (f *controlFlags) add(c *cobra.Command, g *globals) {
	overrideFlag(c, g)
	f.rehearse = dryFlag(c)
	if f.body.Action != "force-up" {
		yesFlag(c, &f.yes)
	}
	c.Flags().StringVar(&f.body.Reason, "reason", "", "reason, shown to other operators and in the audit log (required)")
	c.Flags().StringVar(&f.begins, "in", "", "start after this delay (30m; max 2160h), lowering TTLs just before (default: now)")
	c.Flags().StringVar(&f.lasts, "for", "", "lift automatically after this long, such as 2h (default: never)")
}

// addRampFlags adds the flags for a gradual change.
func (f *controlFlags) addRamp(c *cobra.Command) {
	c.Flags().StringVar(&f.over, "over", "", "move clients in even steps over this period, such as 10m (default: all at once)")
	c.Flags().IntSliceVar(&f.steps, "steps", nil, "percentage of its clients the target keeps after each step, such as 75,50,25,0")
	c.Flags().StringVar(&f.every, "every", "", "time between --steps, such as 2m")
	c.Flags().StringArrayVar(&f.pause, "pause-when", nil, "pause the steps while this condition is true (repeatable)")
	c.Flags().StringArrayVar(&f.back, "back-when", nil, "roll back and lift the control when this condition is true (repeatable)")
}

// run validates the flags and creates the control on target.
func (f *controlFlags) run(cmd *cobra.Command, g *globals, target string) error {
	body := f.body
	if strings.TrimSpace(body.Reason) == "" {
		return fmt.Errorf("a %s needs a reason: add --reason TEXT for the next person on call", body.Action)
	}
	if _, err := policy.ParseTarget(target); err != nil {
		return err
	}
	body.Target = target
	var err error
	for _, d := range []struct {
		flag, value string
		to          *string
	}{{"for", f.lasts, &body.ExpiresIn}, {"in", f.begins, &body.StartsIn}} {
		if d.value != "" && err == nil {
			*d.to, err = ahead(d.flag, d.value)
		}
	}
	if err == nil {
		body.Ramp, err = f.ramp()
	}
	if err == nil {
		err = f.glass.apply(g)
	}
	if err == nil && f.wait && (f.begins != "" || f.glass.on || body.Ramp != nil) {
		err = errors.New("--wait cannot be used with --in, --over, --steps or --break-glass; watch the drain with meridian get control ID -w")
	}
	if err != nil {
		return err
	}
	return control(cmd, g, body, f.rehearse, f.wait, !f.yes && !f.glass.on && body.Action != "force-up")
}

// rampPlan returns the ramp that the flags describe, or nil if the change is not gradual.
func (f *controlFlags) ramp() (*api.RampPlan, error) {
	if f.over == "" && len(f.steps) == 0 {
		if f.every != "" || len(f.pause) > 0 || len(f.back) > 0 {
			return nil, errors.New("--every, --pause-when and --back-when need a gradual change: add --over TIME, or --steps 75,50,25,0 --every TIME")
		}
		return nil, nil
	}
	p := &api.RampPlan{Steps: f.steps, PauseWhen: f.pause, BackWhen: f.back}
	var err error
	if f.over != "" {
		p.Over, err = ahead("over", f.over)
	}
	if f.every != "" && err == nil {
		p.Every, err = ahead("every", f.every)
	}
	return p, err
}

// parsePositiveDuration validates a flag's duration and returns it in the API's format.
func ahead(flag, text string) (string, error) {
	var d policy.Duration
	if err := d.UnmarshalText([]byte(text)); err != nil || d <= 0 {
		return "", fmt.Errorf("--%s %q is not a positive duration, such as 30m or 2h", flag, text)
	}
	return d.String(), nil
}

func forceCommand(g *globals) *cobra.Command {
	c := &cobra.Command{
		Use:   "force",
		Short: "Force a target up or down, regardless of health checks",
	}
	for _, way := range []struct{ name, short, long, example string }{
		{"up", "Treat a target as up", `Treat TARGET as up regardless of its health checks. Use this when a monitor is wrong.
Measured health stays visible. This overrides older controls, including drains. To end it,
run meridian lift.`, `  meridian force up pool/web-eu-central --reason "the monitor's certificate has expired, the pool is fine"`},
		{"down", "Treat a target as down", `Treat TARGET as down regardless of its health checks. As in a real failure, minAvailable,
panicThreshold and lastResort apply. Force a whole service down to test its lastResort. To
end it, run meridian lift.`, `  meridian force down endpoint/web-us-east/a --reason "returns bad data" --for 1h
  meridian force down service/www.example.com --reason "test the last resort" --for 5m`},
	} {
		f := &controlFlags{body: api.ControlRequest{Action: "force-" + way.name}}
		sub := &cobra.Command{
			Use: way.name + " TARGET --reason TEXT", Short: way.short, Long: way.long + "\n\nTARGET is one of\n" + targetLines + ".", Example: way.example,
			Args: exactly("TARGET", targets), ValidArgsFunction: complete(g, targetNames),
			RunE: func(cmd *cobra.Command, args []string) error { return f.run(cmd, g, args[0]) },
		}
		f.add(sub, g)
		c.AddCommand(sub)
	}
	return c
}

func shareCommand(g *globals) *cobra.Command {
	f := &controlFlags{body: api.ControlRequest{Action: "share"}}
	c := &cobra.Command{
		Use:   "share TARGET PERCENT --reason TEXT",
		Short: "Limit a target to a percentage of its usual clients",
		Long: `Limit TARGET to PERCENT (0 to 100) of its usual clients. The rest move to their next
choice; clients with no alternative stay. 0 acts as a drain. To end it, run meridian lift.
For gradual changes and their conditions, see meridian drain --help.

TARGET is one of
` + strings.Replace(targetLines, ", service/NAME", "", 1) + `.
A service cannot be the target, because its clients have nowhere else to go.`,
		Example: `  meridian share region/us-east 20 --reason "one uplink is down"
  meridian share pool/web 50 --over 10m --back-when signal:errors --reason "new release"`,
		Args: func(cmd *cobra.Command, args []string) error {
			if len(args) != 2 {
				return fmt.Errorf("%s takes a TARGET and a PERCENT, as in region/us-east 20, not %d arguments; see %s --help", cmd.CommandPath(), len(args), cmd.CommandPath())
			}
			return nil
		},
		ValidArgsFunction: complete(g, targetNames),
		RunE: func(cmd *cobra.Command, args []string) error {
			percent, err := strconv.Atoi(strings.TrimSuffix(args[1], "%"))
			if err != nil || percent < 0 || percent > 100 {
				return fmt.Errorf("%q is not a percentage from 0 to 100; give the share of its usual clients that %s should keep", args[1], args[0])
			}
			f.body.Share = &percent
			return f.run(cmd, g, args[0])
		},
	}
	f.add(c, g)
	f.addRamp(c)
	return c
}

// createControl creates a control and prints the result. If ask is set, it first confirms any outage that the control
// would cause. If wait is set, it waits for the TTL window to close.
func control(cmd *cobra.Command, g *globals, body api.ControlRequest, rehearse *dry, wait, ask bool) error {
	conn, err := g.connect()
	if err != nil {
		return err
	}
	call := func() (*http.Response, error) { return conn.CreateControl(cmd.Context(), nil, body) }
	if rehearse.on {
		cfg, err := conn.config(cmd.Context())
		if err != nil {
			return err
		}
		covers, err := reachOf(&cfg, body.Target)
		if err != nil {
			return err
		}
		rehearse.ask = func() error {
			would, _, err := decode[api.ControlRehearsal](read(conn.CreateControl(cmd.Context(), &api.CreateControlParams{DryRun: true}, body)))
			if g.output == "table" {
				printWarnings(cmd.OutOrStdout(), would.Warnings)
			} else {
				printWarnings(cmd.ErrOrStderr(), would.Outages)
			}
			return err
		}
		_, err = rehearse.show(cmd, g, conn, call, covers.String())
		return err
	}
	if ask {
		if err := confirmOutages(cmd, conn, body); err != nil {
			return err
		}
	}
	made, r, err := decode[api.ControlCreated](read(call()))
	if err != nil {
		return err
	}
	out := cmd.OutOrStdout()
	if done, err := g.structured(out, r.body); done || err != nil {
		if err == nil && wait { // wait as with text output, but silently
			return awaitQuietly(cmd, conn, made.Id)
		}
		return err
	}
	until := "until lifted"
	if !made.ExpiresAt.IsZero() {
		until = "until " + moment(made.ExpiresAt)
	}
	does, did := phrases(made)
	back := []string{"lift", made.Id}
	if made.Action == "drain" {
		back[0] = "undrain"
	}
	switch {
	case made.Local:
		fmt.Fprintf(out, "%s %s (%s) on this node only, %s. Reason: %s\n", did, made.Target, made.Id, until, made.Reason)
		fmt.Fprintln(out, "Other nodes are unaffected. Once there is a leader again, drain it cluster-wide or lift this drain: meridian undrain", made.Id)
		printWarnings(out, made.Outages)
		return nil
	case made.Phase == "planned" || made.Phase == "near":
		fmt.Fprintf(out, "Scheduled to %s %s (%s) at %s, %s. Reason: %s\n", does, made.Target, made.Id, moment(made.StartsAt), until, made.Reason)
	case made.Ramp != nil:
		fmt.Fprintf(out, "Started to %s %s (%s) in steps, now at %d %% of its clients; active %s. Reason: %s\n", does, made.Target, made.Id, *made.Kept, until, made.Reason)
		if made.Problem != "" {
			fmt.Fprintf(out, "Status: %s (%s)\n", made.Phase, made.Problem)
		}
	default:
		fmt.Fprintf(out, "%s %s (%s), %s. Reason: %s\n", did, made.Target, made.Id, until, made.Reason)
	}
	printAfter(out, made.Nodes, made.Unpublished, made.Warnings)
	undo(out, back...)
	if wait {
		return awaitWindow(cmd, conn, made.Id)
	}
	if made.Phase == "planned" || made.Phase == "near" || made.Action == "force-up" || made.Ramp != nil {
		return nil
	}
	if len(made.Handovers) > 0 {
		for _, h := range made.Handovers {
			fmt.Fprintln(out, handoverText(h))
		}
	} else if w := made.Window; w.State == api.WindowStateDraining && !w.ClosesAt.IsZero() {
		fmt.Fprintf(out, "Resolvers may serve cached answers until %s (meridian get control %s).\n", second(w.ClosesAt), made.Id)
	} else if w.State != api.WindowStateDrained {
		fmt.Fprintf(out, "Resolvers may serve cached answers for one more TTL.\n%s\n", windowText(w, false))
	}
	return nil
}

// actionVerbs returns the infinitive and past tense of a control's action, such as "drain" and "Drained".
func phrases(v api.ControlCreated) (does, did string) {
	switch v.Action {
	case "force-up":
		return "force up", "Forced up"
	case "force-down":
		return "force down", "Forced down"
	case "share":
		share := 0
		if v.Share != nil {
			share = *v.Share
		}
		return fmt.Sprintf("set a %d %% share on", share), fmt.Sprintf("Set a %d %% share on", share)
	}
	return "drain", "Drained"
}

// controlCommandLine returns the arguments of the command that would create a control like v.
func commandOf(v api.Control) []string {
	switch v.Action {
	case "force-up", "force-down":
		return []string{"force", strings.TrimPrefix(v.Action, "force-"), v.Target}
	case "share":
		if v.Share != nil {
			return []string{"share", v.Target, strconv.Itoa(*v.Share)}
		}
	}
	if v.GiveWay {
		return []string{"drain", v.Target, "--give-way"}
	}
	return []string{"drain", v.Target}
}

// describeControl prints a control with the endpoints that it covers, the controls that overlap it, and its TTL window.
func describeControl(cmd *cobra.Command, g *globals, conn *client, id string) error {
	v, r, err := decode[api.Control](read(conn.GetControl(cmd.Context(), id)))
	if err != nil {
		return err
	}
	out := cmd.OutOrStdout()
	if done, err := g.structured(out, r.body); done || err != nil {
		return err
	}
	table(out, controlHeading, [][]string{controlRow(v)})
	printControl(out, v)
	fmt.Fprintln(out)
	printWindow(out, v)
	return nil
}

// printControlDetails prints the details of a control that its table row omits.
func printControl(w io.Writer, v api.Control) {
	if v.Problem != "" {
		fmt.Fprintf(w, "\nProblem: %s\n", v.Problem)
	}
	if v.GiveWay {
		fmt.Fprintln(w, "\nGives way when nothing else works.")
	}
	if len(v.Outages) > 0 {
		fmt.Fprintln(w)
		printWarnings(w, v.Outages)
	}
	if r := v.Ramp; r != nil {
		fmt.Fprintf(w, "\nSteps: %v %%, %s apart; %d of %d done", r.Steps, r.Every, r.Done, len(r.Steps))
		if !r.NextAt.IsZero() {
			fmt.Fprintf(w, ", next at %s", moment(r.NextAt))
		}
		fmt.Fprintln(w)
		for _, c := range r.PauseWhen {
			fmt.Fprintln(w, "Pauses when", c)
		}
		for _, c := range r.BackWhen {
			fmt.Fprintln(w, "Rolls back when", c)
		}
	}
	if len(v.Override) > 0 {
		fmt.Fprintln(w, "\nOverrides safety rules:", strings.Join(v.Override, ", "))
	}
	if len(v.OverriddenBy) > 0 {
		fmt.Fprintln(w, "\nOn shared endpoints, overridden by", strings.Join(v.OverriddenBy, ", "))
	}
	if len(v.Overrides) > 0 {
		fmt.Fprintln(w, "\nOn shared endpoints, overrides", strings.Join(v.Overrides, ", "))
	}
	if v.Covers == nil || v.Covers.Count == 0 {
		return
	}
	fmt.Fprintf(w, "\nCovers %s\n", count(v.Covers.Count, "endpoint"))
	var rows [][]string
	for _, e := range v.Covers.Endpoints {
		rows = append(rows, []string{strings.TrimPrefix(e.Endpoint, "endpoint/"), string(e.Measured), orDash(e.OverriddenBy)})
	}
	table(w, []string{"ENDPOINT", "MEASURED", "OVERRIDDEN BY"}, rows)
}
