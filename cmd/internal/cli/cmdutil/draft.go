package cmdutil

import (
	"encoding/json"
	"fmt"
	"net/http"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/web/api"
)

// SendDraft creates a draft, or replaces the content of the one named by into.
func SendDraft(cmd *cobra.Command, g *GlobalFlags, dryRun *DryRunner, into string, body any) error {
	sent, err := json.Marshal(body)
	if err != nil {
		return err
	}

	conn, err := g.Connect()
	if err != nil {
		return err
	}

	ctx := cmd.Context()
	call := func() (*http.Response, error) {
		if into != "" {
			return conn.PutDraftWithBody(ctx, into, nil, "application/json", strings.NewReader(string(sent)))
		}
		return conn.CreateDraftWithBody(ctx, nil, "application/json", strings.NewReader(string(sent)))
	}
	if done, err := dryRun.Preview(cmd, g, conn, call, "the draft only; no DNS answers change"); done || err != nil {
		return err
	}

	created, r, err := Decode[api.DraftWritten](ReadResponse(call()))
	if err != nil {
		return err
	}

	out := cmd.OutOrStdout()
	if done, err := g.PrintStructured(out, r.Body); done || err != nil {
		return err
	}

	fmt.Fprintf(out, "Created draft %s. Review it: meridian draft show %s\n", created.Id, created.Id)
	PrintUndo(out, "draft", "withdraw", created.Id)
	return nil
}
