package cli

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/web/api"
)

// findEndedDrains returns the drains with the ID or target in text that ended by themselves when their endpoints were
// deleted.
func findEndedDrains(cmd *cobra.Command, conn *cmdutil.Connection, text string) (found []api.EndedDrain) {
	list, _, err := cmdutil.Decode[api.EndedDrainList](cmdutil.ReadResponse(conn.ListEndedDrains(cmd.Context())))
	if err != nil { // the caller reports that there is no such drain
		return nil
	}

	for _, d := range list.Items {
		drain := api.Control{Id: d.Id, Target: d.Target, Action: "drain"}
		if target, _ := controlTarget(text, "", []api.Control{drain}); d.Id == text || d.Target == target {
			found = append(found, d)
		}
	}
	return found
}

// confirmLiftEnded asks before a target lifts somebody else's drain that would return with its machine.
func confirmLiftEnded(cmd *cobra.Command, ended []api.EndedDrain, text string, yes bool) error {
	for _, d := range ended {
		if d.Id != text && d.Own != nil && !*d.Own {
			return cmdutil.Confirm(cmd, yes, fmt.Sprintf("warning: this ends somebody else's drain of %s (%s), whose machine is gone", d.Target, d.Id))
		}
	}
	return nil
}

// liftEnded lifts those of some ended drains that would return with their machines. If there are none, it says that there
// is nothing to do.
func liftEnded(cmd *cobra.Command, g *cmdutil.GlobalFlags, conn *cmdutil.Connection, ended []api.EndedDrain, dryRun *cmdutil.DryRunner) error {
	text := fmt.Sprintf("The drain of %s has already ended, after its last server was deleted.\n", ended[0].Target)
	waiting := slices.DeleteFunc(slices.Clone(ended), func(d api.EndedDrain) bool { return !d.AwaitsMachine })
	if len(waiting) > 0 {
		text = ""
	}

	bodies := []json.RawMessage{}
	for _, d := range waiting {
		call := func() (*http.Response, error) { return conn.DeleteControl(cmd.Context(), d.Id, nil) }
		if done, err := dryRun.Preview(cmd, g, conn, call, fmt.Sprintf("ends the drain of %s (%s)", d.Target, d.Id)); err != nil {
			return err
		} else if done {
			continue
		}

		r, err := cmdutil.ReadResponse(call())
		if err != nil {
			return fmt.Errorf("cannot end %s on %s: %w", d.Id, d.Target, err)
		}

		bodies = append(bodies, r.Body)
		text += fmt.Sprintf("Undrained %s (%s). Its machine is gone, and gets clients if it returns.\n", d.Target, d.Id)
	}

	if text == "" { // a dry run
		return nil
	}
	if done, err := g.PrintStructuredValue(cmd.OutOrStdout(), bodies); done || err != nil {
		return err
	}

	fmt.Fprint(cmd.OutOrStdout(), text)
	return nil
}
