package sidecar

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/accesslog"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/logfeed"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	sampleBytes  = 256 << 10 // of the end of a file
	sampleLines  = 500       // of a journal
	maxNamedLogs = 3         // in a finding

	// maxClockError is how far a server's clock may be from the nodes', for its counts to be used in a drain's verdict.
	maxClockError = 10 * time.Second
)

// checkLogs checks that the logs can be read and understood, and that a node would accept their counts. With byEffect set, it
// also looks for marked requests in them.
func (c Checker) checkLogs(ctx context.Context, byEffect bool) (f Finding, _ error) {
	logs, services := c.s.cfg.splitLogs()
	for _, service := range services {
		res, err := cmdutil.ReadResponse(c.s.reports.GetProbeTraits(ctx, &api.GetProbeTraitsParams{Service: service}))
		if err != nil {
			return f, explain(err)
		}
		if at, err := http.ParseTime(res.Header.Get("Date")); err == nil && time.Since(at).Abs() > maxClockError {
			return f, fmt.Errorf("this machine's clock differs from the node's by %v; run NTP on both", time.Since(at).Abs().Round(time.Second))
		}
	}

	if byEffect && !slices.Contains(logs, logfeed.Stdin) {
		f = c.tryLogs(ctx, logs)
	}

	var found []string
	for _, log := range logs {
		text, err := checkLog(ctx, log)
		if err != nil {
			return f, err
		}
		found = append(found, text)
	}

	if len(found) > maxNamedLogs {
		found = []string{fmt.Sprintf("all %d can be read", len(found))}
	}
	if !f.Doubtful {
		f.Text = strings.Join(found, "; ") + f.Text
	}
	return f, nil
}

// tryLogs looks for marked requests in the logs. Unless the finding is doubtful, its text is the end of a sentence.
func (c Checker) tryLogs(ctx context.Context, logs []string) (f Finding) {
	if _, _, err := c.s.describe(ctx); err != nil {
		return Finding{Text: "; not verified by a request, because " + err.Error()}
	}

	verifier := c.s.newVerifier()
	feed := &logfeed.Feed{Logs: logs, Persistent: true}
	feed.Witness = verifier.Witness

	read, stop, _ := feed.Watch(ctx) // a persistent feed returns no error
	defer stop()

	r := verifier.Check(ctx, read)
	switch {
	case r.Problem != "":
		f.Text, f.Doubtful = "no drain of this server can be safe, because "+r.Problem, true
	case r.Targets != nil:
		f.Text = fmt.Sprintf("; a marked request for %v has appeared", r.Targets[0])
	}

	if r.Unverified != "" && !f.Doubtful {
		f.Text += "; not verified by a request: " + r.Unverified
	}
	if r.Repeats != nil {
		f.Warnings = append(f.Warnings, strings.Join(r.Repeats, " and ")+" have the same requests, which then count twice; leave all but one of them out of --log")
	}
	return f
}

// checkLog describes the last lines of a log, and returns an error if most of them are not understood.
func checkLog(ctx context.Context, log string) (string, error) {
	if log == logfeed.Stdin {
		return "standard input cannot be checked", nil
	}

	sample, err := readSample(ctx, log)
	if err != nil {
		return "", err
	}

	requests, unknown, example := 0, 0, ""
	for line := range strings.Lines(string(sample)) {
		switch _, err := accesslog.Parse(line); {
		case err == nil:
			requests++
		case errors.Is(err, accesslog.ErrFormat):
			unknown, example = unknown+1, line
		}
	}

	switch {
	case unknown > requests && !strings.HasPrefix(log, logfeed.JournalPrefix): // a journal has the server's other messages too
		return "", fmt.Errorf("%s: %w: %s", log, accesslog.ErrFormat, cmdutil.QuoteExcerpt(example))
	case requests == 0:
		return log + " can be read, but has no request yet, so its format is not checked", nil
	}
	return log + " has requests in a known format", nil
}

// readSample returns the last whole lines of a file or a journal.
func readSample(ctx context.Context, log string) ([]byte, error) {
	if unit, ok := strings.CutPrefix(log, logfeed.JournalPrefix); ok {
		out, err := logfeed.JournalCommand(ctx, unit, sampleLines).Output()
		if err != nil {
			return nil, fmt.Errorf("cannot read the journal of %s: %w", unit, err)
		}
		return out, nil
	}

	follower, err := accesslog.Open(log) // it refuses a pipe, whose opening would block
	if err != nil {
		return nil, err
	}
	follower.Close()

	f, err := os.Open(log)
	if err != nil {
		return nil, err
	}
	defer f.Close()

	_, err = f.Seek(-sampleBytes, io.SeekEnd)
	whole := err != nil // the file is shorter

	sample, err := io.ReadAll(io.LimitReader(f, sampleBytes))
	if !whole {
		_, sample, _ = bytes.Cut(sample, []byte("\n"))
	}
	return sample, err
}
