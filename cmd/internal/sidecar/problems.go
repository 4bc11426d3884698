package sidecar

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/webserver"
)

// repeatAfter is the least time between two warnings about one subject.
const repeatAfter = time.Minute

// problems holds what is wrong now, by subject, and logs when that changes.
type problems struct {
	log  *slog.Logger
	news chan struct{} // asks for a check-in, as when a job begins or ceases to fail

	mu       sync.Mutex
	current  map[string]problem
	warnedAt map[string]time.Time
}

// A problem is the latest error of one subject.
type problem struct {
	job    string // that fails because of it; may be empty
	err    error
	logged bool
}

func newProblems(log *slog.Logger) *problems {
	return &problems{log: log, news: make(chan struct{}, 1), current: map[string]problem{}, warnedAt: map[string]time.Time{}}
}

// set records the result of a step, which is nil if it worked.
func (p *problems) set(subject, job string, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()

	before := p.current[subject]
	if job != "" && (before.err == nil) != (err == nil) {
		signal(p.news)
	}

	if err == nil {
		if before.logged {
			p.log.Info("works again", "subject", subject)
		}
		delete(p.current, subject)
		return
	}

	due := time.Since(p.warnedAt[subject]) >= repeatAfter
	if due {
		p.warnedAt[subject] = time.Now()
		p.log.Warn("keeps trying", "subject", subject, "error", err)
	}
	p.current[subject] = problem{job: job, err: err, logged: due || before.logged}
}

// of returns what the cluster is told about a job, or "" if it works.
func (p *problems) of(job string) string {
	p.mu.Lock()
	defer p.mu.Unlock()

	for _, subject := range slices.Sorted(maps.Keys(p.current)) {
		one := p.current[subject]
		if one.job == job {
			return forCluster(one.err)
		}
	}
	return ""
}

// forCluster returns the text of an error without a command's line and output, which may hold secrets.
func forCluster(err error) string {
	if failed, ok := errors.AsType[*webserver.CommandError](err); ok {
		return fmt.Sprintf("a command failed (%v); see the sidecar's log", failed.Err)
	}
	return err.Error()
}
