package notify

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"strings"
	"time"

	"github.com/wneessen/go-mail"

	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// maxSubject limits the bytes of a notice in an email's subject.
const maxSubject = 150

// emailMessages encodes notices as one email in plain text. Its Message-ID is the same in every attempt.
func (n *Notifier) emailMessages(r *notification.Receiver, list []notification.Notice, cluster, link string) ([]message, error) {
	email := mail.NewMsg(mail.WithNoDefaultUserAgent())
	if err := errors.Join(email.FromFormat("Meridian", r.Email.From), email.To(r.Email.To...)); err != nil {
		return nil, err
	}

	_, domain, _ := strings.Cut(r.Email.From, "@")
	email.SetMessageIDWithValue(messageID(r.Name, list) + "@" + domain)
	email.SetGenHeader("Auto-Submitted", "auto-generated") // no out-of-office replies (RFC 3834)
	email.Subject(emailSubject(list))

	lines := listLines(list, maxEmailLines, func(v notification.Notice) string {
		return v.At.UTC().Format(time.DateTime+"Z ") + plainLine(v)
	})
	lines = append(lines, fmt.Sprintf("Sent by %s of the Meridian cluster %s to the receiver %s.\n%s\n", n.cfg.Node, cluster, r.Name, link))
	email.SetBodyString(mail.TypeTextPlain, strings.Join(lines, "\n\n"))

	var body bytes.Buffer
	_, err := email.WriteTo(&body)
	return []message{{body: body.Bytes()}}, err
}

// emailSubject names the most urgent notice, so that a recovery never hides a new problem from a mail filter.
func emailSubject(list []notification.Notice) string {
	first := sortedByUrgency(list)[0]
	if first.Suspect != "" { // an undo must not crowd out the error
		first.Text, _, _ = strings.Cut(first.Text, ". "+first.Suspect)
	}

	text := shorten(plainLine(first), maxSubject) + countOthers(list)

	// The library leaves ASCII alone, and a reader would decode what follows "=?" (RFC 2047).
	return "[Meridian] " + strings.ReplaceAll(text, "=?", "= ?")
}

// sendMail hands an email to a receiver's SMTP server.
func (n *Notifier) sendMail(ctx context.Context, e *notification.EmailReceiver, body []byte) attempt {
	password, err := n.secret(e.Password)
	if err != nil {
		return attempt{err: err}
	}

	roots, err := n.secret(e.CA)
	if err != nil {
		return attempt{err: err}
	}

	result, err := n.client().SendMail(ctx, e, password, roots, body)
	if err != nil {
		err = errors.New(oneLine(err.Error()))
	}
	return attempt{connected: result.Connected, code: result.Code, deferred: result.Deferred, err: err}
}
