package cli

import (
	"cmp"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/web/api"
)

// controlFlags holds the flags shared by the commands that create a control: drain, share and force.
type controlFlags struct {
	body                api.ControlRequest
	duration, delay, at string
	over, every         string
	steps               []int
	pauseWhen, backWhen []string
	breakGlass          cmdutil.BreakGlassFlags
	wait                waitFlags // for a drain
	yes                 bool
	dryRun              *cmdutil.DryRunner
}

func (f *controlFlags) addFlags(c *cobra.Command, g *cmdutil.GlobalFlags) {
	cmdutil.AddOverrideFlag(c, g)
	f.dryRun = cmdutil.AddDryRunFlag(c)
	if f.body.Action != "force-up" {
		cmdutil.AddYesFlag(c, &f.yes)
	}
	if f.body.Action == "drain" || f.body.Action == "share" {
		c.Flags().BoolVar(&f.body.Force, "force", false, "go ahead even if clients then get no working server; overrides no safety rule")
	}
	c.Flags().StringVar(&f.body.Reason, "reason", "", "reason, shown to other operators and in the audit log (required)")
	c.Flags().StringVar(&f.delay, "in", "", "start after this delay (30m; max 90d), lowering TTLs just before (default: now)")
	c.Flags().StringVar(&f.at, "at", "", "like --in, but start at this time, which needs a time zone, such as 2027-01-09T02:00Z")
	c.Flags().StringVar(&f.duration, "for", "", "end it automatically this long after the start, such as 2h (default: never)")
}

// addRampFlags adds the flags for a gradual change.
func (f *controlFlags) addRampFlags(c *cobra.Command) {
	c.Flags().StringVar(&f.over, "over", "", "how long the clients take to move, in even steps, such as 10m (default: all at once)")
	c.Flags().IntSliceVar(&f.steps, "steps", nil, "percentage of its clients the target keeps after each step, such as 75,50,25,0")
	c.Flags().StringVar(&f.every, "every", "", "time between --steps, such as 2m")
	c.Flags().StringArrayVar(&f.pauseWhen, "pause-when", nil, "pause the steps while this condition is true (repeatable)")
	c.Flags().StringArrayVar(&f.backWhen, "back-when", nil, "roll back and end it when this condition is true (repeatable)")
}

// checkReason returns an error unless a reason is given.
func (f *controlFlags) checkReason() error {
	if strings.TrimSpace(f.body.Reason) == "" {
		return fmt.Errorf("a %s needs a reason: add --reason TEXT for the next person on call", f.body.Action)
	}
	return nil
}

// run validates the flags and creates the control on target.
func (f *controlFlags) run(cmd *cobra.Command, g *cmdutil.GlobalFlags, target string) error {
	if err := f.checkReason(); err != nil {
		return err
	}

	var err error
	body := f.body
	body.StartsIn, err = f.startsIn(time.Now())
	if err == nil && f.duration != "" {
		body.ExpiresIn, err = parsePositiveDuration("for", f.duration)
	}
	if err == nil {
		body.Ramp, err = f.rampPlan()
	}
	if err == nil {
		err = f.breakGlass.Apply(g)
	}

	var wait *drainWait
	if err == nil && body.Action == "drain" {
		wait, err = f.waitPlan()
	}
	if err == nil && f.breakGlass.Enabled && f.dryRun.Enabled {
		err = errors.New("a break-glass drain does not support dry runs; to see its effect, run meridian explain NAME --assume drain:TARGET")
	}
	if err == nil {
		body.Target, err = g.ResolveTarget(cmd.Context(), target, nil)
	}
	if err == nil && body.Ramp != nil {
		err = g.ResolveClauses(cmd.Context(), body.Ramp.PauseWhen, cmdutil.Conditions)
	}
	if err == nil && body.Ramp != nil {
		err = g.ResolveClauses(cmd.Context(), body.Ramp.BackWhen, cmdutil.Conditions)
	}
	if err != nil {
		return err
	}

	// A request with a threshold continues an equal drain. Other requests have none, so that each job has a drain of its own.
	if wait != nil && wait.measureAll {
		body.UntilBelow, body.Floor = wait.percentage, wait.floor
	}
	return f.create(cmd, g, body, wait)
}

// rampPlan returns the ramp that the flags describe, or nil if the change is not gradual.
func (f *controlFlags) rampPlan() (*api.RampPlan, error) {
	if f.over == "" && len(f.steps) == 0 {
		if f.every != "" || len(f.pauseWhen) > 0 || len(f.backWhen) > 0 {
			return nil, errors.New("--every, --pause-when and --back-when need a gradual change: add --over TIME, or --steps 75,50,25,0 --every TIME")
		}
		return nil, nil
	}

	p := &api.RampPlan{Steps: f.steps, PauseWhen: f.pauseWhen, BackWhen: f.backWhen}
	var err error
	if f.over != "" {
		p.Over, err = parsePositiveDuration("over", f.over)
	}
	if f.every != "" && err == nil {
		p.Every, err = parsePositiveDuration("every", f.every)
	}
	return p, err
}

// create creates a control and prints the result. Without --yes, it first confirms any outage that the control
// would cause. If wait is not nil, it waits for the clients to leave, or says why it does not.
func (f *controlFlags) create(cmd *cobra.Command, g *cmdutil.GlobalFlags, body api.ControlRequest, wait *drainWait) error {
	conn, err := g.Connect()
	if err != nil {
		return err
	}

	body.Force = body.Force && !f.breakGlass.Enabled && knowsForce(cmd.Context(), conn, body)
	call := func() (*http.Response, error) { return conn.CreateControl(cmd.Context(), nil, body) }
	if f.dryRun.Enabled {
		return previewControl(cmd, g, conn, body, f.dryRun, call)
	}

	if !f.yes && !f.body.Force && !f.breakGlass.Enabled && body.Action != "force-up" {
		if err := confirmOutages(cmd, conn, body); err != nil {
			return err
		}
	}

	if body.StartsIn, err = f.startsIn(time.Now()); err != nil { // the question may have taken a while
		return err
	}

	created, r, err := cmdutil.Decode[api.ControlCreated](cmdutil.ReadResponse(call()))
	if err != nil {
		return err
	}

	out := cmd.OutOrStdout()
	structured, err := g.PrintStructured(out, r.Body)
	if err != nil {
		return err
	}
	if !structured {
		printCreatedControl(out, g, created)
	}

	drain, excuse := controlOf(created), ""
	if wait != nil {
		if excuse = wait.excuse(cmd.Context(), conn, drain); excuse == "" {
			return wait.await(cmd, g, conn, drain)
		}
	}

	if !structured && !created.Local {
		printRemainingWait(out, created)
	}
	if excuse != "" {
		fmt.Fprintln(g.ProgressOutput(cmd), excuse)
	}
	return nil
}

// controlOf returns as much of a new control as a wait for it needs.
func controlOf(created api.ControlCreated) api.Control {
	return api.Control{
		Id: created.Id, Target: created.Target, Phase: api.ControlPhase(created.Phase), Window: created.Window, Handovers: created.Handovers,
		Covers: created.Covers, Ramp: created.Ramp, GiveWay: created.GiveWay, Local: created.Local,
	}
}

// previewControl shows what call, the request that creates the control, would do.
func previewControl(cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection, body api.ControlRequest, dryRun *cmdutil.DryRunner, call func() (*http.Response, error)) error {
	cfg, err := conn.Config(cmd.Context())
	if err != nil {
		return err
	}

	covers, err := cmdutil.CoverageOf(&cfg, body.Target)
	if err != nil {
		return err
	}

	dryRun.Validate = func() error {
		preview, _, err := cmdutil.Decode[api.ControlRehearsal](cmdutil.ReadResponse(conn.CreateControl(cmd.Context(), &api.CreateControlParams{DryRun: true}, body)))
		dryRun.Effects = preview.Effects
		if g.Output != "table" {
			cmdutil.PrintWarnings(cmd.ErrOrStderr(), preview.Warnings)
		} else if err == nil {
			printRehearsal(cmd.OutOrStdout(), preview)
		}
		return err
	}

	_, err = dryRun.Preview(cmd, g, conn, call, covers.String())
	return err
}

// printRehearsal prints the warnings of a control's dry run, and its effect on answers and loads.
func printRehearsal(w io.Writer, r api.ControlRehearsal) {
	cmdutil.PrintWarnings(w, r.Warnings)
	if len(r.Effects) > 0 {
		cmdutil.PrintEffects(w, r.Effects)
	} else if r.Effects != nil { // a node that is too old does not say
		fmt.Fprintln(w, "No clients move.")
	}
	if r.MoreServices > 0 {
		fmt.Fprintf(w, "  The answers of %s change too.\n", cmdutil.CountText(r.MoreServices, "more service"))
	}

	if r.Capacity != nil {
		cmdutil.PrintForecast(w, "Capacity", r.Capacity, false)
	}
	fmt.Fprintln(w)
}

// printCreatedControl prints what a new control does and how to undo it.
func printCreatedControl(out io.Writer, g *cmdutil.GlobalFlags, created api.ControlCreated) {
	until, undoArgs := "until lifted", []string{"lift", created.Id}
	if created.Action == "drain" {
		until, undoArgs[0] = "until undrained", "undrain"
	}
	if !created.ExpiresAt.IsZero() {
		until = "until " + cmdutil.FormatTimeMillis(created.ExpiresAt)
	}

	infinitive, past := actionVerbs(created)
	switch {
	case created.Local:
		fmt.Fprintf(out, "%s %s (%s) on this node only, %s. Reason: %s\n", past, created.Target, created.Id, until, created.Reason)
		fmt.Fprintln(out, "Other nodes are unaffected. Once this node has caught up, drain it cluster-wide or end this drain: meridian undrain", created.Id)
		cmdutil.PrintWarnings(out, created.Outages)
		return
	case created.Phase == "planned" || created.Phase == "near":
		fmt.Fprintf(out, "Scheduled to %s %s (%s) at %s, %s. Reason: %s\n", infinitive, created.Target, created.Id, cmdutil.FormatTimeMillis(created.StartsAt), until, created.Reason)
	case created.Ramp != nil:
		fmt.Fprintf(out, "Started to %s %s (%s) in steps, now at %d %% of its clients; active %s. Reason: %s\n", infinitive, created.Target, created.Id, *created.Kept, until, created.Reason)
		if created.Problem != "" {
			fmt.Fprintf(out, "Status: %s (%s)\n", created.Phase, created.Problem)
		}
	default:
		fmt.Fprintf(out, "%s %s (%s), %s. Reason: %s\n", past, created.Target, created.Id, until, created.Reason)
	}

	g.PrintWriteStatus(out, created.Nodes, created.Unpublished, created.Warnings)
	cmdutil.PrintUndo(out, undoArgs...)
}

// printRemainingWait prints what must still happen before clients follow a new control.
func printRemainingWait(out io.Writer, created api.ControlCreated) {
	if created.Phase == "planned" || created.Phase == "near" || created.Action == "force-up" || created.Ramp != nil {
		return
	}

	if len(created.Handovers) > 0 {
		for _, h := range created.Handovers {
			fmt.Fprintln(out, handoverText(h))
		}
	} else if w := created.Window; w.State == api.WindowStateDraining && !w.ClosesAt.IsZero() {
		fmt.Fprintf(out, "Resolvers may serve cached answers until %s (meridian get drain %s).\n", cmdutil.FormatTime(w.ClosesAt), created.Id)
	} else if w.State != api.WindowStateDrained {
		fmt.Fprintf(out, "Resolvers may serve cached answers for one more TTL.\n%s\n", windowText(w, created.Covers, false))
	}
}

// actionVerbs returns the infinitive and past tense of a control's action, such as "drain" and "Drained".
func actionVerbs(v api.ControlCreated) (infinitive, past string) {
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
func controlCommandLine(v api.Control) []string {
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
func describeControl(cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection, id string) error {
	v, r, err := cmdutil.Decode[api.Control](cmdutil.ReadResponse(conn.GetControl(cmd.Context(), id)))
	if err != nil {
		return err
	}

	out := cmd.OutOrStdout()
	if done, err := g.PrintStructured(out, r.Body); done || err != nil {
		return err
	}

	cmdutil.PrintTable(out, controlHeading, [][]string{controlRow(v)})
	printControlDetails(out, v)
	fmt.Fprintln(out)
	printWindow(out, v)
	return nil
}

// printControlDetails prints the details of a control that its table row omits.
func printControlDetails(w io.Writer, v api.Control) {
	if v.Problem != "" {
		fmt.Fprintf(w, "\nProblem: %s\n", v.Problem)
	}
	if v.Ineffective != "" {
		fmt.Fprintf(w, "\nIt is meant to keep %d %% of its clients, but %s.\n", *v.Kept, v.Ineffective)
	}
	if len(v.Also) > 0 {
		fmt.Fprintln(w, "\nAlso covers", cmdutil.ShortList(v.Also))
	}
	if len(v.Formerly) > 0 {
		fmt.Fprintln(w, "\nFormerly", cmdutil.ShortList(v.Formerly))
	}
	if len(v.Escaped) > 0 {
		fmt.Fprintln(w, "\nIn service again, since a change took them out of it:", cmdutil.ShortList(v.Escaped))
	}
	if v.GiveWay {
		fmt.Fprintln(w, "\nGives way when nothing else works.")
	}
	if len(v.Outages) > 0 {
		fmt.Fprintln(w)
		cmdutil.PrintWarnings(w, v.Outages)
	}

	if r := v.Ramp; r != nil {
		fmt.Fprintf(w, "\nSteps: %v %%, %s apart; %d of %d done",
			r.Steps, cmdutil.RoundDuration(r.Every), r.Done, len(r.Steps))
		if !r.NextAt.IsZero() {
			fmt.Fprintf(w, ", next at %s", cmdutil.FormatTimeMillis(r.NextAt))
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
		fmt.Fprintln(w, "\nOn shared servers, overridden by", strings.Join(v.OverriddenBy, ", "))
	}
	if len(v.Overrides) > 0 {
		fmt.Fprintln(w, "\nOn shared servers, overrides", strings.Join(v.Overrides, ", "))
	}
	if v.Covers == nil || v.Covers.Count == 0 {
		return
	}

	fmt.Fprintln(w, "\nCovers")
	var rows [][]string
	for _, e := range v.Covers.Endpoints {
		rows = append(rows, []string{cmp.Or(e.Server, e.Endpoint), policy.PoolOf(e.Endpoint), string(e.Measured), cmdutil.OrDash(e.OverriddenBy)})
	}
	cmdutil.PrintTable(w, []string{"SERVER", "POOL", "HEALTH", "OVERRIDDEN BY"}, rows)
	if more := v.Covers.Count - len(rows); more > 0 {
		fmt.Fprintf(w, "and %d more\n", more)
	}
}

// parsePositiveDuration validates a flag's duration and returns it in the API's format.
func parsePositiveDuration(flag, text string) (string, error) {
	var d units.Duration
	if err := d.UnmarshalText([]byte(text)); err != nil || d <= 0 {
		return "", fmt.Errorf("--%s %q is not a positive duration, such as 30m or 2h", flag, text)
	}
	return d.String(), nil
}
