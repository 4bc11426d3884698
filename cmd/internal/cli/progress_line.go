package cli

import (
	"fmt"
	"io"
	"strings"
	"unicode/utf8"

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

// show replaces the state, unless text is empty.
func (p *progressLine) show(text string) {
	switch {
	case text == "" || text == p.last:
		return
	case p.live:
		fmt.Fprint(cmdutil.UnescapedWriter(p.w), erase(cmdutil.Escape(p.last), cmdutil.TerminalWidth(p.w))+cmdutil.Escape(text))
	default:
		fmt.Fprintln(p.w, text)
	}
	p.last = text
}

// erase returns the control sequence that removes the text before the cursor, which may have wrapped. A width of 0 is
// unknown.
func erase(text string, width int) string {
	const clearRow = "\r\x1b[K"
	if width == 0 || text == "" {
		return clearRow
	}
	return clearRow + strings.Repeat("\x1b[A"+clearRow, (utf8.RuneCountInString(text)-1)/width)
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
