package client

import (
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/message"
	"github.com/meridian-gtm/meridian/web/api"
)

// columns is how wide a table may be.
const columns = 100

// wholeColumns are cut last: half a time is none, and neither is half of what the next command takes.
var wholeColumns = map[string]bool{"ID": true, "SINCE": true, "UNTIL": true, "AT": true, "PUBLISHED": true, "ON DISK": true, "CREATED": true, "EXPIRES": true}

// table prints rows under a heading, in at most 100 columns: the widest columns are cut until it fits.
func table(w io.Writer, heading []string, rows [][]string) { tableWithin(w, columns, heading, rows) }

func tableWithin(w io.Writer, columns int, heading []string, rows [][]string) {
	all := append([][]string{heading}, rows...)
	width := make([]int, len(heading))
	for _, row := range all {
		for i, cell := range row {
			width[i] = max(width[i], utf8.RuneCountInString(escape(cell)))
		}
	}
	for uncut := true; ; {
		total, widest := 2*(len(width)-1), -1
		for i, n := range width {
			total += n
			if n > 8 && (widest < 0 || n > width[widest]) && !(uncut && wholeColumns[heading[i]]) {
				widest = i
			}
		}
		switch {
		case total <= columns || widest < 0 && !uncut:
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
		line, gap := "", 0 // a gap is filled when something follows
		for i, cell := range row {
			cell = escape(cell)
			if n := utf8.RuneCountInString(cell); n > width[i] {
				cell = string([]rune(cell)[:width[i]-1]) + "…"
			}
			next := width[i] - utf8.RuneCountInString(cell) + 2
			if cell != "" {
				if n > 0 && statusColumns[heading[i]] {
					cell = painted(w, cell)
				}
				line, gap = line+strings.Repeat(" ", gap)+cell, 0
			}
			gap += next
		}
		fmt.Fprintln(w, line)
	}
}

// structured prints an answer as -o json or yaml; ok is false for a table.
func (g *globals) structured(w io.Writer, body []byte) (ok bool, err error) {
	switch g.output {
	case "json":
		_, err = verbatim(w).Write(body)
	case "yaml":
		var text []byte
		if text, err = document.EncodeValue(json.RawMessage(body), document.YAML); err == nil {
			_, err = verbatim(w).Write(text)
		}
	default:
		return false, nil
	}
	return true, err
}

// structure is structured of a value that did not come from the API.
func (g *globals) structure(out io.Writer, v any) (done bool, err error) {
	if err := g.checkOutput(); err != nil {
		return true, err
	}
	if g.output == "table" {
		return false, nil
	}
	body, err := json.MarshalIndent(v, "", "  ")
	if err != nil {
		return true, err
	}
	return g.structured(out, append(body, '\n'))
}

// present asks the API and prints what it answers: as -o says, or as print does.
func present[T any](cmd *cobra.Command, g *globals, ask func(context.Context, *client) (*http.Response, error), print func(io.Writer, T)) error {
	conn, err := g.connect()
	if err != nil {
		return err
	}
	v, r, err := decode[T](read(ask(cmd.Context(), conn)))
	if err != nil {
		return err
	}
	out := cmd.OutOrStdout()
	if done, err := g.structured(out, r.body); done || err != nil {
		return err
	}
	print(out, v)
	return nil
}

// printNodes says which node answers by a change since when.
func printNodes(w io.Writer, nodes []api.Publication) {
	var rows [][]string
	for _, n := range slices.SortedFunc(slices.Values(nodes), func(a, b api.Publication) int { return strings.Compare(a.Node, b.Node) }) {
		state := "live"
		switch {
		case !n.Reachable:
			state = "cannot be reached: " + n.Error
		case n.PublishedAt.IsZero() || n.JournalledAt.IsZero():
			state = "pending: " + n.Error
		}
		rows = append(rows, []string{n.Node, moment(n.PublishedAt), moment(n.JournalledAt), state})
	}
	if len(rows) > 0 {
		table(w, []string{"NODE", "PUBLISHED", "ON DISK", "STATE"}, rows)
	}
}

// printAfter says what a write left to say: warnings, and nodes that are behind.
func printAfter(w io.Writer, nodes []api.Publication, unpublished, warnings []string) {
	printNodes(w, nodes)
	if len(unpublished) > 0 {
		fmt.Fprintf(w, "The change is committed. %s will apply it once reachable (meridian cluster status).\n", strings.Join(unpublished, ", "))
	}
	printWarnings(w, warnings)
}

// warningsWith returns the warnings that have a code. An older node does not send codes.
func warningsWith(code string, r api.ConfigResult) (list []string) {
	for _, w := range r.Warnings {
		if slices.Contains(r.WarningCodes, api.WarningCode{Code: code, Message: w}) || r.WarningCodes == nil && message.LegacyCode(w) == code {
			list = append(list, w)
		}
	}
	return list
}

func printWarnings(w io.Writer, warnings []string) {
	for _, m := range warnings {
		fmt.Fprintln(w, "warning:", m)
	}
}

// onTerminal says whether a stream of the command is a terminal.
func onTerminal(stream any) bool {
	if w, ok := stream.(io.Writer); ok {
		stream = verbatim(w)
	}
	f, ok := stream.(*os.File)
	return ok && term.IsTerminal(int(f.Fd()))
}

// colourful says whether status words are coloured on it: on a terminal that can, unless NO_COLOR asks for none.
func colourful(w io.Writer) bool {
	switch v := verbatim(w).(type) {
	case *page:
		return v.colour
	case *os.File:
		return os.Getenv("NO_COLOR") == "" && os.Getenv("TERM") != "dumb" && onTerminal(v)
	}
	return false
}

// page is output that is collected before it is shown, in the colours of where it goes.
type page struct {
	bytes.Buffer
	colour bool
}

// Colours of the words that say how something is, as SGR parameters. Nothing else has a colour.
var statusColours = map[string]string{
	"up": "32", "closed": "32", "yes": "32", "ok": "32", "published": "32",
	"down": "31", "open": "31", "no": "31", "refused": "31", "incomplete": "31",
	"unknown": "33", "half-open": "33", "drained": "33", "planned": "33", "near": "33", "publishing": "33", "draining": "33", "abstains": "33", "silent": "33", "stale": "33",
}

// statusColumns are the headings of columns whose cells begin with such a word.
var statusColumns = map[string]bool{
	"MEASURED": true, "EFFECTIVE": true, "CIRCUIT": true, "STATUS": true, "SEES": true, "SAYS": true, "VOTED": true,
	"WAS": true, "IS": true, "STATE": true, "REACHED": true,
}

// painted is a text whose first word says how something is, coloured if w takes colours.
func painted(w io.Writer, text string) string {
	if !colourful(w) {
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
