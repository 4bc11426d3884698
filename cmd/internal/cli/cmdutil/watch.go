package cmdutil

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"os/signal"
	"regexp"
	"strings"
	"syscall"
	"time"

	"github.com/spf13/cobra"
	"golang.org/x/term"

	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/web/api"
)

// Watcher implements --watch (-w). It repeats a command's output after each cluster event, and otherwise at the
// interval Every.
type Watcher struct {
	Every    string
	Volatile *regexp.Regexp // matches more values to treat like volatileValues; may be nil
}

const (
	defaultWatchInterval = "2s"                   // default interval of -w
	minWatchInterval     = 200 * time.Millisecond // minimum time between refreshes
)

// AddWatchFlag adds --watch (-w) to a command, and returns the watcher that the flag enables.
func AddWatchFlag(c *cobra.Command) *Watcher {
	w := &Watcher{}
	c.Flags().StringVarP(&w.Every, "watch", "w", "", "watch until Ctrl-C, refreshing on each event and at least this often")
	c.Flags().Lookup("watch").NoOptDefVal = defaultWatchInterval
	return w
}

// JoinWatchArgs rewrites "-w 5s" as "--watch=5s", because a flag with an optional value does not consume the next
// argument.
func JoinWatchArgs(args []string) []string {
	var list []string
	for i := 0; i < len(args); i++ {
		if (args[i] == "-w" || args[i] == "--watch") && i+1 < len(args) {
			if _, err := time.ParseDuration(args[i+1]); err == nil || bareSeconds(args[i+1]) > 0 {
				list = append(list, "--watch="+args[i+1])
				i++
				continue
			}
		}
		list = append(list, args[i])
	}

	return list
}

// Run calls draw once, or with --watch repeatedly until interrupted. On a terminal, draw's output replaces the screen.
// Elsewhere, it is printed only when it changes.
func (w *Watcher) Run(cmd *cobra.Command, g *GlobalFlags, draw func() error) error {
	if w.Every == "" {
		return draw()
	}

	var every units.Duration
	if err := every.UnmarshalText([]byte(w.Every)); err != nil || time.Duration(every) < minWatchInterval {
		return fmt.Errorf("--watch %q must be an interval of at least %v, such as 2s", w.Every, minWatchInterval)
	}

	conn, err := g.Connect()
	if err != nil {
		return err
	}

	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGTERM, os.Interrupt)
	defer stop()

	cmd.SetContext(ctx)
	s := &watchScreen{out: UnescapedWriter(cmd.OutOrStdout()), errs: cmd.ErrOrStderr(), format: g.Output, volatile: w.Volatile, title: strings.Join(append([]string{cmd.CommandPath()}, cmd.Flags().Args()...), " ")}
	defer cmd.SetOut(cmd.OutOrStdout())

	events := conn.subscribeEvents(ctx, time.Duration(every))
	for {
		p := &PageBuffer{Colour: supportsColour(s.out), Width: LineWidth(s.out)}
		cmd.SetOut(EscapedWriter(p))
		err := draw()
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil && (s.lastPage == "" || !IsTransient(err)):
			return err
		case err != nil:
			s.showError(err)
		default:
			s.show(p.String())
		}

		select {
		case <-ctx.Done():
			return nil
		case <-time.After(time.Duration(every)):
		case <-events:
			select { // let a burst of events cause one refresh
			case <-ctx.Done():
				return nil
			case <-time.After(minWatchInterval):
			}
		}
	}
}

// IsTransient reports whether a retry may succeed: a node can come back, but a deleted object does not.
func IsTransient(err error) bool {
	var r *APIError
	return !errors.As(err, &r) || r.Kind == "unavailable" || r.Kind == "not-leader" || r.Kind == "rate-limited"
}

// subscribeEvents returns a channel that receives a value after cluster events, until ctx is done. If the event stream
// ends, it reconnects after retryDelay.
func (c *Connection) subscribeEvents(ctx context.Context, retryDelay time.Duration) <-chan struct{} {
	events := make(chan struct{}, 1)
	go func() {
		for ctx.Err() == nil {
			if res, err := c.StreamEvents(ctx, &api.StreamEventsParams{}); err == nil {
				for lines := bufio.NewScanner(res.Body); lines.Scan(); {
					if !strings.HasPrefix(lines.Text(), "data:") {
						continue
					}
					select {
					case events <- struct{}{}:
					default: // a refresh is already pending
					}
				}
				res.Body.Close()
			}

			select {
			case <-ctx.Done():
			case <-time.After(retryDelay):
			}
		}
	}()
	return events
}

// watchScreen displays the successive pages of a watch, on a terminal or in a pipe.
type watchScreen struct {
	out, errs     io.Writer
	title, format string
	volatile      *regexp.Regexp // as in Watcher
	lastPage      string         // the last page printed
	lastError     string         // the last error reported
}

// volatileValues matches values that change while nothing happens: ages, probe latencies, clock offsets, and the Raft
// commit index, which health reports advance.
var (
	volatileValues = regexp.MustCompile(`\b[0-9][0-9.a-zµ]*s ago| [+-][0-9.]+[mµn]?s\b|"?(age|lastHeard|stateAge|latency|difference|uncertainty)"?: ?"[^"]*"|\b(age|lastHeard|stateAge|latency|difference|uncertainty): [^,}\n]*|"?\bcommit"?: \d+`)
	spaceRuns      = regexp.MustCompile(` +`)
)

// stripVolatile removes volatileValues from a page, so that two pages can be compared.
func stripVolatile(text string) string {
	return spaceRuns.ReplaceAllString(volatileValues.ReplaceAllString(text, ""), " ")
}

// essence returns a page without the values that change while nothing happens.
func (s *watchScreen) essence(text string) string {
	if s.volatile != nil {
		text = s.volatile.ReplaceAllString(text, "")
	}
	return stripVolatile(text)
}

// show displays a new page. In a pipe, it skips a page that differs from the last only in volatile values.
func (s *watchScreen) show(text string) {
	if IsTerminal(s.out) {
		s.redraw(text, "")
		s.lastPage, s.lastError = text, ""
		return
	}

	s.lastError = ""
	if s.lastPage != "" && s.essence(text) == s.essence(s.lastPage) {
		return
	}

	switch {
	case s.format == "yaml":
		fmt.Fprintln(s.out, "---")
	case s.lastPage != "" && s.format == "table":
		fmt.Fprintln(s.out)
	}

	fmt.Fprint(s.out, text)
	s.lastPage = text
}

// showError reports err and keeps the last page. In a pipe, it does not repeat the same error.
func (s *watchScreen) showError(err error) {
	if IsTerminal(s.out) {
		s.redraw(s.lastPage, "Out of date: "+escapeExcept(err.Error(), "\n"))
	} else if s.lastError != err.Error() {
		fmt.Fprintf(s.errs, "Retrying: %v\n", err)
	}
	s.lastError = err.Error()
}

// redraw replaces the terminal's content with a title, any error, and as much of the page as fits.
func (s *watchScreen) redraw(text, errText string) {
	lines := []string{Escape(s.title) + "   " + time.Now().UTC().Format("15:04:05Z") + "   Ctrl-C to quit"}
	if errText != "" {
		lines = append(lines, strings.Split(errText, "\n")...)
	}

	lines = append(lines, "")
	lines = append(lines, strings.Split(strings.TrimSuffix(text, "\n"), "\n")...)
	if f, ok := s.out.(*os.File); ok {
		if _, rows, err := term.GetSize(int(f.Fd())); err == nil && rows > 3 && len(lines) >= rows {
			hidden := len(lines) - rows + 2
			lines = append(lines[:rows-2], fmt.Sprintf("… and %s more", CountText(hidden, "line")))
		}
	}
	fmt.Fprint(s.out, "\x1b[H"+strings.Join(lines, "\x1b[K\n")+"\x1b[K\n\x1b[J")
}
