package logfeed

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os/exec"
	"regexp"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/accesslog"
)

// The logs that are not files.
const (
	Stdin         = "-"
	JournalPrefix = "journal:" // followed by the name of a systemd unit
)

// An input passes the lines of one log to a function.
type input interface {
	// poll brings the input up to date. After an error, lines may have been missed.
	poll() error
	close()
}

// open opens the feed's logs. ended gets the result of reading standard input, unless the feed is persistent.
func (f *Feed) open(ctx context.Context) (inputs []input, ended <-chan error, _ error) {
	for _, log := range f.Logs {
		count := func(line string) { f.Count(log, line) }
		unit, isJournal := strings.CutPrefix(log, JournalPrefix)

		switch {
		case log == Stdin:
			f.ExpectReplay()
			done := make(chan error, 1)
			go func() { done <- accesslog.ReadLines(f.Stdin, func(line string) { f.Count("standard input", line) }) }()
			if f.Persistent {
				inputs = append(inputs, &pipe{done: done})
			} else {
				ended = done
			}
		case isJournal:
			j := &journal{ctx: ctx, unit: unit, since: f.watchedAt, yield: count, dropped: func() { f.droppedAt.Store(time.Now().Unix()) }}
			j.start()
			inputs = append(inputs, j)
		default:
			in := &file{path: log, yield: count}
			inputs = append(inputs, in)
			if err := in.poll(); err != nil && in.follower == nil && !f.Persistent {
				return inputs, nil, fmt.Errorf("cannot follow the log: %w", err)
			}
		}
	}
	return inputs, ended, nil
}

// Watch passes the logs' new lines to the Witness, and sends nothing. It reads the files whenever read is called, until ctx is
// done or stop is called.
func (f *Feed) Watch(ctx context.Context) (read, stop func(), _ error) {
	ctx, cancel := context.WithCancel(ctx)
	f.watchedAt = time.Now()
	inputs, _, err := f.open(ctx)

	read = func() { _, _ = pollAll(inputs) } // a log that cannot be read shows no line
	stop = func() {
		cancel()
		closeAll(inputs)
	}
	return read, stop, err
}

// pollAll polls every input. It returns the errors for files that do not exist as missing, unless no log does, and the others
// as unread.
func pollAll(inputs []input) (missing, unread error) {
	count := 0
	for _, in := range inputs {
		if err := in.poll(); errors.Is(err, fs.ErrNotExist) {
			missing = errors.Join(missing, err)
			count++
		} else {
			unread = errors.Join(unread, err)
		}
	}

	if count == len(inputs) {
		return nil, missing
	}
	return missing, unread
}

// closeAll closes every input.
func closeAll(inputs []input) {
	for _, in := range inputs {
		in.close()
	}
}

// A file is a log that is followed from its end, as soon as it can be opened.
type file struct {
	path     string
	yield    func(line string)
	follower *accesslog.Follower
}

func (in *file) poll() (err error) {
	if in.follower != nil {
		return in.follower.Poll(in.yield)
	}

	in.follower, err = accesslog.Open(in.path)
	return err
}

func (in *file) close() {
	if in.follower != nil {
		in.follower.Close()
	}
}

// A pipe is standard input, which another goroutine reads.
type pipe struct {
	done <-chan error
	err  error
}

func (in *pipe) poll() error {
	select {
	case err := <-in.done:
		in.err = errors.Join(errors.New("standard input has ended"), err)
	default:
	}
	return in.err
}

func (in *pipe) close() {}

// A journal is what a systemd unit logs, as journalctl prints it.
type journal struct {
	ctx     context.Context // ends journalctl
	unit    string
	yield   func(line string)
	dropped func()    // is called when journald says that it has dropped lines
	since   time.Time // if it is set, no line after it is missed while journalctl starts
	done    chan error
}

// journald reports the lines that it has dropped in a message of its own, with this ID and text.
const droppedMessage = "a596d6fe7bfa4994828e72309e95d61e"

var droppedLine = regexp.MustCompile(`^Suppressed \d+ messages from \S+$`)

// serviceName returns the full name of a service.
func serviceName(unit string) string { return strings.TrimSuffix(unit, ".service") + ".service" }

// JournalCommand returns the command that prints the last lines of a unit. more holds further arguments.
func JournalCommand(ctx context.Context, unit string, lines int, more ...string) *exec.Cmd {
	// --unit would add systemd's own messages about the unit, which would count as requests.
	args := []string{"_SYSTEMD_UNIT=" + serviceName(unit), fmt.Sprint("--lines=", lines), "--output=cat", "--quiet"}
	return exec.CommandContext(ctx, "journalctl", append(args, more...)...)
}

// start runs journalctl in the background.
func (in *journal) start() {
	in.done = make(chan error, 1)
	go func() { in.done <- in.follow() }()
}

// follow reads from journalctl until it ends.
func (in *journal) follow() error {
	var complaint bytes.Buffer
	cmd := JournalCommand(in.ctx, in.unit, 0, "--follow", "+", "MESSAGE_ID="+droppedMessage, "OBJECT_SYSTEMD_UNIT="+serviceName(in.unit))
	cmd.Stderr = &complaint
	if !in.since.IsZero() {
		cmd.Args = append(cmd.Args, "--lines=all", fmt.Sprint("--since=@", in.since.Unix()))
	}

	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return fmt.Errorf("cannot follow the journal of %s: %w", in.unit, err)
	}

	err = errors.Join(accesslog.ReadLines(out, in.take), cmd.Wait())
	return fmt.Errorf("journalctl has stopped following %s (%v): %s", in.unit, err, bytes.TrimSpace(complaint.Bytes()))
}

// take passes on a line from journalctl.
func (in *journal) take(line string) {
	if droppedLine.MatchString(line) {
		in.dropped()
	} else {
		in.yield(line)
	}
}

func (in *journal) poll() error {
	select {
	case err := <-in.done:
		in.start()
		return err
	default:
		return nil
	}
}

func (in *journal) close() {}
