package notify

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/paging"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// maxAlertListBytes limits the list of alerts that is read from an Alertmanager.
const maxAlertListBytes = 32 << 20

// adoptTimeout limits how long adoptLabels delays a node's first alerts.
const adoptTimeout = 2 * time.Second

// alertLabels holds the labels that are read back from an Alertmanager.
type alertLabels struct{ Object, Cause, Region, Service string }

// adoptLabels gives the open alerts the labels that an Alertmanager has for them. The node that opened them may have
// seen a failure spread in other steps than this one. Without an answer, this node's labels stay.
func (n *Notifier) adoptLabels(ctx context.Context, r *notification.Receiver) {
	if len(n.currentAlerts(r, nil)) == 0 {
		return
	}

	ctx, cancel := context.WithTimeout(ctx, adoptTimeout)
	defer cancel()
	active := n.activeAlerts(ctx, r)

	n.mu.Lock()
	defer n.mu.Unlock()

	split := func(label string) []string { return strings.FieldsFunc(label, func(r rune) bool { return r == ',' }) }
	for key, labels := range active {
		if first, ok := n.opened[key]; ok {
			first.Later = append(paging.Without(first.Services, split(labels.Service)), first.Later...)
			first.Regions, first.Services, first.Cause = split(labels.Region), split(labels.Service), labels.Cause
			n.opened[key] = first
			n.labelEdits++
		}
	}
}

// activeAlerts asks an Alertmanager for this cluster's alerts that have not ended, silenced ones included. It returns
// the labels of each key's first alert, or nil without an answer.
func (n *Notifier) activeAlerts(ctx context.Context, r *notification.Receiver) map[string]*alertLabels {
	// Alerts are read where they are written, with the same credentials.
	messages, err := n.buildMessages(r, []notification.Notice{{Event: "config"}})
	if err != nil {
		return nil
	}

	query := url.Values{"filter": {fmt.Sprintf("cluster=%q", n.cfg.State().Cluster.ID)}}
	body, a := n.request(ctx, http.MethodGet, message{url: messages[0].url + "?" + query.Encode(), header: messages[0].header}, maxAlertListBytes)

	var alerts []struct {
		Labels      alertLabels
		Annotations map[string]string
	}
	if a.err != nil || json.Unmarshal(body, &alerts) != nil {
		return nil
	}

	active := map[string]*alertLabels{}
	for _, a := range alerts {
		if a.Annotations[spread] == "" {
			active[a.Labels.Object] = &a.Labels
		}
	}
	return active
}
