package notify

import (
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

func TestRejoinedNodeIsNotReportedAsRemoved(t *testing.T) {
	p := newFakeReceiver(t)
	w := newTestCluster(t, 1, notification.Receiver{Name: "ops", Webhook: &notification.WebhookReceiver{URL: p.URL}})
	w.lead(w.addNotifier())
	put := func(id, label string) {
		w.apply(change.PutMember{ID: id, Node: label, Cluster: "192.0.2.2:7300", Feature: feature.Latest})
	}

	put("old", "ns2")
	put("old", change.ReplacedLabelPrefix+"new")
	put("new", "ns2")
	eventually(t, "the notice of the join", func() bool { return strings.Contains(allBodies(p), "ns2 has joined") })

	w.apply(change.DeleteMember{ID: "old"})
	w.apply(change.DeleteMember{ID: "new"})
	eventually(t, "the notice of the real removal", func() bool { return strings.Contains(allBodies(p), "ns2 was removed") })
	if got := allBodies(p); strings.Contains(got, change.ReplacedLabelPrefix) {
		t.Errorf("the receiver got an internal label: %s", got)
	}
}
