package probes

import (
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// probeNotes holds the findings that a Prober keeps about a target between probes. The Prober's lock guards it.
type probeNotes struct {
	mysql        mysqlLinks
	repoint      repointWait
	redirectedTo string // the steered name that the last probe was redirected to, if the target does not serve it
}

// mysqlLinks is a MySQL server's place in replication. Servers are identified by server_id.
type mysqlLinks struct {
	id       uint32
	readOnly bool
	running  []uint32 // the sources that it replicates from now
}

// isActiveOfPair records a server's links, and reports whether all of its sources are read-only members of its pool
// that replicate from it. A member that no longer responds counts as it was last seen, so that the loss of the passive
// server does not demote the active one. p may be nil.
func (p *Prober) isActiveOfPair(check string, own mysqlLinks, sources []uint32) bool {
	if p == nil {
		return false
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	t := p.findTask(check)
	if t == nil {
		return false
	}

	t.job.notes.mysql = own
	if own.readOnly || own.id == 0 || len(sources) == 0 {
		return false
	}

	passive := map[uint32]bool{}
	for _, shared := range t.job.tasks {
		pool, _, _ := strings.Cut(shared.check.ID, "/")
		for _, member := range p.poolTasks(pool) {
			if m := member.job.notes.mysql; m.readOnly && slices.Contains(m.running, own.id) {
				passive[m.id] = true
			}
		}
	}
	return !slices.ContainsFunc(sources, func(id uint32) bool { return id == 0 || !passive[id] })
}

// repointTime is how long a script may take to give a MySQL replica another source. It is just under the interval
// of 5 s that new monitors get, so that the wait then takes one probe.
const repointTime = 4 * time.Second

// repointWait delays the promotion of a MySQL replica that has read_only off. While such a replica is being given
// another source, nothing tells it from a promoted one.
type repointWait struct {
	writableReplica bool      // the server was one when it last had a source
	stopped         time.Time // when it was first seen without replication since then, or zero
}

// mysqlFinding is what one probe has found that bears on a repointWait.
type mysqlFinding struct {
	writable  bool
	hasSource bool // its replication has not been stopped
	replica   bool // false for the active half of a pair, although that has a source
}

// observe records a finding, and reports whether the server still counts as a replica although it has no source.
func (w *repointWait) observe(f mysqlFinding, now time.Time) bool {
	if !f.writable || f.hasSource {
		*w = repointWait{writableReplica: f.writable && f.replica}
		return false
	}
	if !w.writableReplica {
		return false
	}

	if w.stopped.IsZero() {
		w.stopped = now
	}
	return now.Sub(w.stopped) < repointTime
}

// mayBeRepointing passes a finding to the repointWait of a check, and returns its result. p may be nil.
func (p *Prober) mayBeRepointing(check string, f mysqlFinding) bool {
	if p == nil {
		return false
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	t := p.findTask(check)
	return t != nil && t.job.notes.repoint.observe(f, time.Now())
}

// poolTasks returns the tasks of a pool's checks. The lock must be held.
func (p *Prober) poolTasks(pool string) []*task {
	index := func(id string) int {
		i, _ := slices.BinarySearchFunc(p.tasks, id, func(t *task, id string) int { return strings.Compare(t.check.ID, id) })
		return i
	}
	return p.tasks[index(pool+"/"):index(pool+"0")] // "0" follows "/"
}

// steeredNames returns the names that the cluster steers, or nil. p may be nil.
func (p *Prober) steeredNames() *policy.SteeredNames {
	if p == nil || p.cfg.Steered == nil {
		return nil
	}
	return p.cfg.Steered()
}

// noteRedirect records the steered name for which a probe left its endpoint, or "" if it did not. p may be nil.
func (p *Prober) noteRedirect(check, name string) {
	if p == nil {
		return
	}

	first := false

	p.mu.Lock()
	if t := p.findTask(check); t != nil {
		first = name != "" && t.job.notes.redirectedTo == ""
		t.job.notes.redirectedTo = name
	}
	p.mu.Unlock()

	if first {
		p.cfg.Log.Warn("a probe is redirected to a steered name that its endpoint does not serve, so it checks another server", "check", check, "name", name)
	}
}

// RedirectWarning returns a message if redirects make a check probe servers other than its endpoint, and "" otherwise.
func (p *Prober) RedirectWarning(check string) string {
	p.mu.Lock()
	defer p.mu.Unlock()
	t := p.findTask(check)
	if t == nil || t.job.notes.redirectedTo == "" {
		return ""
	}
	return fmt.Sprintf("monitor %s follows a redirect to %s, which is steered to other endpoints, so it checks those; "+
		"probe a path that does not redirect, or accept the redirect's status", t.check.Monitor.Name, t.job.notes.redirectedTo)
}
