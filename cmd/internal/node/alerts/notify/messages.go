package notify

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"time"
	"unicode"

	policymessage "github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

// Limits on messages, so that a mass failure causes one message and not ten thousand.
const (
	maxWebhookNotices = 100 // notices listed in a webhook body
	maxEmailLines     = 100 // notices listed in an email
	maxChatLines      = 10  // notices shown in Slack, Teams or Discord
)

// message is one request to a receiver, or one email, which has neither url nor header.
type message struct {
	url    string
	header http.Header
	body   []byte

	mayTakeLong bool // once connected, the wait for the response has no limit of its own
}

// buildMessages encodes notices in a receiver's format.
func (n *Notifier) buildMessages(r *notification.Receiver, list []notification.Notice) ([]message, error) {
	link := "" // of the most urgent page
	if n.cfg.Link != nil && r.ReadByPeople() {
		link = n.cfg.Link(sortedByUrgency(list)[0])
	}

	cluster := n.cfg.State().Cluster.ID
	switch {
	case r.Webhook != nil:
		return n.webhookMessages(r, list, cluster), nil
	case r.Email != nil:
		return n.emailMessages(r, list, cluster, link)
	case r.Slack != nil:
		return n.chatMessages(r, &r.Slack.URL, slackBody(list, link))
	case r.Teams != nil:
		return n.chatMessages(r, &r.Teams.URL, teamsBody(list, link))
	case r.Discord != nil:
		return n.chatMessages(r, &r.Discord.URL, discordBody(list, link))
	case r.PagerDuty != nil:
		key, err := n.secret(&r.PagerDuty.RoutingKey)
		return n.pagerDutyMessages(r, key, list, cluster, link), err
	case r.Alertmanager != nil:
		authorization, err := n.secret(r.Alertmanager.Authorization)
		messages := alertmanagerMessages(r, list, cluster, time.Now())
		if authorization != "" {
			for _, m := range messages {
				m.header.Set("Authorization", authorization)
			}
		}
		return messages, err
	}

	return nil, fmt.Errorf("this node cannot send to a receiver of the kind %q", r.Kind())
}

// secret returns the value of a secret, or "" if ref is nil.
func (n *Notifier) secret(ref *secrets.Ref) (string, error) {
	if ref == nil {
		return "", nil
	}

	value, err := n.cfg.Secret(ref.Secret)
	if err != nil {
		return "", fmt.Errorf("the secret %q cannot be read: %w", ref.Secret, err)
	}
	return value, nil
}

// messageID returns an ID that depends only on the receiver and the notices, so it is the same on every node.
func messageID(receiver string, list []notification.Notice) string {
	h := sha256.New()
	fmt.Fprintln(h, receiver)
	for i := range list {
		fmt.Fprintln(h, list[i].ID)
	}
	return hex.EncodeToString(h.Sum(nil)[:12])
}

// newMessage returns a message with body encoded as JSON.
func newMessage(url string, body any) message {
	b, _ := json.Marshal(body) // notices always encode
	return message{url: url, header: http.Header{"Content-Type": {"application/json"}, "User-Agent": {"meridian"}}, body: b}
}

// eventPriority lists event types, most important first.
var eventPriority = []string{"service", "region", "pool", "member", "leader", "safety", "endpoint", "control", "config", "drill"}

// sortedByPriority returns a copy of list in the order of eventPriority.
func sortedByPriority(list []notification.Notice) []notification.Notice {
	list = slices.Clone(list)
	slices.SortStableFunc(list, func(a, b notification.Notice) int {
		return slices.Index(eventPriority, a.Event) - slices.Index(eventPriority, b.Event)
	})
	return list
}

// summary returns one line with the most important notice's text and the number of others.
func summary(list []notification.Notice) string {
	return sortedByPriority(list)[0].Text + countOthers(list)
}

// countOthers returns what follows the text of one notice that stands for a whole list.
func countOthers(list []notification.Notice) string {
	switch len(list) {
	case 1:
		return ""
	case 2:
		return " (and 1 more notice)"
	}
	return fmt.Sprintf(" (and %d more notices)", len(list)-1)
}

// resolved is the label of a recovery.
const resolved = "resolved"

// label returns resolved for a recovery, and otherwise the notice's severity.
func label(v notification.Notice) string {
	if v.Resolves {
		return resolved
	}
	return v.Severity
}

// plainLine returns a notice's label and text, without control characters.
func plainLine(v notification.Notice) string {
	return strings.ToUpper(label(v)) + ": " + oneLine(strings.TrimPrefix(v.Text, resolved+": "))
}

// oneLine replaces each run of control characters, such as a line end, with a space.
func oneLine(text string) string {
	return strings.Join(strings.FieldsFunc(text, unicode.IsControl), " ")
}

// sortedByUrgency is like sortedByPriority, but a recovery or a warning never comes before a graver problem.
func sortedByUrgency(list []notification.Notice) []notification.Notice {
	urgency := []string{notification.Critical, notification.Warning, resolved, notification.Info}

	list = sortedByPriority(list)
	slices.SortStableFunc(list, func(a, b notification.Notice) int {
		return slices.Index(urgency, label(a)) - slices.Index(urgency, label(b))
	})
	return list
}

// listLines formats up to limit notices, most urgent first, and adds a line that counts any others.
func listLines(list []notification.Notice, limit int, format func(notification.Notice) string) (lines []string) {
	for _, v := range sortedByUrgency(list)[:min(len(list), limit)] {
		lines = append(lines, format(v))
	}

	lines = policymessage.ShortenedOf(lines, len(list))
	return slices.Compact(lines) // a warning that turned critical ends twice
}
