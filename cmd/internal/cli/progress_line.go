package cli

import (
	"fmt"
	"io"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
)

// needsAction begins the part of a wait's progress that says what somebody must do.
const needsAction = "waiting will not help until"

// A progressLine shows the state of a wait: on a terminal in one line that changes, and elsewhere in a line for each change.
type progressLine struct {
	w    io.Writer
	live bool // w is a terminal

	last string // the text that is shown; "" if there is none
}

// show replaces the state.
func (p *progressLine) show(text string) {
	if p.live {
		fmt.Fprint(cmdutil.UnescapedWriter(p.w), "\r\x1b[K"+cmdutil.Escape(text))
	} else if text != p.last {
		fmt.Fprintln(p.w, text)
	}
	p.last = text
}

// end finishes the line on a terminal, so that other output can follow.
func (p *progressLine) end() {
	if p.live && p.last != "" {
		fmt.Fprintln(p.w)
		p.last = ""
	}
}

// printLines prints lines that stay.
func (p *progressLine) printLines(lines []string) {
	for _, line := range lines {
		p.end()
		fmt.Fprintln(p.w, line)
	}
}
