package feedcmd

import (
	"fmt"
	"io"
	"time"
)

// warnOnce prints the warnings of a long-running command, at most one a minute for each subject.
type warnOnce struct {
	out  io.Writer
	last map[string]time.Time
}

// set prints err, unless it is nil or the subject had a warning recently.
func (w *warnOnce) set(subject string, err error) {
	if err == nil || time.Since(w.last[subject]) < time.Minute {
		return
	}
	if w.last == nil {
		w.last = map[string]time.Time{}
	}
	w.last[subject] = time.Now()
	fmt.Fprintf(w.out, "warning: %v\n", err)
}
