package cmdutil

import (
	"bytes"
	"cmp"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"math"
	"net/http"
	"os"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/web/api"
)

// MaxLineWidth is the width, in characters, at which text is wrapped. Tables are never cut to less.
const MaxLineWidth = 100

// LineWidth returns the width to which lines for w are cut. Only output to a terminal has a limit.
func LineWidth(w io.Writer) int {
	switch v := UnescapedWriter(w).(type) {
	case *PageBuffer:
		return cmp.Or(v.Width, math.MaxInt)
	case *os.File:
		if IsTerminal(v) {
			return max(TerminalWidth(v), MaxLineWidth)
		}
	}
	return math.MaxInt
}

// TerminalWidth returns the number of columns of the terminal that w writes to, or 0 if that is not known.
func TerminalWidth(w io.Writer) (columns int) {
	if f, ok := UnescapedWriter(w).(*os.File); ok {
		columns, _, _ = term.GetSize(int(f.Fd()))
	}
	return max(columns, 0)
}

// truncateLast holds the headings of columns that are truncated last, because a partial time or ID is useless.
var truncateLast = map[string]bool{"ID": true, "SINCE": true, "UNTIL": true, "AT": true, "PUBLISHED": true, "ON DISK": true, "CREATED": true, "EXPIRES": true, "ADDRESS": true, "HEALTH": true}

// PrintTable prints rows under a heading. It truncates the widest columns until the table fits the terminal.
func PrintTable(w io.Writer, heading []string, rows [][]string) {
	PrintTableWithin(w, LineWidth(w), heading, rows)
}

// PrintTableWithin is like PrintTable, with the given width limit.
func PrintTableWithin(w io.Writer, columns int, heading []string, rows [][]string) {
	all := append([][]string{heading}, rows...)
	width := make([]int, len(heading))
	for _, row := range all {
		for i, cell := range row {
			width[i] = max(width[i], utf8.RuneCountInString(Escape(cell)))
		}
	}

	for uncut := true; ; {
		total, widest := 2*(len(width)-1), -1
		for i, n := range width {
			total += n
			if n > 8 && (widest < 0 || n > width[widest]) && !(uncut && truncateLast[heading[i]]) {
				widest = i
			}
		}

		switch {
		case total <= columns || (widest < 0 && !uncut):
		case widest < 0:
			uncut = false
			continue
		default:
			width[widest] -= min(total-columns, width[widest]-8)
			continue
		}
		break
	}

	for n, row := range all {
		line, gap := "", 0 // padding is written only if another cell follows
		for i, cell := range row {
			cell = Escape(cell)
			if n := utf8.RuneCountInString(cell); n > width[i] {
				cell = string([]rune(cell)[:width[i]-1]) + "…"
			}

			next := width[i] - utf8.RuneCountInString(cell) + 2
			if cell != "" {
				if n > 0 && statusColumns[heading[i]] {
					cell = ColourStatus(w, cell)
				}
				line, gap = line+strings.Repeat(" ", gap)+cell, 0
			}
			gap += next
		}
		fmt.Fprintln(w, line)
	}
}

// PrintStructured prints a JSON body as JSON or YAML, as selected by -o. For -o table, it prints nothing and ok is
// false.
func (g *GlobalFlags) PrintStructured(w io.Writer, body []byte) (ok bool, err error) {
	switch g.Output {
	case "json":
		_, err = UnescapedWriter(w).Write(document.EscapeInvisible(body, document.JSON))
	case "yaml":
		var text []byte
		if text, err = document.EncodeValue(json.RawMessage(body), document.YAML); err == nil {
			_, err = UnescapedWriter(w).Write(text)
		}
	default:
		return false, nil
	}

	return true, err
}

// PrintStructuredValue is like PrintStructured for a Go value.
func (g *GlobalFlags) PrintStructuredValue(out io.Writer, v any) (done bool, err error) {
	if err := g.ValidateOutputFormat(); err != nil {
		return true, err
	}
	if g.Output == "table" {
		return false, nil
	}

	body, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return true, err
	}
	return g.PrintStructured(out, append(body, '\n'))
}

// CallAndPrint makes an API call and prints the response: as JSON or YAML if -o asks for it, or else decoded and passed
// to print.
func CallAndPrint[T any](cmd *cobra.Command, g *GlobalFlags, call func(context.Context, *Connection) (*http.Response, error), print func(io.Writer, T)) error {
	conn, err := g.Connect()
	if err != nil {
		return err
	}

	v, r, err := Decode[T](ReadResponse(call(cmd.Context(), conn)))
	if err != nil {
		return err
	}

	out := cmd.OutOrStdout()
	if done, err := g.PrintStructured(out, r.Body); done || err != nil {
		return err
	}

	print(out, v)
	return nil
}

// printPublications prints when each node began to serve a change, and when it saved it to disk.
func printPublications(w io.Writer, nodes []api.Publication) {
	var rows [][]string
	for _, n := range slices.SortedFunc(slices.Values(nodes), func(a, b api.Publication) int { return strings.Compare(a.Node, b.Node) }) {
		state := "live"
		switch {
		case !n.Reachable:
			state = "cannot be reached: " + n.Error
		case lags(n):
			state = "pending: " + n.Error
		}
		rows = append(rows, []string{n.Node, FormatTimeMillis(n.PublishedAt), FormatTimeMillis(n.JournalledAt), state})
	}

	if len(rows) > 0 {
		PrintTable(w, []string{"NODE", "PUBLISHED", "ON DISK", "STATE"}, rows)
	}
}

// lags reports whether a node is not known to serve a change and to have it on disk.
func lags(n api.Publication) bool {
	return !n.Reachable || n.PublishedAt.IsZero() || n.JournalledAt.IsZero()
}

// PrintWriteStatus prints the nodes that have not applied a write, and any warnings. If a node lags, or with --verbose,
// it first prints each node's publication. Edges often lag, so without --verbose they share one line.
func (g *GlobalFlags) PrintWriteStatus(w io.Writer, nodes []api.Publication, unpublished, warnings []string) {
	var listed []api.Publication
	var lateEdges []string
	for _, n := range nodes {
		if g.Verbose || !n.Edge {
			listed = append(listed, n)
		}
		if n.Edge && lags(n) {
			lateEdges = append(lateEdges, n.Node)
		}
	}

	if g.Verbose || slices.ContainsFunc(listed, lags) {
		printPublications(w, listed)
	}

	unpublished = slices.DeleteFunc(slices.Clone(unpublished), func(name string) bool { return slices.Contains(lateEdges, name) })
	if len(unpublished) > 0 {
		fmt.Fprintf(w, "The change is committed. %s will apply it once reachable (meridian cluster status).\n", strings.Join(unpublished, ", "))
	}
	if len(lateEdges) > 0 {
		fmt.Fprintf(w, "The change is committed, but not yet confirmed by %s.\n", EdgeList(lateEdges))
	}
	PrintWarnings(w, warnings)
}

// EdgeList counts some edges, and names the first few in order: "2 edges (fra1, gru1)".
func EdgeList(names []string) string {
	return fmt.Sprintf("%s (%s)", CountText(len(names), "edge"), ShortList(slices.Sorted(slices.Values(names))))
}

// WarningsWithCode returns the warnings that have the given code.
func WarningsWithCode(code string, r api.ConfigResult) (list []string) {
	for _, w := range r.Warnings {
		if slices.Contains(r.WarningCodes, api.WarningCode{Code: code, Message: w}) {
			list = append(list, w)
		}
	}
	return list
}

// PrintWarnings prints each warning on a line of its own.
func PrintWarnings(w io.Writer, warnings []string) {
	for _, m := range warnings {
		fmt.Fprintln(w, "warning:", m)
	}
}

// IsTerminal reports whether an input or output stream is a terminal.
func IsTerminal(stream any) bool {
	if w, ok := stream.(io.Writer); ok {
		stream = UnescapedWriter(w)
	}
	f, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// supportsColour reports whether output to w is coloured: it goes to a terminal, NO_COLOR is empty, and TERM is not
// dumb.
func supportsColour(w io.Writer) bool {
	switch v := UnescapedWriter(w).(type) {
	case *PageBuffer:
		return v.Colour
	case *os.File:
		return os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb" && IsTerminal(v)
	}
	return false
}

// PageBuffer collects one screen of output. Colour and Width are those of its destination.
type PageBuffer struct {
	bytes.Buffer
	Colour bool
	Width  int // 0 for no limit
}

// statusColours maps status words to SGR colour parameters. No other output is coloured.
var statusColours = map[string]string{
	"up": "32", "closed": "32", "yes": "32", "ok": "32", "published": "32",
	"down": "31", "open": "31", "no": "31", "refused": "31", "incomplete": "31",
	"unknown": "33", "degraded": "33", "fallback": "33", "half-open": "33", "drained": "33", "planned": "33", "near": "33", "publishing": "33", "draining": "33", "abstains": "33", "silent": "33", "stale": "33",
}

// statusColumns holds the headings of columns whose cells start with a status word.
var statusColumns = map[string]bool{
	"STATUS": true, "SEES": true, "SAYS": true, "VOTED": true,
	"WAS": true, "IS": true, "STATE": true, "REACHED": true, "HEALTH": true,
}

// ColourStatus colours the status word at the start of text, if w supports colour.
func ColourStatus(w io.Writer, text string) string {
	if !supportsColour(w) {
		return text
	}

	word := text
	if i := strings.IndexAny(text, " ,("); i >= 0 {
		word = text[:i]
	}
	if c, ok := statusColours[word]; ok {
		return "\x1b[" + c + "m" + word + "\x1b[0m" + text[len(word):]
	}
	return text
}
