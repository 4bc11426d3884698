package cli

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/web/api"
)

func auditCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var f auditFilter
	c := &cobra.Command{
		Use:   "audit",
		Short: "Show the audit log: who changed what, when and why",
		Long: `Show the audit log, newest first. It records every change an operator made and every
change the cluster rejected. Each entry's hash covers the previous entry, so
meridian audit verify can detect tampering.

For requests that a node rejected before they reached the cluster, see meridian audit
node.`,
		Example: `  meridian audit --object service/www.example.com
  meridian audit --actor ci --since 24h
  meridian audit export audit.jsonl && meridian audit verify audit.jsonl`,
		Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			params, err := f.params(cmd)
			if err != nil {
				return err
			}

			page, r, err := searchAudit(cmd.Context(), conn, params)
			if err != nil {
				return err
			}

			out := cmd.OutOrStdout()
			if done, err := g.PrintStructured(out, r.Body); done || err != nil {
				return err
			}

			for _, e := range page.Items {
				printAuditEntry(out, e)
			}

			if len(page.Items) == 0 {
				fmt.Fprintln(out, "No entries.")
			}
			if !page.BeginsAt.IsZero() {
				fmt.Fprintf(out, "The log begins with entry %d, at %s. Older entries may be missing, and are complete only in earlier exports.\n", page.First, cmdutil.FormatTime(page.BeginsAt))
			}
			if page.Next != 0 {
				fmt.Fprintf(out, "More: meridian audit --before %d\n", page.Next)
			}
			return nil
		},
	}

	f.addFlags(c)
	_ = c.RegisterFlagCompletionFunc("object", completeObject(g)) // fails only for an unknown flag
	c.AddCommand(auditExportCommand(g), auditVerifyCommand(g), auditNodeCommand(g))
	return c
}

// searchAudit returns a page of the audit log. An object that lacks its kind and matches no entry is looked up by name.
func searchAudit(ctx context.Context, conn *cmdutil.Connection, params *api.ListAuditParams) (api.AuditPage, *cmdutil.Response, error) {
	page, r, err := cmdutil.Decode[api.AuditPage](cmdutil.ReadResponse(conn.ListAudit(ctx, params)))
	if err != nil || len(page.Items) > 0 || params.Object == "" || strings.Contains(params.Object, "/") {
		return page, r, err
	}

	cfg, err := conn.Config(ctx)
	if err != nil {
		return page, r, err
	}

	if params.Object, err = cmdutil.OnlyNamed(params.Object, objectIDs(ctx, conn, &cfg)); params.Object == "" {
		return page, r, err
	}
	return cmdutil.Decode[api.AuditPage](cmdutil.ReadResponse(conn.ListAudit(ctx, params)))
}

// auditFilter holds the flags that select audit entries.
type auditFilter struct {
	actor, object, kind, request, since, until string
	refused                                    bool
	before                                     uint64
	limit                                      int
}

func (f *auditFilter) addFlags(c *cobra.Command) {
	c.Flags().StringVar(&f.actor, "actor", "", "filter by user, token name or token ID")
	c.Flags().StringVar(&f.object, "object", "", "filter by object (service/www.example.com) or kind of object (pool/)")
	c.Flags().StringVar(&f.kind, "kind", "", "filter by kind of change, such as config.put")
	c.Flags().StringVar(&f.request, "request", "", "filter by the request's Idempotency-Key")
	c.Flags().StringVar(&f.since, "since", "", "start at this time (2026-11-26T10:00:00Z) or this long ago (24h)")
	c.Flags().StringVar(&f.until, "until", "", "end at this time or this long ago")
	c.Flags().BoolVar(&f.refused, "refused", false, "show only rejected changes (=false shows only accepted ones)")
	c.Flags().Uint64Var(&f.before, "before", 0, "show entries before this entry number")
	c.Flags().IntVarP(&f.limit, "limit", "n", 20, "number of entries to show, 1 to 1000")
}

// params converts the flags to the query parameters of ListAudit.
func (f *auditFilter) params(cmd *cobra.Command) (*api.ListAuditParams, error) {
	p := &api.ListAuditParams{Actor: f.actor, Object: f.object, Kind: f.kind, Request: f.request, Before: f.before, Limit: f.limit}
	var err error
	if p.Since, err = parseTimeOrAgo("--since", f.since); err == nil {
		p.Until, err = parseTimeOrAgo("--until", f.until)
	}
	if cmd.Flags().Changed("refused") {
		p.Refused = &f.refused
	}
	return p, err
}

// parseTimeOrAgo parses a date and time, or a duration before now. It returns the zero time for "".
func parseTimeOrAgo(flag, text string) (time.Time, error) {
	if text == "" {
		return time.Time{}, nil
	}

	var ago cmdutil.DurationFlag
	if number, _ := strconv.Atoi(text); number == 0 && ago.Set(text) == nil { // a bare number may be meant as a year
		return time.Now().Add(-time.Duration(ago)).UTC().Truncate(time.Second), nil
	}

	t, ok := cmdutil.ParseTime(text)
	if !ok {
		return t, fmt.Errorf("%s %q is not a timestamp (2026-11-26T10:00:00Z) or a duration (24h)", flag, text)
	}
	return t, nil
}

func printAuditEntry(out io.Writer, e api.AuditEntry) {
	who := cmp.Or(e.ActorName, e.Actor, "the cluster")
	if e.From != "" {
		who += " from " + e.From
	}

	line := fmt.Sprintf("#%d  %s  %s  %s", e.Seq, cmdutil.FormatTime(e.At), who, e.Kind)
	if e.Object != "" {
		line += " " + objectText(e.Object, e.ObjectName, e.Practice)
	}
	if e.Revision != 0 {
		line += fmt.Sprintf("  revision %d", e.Revision)
	}

	fmt.Fprintln(out, line)
	if e.Summary != "" {
		fmt.Fprintf(out, "    %s\n", e.Summary)
	}
	if len(e.Override) > 0 {
		fmt.Fprintf(out, "    overrode safety rules: %s\n", strings.Join(e.Override, ", "))
	}
	if e.Forced {
		fmt.Fprintln(out, "    forced (--force)")
	}
	if e.Reason != "" {
		fmt.Fprintf(out, "    reason: %s\n", e.Reason)
	}
	if e.Refused != "" {
		fmt.Fprintf(out, "    refused: %s\n", strings.ReplaceAll(e.Refused, "\n", "\n      "))
	}
	if e.Missed > 0 {
		fmt.Fprintf(out, "    %s before this entry went unrecorded (rate limit)\n", cmdutil.CountText(e.Missed, "refusal"))
	}

	const maxEdits = 10
	e.Edits = plainEdits(e.Edits)

	var b strings.Builder
	cmdutil.PrintChanges(&b, cmdutil.LineWidth(out), e.Edits[:min(len(e.Edits), maxEdits)])
	for edit := range strings.Lines(b.String()) {
		fmt.Fprint(out, "    ", edit)
	}

	if more := len(e.Edits) - maxEdits; more > 0 {
		fmt.Fprintf(out, "    and %s (-o json)\n", cmdutil.CountText(more+e.More, "more edit"))
	}
	if e.Omitted > 0 {
		fmt.Fprintf(out, "    %s changed (too many to record in detail)\n", cmdutil.CountText(e.Omitted, "object"))
	}
}

func auditExportCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:   "export [FILE]",
		Short: "Export the audit log as JSON lines",
		Long: `Export all retained audit entries, oldest first, one per line. The export includes the
hashes that meridian audit verify checks. Without FILE it goes to standard output.

Store exports outside the cluster. An export's head (its last entry number and hash) lets
you detect later that entries were removed from the end of the log.`,
		Example: "  meridian audit export audit-$(date +%F).jsonl",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			text, err := fetchAuditExport(cmd, g)
			if err != nil {
				return err
			}
			if len(args) == 0 || args[0] == "-" {
				_, err = cmdutil.UnescapedWriter(cmd.OutOrStdout()).Write(text)
				return err
			}

			v, err := verifyAudit(text, "")
			if err != nil {
				return err
			}

			f, err := os.OpenFile(args[0], os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
			if errors.Is(err, os.ErrExist) {
				return fmt.Errorf("%s already exists and may hold entries the cluster no longer has; choose another file name", args[0])
			}
			if err != nil {
				return err
			}
			if _, err = f.Write(text); err == nil {
				err = f.Sync()
			}
			if err = errors.Join(err, f.Close()); err != nil {
				return err
			}

			fmt.Fprintf(cmd.OutOrStdout(), "%s written to %s; the head is %s.\n", v, args[0], v.head())
			return nil
		},
	}
}

// fetchAuditExport downloads the cluster's audit log as JSON lines.
func fetchAuditExport(cmd *cobra.Command, g *cmdutil.GlobalFlags) ([]byte, error) {
	conn, err := g.Connect()
	if err != nil {
		return nil, err
	}

	conn.SetTimeout(time.Minute)
	r, err := cmdutil.ReadResponse(conn.ListAudit(cmd.Context(), nil, cmdutil.WithHeader("Accept", "application/x-ndjson")))
	if err != nil {
		return nil, err
	}
	return r.Body, nil
}

func auditVerifyCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var head string
	c := &cobra.Command{
		Use:   "verify [FILE]",
		Short: "Check the audit log or an export for tampering",
		Long: `Check that no audit entry was altered or removed. Without FILE this checks the cluster's
log; with FILE, the output of meridian audit export.

To detect entries removed from the end, pass --head with a head you saved earlier.

Exits with 2 if verification fails.`,
		Example: "  meridian audit verify\n  meridian audit verify audit.jsonl --head 42:5b1f…",
		Args:    cobra.MaximumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			var text []byte
			var err error
			if len(args) == 1 {
				text, err = cmdutil.ReadText(cmd, args[0])
			} else {
				text, err = fetchAuditExport(cmd, g)
			}

			if err != nil {
				return err
			}

			v, err := verifyAudit(text, head)
			out := cmd.OutOrStdout()
			if err != nil {
				fmt.Fprintln(out, err.Error())
				return cmdutil.ErrFound
			}

			fmt.Fprintf(out, "%s verified; the head is %s.\n", v, v.head())
			return nil
		},
	}

	c.Flags().StringVar(&head, "head", "", "require this SEQ:HASH, printed by an earlier export or verify")
	return c
}

// verifiedAudit summarizes an audit export that passed verification: its first and last entries and their count.
type verifiedAudit struct {
	first, last auditlog.Line
	n           int
}

func (v verifiedAudit) String() string {
	switch v.n {
	case 0:
		return "No entries"
	case 1:
		return fmt.Sprintf("Entry %d", v.last.Seq)
	}
	return fmt.Sprintf("Entries %d to %d", v.first.Seq, v.last.Seq)
}

// head returns the last entry as SEQ:HASH. Passing it to a later verification detects entries removed from the end of
// the log.
func (v verifiedAudit) head() string {
	if v.n == 0 {
		return "-"
	}
	return fmt.Sprintf("%d:%s", v.last.Seq, v.last.Hash)
}

// verifyAudit checks the hash chain of an audit export. Unless head is empty, the export must also contain that entry
// ("42:5b1f…").
func verifyAudit(text []byte, head string) (v verifiedAudit, err error) {
	wantSeq, wantHash, given := strings.Cut(head, ":")
	if head != "" && !given {
		return v, fmt.Errorf("--head %q is not SEQ:HASH (an audit entry's number and its hash); use the value that an earlier audit export or verify printed", head)
	}

	seen := head == ""
	for line := range bytes.Lines(text) {
		var l auditlog.Line
		if err := json.Unmarshal(line, &l); err != nil {
			return v, fmt.Errorf("line %d (after entry %d) is not an audit entry: %v", v.n+1, v.last.Seq, err)
		}
		if v.n == 0 {
			v.first = l
		}
		if err := verifyAuditLine(l, line, v.last, v.n == 0); err != nil {
			return v, err
		}

		if strconv.FormatUint(l.Seq, 10) == wantSeq {
			if l.Hash != wantHash {
				return v, fmt.Errorf("entry %d has hash %s, which does not match --head: the log was rewritten at or before this entry", l.Seq, l.Hash)
			}
			seen = true
		}

		v.last = l
		v.n++
	}

	if seq, err := strconv.ParseUint(wantSeq, 10, 64); !seen && err == nil && seq < v.first.Seq {
		return v, fmt.Errorf("cannot check the --head hash, because its audit entry %d is not included in this log, which starts at entry %d; verify an earlier export of the audit log instead", seq, v.first.Seq)
	}
	if !seen {
		return v, fmt.Errorf("audit entry %s is missing: the log now ends at entry %d, but --head says that it once went further, so the newest entries may have been deleted", wantSeq, v.last.Seq)
	}
	return v, nil
}

// verifyAuditLine checks that l, decoded from text, is unaltered and directly follows last. If first is set, l has no
// predecessor.
func verifyAuditLine(l auditlog.Line, text []byte, last auditlog.Line, first bool) error {
	var encoded bytes.Buffer
	enc := json.NewEncoder(&encoded)
	enc.SetEscapeHTML(false)

	switch {
	case !first && l.Seq != last.Seq+1:
		return fmt.Errorf("entry %d is followed by entry %d: the entries between them are missing", last.Seq, l.Seq)
	case !first && l.Prev != last.Hash:
		return fmt.Errorf("entry %d does not follow entry %d: the hashes do not match", l.Seq, last.Seq)
	case first && l.Seq == 1 && l.Prev != "":
		return errors.New("entry 1 refers to an earlier entry, which cannot exist; the file was altered, so export the audit log again")
	case enc.Encode(l) != nil || !bytes.Equal(bytes.TrimSpace(encoded.Bytes()), bytes.TrimSpace(text)):
		return fmt.Errorf("entry %d contains text that an export never writes, so the file was edited; export the audit log again", l.Seq) // another parser might read that text instead
	}

	e, err := l.Check(l.Prev)
	if err != nil {
		return err
	}

	sums := map[string]string{}
	for _, edit := range e.Edits {
		sums[edit.ID()] = edit.After
	}

	for id, v := range l.After {
		if want, ok := sums[id]; !ok || auditlog.Sum(v) != want {
			return fmt.Errorf("audit entry %d: the content shown for %s does not match the recorded change (its checksum differs), so the entry was altered; export the audit log again and compare", l.Seq, id)
		}
	}
	return nil
}

// auditNodeCommand returns meridian audit node, which shows one node's local, unreplicated audit log.
func auditNodeCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	return &cobra.Command{
		Use:   "node",
		Short: "Show one node's log of rejections, break-glass use and backups",
		Long: `Show the newest 1000 entries of a node's local audit log: requests rejected before they
reached the cluster, actions taken with the break-glass token, and the backups and readings
of their passphrase that are not in the cluster's audit log.

This log is not replicated. Choose the node with --addr.`,
		Example: "  meridian audit node --addr http://ns2.example.net:8080",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cmdutil.CallAndPrint(cmd, g, func(ctx context.Context, conn *cmdutil.Connection) (*http.Response, error) {
				return conn.ListNodeAudit(ctx)
			}, func(out io.Writer, list api.NodeAudit) {
				for _, a := range list.Items {
					who := cmp.Or(a.ActorName, a.Actor, "unknown caller")
					if a.Peer != "" {
						who += " from " + a.Peer
					}
					fmt.Fprintf(out, "%s  %s  %s\n    %s: %s\n", cmdutil.FormatTime(a.At), who, a.Call, a.Kind, a.Text)
					if a.Missed > 0 {
						fmt.Fprintf(out, "    %s before this entry went unrecorded (rate limit)\n", cmdutil.CountText(a.Missed, "refusal"))
					}
				}

				cmdutil.PrintFull(out, list.Full, "entries")
				if len(list.Items) == 0 {
					fmt.Fprintln(out, "This node's audit log is empty.")
				}
			})
		},
	}
}
