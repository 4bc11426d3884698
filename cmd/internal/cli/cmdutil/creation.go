package cmdutil

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"path"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/web/api"
)

// A Creation is the batch that a node has suggested for service create or zone create.
type Creation struct {
	SuggestedBatch
	subject string // such as "zone example.com"
}

// PlanCreation checks that the cluster would accept a suggestion's changes.
func PlanCreation(ctx context.Context, g *GlobalFlags, conn *Connection, suggestion *Response, subject string) (*Creation, error) {
	c := &Creation{SuggestedBatch{Conn: conn}, subject}
	if err := c.Load(suggestion, cmp.Or(g.Reason, "Create "+subject)); err != nil {
		return nil, err
	}

	conn.ExtendTimeout(ctx, time.Minute)
	if _, err := c.Preview(ctx); err != nil {
		return nil, err
	}

	if review := WarningsWithCode(message.NeedsReview, c.Plan); len(review) > 0 && !g.DryRun {
		return nil, fmt.Errorf("%s\nPropose a service with --dry-run and meridian draft create, "+
			"or together with its zone from New service in the web UI", review[0])
	}
	return c, nil
}

// Apply makes the change, and prints what it created and what to do next. The caller prints the plan's warnings.
func (c *Creation) Apply(cmd *cobra.Command, g *GlobalFlags, steps []api.ProviderStep, next string) error {
	result, err := c.Commit(cmd.Context())
	if err != nil {
		return err
	}

	out := cmd.OutOrStdout()
	if done, err := g.PrintStructuredValue(out, c.Fields); done || err != nil {
		return err
	}

	fmt.Fprintf(out, "Created %s at revision %d.\n", c.subject, result.Revision)
	for _, e := range c.Plan.Changes {
		if e.Op != "add" {
			fmt.Fprintln(out, editLine(e))
		} else if e.Field == "" {
			fmt.Fprintln(out, "+", e.Object)
		}
	}

	g.PrintWriteStatus(out, result.Nodes, result.Unpublished, result.Warnings)
	PrintProviderSteps(out, steps)
	fmt.Fprintf(out, "\n%s\n", next)
	PrintUndo(out, "undo", strconv.FormatUint(result.Revision, 10))
	return nil
}

// NoteDryRun prints to standard error, so that the output of a dry run can be saved as a file.
func NoteDryRun(cmd *cobra.Command, warnings []string) {
	PrintWarnings(cmd.ErrOrStderr(), warnings)
	fmt.Fprintln(cmd.ErrOrStderr(), "Dry run: nothing was changed.")
}

// PrintProviderSteps prints what the operator must do at the DNS provider, with the records to add there.
func PrintProviderSteps(w io.Writer, steps []api.ProviderStep) {
	for _, s := range steps {
		fmt.Fprintf(w, "\n%s\n", s.Text)
		for _, record := range s.Records {
			fmt.Fprintf(w, "  %s\n", record)
		}
	}
}

// DelegationHint returns the advice to check a zone's delegation.
func DelegationHint(zone string) string {
	return "Check the delegation with: meridian zone delegation " + zone
}

// OutlineFlags maps the fields of an outline to the flags that set them.
var OutlineFlags = map[string]string{
	"check": "--check", "status": "--status", "servers": "--server", "address": "--server", "region": "--server", "place": "--place REGION=PLACE",
	"zone": "--zone", "contact": "--contact", "nameservers": "--nameserver",
}

// WithFlagNames replaces the JSON pointers in an outline's problems with flags.
func WithFlagNames(err error) error { return WithFlags(err, OutlineFlags) }

// WithFlags is like WithFlagNames, with the given flag for each field.
func WithFlags(err error, flags map[string]string) error {
	if r, ok := errors.AsType[*APIError](err); ok {
		for i, p := range r.Problems {
			r.Problems[i].Pointer = flags[path.Base(strings.TrimRight(p.Pointer, "0123456789"))]
		}
	}
	return WithoutLineNumbers(err)
}
