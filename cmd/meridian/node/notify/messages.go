package notify

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/notification"
)

// Limits on messages, so that a mass failure causes one message and not ten thousand.
const (
	maxWebhookNotices    = 100 // notices listed in a webhook body
	maxSlackLines        = 10  // notices shown in Slack
	maxIncidentsPerBatch = 20  // new PagerDuty incidents; the rest share one more
)

// message is one request to a receiver.
type message struct {
	id      string
	url     string
	header  http.Header
	body    []byte
	notices []notification.Notice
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
func newMessage(id, url string, body any, notices []notification.Notice) (message, error) {
	b, err := json.Marshal(body)
	return message{id: id, url: url, header: http.Header{"Content-Type": {"application/json"}, "User-Agent": {"meridian"}}, body: b, notices: notices}, err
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
	first := sortedByPriority(list)[0].Text
	if len(list) == 1 {
		return first
	}
	return fmt.Sprintf("%s, and %d more", first, len(list)-1)
}

// webhookBody is the JSON body of a webhook notification.
type webhookBody struct {
	ID      string                `json:"id"` // the same in retries, for deduplication
	Cluster string                `json:"cluster"`
	Node    string                `json:"node"`
	Text    string                `json:"text"`
	Notices []notification.Notice `json:"notices"`        // at most maxWebhookNotices, most important first
	More    int                   `json:"more,omitempty"` // how many are not listed
}

// webhookMessages encodes the notices as one webhook request, truncated to the maxWebhookNotices of highest priority.
func (n *Notifier) webhookMessages(r *notification.Receiver, list []notification.Notice, cluster string) ([]message, error) {
	all := sortedByPriority(list)
	body := webhookBody{ID: messageID(r.Name, list), Cluster: cluster, Node: n.cfg.Node, Text: summary(list), Notices: all[:min(len(all), maxWebhookNotices)], More: max(0, len(all)-maxWebhookNotices)}
	m, err := newMessage(body.ID, r.Webhook.URL, body, list)
	m.header.Set("X-Meridian-Id", m.id)
	return []message{m}, err
}

// Sign returns the value of X-Meridian-Signature: the time, and an HMAC-SHA256 of the time, a full stop and the body.
func Sign(secret string, at time.Time, body []byte) string {
	t := strconv.FormatInt(at.Unix(), 10)
	h := hmac.New(sha256.New, []byte(secret))
	h.Write([]byte(t + "."))
	h.Write(body)
	return "t=" + t + ",v1=" + hex.EncodeToString(h.Sum(nil))
}

// slackMessages encodes the notices as one Slack message, truncated to the maxSlackLines of highest priority.
func slackMessages(r *notification.Receiver, url string, list []notification.Notice) ([]message, error) {
	all := sortedByPriority(list)
	var lines []string
	for _, v := range all[:min(len(all), maxSlackLines)] {
		sign := ":information_source:"
		switch {
		case v.Resolves:
			sign = ":large_green_circle:"
		case v.Severity == notification.Critical:
			sign = ":red_circle:"
		case v.Severity == notification.Warning:
			sign = ":large_orange_circle:"
		}
		lines = append(lines, sign+" "+slackText(v.Text, 250))
	}

	if more := len(all) - maxSlackLines; more > 0 {
		lines = append(lines, fmt.Sprintf("and %d more", more))
	}

	m, err := newMessage(messageID(r.Name, list), url, map[string]any{
		"text": slackText(summary(list), 300),
		// Without verbatim, Slack turns a plain @channel or @name in a block into a mention.
		"blocks": []any{map[string]any{"type": "section", "text": map[string]any{"type": "mrkdwn", "verbatim": true, "text": strings.Join(lines, "\n")}}},
	}, list)
	return []message{m}, err
}

// slackText escapes Slack's markup in text, and cuts the result after n bytes. A section allows 3000 characters, of
// which each escaped "&" takes five.
func slackText(text string, n int) string {
	var b strings.Builder
	for _, c := range text {
		next := slackMarkup.Replace(string(c))
		if b.Len()+len(next) > n {
			b.WriteString("…")
			break
		}
		b.WriteString(next)
	}
	return b.String()
}

// slackMarkup escapes the characters that Slack treats as markup.
var slackMarkup = strings.NewReplacer("&", "&amp;", "<", "&lt;", ">", "&gt;")

// truncate cuts s after n bytes, keeping it valid UTF-8, and then adds an ellipsis.
func truncate(s string, n int) string {
	if len(s) <= n {
		return s
	}
	return strings.ToValidUTF8(s[:n], "") + "…"
}
