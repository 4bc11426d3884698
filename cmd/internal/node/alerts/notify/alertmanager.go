package notify

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/paging"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

const (
	maxAlerts         = 500              // per request
	alertLifetime     = 4 * time.Minute  // unless it is sent again
	resendResolvedFor = 15 * time.Minute // how long a resolved alert is sent again
	// endBackdate is subtracted from an alert's end time. An end that is in the future by Alertmanager's clock would
	// lose against the later end that was sent while the alert fired.
	endBackdate = 5 * time.Second
)

// spread marks the alert for a service that a problem reached after its first alert.
const spread = "spread"

// alertmanagerMessages encodes notices as Alertmanager requests. Firing alerts expire unless they are sent again.
func alertmanagerMessages(r *notification.Receiver, list []notification.Notice, cluster string, now time.Time) (messages []message) {
	type alert struct {
		Labels      map[string]string `json:"labels"`
		Annotations map[string]string `json:"annotations"`
		StartsAt    string            `json:"startsAt,omitempty"`
		EndsAt      string            `json:"endsAt,omitempty"`
	}

	for part := range slices.Chunk(list, maxAlerts) {
		var alerts []alert
		for _, v := range part {
			a := alert{
				Labels: map[string]string{"alertname": "Meridian" + strings.ToUpper(v.Event[:1]) + v.Event[1:], "cluster": cluster, "object": v.Key, "severity": v.Severity,
					"region": strings.Join(v.Regions, ","), "service": strings.Join(v.Services, ",")},
				Annotations: map[string]string{"summary": v.Text},
			}
			if v.Cause != "" {
				a.Labels["cause"] = v.Cause
			}
			if v.What == spread {
				a.Annotations[spread] = "true"
			}

			start := v.At
			if start.After(now) { // the cluster's clock is ahead, and Alertmanager refuses an alert that ends before it starts
				start = now
			}

			if v.Resolves { // Alertmanager keeps its start time if each resent end is earlier than the last
				a.EndsAt = start.Add(-now.Sub(start)/1000 - endBackdate).Format(time.RFC3339Nano)
			} else { // a one-off event also fires long enough to be seen
				a.StartsAt = start.Format(time.RFC3339Nano)
				a.EndsAt = now.Add(alertLifetime).Format(time.RFC3339Nano)
			}
			if !v.Firing && !v.Resolves && v.What != namesLost { // whose key is unique, and whose recovery needs the same labels
				a.Labels["event"] = v.ID
			}
			alerts = append(alerts, a)
		}

		messages = append(messages, newMessage(strings.TrimSuffix(r.Alertmanager.URL, "/")+"/api/v2/alerts", alerts))
	}
	return messages
}

// currentAlerts returns the notices to send to an Alertmanager: all firing ones, recently resolved ones, and the
// one-off events in fresh. It repeats resolutions for a while, as Prometheus does, because the first may have been
// lost, or in the future by Alertmanager's clock.
func (n *Notifier) currentAlerts(r *notification.Receiver, fresh []notification.Notice) (list []notification.Notice) {
	added := map[string]bool{}
	add := func(v notification.Notice) {
		if !added[v.Key] && r.Wants(&v) {
			added[v.Key] = true
			list = append(list, n.alertsOf(r, v)...)
		}
	}

	for _, v := range n.firing() {
		add(v)
	}

	for _, v := range slices.Backward(append(n.recentlyResolved(), fresh...)) {
		if v.Resolves {
			add(v)
		}
	}

	for _, v := range fresh {
		if !v.Firing && !v.Resolves && !added[v.Key] {
			list = append(list, v)
		}
	}
	return list
}

// recentlyResolved returns the resolving notices of the last resendResolvedFor.
func (n *Notifier) recentlyResolved() (list []notification.Notice) {
	since := time.Unix(0, n.cfg.State().Clock).Add(-resendResolvedFor)
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, v := range n.notices {
		if v.Resolves && v.At.After(since) {
			list = append(list, v)
		}
	}
	return list
}

// firstLabels holds the labels with which an alert opened.
type firstLabels struct {
	Firing   bool     `json:"firing"`
	Cause    string   `json:"cause,omitempty"`
	Regions  []string `json:"regions,omitempty"`
	Services []string `json:"services,omitempty"`
	Later    []string `json:"later,omitempty"` // the services in its later notices

	resolved time.Time
}

// keepLabelsLocked remembers the regions and services with which alerts open, and their causes if withCause is true. It
// adds them to the recoveries in list, so that those reach the same receivers. The lock must be held.
func (n *Notifier) keepLabelsLocked(list []notification.Notice, withCause bool) {
	merge := func(a, b []string) []string {
		if len(b) == 0 || slices.Equal(a, b) { // thousands of notices may share one list
			return a
		}
		return paging.Union(a, b)
	}

	for i := range list {
		v := &list[i]
		first := n.opened[v.Key]
		switch {
		case v.Firing && !first.Firing:
			first = firstLabels{Firing: true, Regions: v.Regions, Services: v.Services}
			if withCause {
				first.Cause = v.Cause
			}
		case v.Firing:
			first.Later = merge(v.Services, first.Later)
		case v.Resolves && first.Firing:
			v.Regions = merge(v.Regions, first.Regions)
			v.Services = merge(merge(v.Services, first.Services), first.Later)
			v.Cause = cmp.Or(first.Cause, v.Cause)
			first.Firing, first.resolved = false, v.At
		default:
			continue
		}

		n.opened[v.Key] = first
		n.labelEdits++
	}

	if n.condsState != nil {
		oldest := time.Unix(0, n.condsState.Clock).Add(-resendResolvedFor)
		maps.DeleteFunc(n.opened, func(_ string, v firstLabels) bool { return !v.Firing && v.resolved.Before(oldest) })
	}
}

// alertsOf returns the alerts of a problem. The first keeps the labels with which it opened, because they identify it, so
// each further service gets its own. A dead endpoint, which may stay for weeks, is no news for a service that is added.
func (n *Notifier) alertsOf(r *notification.Receiver, v notification.Notice) []notification.Notice {
	n.mu.Lock()
	first, ok := n.opened[v.Key]
	n.mu.Unlock()

	alert := v
	if ok {
		alert.Regions, alert.Services, alert.Cause = first.Regions, first.Services, first.Cause
	}

	list := []notification.Notice{alert}
	if policy.IsEndpointID(v.Key) {
		return list
	}

	for _, service := range paging.Without(paging.Union(v.Services, first.Later), alert.Services) {
		v.Services = []string{service}
		if r.Wants(&v) {
			alert.What, alert.Services = spread, v.Services
			list = append(list, alert)
		}
	}
	return list
}
