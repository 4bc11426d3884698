package notify

import (
	"crypto/hmac"
	"crypto/sha256"
	"encoding/hex"
	"strconv"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/notification"
)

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
func (n *Notifier) webhookMessages(r *notification.Receiver, list []notification.Notice, cluster string) []message {
	all := sortedByPriority(list)
	body := webhookBody{ID: messageID(r.Name, list), Cluster: cluster, Node: n.cfg.Node, Text: summary(list), Notices: all[:min(len(all), maxWebhookNotices)], More: max(0, len(all)-maxWebhookNotices)}
	m := newMessage(r.Webhook.URL, body)
	m.header.Set("X-Meridian-Id", body.ID)
	return []message{m}
}

// Sign returns the value of X-Meridian-Signature: the time, and an HMAC-SHA256 of the time, a full stop and the body.
func Sign(secret string, at time.Time, body []byte) string {
	t := strconv.FormatInt(at.Unix(), 10)
	h := hmac.New(sha256.New, []byte(secret))
	h.Write([]byte(t + "."))
	h.Write(body)
	return "t=" + t + ",v1=" + hex.EncodeToString(h.Sum(nil))
}
