package client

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

	"github.com/meridian-gtm/meridian/policy/message"
	"github.com/meridian-gtm/meridian/web/api"
)

// A creation is the batch that a node has suggested for service create or zone create.
type creation struct {
	suggestedBatch
	subject string // such as "zone example.com"
}

// planCreation checks that the cluster would accept a suggestion's changes.
func planCreation(ctx context.Context, g *globalFlags, conn *apiClient, suggestion *apiResponse, subject string) (*creation, error) {
	c := &creation{suggestedBatch{conn: conn}, subject}
	if err := c.load(suggestion, cmp.Or(g.reason, "Create "+subject)); err != nil {
		return nil, err
	}

	conn.extendTimeout(ctx, time.Minute)
	if _, err := c.preview(ctx); err != nil {
		return nil, err
	}

	if review := warningsWithCode(message.NeedsReview, c.plan); len(review) > 0 && !g.dryRun {
		return nil, fmt.Errorf("%s\nPropose a service with --dry-run and meridian draft create, "+
			"or together with its zone from New service in the web UI", review[0])
	}
	return c, nil
}

// apply makes the change, and prints what it created and what to do next. The caller prints the plan's warnings.
func (c *creation) apply(cmd *cobra.Command, g *globalFlags, steps []api.ProviderStep, next string) error {
	result, err := c.commit(cmd.Context())
	if err != nil {
		return err
	}

	out := cmd.OutOrStdout()
	if done, err := g.printStructuredValue(out, c.fields); done || err != nil {
		return err
	}

	fmt.Fprintf(out, "Created %s at revision %d.\n", c.subject, result.Revision)
	for _, e := range c.plan.Changes {
		if e.Op != "add" {
			fmt.Fprintln(out, editLine(e))
		} else if e.Field == "" {
			fmt.Fprintln(out, "+", e.Object)
		}
	}

	g.printWriteStatus(out, result.Nodes, result.Unpublished, result.Warnings)
	printProviderSteps(out, steps)
	fmt.Fprintf(out, "\n%s\n", next)
	printUndo(out, "undo", strconv.FormatUint(result.Revision, 10))
	return nil
}

// noteDryRun prints to standard error, so that the output of a dry run can be saved as a file.
func noteDryRun(cmd *cobra.Command, warnings []string) {
	printWarnings(cmd.ErrOrStderr(), warnings)
	fmt.Fprintln(cmd.ErrOrStderr(), "Dry run: nothing was changed.")
}

func printProviderSteps(w io.Writer, steps []api.ProviderStep) {
	for _, s := range steps {
		fmt.Fprintf(w, "\n%s\n", s.Text)
		for _, record := range s.Records {
			fmt.Fprintf(w, "  %s\n", record)
		}
	}
}

func delegationHint(zone string) string {
	return "Check the delegation with: meridian zone delegation " + zone
}

// outlineFlags maps the fields of an outline to the flags that set them.
var outlineFlags = map[string]string{
	"check": "--check", "servers": "--server", "address": "--server", "region": "--server", "place": "--place REGION=PLACE",
	"zone": "--zone", "contact": "--contact", "nameservers": "--nameserver",
}

// withFlagNames replaces the JSON pointers in an outline's problems with flags.
func withFlagNames(err error) error { return withFlags(err, outlineFlags) }

// withFlags is like withFlagNames, with the given flag for each field.
func withFlags(err error, flags map[string]string) error {
	if r, ok := errors.AsType[*apiError](err); ok {
		for i, p := range r.Problems {
			r.Problems[i].Pointer = flags[path.Base(strings.TrimRight(p.Pointer, "0123456789"))]
		}
	}
	return withoutLineNumbers(err)
}
