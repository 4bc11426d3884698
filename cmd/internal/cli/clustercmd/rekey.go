package clustercmd

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"slices"
	"syscall"
	"time"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	rekeyPoll     = 250 * time.Millisecond
	rekeyPatience = 2 * time.Minute  // without an answer, which allows for a restart of all nodes
	backupWait    = 30 * time.Second // for the scheduled backups that follow a rekey
)

func clusterRekeyCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var yes bool
	c := &cobra.Command{
		Use:   "rekey",
		Short: "Replace the cluster's CA and keys, to shut out a stolen node",
		Long: `Replace the cluster's CA, every member's key, the cluster key and the backup passphrase.
DNS, automatic failovers and drains go on. Every member gets the new keys, so first remove a
lost node with meridian cluster remove --evict. A rekey is refused while a voter is silent or
lags. A silent edge gets the new keys when it returns.

All sessions end, and existing tokens no longer admit members. The admin token bootstrap is
replaced. The new one is shown once, and saved in your contexts that had the old one. With
-o json it is printed at the end, also after an error or an interrupt. If you lose it, run
sudo meridian token create on a node.

The voters then take a backup. If none does, the command writes a backup to the
current directory. It ends by listing what a thief still knows, which --dry-run shows too.

The leader carries on if you interrupt the command. While a rekey runs, the command follows
that one instead of starting another.`,
		Example: "  meridian cluster rekey --dry-run\n  meridian cluster rekey --reason \"the disk of ns3 was stolen\"",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			conn, err := g.Connect()
			if err != nil {
				return err
			}

			r := &rekey{cmd: cmd, conn: conn, out: cmd.OutOrStdout(), structured: g.Output != "table"}
			if r.structured {
				r.out = cmd.ErrOrStderr()
			}
			if err := r.fetch(cmd.Context()); err != nil {
				return err
			}

			if err := r.conn.CheckVersion(cmd.Context()); err != nil { // the warning of exposed admins would be missing
				return err
			}

			if r.DryRun = g.DryRun; r.DryRun {
				err = r.preview()
			} else {
				err = r.run(yes)
			}

			if err == nil || r.DryRun || r.Token != "" { // no failure may lose the token
				_, printErr := g.PrintStructuredValue(cmd.OutOrStdout(), r.rekeyResult)
				err = cmp.Or(err, printErr)
			}
			return err
		},
	}

	c.Flags().Bool("dry-run", false, "show the members, the steps and what a thief would still know")
	cmdutil.AddYesFlag(c, &yes)
	cmdutil.AddReasonFlag(c, g)
	return c
}

// rekeyResult is what -o json prints.
type rekeyResult struct {
	api.RekeyStatus
	DryRun bool   `json:"dryRun,omitempty"`
	Token  string `json:"token,omitempty"`  // the new admin token
	Backup string `json:"backup,omitempty"` // the file that the command has written, if no node took a backup
}

// rekey is one run of meridian cluster rekey.
type rekey struct {
	rekeyResult
	cmd        *cobra.Command
	conn       *cmdutil.Connection
	out        io.Writer // for text
	structured bool      // the result is printed as JSON or YAML
}

// fetch updates the status, unless the node that answers is behind an earlier one.
func (r *rekey) fetch(ctx context.Context) error {
	status, _, err := cmdutil.Decode[api.RekeyStatus](cmdutil.ReadResponse(r.conn.GetRekey(ctx)))
	if err != nil {
		return err
	}
	if status.Generation < r.Generation {
		return errors.New("the node has not heard of the rekey")
	}

	r.RekeyStatus = status
	return nil
}

// await fetches the status until done reports true. It fails once no fetch has succeeded for the time patience.
func (r *rekey) await(ctx context.Context, patience time.Duration, done func() bool) error {
	for answered := time.Now(); ; {
		switch err := r.fetch(ctx); {
		case err == nil && done():
			return nil
		case err == nil:
			answered = time.Now()
		case time.Since(answered) > patience:
			return err
		}

		select {
		case <-time.After(rekeyPoll):
		case <-ctx.Done():
			return context.Cause(ctx)
		}
	}
}

// preview implements --dry-run.
func (r *rekey) preview() error {
	switch {
	case r.structured:
	case r.Running:
		fmt.Fprintf(r.out, "A rekey is in the step %q. Without --dry-run, this command would follow it.\n", r.Step)
	default:
		printRekeyMembers(r.out, r.RekeyStatus)
		printRekeyRisks(r.out, r.conn, r.Exposed)
		fmt.Fprintln(r.out, rekeyImpact)
		for i := range rekeySteps {
			printRekeyStep(r.out, i)
		}

		printExposures(r.out, r.Exposed)
		fmt.Fprintln(r.out, "\nDry run: nothing was changed.")
	}

	if r.Refusal != "" {
		return errors.New(r.Refusal)
	}
	return nil
}

// run starts a rekey unless one runs, and follows it to its end.
func (r *rekey) run(yes bool) error {
	if !r.Running {
		printRekeyMembers(r.out, r.RekeyStatus)
		if r.Refusal != "" {
			return errors.New(r.Refusal)
		}

		printRekeyRisks(r.out, r.conn, r.Exposed)
		if err := cmdutil.Confirm(r.cmd, yes, rekeyImpact); err != nil {
			return err
		}
	}

	// The first signal lets the command save and print the token. A second one ends it at once.
	ctx, stop := signal.NotifyContext(r.cmd.Context(), os.Interrupt, syscall.SIGTERM, syscall.SIGHUP)
	defer stop()
	context.AfterFunc(ctx, stop)

	if r.Running {
		fmt.Fprintf(r.out, "Following the rekey that %s began at %s.\n", r.StartedBy, cmdutil.FormatTime(r.StartedAt))
	} else if err := r.start(context.WithoutCancel(ctx)); err != nil {
		return err
	}

	if err := r.follow(ctx); err != nil {
		return fmt.Errorf("stopped following the rekey: %v\nThe leader carries on, as meridian cluster status shows. "+
			"Afterwards take a backup, copy the new passphrase from meridian cluster show-passphrase, and see what is left to do with meridian cluster rekey --dry-run", err)
	}

	fmt.Fprintln(r.out, "The cluster's CA and keys are replaced. All sessions have ended, and older tokens admit no member.")
	r.backUp(ctx)
	if !r.structured {
		printExposures(r.out, r.Exposed)
	}
	if !r.structured && r.Token != "" { // the list may fill many screens
		fmt.Fprintln(r.out, "\nFirst store the new admin token and copy the backup passphrase; see above this list.")
	}
	return nil
}

// start starts a rekey, and changes over to the new token. It makes and shows that token first, because the request
// may delete the caller's own and then get no response.
func (r *rekey) start(ctx context.Context) error {
	var random [32]byte
	rand.Read(random[:]) // never fails
	r.Token = policy.FormatToken(random)

	if !r.structured {
		if _, err := fmt.Fprintf(r.out, "Store the new admin token, which replaces bootstrap and is shown only once:\n\n  %s\n\n", r.Token); err != nil {
			return err
		}
	}

	request := api.RekeyStart{Token: r.Token}
	for _, m := range r.Members {
		request.Members = append(request.Members, m.Id)
	}

	replaced := r.Replaces
	_, err := cmdutil.ReadResponse(r.conn.StartRekey(ctx, nil, request))
	if _, refused := errors.AsType[*cmdutil.APIError](err); refused && !cmdutil.IsErrorKind(err, "unauthenticated") {
		r.Token = ""
		return fmt.Errorf("%w\nNothing was changed, so keep your old token", err)
	}

	r.conn.UseToken(r.Token)
	if err != nil { // the new token works exactly if the rekey has started
		if err := r.await(ctx, cmdutil.RetryFor, func() bool { return true }); err != nil {
			return fmt.Errorf("the rekey may or may not have started, so keep both tokens. It has if meridian cluster status "+
				"accepts the new one; otherwise run this command again.\nThe last check failed: %v", err)
		}
	}

	for _, line := range r.conn.ReplaceSavedTokens(replaced, r.Token) {
		fmt.Fprintln(r.out, line)
	}
	fmt.Fprintln(r.out, "The token in the first node's admin.token no longer works.\n"+
		"With Helm, put the new one into the chart's Secret, or new pods cannot join. Restart the pods afterwards.")
	return nil
}

// follow prints the steps until the rekey is done, and the members that hold one up.
func (r *rekey) follow(ctx context.Context) error {
	printed := 0
	named := ""
	since := time.Now()

	return r.await(ctx, rekeyPatience, func() bool {
		current := slices.IndexFunc(rekeySteps, func(s rekeyStep) bool { return string(s.name) == r.Step })
		if !r.Running {
			current = len(rekeySteps) - 1
		}

		for ; printed <= current; printed++ {
			printRekeyStep(r.out, printed)
			named = ""
			since = time.Now()
		}

		if pending := cmdutil.ShortList(r.Pending); r.Running && pending != named && time.Since(since) > 3*time.Second {
			fmt.Fprintf(r.out, "  waiting for %s\n", cmp.Or(pending, "the leader"))
			named = pending
		}
		return !r.Running
	})
}

// backUp waits for the nodes' backups, or else takes one. A failure is only a warning, because the keys are replaced.
func (r *rekey) backUp(ctx context.Context) {
	due := func(m api.RekeyMember) bool { return m.TakesBackups && m.Backup == "" && !m.Silent }
	if slices.ContainsFunc(r.Members, due) {
		limit, cancel := context.WithTimeout(ctx, backupWait)
		defer cancel()
		_ = r.await(limit, backupWait, func() bool { return !r.Running && !slices.ContainsFunc(r.Members, due) }) // late nodes are named below
	}

	printRekeyBackups(r.out, r.Members)
	if slices.ContainsFunc(r.Members, func(m api.RekeyMember) bool { return m.Backup != "" }) {
		return
	}

	file := "meridian-" + r.FinishedAt.Format("20060102T150405Z") + ".backup"
	if _, _, err := backupToFile(r.cmd, r.conn, &api.CreateBackupParams{History: true}, checkPortable, file); err != nil {
		fmt.Fprintf(r.out, "warning: no backup was taken: %v\nTake one now, with meridian backup FILE.\n", err)
		return
	}

	r.Backup = file
	fmt.Fprintf(r.out, "Wrote the backup %s.\n", file)
}
