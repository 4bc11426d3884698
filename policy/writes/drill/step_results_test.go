package drill

import (
	"encoding/json"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
)

func TestWebhookBodyGetsForecast(t *testing.T) {
	forecast := &policy.LoadForecast{Sources: []string{"requests"}}
	encoded, _ := json.Marshal(forecast)
	for _, c := range []struct {
		body     string
		forecast *policy.LoadForecast
		want     string
	}{
		{`{"a": "\\", "b": ["{{forecast}}"]}`, forecast, `{"a": "\\", "b": [` + string(encoded) + `]}`},
		{`{"loads": "{{forecast}}"}`, nil, `{"loads": null}`},
		{`{"{{forecast}}" : "say \"{{forecast}}"}`, forecast, `{"{{forecast}}" : "say \"{{forecast}}"}`},
	} {
		r := &policy.Drill{Steps: make([]policy.DrillStepRun, 1), Checks: []policy.DrillCheck{{Name: CheckCapacity, Forecast: c.forecast}}}
		r.Steps[0].Webhook = &policy.DrillWebhook{Body: c.body}
		if got := string(Webhook(r, 0).Body); got != c.want {
			t.Errorf("%s is sent as %s, want %s", c.body, got, c.want)
		}
	}
}

func TestWebhookBodySaysIfReal(t *testing.T) {
	for _, c := range []struct {
		real       bool
		body, want string
	}{
		{true, `{"live": "{{real}}"}`, `{"live": true}`},
		{false, `{"live": "{{real}}"}`, `{"live": false}`},
		{true, "", `{"drill":"","plan":"","step":"","actor":"","real":true}`},
		{false, "", `{"drill":"","plan":"","step":"","actor":""}`},
	} {
		r := &policy.Drill{Real: c.real, Steps: make([]policy.DrillStepRun, 1)}
		r.Steps[0].Webhook = &policy.DrillWebhook{Body: c.body}
		if got := string(Webhook(r, 0).Body); got != c.want {
			t.Errorf("%q is sent as %s, want %s", c.body, got, c.want)
		}
	}
}
