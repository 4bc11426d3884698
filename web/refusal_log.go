package web

import (
	"log/slog"
	"net/http"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
	"github.com/meridian-gtm/meridian/web/internal/limits"
)

// refusalLog records rejected and unauthenticated requests in this node's local audit log, never through Raft.
// It is rate-limited to protect the disk.
type refusalLog struct {
	log     *slog.Logger
	local   Local
	now     func() time.Time
	limiter *limits.Rate
	mu      sync.Mutex
	skipped int
}

func newRefusalLog(log *slog.Logger, now func() time.Time, local Local) *refusalLog {
	return &refusalLog{log: log, local: local, now: now, limiter: limits.NewRate(1, 20, now)}
}

// record notes a rejected request, or only counts it if the rate limit is exceeded.
func (l *refusalLog) record(r *http.Request, actor string, refusal *apierr.Error) {
	l.mu.Lock()
	defer l.mu.Unlock()

	if !l.limiter.Allow("") {
		l.skipped++
		return
	}

	act := auditlog.LocalEntry{At: l.now().UTC(), Kind: auditlog.LocalRefused, Actor: actor, Call: r.Method + " " + r.URL.Path, Peer: r.RemoteAddr, Text: string(refusal.Kind), Missed: l.skipped}
	if len(act.Call) > 300 {
		act.Call = act.Call[:300]
	}
	if err := l.local.Note(act); err != nil {
		l.log.Error("a refused call could not be recorded", "error", err)
	}
	l.skipped = 0
}
