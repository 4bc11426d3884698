package notify

import (
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"net/url"

	"github.com/meridian-gtm/meridian/policy/notification"
)

// maxAlertListBytes limits the list of alerts that is read from an Alertmanager.
const maxAlertListBytes = 32 << 20

// activeAlerts asks an Alertmanager for the keys of this cluster's alerts that have not ended, silenced ones included.
func (n *Notifier) activeAlerts(ctx context.Context, r *notification.Receiver) (map[string]bool, error) {
	// Alerts are read where they are written, with the same credentials.
	messages, err := n.buildMessages(r, []notification.Notice{{Event: "config"}}, incidents{})
	if err != nil {
		return nil, err
	}

	ctx, cancel := context.WithTimeout(ctx, attemptTimeout)
	defer cancel()

	query := url.Values{"filter": {fmt.Sprintf("cluster=%q", n.cfg.State().Cluster.ID)}}
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, messages[0].url+"?"+query.Encode(), nil)
	if err != nil {
		return nil, err
	}
	req.Header = messages[0].header

	client := n.newHTTPClient(req.URL.Scheme == "http")
	defer client.CloseIdleConnections()

	res, err := client.Do(req)
	if err != nil {
		return nil, err
	}
	defer res.Body.Close()

	if res.StatusCode != http.StatusOK {
		return nil, fmt.Errorf("the receiver returned %d", res.StatusCode)
	}

	var alerts []struct{ Labels struct{ Object string } }
	if err := json.NewDecoder(io.LimitReader(res.Body, maxAlertListBytes)).Decode(&alerts); err != nil {
		return nil, err
	}

	active := map[string]bool{}
	for _, a := range alerts {
		active[a.Labels.Object] = true
	}
	return active, nil
}
