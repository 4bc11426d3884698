package web_test

import (
	"bufio"
	"context"
	"net/http"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func TestChangesAreAnnouncedOnRequest(t *testing.T) {
	r := newRig(t)
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()

	req, _ := http.NewRequestWithContext(ctx, "GET", r.url+"/api/v1/events?changes=true", nil)
	req.Header.Set("Authorization", "Bearer "+webtest.Token)
	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()

	lines := bufio.NewScanner(res.Body)
	awaitNotice := func(when string) {
		for lines.Scan() {
			if lines.Text() == "event: changed" {
				return
			}
		}
		t.Fatalf("no notice came %s: %v", when, lines.Err())
	}

	awaitNotice("at the start")
	r.send("PUT", "/regions/ap-southeast", `{"name":"ap-southeast","place":{"iata":"SIN"}}`).wantStatus(201)
	awaitNotice("after a change")

	r.node.AddEvent(notification.Event{Type: "leader"})
	ids, types := r.readEvents(ctx, "", 5)
	if len(ids) != len(types) {
		t.Errorf("a stream that asked for no notices got the types %q with the IDs %q", types, ids)
	}
}

func TestUnchangedConfigurationIsNotSentAgain(t *testing.T) {
	r := newRig(t)
	paths := []string{"/config", "/services", "/pools"}
	tag := r.send("GET", "/config", "").header.Get("ETag")

	for _, path := range paths {
		r.send("GET", path, "", "If-None-Match", tag).wantStatus(304)
	}
	r.send("GET", "/drill-plans", "", "If-None-Match", tag).wantStatus(200) // it also says whether schedules are paused

	r.send("PUT", "/regions/ap-southeast", `{"name":"ap-southeast","place":{"iata":"SIN"}}`).wantStatus(201)
	for _, path := range paths {
		r.send("GET", path, "", "If-None-Match", tag).wantStatus(200)
	}
}
