package logfeed

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/meridian/accesslog"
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
			j := &journal{ctx: ctx, unit: unit, yield: count}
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

// pollAll polls every input.
func pollAll(inputs []input) (err error) {
	for _, in := range inputs {
		err = errors.Join(err, in.poll())
	}
	return err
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
	ctx   context.Context // ends journalctl
	unit  string
	yield func(line string)
	done  chan error
}

// JournalCommand returns the command that prints the last lines of a unit. more holds further arguments.
func JournalCommand(ctx context.Context, unit string, lines int, more ...string) *exec.Cmd {
	if !strings.HasSuffix(unit, ".service") {
		unit += ".service"
	}

	// --unit would add systemd's own messages about the unit, which would count as requests.
	args := []string{"_SYSTEMD_UNIT=" + unit, fmt.Sprint("--lines=", lines), "--output=cat", "--quiet"}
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
	cmd := JournalCommand(in.ctx, in.unit, 0, "--follow")
	cmd.Stderr = &complaint

	out, err := cmd.StdoutPipe()
	if err == nil {
		err = cmd.Start()
	}
	if err != nil {
		return fmt.Errorf("cannot follow the journal of %s: %w", in.unit, err)
	}

	err = errors.Join(accesslog.ReadLines(out, in.yield), cmd.Wait())
	return fmt.Errorf("journalctl has stopped following %s (%v): %s", in.unit, err, bytes.TrimSpace(complaint.Bytes()))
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
