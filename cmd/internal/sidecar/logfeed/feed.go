// Package logfeed follows a server's access logs and sends their counts to the cluster, for meridian sidecar and
// meridian observe. Start with [Feed].
package logfeed

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"strings"
	"sync/atomic"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/logproof"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/shipper"
	"github.com/meridian-gtm/meridian/policy/model/tail"
)

// MaxSource is the most bytes in the name of a source.
const MaxSource = 64

// busyFor is how long a feed with IdleInterval goes on sending every second after the last request, so that a drain's
// verdict follows promptly.
const busyFor = time.Minute

// retryAfterRefusal is the pause after a node has refused a feed, which it may do to a whole fleet.
const retryAfterRefusal = 5 * time.Second

// droppedFor is how long a journal counts as dropping lines after it has said so. It does that every 30 s by default.
const droppedFor = 65 * time.Second

var errDropped = errors.New(logproof.RateLimit.Cause + "; " + logproof.RateLimit.Remedy)

// The subjects of Feed.Notify that are reported after every period. The others are reported only with an error.
const (
	Reading = "log"
	Parsing = "format"
	Sending = "API"
)

// A Feed reports some logs as one source. It keeps trying while no node answers, and while its endpoint does not exist.
type Feed struct {
	shipper.Shipper

	Conn  *cmdutil.Connection
	Logs  []string  // files, Stdin, or JournalPrefix and a unit
	Stdin io.Reader // for the log Stdin

	// Notify gets the result of a step, which is nil if it worked.
	Notify func(subject string, err error)
	// Persistent makes the feed also keep trying after a refusal, while a file is missing, and after standard input ends.
	Persistent bool
	// IdleInterval is the time between reports while there are no requests. The default is a second.
	IdleInterval time.Duration
	// Verifier, if set, shows that the logs are live. It must also be the Witness.
	Verifier *logproof.Verifier

	droppedAt atomic.Int64 // when journald last said that it had dropped lines, in Unix seconds

	preparedAt time.Time // when the endpoint was last found and the probes' traits were read; zero if that is due
	retryAt    time.Time // before which nothing is sent
	watchedAt  time.Time // when Watch was called
}

// Run follows the logs until ctx is done. Unless the feed is persistent, it also returns when standard input ends, if a
// file cannot be opened at the start, or if a node refuses the feed.
func (f *Feed) Run(ctx context.Context) error {
	if err := f.settle(f.prepare(ctx)); err != nil {
		return err
	}

	inputs, ended, err := f.open(ctx)
	defer closeAll(inputs)
	if err != nil {
		return err
	}

	var lastRequest time.Time
	first := nextSecond() // the first second is incomplete, so no heartbeat covers it
	for from := first; ; {
		select {
		case <-ctx.Done():
			return nil
		case err := <-ended:
			return errors.Join(err, f.finish(ctx))
		case <-time.After(time.Until(nextSecond())):
		}

		to := time.Now().Truncate(time.Second)
		missing, unread := pollAll(inputs)
		if !f.Quiet() || (f.Verifier != nil && f.Verifier.Need() == logproof.Pending) {
			lastRequest = time.Now()
		}

		idle := unread == nil && from.After(first) && time.Since(lastRequest) > busyFor
		if idle && to.Sub(from).Abs() < f.IdleInterval {
			continue
		}

		f.closePeriod(from, to, missing, unread)
		from = to
		if time.Now().Before(f.retryAt) {
			continue
		}

		err := f.send(ctx)
		if ctx.Err() != nil {
			return nil
		}
		if err := f.settle(err); err != nil {
			return err
		}
	}
}

// nextSecond returns the start of the next second.
func nextSecond() time.Time { return time.Now().Truncate(time.Second).Add(time.Second) }

// settle returns the error of a call if that should end the feed, and otherwise passes it to Notify.
func (f *Feed) settle(err error) error {
	if err != nil && !f.Persistent && !cmdutil.IsTransient(err) && !cmdutil.IsErrorKind(err, "not-found") {
		return err
	}

	if err != nil && !cmdutil.IsTransient(err) {
		f.retryAt = time.Now().Add(retryAfterRefusal)
	}

	f.Notify(Sending, err)
	return nil
}

// finish sends what is left when standard input ends.
func (f *Feed) finish(ctx context.Context) error {
	now := time.Now()
	f.EndReplay()
	f.closePeriod(now, now, nil, nil)
	return f.send(ctx)
}

// closePeriod ends a period, and reports the problems with its logs. missing and unread are as from pollAll.
func (f *Feed) closePeriod(from, to time.Time, missing, unread error) {
	if f.Verifier == nil { // only a proof can say that the other logs have it all
		missing, unread = nil, errors.Join(unread, missing)
	}

	f.Proof = f.proof(missing)
	for log, bad := range f.ClosePeriod(from, to, unread == nil) {
		f.Notify("format of "+log, fmt.Errorf("%s: %w; such lines count as requests from an unknown client: %s", log, bad.Err, cmdutil.QuoteExcerpt(bad.Line)))
	}

	if unread != nil {
		unread = fmt.Errorf("%w; Meridian cannot tell how much traffic this endpoint gets until all of its access logs can be read and written", unread)
	}
	if missing != nil {
		missing = fmt.Errorf("%w; the other logs are still reported. If that one is retired, name the others with --log", missing)
	}
	f.Notify(Reading, cmp.Or(unread, missing))

	if f.dropsLines() {
		f.Notify("journal", errDropped)
	}

	var unparsable error
	if files := f.Unparsable(); files != nil {
		unparsable = fmt.Errorf("no recent line of %s is in a known format, so errors go unnoticed", strings.Join(files, ", "))
	}
	f.Notify(Parsing, unparsable)
}

// proof returns the proof for a heartbeat, or nil if the feed gives none.
func (f *Feed) proof(missing error) *tail.Proof {
	if f.Verifier == nil {
		return nil
	}

	p := f.Verifier.Proof()
	if p.Problem != "" || p.Unverified == "" {
		return &p
	}

	// Where no marked request can show that nothing is lost, a missing file or journald's own report is a problem.
	switch {
	case missing != nil:
		p.Problem = missing.Error()
	case f.dropsLines():
		p.Problem = errDropped.Error()
	}
	return &p
}

// dropsLines reports whether journald has recently dropped lines.
func (f *Feed) dropsLines() bool { return time.Since(time.Unix(f.droppedAt.Load(), 0)) < droppedFor }

// LosesLines reports whether the logs are known to lack some requests.
func (f *Feed) LosesLines() bool {
	return f.dropsLines() || (f.Verifier != nil && f.Verifier.Proof().Problem != "")
}
