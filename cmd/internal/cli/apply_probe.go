package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/web/api"
)

// batchItem returns the change of a batch that applies a document with these options.
func (o *applyOptions) batchItem(text []byte) (map[string]any, error) {
	doc, err := document.Decode(text, o.file)
	if err != nil {
		return nil, err
	}

	plain, err := document.Encode(doc, document.JSON)
	if err != nil {
		return nil, err
	}

	config := map[string]any{"document": json.RawMessage(plain), "merge": !o.prune, "force": o.force}
	if o.records != (recordFlags{}) {
		config["replaceRecords"], config["keepRecords"] = o.records.replace, o.records.keep
	}
	return map[string]any{"config": config}, nil
}

// trialTimeout limits the wait for a trial that nobody has asked for.
const trialTimeout = 30 * time.Second

// tryChecks has the nodes try the new and changed checks of a document. It returns nil if there is nothing to try. Without
// --probe, a trial that cannot run is not an error, and has a warning instead.
func (o *applyOptions) tryChecks(ctx context.Context, conn *cmdutil.Connection, text []byte, plan api.ConfigResult) (*api.Trial, error) {
	if o.probe {
		conn.ExtendTimeout(ctx, 3*time.Minute) // a monitor's timeout can be a minute
		trial, err := o.requestTrial(ctx, conn, text, nil)
		if err != nil {
			return nil, fmt.Errorf("--probe: %w", err)
		}
		return trial, nil
	}

	if o.noProbe || !slices.ContainsFunc(plan.Changes, mayAlterChecks) {
		return nil, nil
	}

	limited, cancel := context.WithTimeout(ctx, trialTimeout)
	defer cancel()

	trial, err := o.requestTrial(limited, conn, text, &api.ProbeChangesParams{XTrial: "quick"})
	switch {
	case ctx.Err() != nil:
		return nil, ctx.Err()
	case err != nil:
		return &api.Trial{Ok: true, Summary: "The health checks were not tried", Checks: []api.TrialCheck{}, Warnings: []string{err.Error()}}, nil
	case trial.Total == 0 && trial.Refusal == "":
		return nil, nil
	case !trial.Ok && trial.Refusal == "" && len(trial.Warnings) == 0:
		trial.Warnings = []string{"a health check did not pass, and this node's version is too old to tell whether that breaks a service"}
	}
	return trial, nil
}

// mayAlterChecks reports whether an edit can give a service new checks or servers. Deletions are not tried.
func mayAlterChecks(e api.Edit) bool {
	kind, _, _ := strings.Cut(e.Object, "/")
	deletes := e.Op == "remove" && (e.Field == "" || (kind == "pool" && strings.HasSuffix(e.Field, "]") && strings.Count(e.Field, "[") == 1))
	return !deletes && slices.Contains([]string{"monitor", "pool", "template", "service"}, kind)
}

// requestTrial sends a document to be tried.
func (o *applyOptions) requestTrial(ctx context.Context, conn *cmdutil.Connection, text []byte, params *api.ProbeChangesParams) (*api.Trial, error) {
	item, err := o.batchItem(text)
	if err != nil {
		return nil, err
	}
	body, err := json.Marshal(map[string]any{"changes": []any{item}})
	if err != nil {
		return nil, err
	}

	trial, _, err := cmdutil.Decode[api.Trial](cmdutil.ReadResponse(conn.ProbeChangesWithBody(ctx, params, "application/json", bytes.NewReader(body))))
	return &trial, cmdutil.WithoutPositions(err)
}

// trialError returns the error with which a trial stops the command, if it does. trial may be nil.
func (o *applyOptions) trialError(trial *api.Trial) error {
	switch {
	case trial == nil:
	case trial.Refusal != "":
		return fmt.Errorf("nothing was changed, because %s\nTo make the change anyway, apply it with --no-probe", trial.Refusal)
	case o.probe && !trial.Ok:
		return errors.New("nothing was changed, because a server that would get clients did not pass its health check; " +
			"correct its address or its monitor, or apply without --probe")
	}
	return nil
}

// printPreview prints a plan and its trial, which may be nil.
func printPreview(
	cmd *cobra.Command, g *cmdutil.GlobalFlags, plan api.ConfigResult, r *cmdutil.Response, trial *api.Trial,
) error {
	out := cmd.OutOrStdout()
	if done, err := printWithTrial(out, g, r, trial); done || err != nil {
		return err
	}

	cmdutil.PrintPlan(out, plan)
	cmdutil.PrintTrial(out, trial)
	return nil
}

// printWithTrial is like PrintStructured, but adds the trial, if any, to the response.
func printWithTrial(w io.Writer, g *cmdutil.GlobalFlags, r *cmdutil.Response, trial *api.Trial) (done bool, err error) {
	if trial == nil {
		return g.PrintStructured(w, r.Body)
	}

	fields := map[string]json.RawMessage{}
	if err := json.Unmarshal(r.Body, &fields); err != nil {
		return true, err
	}
	if fields["trial"], err = json.Marshal(trial); err != nil {
		return true, err
	}
	return g.PrintStructuredValue(w, fields)
}
