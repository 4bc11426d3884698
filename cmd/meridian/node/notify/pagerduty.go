package notify

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy/notification"
)

// overflowKey is the key of the incident that covers all problems without their own.
const overflowKey = "many"

// incidents is the set of keys that are open at PagerDuty. It is replicated, so that each trigger is resolved even
// after a change of leader.
type incidents map[string]bool

// overflowFiring reports whether any problem that a receiver wants has no incident of its own. It returns true if the
// node has not evaluated a state yet.
func (n *Notifier) overflowFiring(r *notification.Receiver, open incidents) bool {
	list, known := n.firing()
	return !known || slices.ContainsFunc(list, func(v notification.Notice) bool { return r.Wants(&v) && !open[v.Key] })
}

// resolveStale returns resolving notices for open incidents whose problem has ended unnoticed. A new leader, or a
// receiver whose route has changed, can miss a resolution. seq is the sequence number of the next notice.
func (n *Notifier) resolveStale(r *notification.Receiver, open incidents, seq int) (list []notification.Notice) {
	firing, known := n.firing()
	active := map[string]bool{overflowKey: open[overflowKey] && n.overflowFiring(r, open)}
	if _, next, _, _ := n.noticesSince(seq); !known || next != seq { // newer notices take precedence
		return nil
	}

	for _, v := range firing {
		active[v.Key] = active[v.Key] || r.Wants(&v)
	}

	s := n.cfg.State()
	for _, key := range slices.Sorted(maps.Keys(open)) {
		if !active[key] {
			event, _, _ := strings.Cut(key, "/")
			list = append(list, stampNotice(s, notification.Notice{Event: event, What: "up", Resolves: true, Severity: notification.Critical, Key: key, Text: key + " is resolved"}, 0))
		}
	}
	return list
}

// replicateIncidents replicates a receiver's open incidents. If that fails and this node loses leadership before the
// next call, an incident may have to be resolved by hand.
func (n *Notifier) replicateIncidents(ctx context.Context, r *notification.Receiver, open incidents) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()
	if err := n.cfg.Incidents(ctx, r.Name, slices.Sorted(maps.Keys(open))); err != nil && ctx.Err() == nil {
		n.cfg.Log.Debug("could not replicate the open incidents", "receiver", r.Name, "error", err)
	}
}

// pagerDutyMessages encodes notices as PagerDuty triggers and resolves, and updates open. Problems beyond
// maxIncidentsPerBatch share the overflow incident, which is resolved when none of them is left.
func (n *Notifier) pagerDutyMessages(r *notification.Receiver, key string, list []notification.Notice, cluster string, open incidents) (messages []message, err error) {
	_, url := r.URL()
	event := func(action string, v notification.Notice, of []notification.Notice) {
		body := map[string]any{"routing_key": key, "event_action": action, "dedup_key": dedupKey(cluster, v.Key), "client": "Meridian"}
		if action == "trigger" {
			body["payload"] = map[string]any{
				"summary": truncate(v.Text, 1000), "source": "meridian/" + cluster, "severity": v.Severity, "timestamp": v.At.Format(time.RFC3339Nano),
				"component": v.Key, "group": truncate(strings.Join(v.Services, " "), 1000), "class": v.Event,
			}
		}

		m, e := newMessage(messageID(r.Name+" "+v.Key+" "+action, of), url, body, of)
		if e != nil {
			err = e
		}
		messages = append(messages, m)
	}

	opened, unrecorded := 0, 0
	var rest []notification.Notice
	for _, v := range sortedByPriority(list) {
		if v.Event == "member" && v.What == "removed" { // it may have been switched off while it had no leader
			event("resolve", notification.Notice{Key: leaderlessKey}, []notification.Notice{v})
		}

		switch {
		case v.Resolves && open[v.Key]:
			delete(open, v.Key)
			event("resolve", v, []notification.Notice{v})
		case v.Resolves && !open[overflowKey] && unrecorded < maxIncidentsPerBatch: // an older version may have opened it without a record
			unrecorded++
			event("resolve", v, []notification.Notice{v})
		case v.Firing && open[v.Key]:
			event("trigger", v, []notification.Notice{v})
		case v.Firing && opened < maxIncidentsPerBatch && len(open) < notification.MaxIncidents-1:
			opened++
			open[v.Key] = true
			event("trigger", v, []notification.Notice{v})
		case v.Firing:
			rest = append(rest, v)
		}
	}

	switch {
	case len(rest) > 0:
		open[overflowKey] = true
		v := rest[0]
		v.Text = summary(rest)
		v.Key = overflowKey
		v.Severity = notification.Critical
		event("trigger", v, rest)
	case open[overflowKey] && len(list) > 0 && !n.overflowFiring(r, open):
		delete(open, overflowKey)
		event("resolve", notification.Notice{Key: overflowKey}, list)
	}

	return messages, err
}

// dedupKey returns an incident's PagerDuty dedup_key. A key over 255 bytes is shortened and ends in a hash, so that it
// stays unique.
func dedupKey(cluster, key string) string {
	text := "meridian/" + cluster + "/" + key
	if len(text) <= 255 {
		return text
	}
	sum := sha256.Sum256([]byte(text))
	return strings.ToValidUTF8(text[:238], "") + "~" + hex.EncodeToString(sum[:8])
}
