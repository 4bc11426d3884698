package notify

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"errors"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// maxDetailServices limits the services in the details of a PagerDuty event, which may have 512 KB.
const maxDetailServices = 1000

// pagerDutyMessages encodes notices as PagerDuty triggers and resolves. It leaves out those that are neither.
func (n *Notifier) pagerDutyMessages(r *notification.Receiver, key string, list []notification.Notice, cluster, link string) (messages []message) {
	_, url := r.URL()
	add := func(action, page string, v notification.Notice) {
		body := map[string]any{"routing_key": key, "event_action": action, "dedup_key": dedupKey(cluster, page), "client": "Meridian"}
		if link != "" {
			body["links"] = []any{map[string]string{"href": link, "text": linkText}}
		}
		if v.Firing {
			body["payload"] = map[string]any{
				"summary": shorten(v.Text, 1000), "source": "meridian/" + cluster, "severity": v.Severity, "timestamp": v.At.Format(time.RFC3339Nano),
				"component": v.Key, "group": shorten(strings.Join(v.Services, " "), 1000), "class": v.Event,
				"custom_details": map[string]any{"text": v.Text, "services": v.Services[:min(len(v.Services), maxDetailServices)]},
			}
		}

		messages = append(messages, newMessage(url, body))
	}

	for _, v := range list {
		if v.What == memberRemoved && !n.voterLacksLeader() { // it may have been switched off while it had no leader
			add("resolve", leaderlessKey, v)
		}

		switch {
		case v.Firing:
			add("trigger", v.Key, v)
		case v.Resolves:
			add("resolve", v.Key, v)
		}
	}
	return messages
}

// A trigger is a page under one routing key. PagerDuty drops a resolution that has another.
type trigger struct{ receiver, page, destination string }

// keepResolutions prepares the resolutions of the pages in some records, in case the routing key changes.
func (w *worker) keepResolutions(records []string) {
	for _, record := range records {
		page, _, _ := strings.Cut(record, "\n")
		if messages, err := w.n.buildMessages(w.receiver, []notification.Notice{{Key: page, Resolves: true}}); err == nil {
			w.n.resolutions.LoadOrStore(trigger{w.receiver.Name, page, w.pager.Destination}, messages[0])
		}
	}
}

// resolveFormer resolves a page under its former routing keys. They may have been revoked, so each is tried only once.
// Call it when PagerDuty has just replied.
func (w *worker) resolveFormer(ctx context.Context, page string) {
	for key, resolution := range w.n.resolutions.Range {
		if t := key.(trigger); t.receiver == w.receiver.Name && t.page == page {
			w.n.resolutions.Delete(t)
			if t.destination != w.pager.Destination {
				w.n.send(ctx, w.receiver, resolution.(message))
			}
		}
	}
}

// withRoutingKey returns an encoded PagerDuty event with another routing key.
func withRoutingKey(event []byte, key string) ([]byte, error) {
	var fields map[string]json.RawMessage
	if json.Unmarshal(event, &fields) != nil || fields == nil {
		return nil, errors.New("the PagerDuty event is not a JSON object")
	}

	fields["routing_key"], _ = json.Marshal(key) // a string always encodes
	return json.Marshal(fields)
}

// dedupKey returns a page's PagerDuty dedup_key. A key over 255 bytes is shortened and ends in a hash, so that it
// stays unique. An inherited page keeps the dedup_key under which the lost cluster opened it.
func dedupKey(cluster, key string) string {
	if page, origin, ok := strings.Cut(key, change.InheritedMark); ok {
		cluster, key = origin, page
	}

	text := "meridian/" + cluster + "/" + key
	if len(text) <= 255 {
		return text
	}
	sum := sha256.Sum256([]byte(text))
	return strings.ToValidUTF8(text[:238], "") + "~" + hex.EncodeToString(sum[:8])
}
