package web_test

import (
	"bufio"
	"context"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// readEvents reads want events from the stream, resuming after the ID last if it is not empty.
func (r *rig) readEvents(ctx context.Context, last string, want int) (ids, types []string) {
	r.t.Helper()
	req, _ := http.NewRequestWithContext(ctx, "GET", r.url+"/api/v1/events", nil)
	req.Header.Set("Authorization", "Bearer "+webtest.Token)
	if last != "" {
		req.Header.Set("Last-Event-ID", last)
	}

	res, err := http.DefaultClient.Do(req)
	if err != nil {
		r.t.Fatal(err)
	}
	defer res.Body.Close()

	if res.StatusCode != 200 || res.Header.Get("Content-Type") != "text/event-stream" {
		r.t.Fatalf("GET /events: status %d with headers %v, want 200 and text/event-stream", res.StatusCode, res.Header)
	}

	lines := bufio.NewScanner(res.Body)
	for len(types) < want && lines.Scan() {
		if id, ok := strings.CutPrefix(lines.Text(), "id: "); ok {
			ids = append(ids, id)
		}
		if typ, ok := strings.CutPrefix(lines.Text(), "event: "); ok {
			types = append(types, typ)
		}
	}
	return ids, types
}

func TestEventStreamResumes(t *testing.T) {
	r := newRig(t)
	ctx, cancel := context.WithTimeout(t.Context(), 30*time.Second)
	defer cancel()

	ids, _ := r.readEvents(ctx, "", 3) // from the three changes that created the cluster
	if len(ids) != 3 || ids[2] != "ns1:3" {
		t.Fatalf("the first events are %q", ids)
	}

	r.node.AddEvent(notification.Event{Type: "verdict", Text: "endpoint/web/a is down"})
	r.node.AddEvent(notification.Event{Type: "leader", Text: "line one\nline two"})
	ids, types := r.readEvents(ctx, ids[2], 2)
	if fmt.Sprint(ids, types) != "[ns1:4 ns1:5] [verdict leader]" {
		t.Errorf("after a resume came %q %q", ids, types)
	}
	if ids, types := r.readEvents(ctx, "ns2:900", 5); ids[1] != "ns1:1" || types[0] != "gap" { // another node's id must not hide events
		t.Errorf("with an id of another node came %q %q", ids, types)
	}
	if ids, _ := r.readEvents(ctx, "nonsense", 5); ids[0] != "ns1:1" {
		t.Errorf("with a nonsense id came %q", ids)
	}

	r.node.DropEvents(3)
	if ids, types := r.readEvents(ctx, "ns1:1", 3); fmt.Sprint(ids, types) != "[ns1:3 ns1:4 ns1:5] [gap verdict leader]" {
		t.Errorf("where the next events are forgotten came %q %q", ids, types)
	}
	if _, types := r.readEvents(ctx, "ns1:3", 2); types[0] != "verdict" {
		t.Errorf("where none is missing came %q", types)
	}
}

// An event reaches each of a thousand concurrent streams.
func TestManyEventStreams(t *testing.T) {
	r := newRig(t)
	ctx, cancel := context.WithTimeout(t.Context(), 60*time.Second)
	defer cancel()

	client := &http.Client{Transport: &http.Transport{}}
	defer client.CloseIdleConnections()

	const listeners = 1000
	readers := make([]*bufio.Scanner, listeners)
	for i := range readers {
		req, _ := http.NewRequestWithContext(ctx, "GET", r.url+"/api/v1/events", nil)
		req.Header.Set("Authorization", "Bearer "+webtest.Token)
		res, err := client.Do(req)
		if err != nil {
			t.Fatalf("listener %d: %v", i, err)
		}
		defer res.Body.Close()

		if res.StatusCode != 200 {
			t.Fatalf("listener %d: %d", i, res.StatusCode)
		}
		readers[i] = bufio.NewScanner(res.Body)
	}

	r.node.AddEvent(notification.Event{Type: "leader", Text: "news"})
	for i, lines := range readers {
		received := false
		for !received && lines.Scan() {
			received = lines.Text() == "event: leader"
		}
		if !received {
			t.Fatalf("listener %d got no event: %v", i, lines.Err())
		}
	}
}

func TestShutdownEndsStreams(t *testing.T) {
	r := newRig(t)
	ended := make(chan int, 1)
	req, _ := http.NewRequest("GET", r.url+"/api/v1/events", nil)
	req.Header.Set("Authorization", "Bearer "+webtest.Token)

	res, err := http.DefaultClient.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()

	go func() {
		n, _ := io.Copy(io.Discard, res.Body)
		ended <- int(n)
	}()
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()

	if err := r.server.Shutdown(ctx); err != nil {
		t.Errorf("Shutdown: %v", err)
	}

	select {
	case <-ended:
	case <-ctx.Done():
		t.Error("the stream did not end")
	}
}
