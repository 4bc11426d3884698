package cli

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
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

// tryChecks has the nodes try the new and changed checks of a document. Without --probe, it returns nil.
func (o *applyOptions) tryChecks(ctx context.Context, conn *cmdutil.Connection, text []byte) (*api.Trial, error) {
	if !o.probe {
		return nil, nil
	}

	item, err := o.batchItem(text)
	if err != nil {
		return nil, err
	}
	body, err := json.Marshal(map[string]any{"changes": []any{item}})
	if err != nil {
		return nil, err
	}

	conn.ExtendTimeout(ctx, 3*time.Minute) // a monitor's timeout can be a minute
	trial, _, err := cmdutil.Decode[api.Trial](cmdutil.ReadResponse(conn.ProbeChangesWithBody(ctx, nil, "application/json", bytes.NewReader(body))))
	if err != nil {
		return nil, fmt.Errorf("--probe: %w", cmdutil.WithoutPositions(err))
	}
	return &trial, nil
}

var errTrialFailed = errors.New("nothing was changed, because a server that would get clients did not pass its health check; " +
	"correct its address or its monitor, or apply without --probe")

// printPreview prints a plan and its trial, which may be nil. It fails if the trial did.
func printPreview(
	cmd *cobra.Command, g *cmdutil.GlobalFlags, plan api.ConfigResult, r *cmdutil.Response, trial *api.Trial,
) error {
	out := cmd.OutOrStdout()
	done, err := printWithTrial(out, g, r, trial)
	if err != nil {
		return err
	}

	if !done {
		cmdutil.PrintPlan(out, plan)
		cmdutil.PrintTrial(out, trial)
	}
	if trial != nil && !trial.Ok {
		return errTrialFailed
	}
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
