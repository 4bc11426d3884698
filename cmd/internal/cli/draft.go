package cli

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/web/api"
)

func draftCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{
		Use:   "draft",
		Short: "Propose, review, canary and publish changes",
		Long: `A draft is a proposed change stored in the cluster. Reviewers see its effect on answers
and approve or reject it. A canary tries it on selected nodes first.

Publishing is atomic, and fails if someone has changed the same objects in the meantime.
To require approved drafts for certain objects, add reviewRules to the configuration.`,
		Example: `  meridian draft create -f meridian.yaml --title "more weight for Frankfurt"
  meridian draft show d17
  meridian draft approve d17
  meridian draft canary d17 --node ns1 --for 10m --abort-when signal:slo
  meridian draft publish d17`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error { return cmd.Help() },
	}

	c.AddCommand(draftListCommand(g), draftShowCommand(g), draftCreateCommand(g), draftReviewCommand(g, "approve"), draftReviewCommand(g, "reject"), draftCanaryCommand(g), draftPublishCommand(g), draftWithdrawCommand(g))
	return c
}

func draftListCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List the drafts",
		Example: "  meridian draft list",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cmdutil.CallAndPrint(cmd, g, func(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
				return conn.ListDrafts(ctx)
			}, func(out io.Writer, list api.DraftList) {
				var rows [][]string
				for _, v := range list.Items {
					rows = append(rows, []string{v.Id, cmdutil.FormatTime(v.CreatedAt), cmp.Or(v.AuthorName, v.Author, "-"), draftStateText(v), reviewsText(v), v.Title})
				}
				cmdutil.PrintTable(out, []string{"ID", "MADE", "BY", "STATE", "REVIEWS", "TITLE"}, rows)
				cmdutil.PrintFull(out, list.Full, "drafts")
			})
		},
	}
}

// draftStateText formats a draft's state, with the state of its canary or the revision that published it.
func draftStateText(v api.Draft) string {
	if v.Canary != nil && v.State == "open" {
		return "canary " + string(v.Canary.State)
	}
	if v.Revision != 0 {
		return fmt.Sprintf("%s (%d)", v.State, v.Revision)
	}
	return string(v.State)
}

// reviewsText lists a draft's reviewers, with + for an approval and - for a rejection.
func reviewsText(v api.Draft) string {
	var list []string
	for _, r := range v.Reviews {
		sign := "+"
		if !r.Approve {
			sign = "-"
		}
		list = append(list, sign+cmp.Or(r.ActorName, r.Actor))
	}
	return cmdutil.OrDash(strings.Join(list, " "))
}

// withDraftIDArg makes c require and complete a draft ID, and returns c.
func withDraftIDArg(g *cmdutil.GlobalFlags, c *cobra.Command) *cobra.Command {
	c.Args = cmdutil.ExactlyOneArg("ID", "a draft's ID from meridian draft list")
	c.ValidArgsFunction = cmdutil.CompleteArgs(g, draftNames)
	return c
}

// draftNames lists the open drafts with their titles, for completion.
func draftNames(ctx context.Context, c *cmdutil.Connection) (names []string) {
	list, _, err := cmdutil.Decode[api.DraftList](cmdutil.ReadResponse(c.ListDrafts(ctx, cmdutil.OnlyOpen)))
	if err != nil {
		return nil
	}

	for _, v := range list.Items {
		names = append(names, v.Id+"\t"+v.Title)
	}
	return names
}

func draftShowCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return withDraftIDArg(g, &cobra.Command{
		Use:     "show ID",
		Short:   "Show a draft's changes, reviews and effect on clients",
		Example: "  meridian draft show d17",
		RunE: func(cmd *cobra.Command, args []string) error {
			return cmdutil.CallAndPrint(cmd, g, func(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
				return conn.GetDraft(ctx, args[0])
			}, func(out io.Writer, v api.DraftShown) {
				d := v.Draft
				fmt.Fprintf(out, "%s  %s\n%s; created by %s, %s, based on revision %d\n", d.Id, d.Title, draftStateText(d), cmp.Or(d.AuthorName, d.Author, "-"), cmdutil.FormatTime(d.CreatedAt), d.Base)
				for _, w := range d.Reviews {
					verdict := "approved"
					if !w.Approve {
						verdict = "rejected"
					}
					fmt.Fprintf(out, "%s by %s, %s", verdict, cmp.Or(w.ActorName, w.Actor), cmdutil.FormatTime(w.At))
					if w.Comment != "" {
						fmt.Fprintf(out, ": %s", w.Comment)
					}
					fmt.Fprintln(out)
				}

				if k := d.Canary; k != nil {
					fmt.Fprintf(out, "canary %s on %s, %s to %s", k.State, strings.Join(k.Nodes, ", "), cmdutil.FormatTime(k.StartedAt), cmdutil.FormatTime(k.EndsAt))
					if len(k.AbortWhen) > 0 {
						fmt.Fprintf(out, ", aborts when %s", strings.Join(k.AbortWhen, " or "))
					}
					fmt.Fprintln(out)
					if k.Problem != "" {
						fmt.Fprintf(out, "  %s\n", k.Problem)
					}
				}

				if d.State != "open" {
					return
				}

				fmt.Fprintln(out)
				if !v.Fits {
					fmt.Fprintf(out, "Cannot be published now: %s\n", v.Problem)
				}
				if len(v.Changes) == 0 { // it may not apply at all, so its effect is not known
					cmdutil.PrintWarnings(out, v.Warnings)
					return
				}

				cmdutil.PrintWarningsAndEffects(out, v.Warnings, v.Effects, cmdutil.OtherEffects{
					Records: v.Records, TTLs: v.Ttls, Rechecked: v.Rechecked, DependsOn: v.DependsOn, Others: v.Others,
				})
				fmt.Fprintln(out)
				printDraftHealth(out, v)
				cmdutil.PrintChangesInFull(out, v.Changes)
			})
		},
	})
}

// printDraftHealth prints the available endpoints of the services that a draft changes, and the state of its canary's
// abort conditions.
func printDraftHealth(out io.Writer, v api.DraftShown) {
	if len(v.Health) > 0 {
		fmt.Fprintln(out, "Available servers (up and not drained):")
		for _, h := range v.Health {
			fmt.Fprintf(out, "  %s  %d of %d now, %d of %d with the draft", h.Service, h.Up, h.Endpoints, h.DraftUp, h.DraftEndpoints)
			if h.DraftUnknown > 0 {
				fmt.Fprintf(out, " (%d not probed yet)", h.DraftUnknown)
			}
			fmt.Fprintln(out)
		}
		fmt.Fprintln(out)
	}

	if len(v.Conditions) > 0 {
		fmt.Fprintln(out, "The canary aborts if any of these becomes true:")
		for _, k := range v.Conditions {
			fmt.Fprintf(out, "  %s  %s\n", k.Condition, cmp.Or(k.Problem, "not triggered"))
		}
		fmt.Fprintln(out)
	}
}

func draftCreateCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var file, title, into string
	var prune, force bool
	var records recordFlags
	var rollbackTo, undone uint64
	var dryRun *cmdutil.DryRunner
	c := &cobra.Command{
		Use:   "create --title TEXT (-f FILE | --rollback REVISION | --undo REVISION)",
		Short: "Create a draft from a document, a rollback or an undo",
		Long: `Propose the change that meridian apply, rollback or undo would make, without making it.
Use --into to replace the content of an existing draft; this clears its reviews.`,
		Example: "  meridian draft create -f meridian.yaml --title \"more weight for Frankfurt\"\n  meridian draft create --rollback 16 --title \"restore the old weights\"\n  meridian draft create -f meridian.yaml --title \"fix the weights\" --into d17",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			rollsBack, undoes := cmd.Flags().Changed("rollback"), cmd.Flags().Changed("undo")
			if (file != "") == (rollsBack || undoes) || (rollsBack && undoes) {
				return fmt.Errorf("use exactly one of -f FILE, --rollback REVISION and --undo REVISION")
			}
			if file == "" && records != (recordFlags{}) {
				return fmt.Errorf("--replace-records and --keep-records apply only to -f FILE")
			}

			body := map[string]any{"title": title}
			if file != "" {
				text, err := cmdutil.ReadText(cmd, file)
				if err != nil {
					return err
				}

				item, err := (&applyOptions{file: file, prune: prune, force: force, records: records}).batchItem(text)
				if err != nil {
					return err
				}
				body["changes"] = []any{item}
			} else if undoes {
				body["undo"], body["force"] = undone, force
			} else {
				body["rollback"], body["force"] = rollbackTo, force
			}

			return cmdutil.SendDraft(cmd, g, dryRun, into, body)
		},
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	c.Flags().StringVarP(&file, "file", "f", "", "configuration document in YAML or JSON (- for standard input)")
	c.Flags().StringVar(&title, "title", "", "one-line summary of the change")
	c.Flags().StringVar(&into, "into", "", "ID of an existing draft to replace")
	c.Flags().BoolVar(&prune, "prune", false, "delete objects that are not in the document")
	c.Flags().BoolVar(&force, "force", false, cmdutil.ForceUsage)
	records.add(c)
	cmdutil.AddOverrideFlag(c, g)
	c.Flags().Uint64Var(&undone, "undo", 0, "propose undoing this one revision")
	c.Flags().Uint64Var(&rollbackTo, "rollback", 0, "propose rolling back to this revision")
	_ = c.MarkFlagFilename("file", "yaml", "yml", "json")
	return c
}

// draftActionCommand makes c a command that takes a draft ID, sends call, and prints the result with after. --dry-run
// prints impact.
func draftActionCommand(g *cmdutil.GlobalFlags, c *cobra.Command, impact string, call func(cmd *cobra.Command, conn *cmdutil.Connection, id string) (*http.Response, error), after func(cmd *cobra.Command, id string, w api.WriteResult)) *cobra.Command {
	var dryRun *cmdutil.DryRunner
	c.RunE = func(cmd *cobra.Command, args []string) error {
		conn, err := g.Connect()
		if err != nil {
			return err
		}

		send := func() (*http.Response, error) { return call(cmd, conn, args[0]) }
		if done, err := dryRun.Preview(cmd, g, conn, send, impact); done || err != nil {
			return err
		}

		result, r, err := cmdutil.Decode[api.WriteResult](cmdutil.ReadResponse(send()))
		if err != nil {
			return err
		}

		out := cmd.OutOrStdout()
		if done, err := g.PrintStructured(out, r.Body); done || err != nil {
			return err
		}

		after(cmd, args[0], result)
		return nil
	}

	dryRun = cmdutil.AddDryRunFlag(c)
	return withDraftIDArg(g, c)
}

// draftReviewCommand returns draft approve or draft reject, depending on verdict.
func draftReviewCommand(g *cmdutil.GlobalFlags, verdict string) *cobra.Command {
	var comment string
	done, short := "Approved", "Approve someone else's draft"
	if verdict == "reject" {
		done, short = "Rejected", "Reject a draft with a comment"
	}

	c := &cobra.Command{Use: verdict + " ID", Short: short, Example: "  meridian draft " + verdict + " d17 --comment \"the weights add up\""}
	c.Flags().StringVar(&comment, "comment", "", "review comment")
	return draftActionCommand(g, c, "the draft's reviews only; no DNS answers change",
		func(cmd *cobra.Command, conn *cmdutil.Connection, id string) (*http.Response, error) {
			return conn.ReviewDraft(cmd.Context(), id, nil, api.ReviewWrite{Verdict: api.ReviewWriteVerdict(verdict), Comment: comment})
		},
		func(cmd *cobra.Command, id string, _ api.WriteResult) {
			fmt.Fprintf(cmd.OutOrStdout(), "%s draft %s.\n", done, id)
			cmdutil.PrintNoUndo(cmd.OutOrStdout(), "review the draft again; your latest review counts")
		})
}

func draftCanaryCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var body api.CanaryWrite
	var end bool
	c := &cobra.Command{
		Use:   "canary ID --node NODE --for TIME",
		Short: "Try a draft on selected nodes first",
		Long: `Serve a draft from selected nodes for a limited time. When the time is up, the draft is
published everywhere, unless you pass --hold.

The canary rolls back automatically if an --abort-when condition becomes true:
  down:TARGET  more than half of a region, provider, az, pool or server is down
  signal:NAME  an external signal is down or stale

Servers that the draft adds are not probed until it is published.`,
		Example: "  meridian draft canary d17 --node ns1 --for 10m --abort-when signal:slo\n  meridian draft canary d17 --end",
	}

	c.Flags().StringArrayVar(&body.Nodes, "node", nil, "node that serves the draft (repeatable)")
	c.Flags().StringVar(&body.For, "for", "10m", "duration of the canary, 10s to 168h")
	c.Flags().BoolVar(&body.Hold, "hold", false, "wait for meridian draft publish when the time is up, instead of publishing (takes no value)")
	c.Flags().StringArrayVar(&body.AbortWhen, "abort-when", nil, "abort on this condition, such as down:pool/NAME or signal:NAME (repeatable)")
	c.Flags().BoolVar(&end, "end", false, "stop the canary now")

	return draftActionCommand(g, c, "DNS answers from the canary nodes",
		func(cmd *cobra.Command, conn *cmdutil.Connection, id string) (*http.Response, error) {
			if end {
				return conn.EndCanary(cmd.Context(), id, nil)
			}
			if err := g.ResolveClauses(cmd.Context(), body.AbortWhen, cmdutil.Conditions); err != nil {
				return nil, err
			}
			return conn.StartCanary(cmd.Context(), id, nil, body)
		},
		func(cmd *cobra.Command, id string, w api.WriteResult) {
			out := cmd.OutOrStdout()
			if end {
				fmt.Fprintf(out, "Stopped the canary of draft %s.\n", id)
				cmdutil.PrintNoUndo(out, "start a new canary")
				return
			}
			fmt.Fprintf(out, "Draft %s is live on %s for %s. Follow it: meridian draft show %s\n", id, strings.Join(body.Nodes, ", "), body.For, id)
			g.PrintWriteStatus(out, nil, w.Unpublished, w.Warnings)
			cmdutil.PrintUndo(out, "draft", "canary", id, "--end")
		})
}

func draftPublishCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{Use: "publish ID", Short: "Publish a draft to all nodes", Example: "  meridian draft publish d17"}
	cmdutil.AddReasonFlag(c, g)
	cmdutil.AddOverrideFlag(c, g)
	var keys, empty bool
	return draftActionCommand(g, c, "the objects in the draft (see meridian draft show)",
		func(cmd *cobra.Command, conn *cmdutil.Connection, id string) (*http.Response, error) {
			shown, _, err := cmdutil.Decode[api.DraftShown](cmdutil.ReadResponse(conn.GetDraft(cmd.Context(), id)))
			keys = err == nil && slices.ContainsFunc(shown.Changes, cmdutil.StartsDNSSECSteps) // publishing reports its own errors
			empty = err == nil && len(shown.Changes) == 0
			return conn.PublishDraft(cmd.Context(), id, nil)
		},
		func(cmd *cobra.Command, id string, w api.WriteResult) {
			out := cmd.OutOrStdout()
			fmt.Fprintf(out, "Published draft %s as revision %d.\n", id, w.Revision)
			g.PrintWriteStatus(out, w.Nodes, w.Unpublished, w.Warnings)
			if keys {
				cmdutil.PrintNoUndo(out, "a rollback restores the configuration, but never DNSSEC keys or steps; see meridian zone status")
				return
			}
			if empty { // the revision may be somebody else's
				cmdutil.PrintNoUndo(out, "the draft changed neither the configuration nor a zone")
				return
			}
			cmdutil.PrintUndo(out, "undo", strconv.FormatUint(w.Revision, 10))
		})
}

func draftWithdrawCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	c := &cobra.Command{Use: "withdraw ID", Short: "Close a draft without publishing it", Example: "  meridian draft withdraw d17"}
	return draftActionCommand(g, c, "the draft and its canary, if any",
		func(cmd *cobra.Command, conn *cmdutil.Connection, id string) (*http.Response, error) {
			return conn.WithdrawDraft(cmd.Context(), id, nil)
		},
		func(cmd *cobra.Command, id string, _ api.WriteResult) {
			fmt.Fprintf(cmd.OutOrStdout(), "Withdrew draft %s.\n", id)
			cmdutil.PrintNoUndo(cmd.OutOrStdout(), "create a new draft")
		})
}
