package web

import (
	"context"
	"fmt"
	"io"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	maxStreams         = 4096             // event streams open at once
	heartbeatInterval  = 15 * time.Second // on an idle stream, to keep proxies from closing it and to detect dead clients
	streamWriteTimeout = 10 * time.Second // how long a client may stop reading
)

// StreamEvents streams events as they happen, as server-sent events (HTML standard).
func (s *server) StreamEvents(c *gin.Context, params api.StreamEventsParams) {
	if s.streams.Add(1) > maxStreams {
		s.streams.Add(-1)
		s.writeError(c, apierr.Errorf(apierr.Unavailable, "this node has reached its limit of %d event streams; use another node", maxStreams))
		return
	}
	defer s.streams.Add(-1)

	ctx, cancel := context.WithCancel(c.Request.Context())
	defer cancel()

	events := s.cfg.Node.Events(ctx, 0)
	seen := parseEventID(params.LastEventID)
	w := flushWriter{c.Writer, http.NewResponseController(c.Writer)}
	c.Header("Content-Type", "text/event-stream")
	c.Header("X-Accel-Buffering", "no") // otherwise nginx buffers the events
	c.Status(http.StatusOK)

	if w.write("retry: 1000\n\n") != nil {
		return
	}

	var notices <-chan string
	if node, ok := s.cfg.Node.(changeTracker); ok && params.Changes {
		notices = changeNotices(ctx, node)
	}

	tick := time.NewTicker(heartbeatInterval)
	defer tick.Stop()

	for {
		var text string
		select {
		case <-ctx.Done():
			return
		case ev, ok := <-events:
			if !ok {
				return // the client reconnects with the last ID that it received
			}
			if seen.covers(ev) {
				continue
			}

			if gap := seen.gapEvent(ev); gap != "" {
				if w.write(gap) != nil {
					return
				}
			}

			seen = eventID{}
			ev.Text = s.replaceTokenIDs(ev.Text)
			text = fmt.Sprintf("id: %s:%d\nevent: %s\ndata: %s\n\n", ev.Node, ev.Seq, ev.Type, compactJSON(ev))
		case text = <-notices:
		case <-tick.C:
			text = ": nothing new\n\n"
		}

		if !s.credentialValid(callerOf(c)) {
			return // the credential was revoked or has expired
		}
		if w.write(text) != nil {
			return
		}
	}
}

// eventID identifies an event. It includes the node because sequence numbers are local to each node.
type eventID struct {
	node string
	seq  uint64
}

// parseEventID parses a Last-Event-ID header. A missing or malformed one yields the zero ID, which precedes every
// event.
func parseEventID(text string) eventID {
	node, number, found := strings.CutLast(text, ":")
	seq, err := strconv.ParseUint(number, 10, 64)
	if !found || err != nil {
		return eventID{}
	}
	return eventID{node, seq}
}

// covers reports whether a client that received id has also received ev. An ID from another node covers nothing, so
// that the client gets all retained events instead of missing some.
func (id eventID) covers(ev notification.Event) bool { return ev.Node == id.node && ev.Seq <= id.seq }

// gapEvent returns the encoded "gap" event for a client that would miss events between id and next, or "" if none are
// missing.
func (id eventID) gapEvent(next notification.Event) string {
	if id.node == "" || (id.node == next.Node && next.Seq <= id.seq+1) {
		return ""
	}
	ev := notification.Event{Seq: next.Seq - 1, Type: "gap", At: next.At, Node: next.Node,
		Text: fmt.Sprintf("this node no longer has the events between %s:%d and %s:%d; reload the current state", id.node, id.seq, next.Node, next.Seq)}
	return fmt.Sprintf("id: %s:%d\nevent: gap\ndata: %s\n\n", ev.Node, ev.Seq, compactJSON(ev))
}

// flushWriter writes parts of a response and flushes each at once.
type flushWriter struct {
	w  io.Writer
	rc *http.ResponseController
}

// write writes text and flushes it, within streamWriteTimeout.
func (f flushWriter) write(text string) error {
	_ = f.rc.SetWriteDeadline(time.Now().Add(streamWriteTimeout)) // fails only for a test's ResponseRecorder
	if _, err := io.WriteString(f.w, text); err != nil {
		return err
	}
	return f.rc.Flush()
}
