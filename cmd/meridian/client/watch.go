package client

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

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

// watcher implements --watch (-w). It repeats a command's output after each cluster event, and otherwise at the
// interval every.
type watch struct{ every string }

const (
	watchEvery = "2s"                   // default interval of -w
	watchPace  = 200 * time.Millisecond // minimum time between refreshes
)

func watchFlag(c *cobra.Command) *watch {
	w := &watch{}
	c.Flags().StringVarP(&w.every, "watch", "w", "", "watch until Ctrl-C, refreshing on each event and at least this often")
	c.Flags().Lookup("watch").NoOptDefVal = watchEvery
	return w
}

// joinWatchArgs rewrites "-w 5s" as "--watch=5s", because a flag with an optional value does not consume the next
// argument.
func joinWatch(args []string) []string {
	var list []string
	for i := 0; i < len(args); i++ {
		if (args[i] == "-w" || args[i] == "--watch") && i+1 < len(args) {
			if _, err := time.ParseDuration(args[i+1]); err == nil {
				list = append(list, "--watch="+args[i+1])
				i++
				continue
			}
		}
		list = append(list, args[i])
	}
	return list
}

// run calls draw once, or with --watch repeatedly until interrupted. On a terminal, draw's output replaces the screen.
// Elsewhere, it is printed only when it changes.
func (w *watch) run(cmd *cobra.Command, g *globals, draw func() error) error {
	if w.every == "" {
		return draw()
	}
	var every policy.Duration
	if err := every.UnmarshalText([]byte(w.every)); err != nil || time.Duration(every) < watchPace {
		return fmt.Errorf("--watch %q must be an interval of at least %v, such as 2s", w.every, watchPace)
	}
	conn, err := g.connect()
	if err != nil {
		return err
	}
	ctx, stop := signal.NotifyContext(cmd.Context(), syscall.SIGTERM, os.Interrupt)
	defer stop()
	cmd.SetContext(ctx)
	s := &screen{out: verbatim(cmd.OutOrStdout()), errs: cmd.ErrOrStderr(), format: g.output, title: strings.Join(append([]string{cmd.CommandPath()}, cmd.Flags().Args()...), " ")}
	defer cmd.SetOut(cmd.OutOrStdout())
	woken := conn.wake(ctx, time.Duration(every))
	for {
		p := &page{colour: colourful(s.out)}
		cmd.SetOut(textWriter{p})
		err := draw()
		switch {
		case ctx.Err() != nil:
			return nil
		case err != nil && (s.seen == "" || !passes(err)):
			return err
		case err != nil:
			s.failed(err)
		default:
			s.show(p.String())
		}
		select {
		case <-ctx.Done():
			return nil
		case <-time.After(time.Duration(every)):
		case <-woken:
			select { // let a burst of events cause one refresh
			case <-ctx.Done():
				return nil
			case <-time.After(watchPace):
			}
		}
	}
}

// isTransient reports whether a retry may succeed: a node can come back, but a deleted object does not.
func passes(err error) bool {
	var r *refusal
	return !errors.As(err, &r) || r.Kind == "unavailable" || r.Kind == "not-leader" || r.Kind == "rate-limited"
}

// subscribeEvents returns a channel that receives a value after cluster events, until ctx is done. If the event stream
// ends, it reconnects after pause.
func (c *client) wake(ctx context.Context, pause time.Duration) <-chan struct{} {
	woken := make(chan struct{}, 1)
	go func() {
		for ctx.Err() == nil {
			if res, err := c.StreamEvents(ctx, &api.StreamEventsParams{}); err == nil {
				for lines := bufio.NewScanner(res.Body); lines.Scan(); {
					if !strings.HasPrefix(lines.Text(), "data:") {
						continue
					}
					select {
					case woken <- struct{}{}:
					default: // a refresh is already pending
					}
				}
				res.Body.Close()
			}
			select {
			case <-ctx.Done():
			case <-time.After(pause):
			}
		}
	}()
	return woken
}

// watchScreen displays the successive pages of a watch, on a terminal or in a pipe.
type screen struct {
	out, errs     io.Writer
	title, format string
	seen          string // the last page printed
	trouble       string // the last error reported
}

// volatileValues matches values that change while nothing happens: ages, probe latencies, clock offsets, and the Raft
// commit index, which health reports advance.
var (
	growing = regexp.MustCompile(`\b[0-9][0-9.a-zµ]*s ago| [+-][0-9.]+[mµn]?s\b|"?(age|lastHeard|stateAge|latency|difference|uncertainty)"?: ?"[^"]*"|\b(age|lastHeard|stateAge|latency|difference|uncertainty): [^,}\n]*|"?\bcommit"?: \d+`)
	blanks  = regexp.MustCompile(` +`)
)

// stripVolatile removes volatileValues from a page, so that two pages can be compared.
func steady(text string) string {
	return blanks.ReplaceAllString(growing.ReplaceAllString(text, ""), " ")
}

// show displays a new page. In a pipe, it skips a page that differs from the last only in volatile values.
func (s *screen) show(text string) {
	if onTerminal(s.out) {
		s.draw(text, "")
		s.seen, s.trouble = text, ""
		return
	}
	s.trouble = ""
	if s.seen != "" && steady(text) == steady(s.seen) {
		return
	}
	switch {
	case s.format == "yaml":
		fmt.Fprintln(s.out, "---")
	case s.seen != "" && s.format == "table":
		fmt.Fprintln(s.out)
	}
	fmt.Fprint(s.out, text)
	s.seen = text
}

// showError reports err and keeps the last page. In a pipe, it does not repeat the same error.
func (s *screen) failed(err error) {
	if onTerminal(s.out) {
		s.draw(s.seen, "Out of date: "+escapeExcept(err.Error(), "\n"))
	} else if s.trouble != err.Error() {
		fmt.Fprintf(s.errs, "Retrying: %v\n", err)
	}
	s.trouble = err.Error()
}

// redraw replaces the terminal's content with a title, any error, and as much of the page as fits.
func (s *screen) draw(text, trouble string) {
	lines := []string{escape(s.title) + "   " + time.Now().UTC().Format("15:04:05Z") + "   Ctrl-C to quit"}
	if trouble != "" {
		lines = append(lines, strings.Split(trouble, "\n")...)
	}
	lines = append(lines, "")
	lines = append(lines, strings.Split(strings.TrimSuffix(text, "\n"), "\n")...)
	if f, ok := s.out.(*os.File); ok {
		if _, rows, err := term.GetSize(int(f.Fd())); err == nil && rows > 3 && len(lines) >= rows {
			hidden := len(lines) - rows + 2
			lines = append(lines[:rows-2], fmt.Sprintf("… and %s more", count(hidden, "line")))
		}
	}
	fmt.Fprint(s.out, "\x1b[H"+strings.Join(lines, "\x1b[K\n")+"\x1b[K\n\x1b[J")
}
