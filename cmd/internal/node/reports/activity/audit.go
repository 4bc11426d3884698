package activity

import (
	"context"
	"log/slog"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

const (
	retryInterval = time.Second // after a line could not be written
	stopTimeout   = time.Second // for the last lines
)

// Audit logs each entry of the audit log once. The state's own log is its queue, so it may wait for a blocked output
// without holding up or losing anything, and entries that arrive in a raft snapshot are no special case.
type Audit struct {
	State    func() *policy.State
	Changed  func() <-chan struct{} // returns a channel that fires at the next state
	Out      slog.Handler           // returns once a line is written
	File     string                 // holds the cursor
	Redactor *Redactor
	Log      *slog.Logger

	cursor  cursor
	unsaved bool // the last attempt to save the cursor failed
}

// Run logs entries until ctx is done. It then waits briefly for the rest, and leaves what remains to the next process.
func (a *Audit) Run(ctx context.Context) error {
	writing, abandon := context.WithCancel(context.WithoutCancel(ctx))
	defer abandon()

	done := make(chan struct{})
	go func() {
		defer close(done)
		a.follow(writing, ctx.Done())
	}()

	<-ctx.Done()
	select {
	case <-done:
	case <-time.After(stopTimeout):
	}
	return nil
}

// follow logs the new entries of each state, up to the one that is current when stop is closed.
func (a *Audit) follow(ctx context.Context, stop <-chan struct{}) {
	a.cursor = loadCursor(a.File)
	for {
		var retry <-chan time.Time
		changed := a.Changed()
		if a.catchUp(ctx, a.State()) != nil {
			changed, retry = nil, time.After(retryInterval)
		}

		select {
		case <-changed:
		case <-retry:
		case <-stop:
			_ = a.catchUp(ctx, a.State()) // the next process tries again
			return
		}
	}
}

// catchUp logs the entries of s that follow the cursor.
func (a *Audit) catchUp(ctx context.Context, s *policy.State) error {
	a.Redactor.secrets() // learn them before a later entry deletes them

	head := s.AuditHead
	if head == nil || head.Hash == a.cursor.Hash || a.cursor.isAfter(s) {
		return nil
	}

	if a.cursor.Seq == 0 || hashAt(s, a.cursor.Seq) != a.cursor.Hash {
		if err := a.markBreak(ctx, head); err != nil {
			return err
		}
		a.cursor = cursor{Seq: head.First - 1, Hash: head.Base}
	}

	past := formerAccounts(s, a.cursor.Seq+1)
	for seq := a.cursor.Seq + 1; seq <= head.Seq; seq++ {
		r, _ := s.Audit.Get(auditlog.Key(seq))
		if err := a.write(ctx, slog.LevelInfo, "audit entry", entryFields(r, a.cursor.Hash, past)...); err != nil {
			return err
		}

		a.cursor = cursor{Seq: seq, Hash: r.Hash, Epoch: s.Epoch, Index: s.Index, Clock: s.Clock}
		a.save()
	}
	return nil
}

// hashAt returns the hash of an entry, or "" if s does not have it.
func hashAt(s *policy.State, seq uint64) string {
	if seq == s.AuditHead.First-1 {
		return s.AuditHead.Base
	}

	r, _ := s.Audit.Get(auditlog.Key(seq))
	return r.Hash
}

// markBreak logs why the next entry does not follow the last one, if there was one.
func (a *Audit) markBreak(ctx context.Context, head *auditlog.Head) error {
	switch last := a.cursor; {
	case last.Seq == 0:
		return nil
	case last.Seq+1 < head.First:
		return a.write(ctx, slog.LevelWarn, "audit entries were dropped before this node could log them",
			slog.String("event", "audit-gap"), slog.Uint64("first", last.Seq+1), slog.Uint64("last", head.First-1))
	default:
		return a.write(ctx, slog.LevelWarn, "the audit log was replaced",
			slog.String("event", "audit-reset"), slog.Uint64("seq", last.Seq), slog.String("hash", last.Hash))
	}
}

// write writes one line, whatever the log's level, unless ctx is done.
func (a *Audit) write(ctx context.Context, level slog.Level, text string, fields ...slog.Attr) error {
	if err := ctx.Err(); err != nil {
		return err
	}

	r := slog.NewRecord(time.Now(), level, text, 0)
	r.AddAttrs(a.Redactor.fields(fields)...)
	return a.Out.Handle(ctx, r)
}

// save saves the cursor, and warns when that begins to fail.
func (a *Audit) save() {
	err := a.cursor.save(a.File)
	if err != nil && !a.unsaved {
		a.Log.Warn("cannot save which audit entries were logged, so a restart will repeat some", "error", err)
	}
	a.unsaved = err != nil
}
