package raftstore

import (
	"context"
	"fmt"
	"io"
	"log"
	"log/slog"
	"slices"
	"sync"
	"time"

	"github.com/hashicorp/go-hclog"
)

// raftLogger adapts slog to the hclog.Logger that Raft needs. Raft repeats its warnings several times a second while a
// peer is down, so each message is logged at its own level once per logRepeatInterval, and at debug level in between.
type raftLogger struct {
	*slog.Logger
	name     string
	args     []any
	throttle *logThrottle
	stop     *plannedStop
}

const logRepeatInterval = 30 * time.Second

// nonvoterTimeout is Raft's warning on a nonvoter that has lost its leader. It reads as if the node had been removed.
const nonvoterTimeout = "not part of stable configuration, aborting election"

// logThrottle records when each of Raft's warnings was last logged.
type logThrottle struct {
	mu   sync.Mutex
	last map[string]time.Time // by message, of which Raft has a fixed number
}

func newRaftLogger(l *slog.Logger) *raftLogger {
	return &raftLogger{Logger: l, throttle: &logThrottle{last: map[string]time.Time{}}, stop: &plannedStop{}}
}

// level returns the level at which to log a message: debug, unless it is a warning or error that has not been logged
// recently.
func (r *logThrottle) level(l slog.Level, msg string) slog.Level {
	if l < slog.LevelWarn {
		return slog.LevelDebug // routine messages
	}

	r.mu.Lock()
	defer r.mu.Unlock()

	now := time.Now()
	if last, ok := r.last[msg]; ok && now.Sub(last) < logRepeatInterval {
		return slog.LevelDebug
	}

	r.last[msg] = now
	return l
}

func slogLevel(l hclog.Level) slog.Level {
	switch l {
	case hclog.Error:
		return slog.LevelError
	case hclog.Warn:
		return slog.LevelWarn
	case hclog.Info:
		return slog.LevelInfo
	}
	return slog.LevelDebug
}

// Log and the methods below implement hclog.Logger.
func (l *raftLogger) Log(level hclog.Level, msg string, args ...any) {
	if l.stop.isExpected(msg, args) || msg == nonvoterTimeout {
		level = hclog.Debug
	}
	at := l.throttle.level(slogLevel(level), msg)
	if l.Logger.Enabled(context.Background(), at) {
		l.Logger.Log(context.Background(), at, "raft: "+msg, plainFields(args)...)
	}
}

// plainFields makes Raft's keys and values fit a node's log. Log stores reject a line in which a field appears twice, or
// is an object where other lines have text.
func plainFields(args []any) []any {
	args = slices.Clone(args)
	for i := 0; i+1 < len(args); i += 2 {
		switch args[i] {
		case slog.TimeKey, slog.LevelKey, slog.MessageKey, "node":
			args[i] = fmt.Sprint("raft-", args[i])
		}

		if v := args[i+1]; slog.AnyValue(v).Kind() == slog.KindAny {
			args[i+1] = fmt.Sprintf("%+v", v)
		}
	}
	return args
}

func (l *raftLogger) Trace(msg string, args ...any) { l.Log(hclog.Trace, msg, args...) }
func (l *raftLogger) Debug(msg string, args ...any) { l.Log(hclog.Debug, msg, args...) }
func (l *raftLogger) Info(msg string, args ...any)  { l.Log(hclog.Info, msg, args...) }
func (l *raftLogger) Warn(msg string, args ...any)  { l.Log(hclog.Warn, msg, args...) }
func (l *raftLogger) Error(msg string, args ...any) { l.Log(hclog.Error, msg, args...) }

func (l *raftLogger) enabled(level slog.Level) bool {
	return l.Enabled(context.Background(), level)
}

func (l *raftLogger) IsTrace() bool { return false }
func (l *raftLogger) IsDebug() bool { return l.enabled(slog.LevelDebug) }
func (l *raftLogger) IsInfo() bool  { return l.enabled(slog.LevelDebug) }
func (l *raftLogger) IsWarn() bool  { return l.enabled(slog.LevelWarn) }
func (l *raftLogger) IsError() bool { return l.enabled(slog.LevelError) }

// ImpliedArgs returns the arguments that With has added to the logger.
func (l *raftLogger) ImpliedArgs() []any { return l.args }

func (l *raftLogger) With(args ...any) hclog.Logger {
	return &raftLogger{Logger: l.Logger.With(args...), name: l.name, args: append(l.args[:len(l.args):len(l.args)], args...), throttle: l.throttle, stop: l.stop}
}

func (l *raftLogger) Name() string                   { return l.name }
func (l *raftLogger) Named(name string) hclog.Logger { return l.ResetNamed(name) }
func (l *raftLogger) SetLevel(hclog.Level)           {}
func (l *raftLogger) GetLevel() hclog.Level          { return hclog.NoLevel }
func (l *raftLogger) ResetNamed(name string) hclog.Logger {
	c := *l
	c.name = name
	return &c
}

func (l *raftLogger) StandardLogger(*hclog.StandardLoggerOptions) *log.Logger {
	return slog.NewLogLogger(l.Handler(), slog.LevelDebug)
}

func (l *raftLogger) StandardWriter(o *hclog.StandardLoggerOptions) io.Writer {
	return l.StandardLogger(o).Writer()
}
