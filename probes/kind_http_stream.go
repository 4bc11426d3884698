package probes

import (
	"io"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// streamPoll is how often the text of an unfinished body is checked. A body that ends sooner is judged as a whole.
const streamPoll = 50 * time.Millisecond

// A streamWatcher collects a body, and closes its connection once the text so far passes a check.
type streamWatcher struct {
	check *monitor.BodyCheck
	conn  io.Closer

	mu       sync.Mutex
	timer    *time.Timer
	text     []byte
	checked  int // the length of text at the last poll
	passed   bool
	finished bool
}

// mayBeStream reports whether a response may be meant never to end. A web page that stalls halfway is broken.
func mayBeStream(resp *http.Response) bool {
	return resp.ContentLength < 0 && !strings.Contains(strings.ToLower(resp.Header.Get("Content-Type")), "html")
}

// checkStream is like checkBody for a response that may never end.
func checkStream(resp *http.Response, conn io.Closer, c *monitor.BodyCheck) error {
	w := &streamWatcher{check: c, conn: conn}
	w.mu.Lock()
	w.timer = time.AfterFunc(streamPoll, w.poll)
	w.mu.Unlock()

	err := catchPanic(func() error { return copyBody(w, resp) })

	w.mu.Lock()
	defer w.mu.Unlock()

	w.finished = true
	w.timer.Stop()
	switch {
	case w.passed:
		return nil
	case err != nil:
		return err
	}
	return checkBody(w.text, c)
}

// Write appends b to the text.
func (w *streamWatcher) Write(b []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()

	w.text = append(w.text, b...)
	return len(b), nil
}

// poll closes the connection if the text passes, and otherwise schedules the next call.
func (w *streamWatcher) poll() {
	w.mu.Lock()
	defer w.mu.Unlock()

	switch {
	case w.finished:
	case len(w.text) > w.checked && checkBody(w.text, w.check) == nil && !dependsOnEnd(w.text, w.check.Matches):
		w.passed = true
		w.conn.Close()
	default:
		w.checked = len(w.text)
		w.timer.Reset(streamPoll)
	}
}

// dependsOnEnd reports whether the match of a valid pattern could change with more text, as that of "^ok$" does.
func dependsOnEnd(text []byte, pattern string) bool {
	match := regexp.MustCompile(pattern).FindIndex(append(slices.Clip(text), 'x'))
	return match == nil || match[1] > len(text)
}
