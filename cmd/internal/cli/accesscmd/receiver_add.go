package accesscmd

import (
	"bytes"
	"context"
	"crypto/x509"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/spf13/cobra"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/web/api"
)

func notifyAddCommand(g *cmdutil.GlobalFlags) *cobra.Command {
	var f receiverFlags
	var dryRun, noTest bool
	kinds := receiverKindNames()
	c := &cobra.Command{
		Use:   "add KIND [NAME]",
		Short: "Add a receiver with its secret, and send it a test",
		Long: `Add a receiver of alerts, store its secret, and send it a test. NAME defaults to KIND.

  pagerduty     asks for the integration key (Events API v2)
  slack         asks for the URL of an incoming webhook
  teams         asks for the URL of a workflow with a webhook trigger
  discord       asks for the URL of a channel's webhook
  email         needs --server, --from and --to; with --username, asks for the password
  webhook       needs --url; --secret-file adds a key that signs each request
  alertmanager  needs --url; --secret-file adds an Authorization header

Without a terminal, the secret comes from standard input. Only an admin can store one.
An existing receiver or secret is never replaced. A receiver with a private address, or
without TLS, must be in notifications.allow or probing.allow in every node.yaml.

Exits with 2 if the receiver was added but the test failed.`,
		Example: `  meridian notify add pagerduty
  meridian notify add slack ops-chat --secret-file slack-url.txt
  meridian notify add email --server smtp.example.com --from dns@example.com --to ops@example.com
  meridian notify add webhook --url https://alerts.example.com/meridian --dry-run`,
		ValidArgs: kinds,
		Args: func(_ *cobra.Command, args []string) error {
			if len(args) == 0 || len(args) > 2 || !slices.Contains(kinds, args[0]) {
				return fmt.Errorf("notify add takes a kind and an optional name; the kinds are %s", strings.Join(kinds, ", "))
			}
			return nil
		},
		RunE: func(cmd *cobra.Command, args []string) error {
			kind := receiverKinds[slices.Index(kinds, args[0])]
			if err := kind.checkFlags(cmd); err != nil {
				return err
			}

			r, err := f.build(kind, args[len(args)-1])
			if err != nil {
				return err
			}

			if !slices.Contains(r.Route.Severities, notification.Critical) && !r.onlyAccess() {
				fmt.Fprintf(cmd.ErrOrStderr(), "Warning: %s gets no critical events, such as a failed pool. To include them, use --severity critical,%s\n",
					r.Name, strings.Join(r.Route.Severities, ","))
			}
			if dryRun {
				return r.printDocument(cmd.OutOrStdout(), g)
			}
			return r.add(cmd, g, !noTest)
		},
	}

	f.add(c)
	cmdutil.AddReasonFlag(c, g)
	cmdutil.AddOverrideFlag(c, g)
	c.Flags().BoolVar(&dryRun, "dry-run", false, "print the receiver as a document for meridian apply, and change nothing")
	c.Flags().BoolVar(&noTest, "no-test", false, "do not send a test")
	return c
}

// printDocument prints the receiver in a form that meridian apply accepts.
func (r *newReceiver) printDocument(out io.Writer, g *cmdutil.GlobalFlags) error {
	if done, err := g.PrintStructuredValue(out, r.document()); done || err != nil {
		return err
	}

	fmt.Fprintln(out, "# Dry run: nothing was changed.")
	for _, s := range r.secrets {
		fmt.Fprintf(out, "# First store the %s: meridian secret set %s\n", s.prompt, s.name)
	}
	fmt.Fprint(out, formatYAML(r.document()))
	return nil
}

// add reads the secrets, stores them and the receiver, and prints the result.
func (r *newReceiver) add(cmd *cobra.Command, g *cmdutil.GlobalFlags, test bool) error {
	ctx, out := cmd.Context(), cmd.OutOrStdout()
	conn, err := g.Connect()
	if err != nil {
		return err
	}
	conn.IgnoreRequestID() // it could belong to any of the writes, and a repetition replaces nothing

	if err := r.readSecrets(cmd, conn); err != nil {
		return err
	}

	var result struct {
		api.WriteResult
		Test api.Delivery `json:"test,omitzero"`
	}
	if result.WriteResult, err = r.store(ctx, conn); err != nil {
		return err
	}
	if g.Output == "table" {
		r.printAdded(out, g, result.WriteResult)
	}

	if test {
		if result.Test, _, err = testReceiver(ctx, conn, r.Name); err != nil {
			return fmt.Errorf("the receiver was added, but not tested: %w; run meridian notify test %s", err, r.Name)
		}
	}

	failed := test && result.Test.Status != api.DeliveryStatusDelivered
	switch done, err := g.PrintStructuredValue(out, result); {
	case err != nil:
		return err
	case done || !test:
	case failed:
		fmt.Fprintf(out, "The test failed: %s\n", result.Test.Error)
		r.printAdvice(out, result.Test.Code)
		fmt.Fprintf(out, "To try again: meridian notify test %s\n", r.Name)
	default:
		fmt.Fprintf(out, "Sent a test, which %s accepted (status %d).\n", r.Name, result.Test.Code)
	}

	if failed {
		return cmdutil.ErrFound
	}
	return nil
}

// loginFailures lists the SMTP replies that reject a login (RFC 4954 section 6).
var loginFailures = []int{432, 454, 530, 534, 535}

// printAdvice prints what to correct after a test that failed with a status or reply code.
func (r *newReceiver) printAdvice(out io.Writer, code int) {
	if r.Email != nil && !slices.Contains(loginFailures, code) {
		fmt.Fprintln(out, "To correct the server, TLS or the addresses, undo this as shown above, and add the receiver again.")
		return
	}

	for _, s := range r.secrets {
		fmt.Fprintf(out, "If the %s is wrong: meridian secret set %s\n", s.prompt, s.name)
	}
}

// readSecrets reads the values of the new secrets, unless they could not be stored.
func (r *newReceiver) readSecrets(cmd *cobra.Command, conn *cmdutil.Connection) error {
	ctx := cmd.Context()
	if err := r.checkNamesFree(ctx, conn); err != nil || len(r.secrets) == 0 {
		return err
	}

	caller, _, err := cmdutil.Decode[struct{ Role string }](cmdutil.ReadResponse(conn.GetSession(ctx)))
	if err == nil && caller.Role != policy.RoleAdmin {
		return errors.New("only an admin can store a secret; ask one to run meridian secret set NAME, and then pass --stored-secret NAME")
	}

	for i := range r.secrets {
		if err := r.secrets[i].read(cmd); err != nil {
			return err
		}
	}
	return r.checkNamesFree(ctx, conn) // the question may have taken a while
}

// printAdded prints what was stored, and how to remove it.
func (r *newReceiver) printAdded(out io.Writer, g *cmdutil.GlobalFlags, result api.WriteResult) {
	fmt.Fprintf(out, "Added the receiver %s, for %s notifications.\n", r.Name, strings.Join(r.Route.Severities, " and "))
	g.PrintWriteStatus(out, result.Nodes, result.Unpublished, r.Warnings()) // the result warns about all objects

	cmdutil.PrintUndo(out, "delete", "notification/"+r.Name)
	for _, s := range r.secrets {
		cmdutil.PrintUndo(out, "secret", "delete", s.name)
	}
}

// checkNamesFree returns an error if the receiver or one of its new secrets exists.
func (r *newReceiver) checkNamesFree(ctx context.Context, conn *cmdutil.Connection) error {
	_, err := cmdutil.ReadResponse(conn.GetNotification(ctx, r.Name))
	if err == nil {
		return fmt.Errorf("there is already a receiver %s; choose another name, as in meridian notify add %s NAME, "+
			"or run meridian delete notification/%[1]s", r.Name, r.Kind())
	}
	if !cmdutil.IsErrorKind(err, "not-found") {
		return err
	}

	stored, _, err := cmdutil.Decode[api.SecretList](cmdutil.ReadResponse(conn.ListSecrets(ctx)))
	for _, s := range r.secrets {
		if slices.ContainsFunc(stored.Items, func(old api.SecretName) bool { return old.Name == s.name }) {
			return fmt.Errorf("there is already a secret %s; choose another name for the receiver, or run meridian secret delete %[1]s", s.name)
		}
	}
	return err
}

// store writes the secrets and then the receiver. If a write fails, it deletes the secrets again.
func (r *newReceiver) store(ctx context.Context, conn *cmdutil.Connection) (result api.WriteResult, err error) {
	body, err := json.Marshal(r.Receiver)
	if err != nil {
		return result, err
	}

	for i, s := range r.secrets {
		if _, err := cmdutil.ReadResponse(conn.PutSecret(ctx, s.name, nil, api.SecretWrite{Value: s.value})); err != nil {
			return result, errors.Join(cmdutil.WithoutPositions(err), deleteSecrets(ctx, conn, r.secrets[:i]))
		}
	}

	createOnly := &api.PutNotificationParams{IfMatch: `"0"`} // which also makes apply --prune keep it
	res, err := cmdutil.ReadResponse(conn.PutNotificationWithBody(ctx, r.Name, createOnly, "application/json", bytes.NewReader(body)))
	if result, _, err = cmdutil.Decode[api.WriteResult](res, err); err != nil {
		if cmdutil.IsErrorKind(err, "unsafe") {
			err = fmt.Errorf("%v\nIf it needs a review, repeat this command with --dry-run, store the secrets that it names, and give its output to meridian draft create", err)
		}
		return result, errors.Join(cmdutil.WithoutPositions(err), deleteSecrets(ctx, conn, r.secrets))
	}
	return result, nil
}

// deleteSecrets deletes the secrets of a receiver that could not be added, even after Ctrl-C. If it was added after
// all, the cluster refuses.
func deleteSecrets(ctx context.Context, conn *cmdutil.Connection, list []newSecret) (all error) {
	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second)
	defer cancel()

	for _, s := range list {
		if _, err := cmdutil.ReadResponse(conn.DeleteSecret(ctx, s.name, nil)); err != nil {
			all = errors.Join(all, fmt.Errorf("the secret %s remains: %v", s.name, err))
		}
	}
	return all
}

// read sets the secret's value, without the white space that copying and editors add.
func (s *newSecret) read(cmd *cobra.Command) (err error) {
	if s.file == "-" && cmdutil.IsTerminal(cmd.InOrStdin()) {
		s.value, err = cmdutil.PromptHidden(cmd, s.prompt+" (not shown)")
	} else {
		var text []byte
		text, err = cmdutil.ReadText(cmd, s.file)
		s.value = string(text)
	}
	if err != nil {
		return err
	}

	s.value = strings.TrimSpace(s.value)
	if err := s.check(s.value); err != nil {
		return fmt.Errorf("cannot use the %s: %w", s.prompt, err)
	}
	return nil
}

// checkSecret rejects a value that cannot be the kind's secret.
func (k receiverKind) checkSecret(value string) error {
	switch {
	case value == "":
		return errors.New("it is empty; type it in a terminal, pipe it in, or use --secret-file")
	case strings.ContainsFunc(value, unicode.IsControl) || !utf8.ValidString(value):
		return errors.New("it must be one line of text")
	case k.secretIsURL:
		return notification.CheckReceiverURL(value)
	}
	return nil
}

func checkRoots(text string) error {
	if !x509.NewCertPool().AppendCertsFromPEM([]byte(text)) {
		return errors.New("the file holds no certificate in PEM format")
	}
	return nil
}
