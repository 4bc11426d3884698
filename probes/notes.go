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
	mysql           mysqlLinks
	writableReplica time.Time // when the MySQL server was last seen as a replica with read_only off
	redirectedTo    string    // the steered name that the last probe was redirected to, if the target does not serve it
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

// repointTime is how long a script may take to give a MySQL replica another source.
const repointTime = 5 * time.Second

// noteWritableReplica records that a check has found a replica that accepts writes. p may be nil.
func (p *Prober) noteWritableReplica(check string) {
	if p == nil {
		return
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	if t := p.findTask(check); t != nil {
		t.job.notes.writableReplica = time.Now()
	}
}

// mayBeRepointing reports whether a server that has stopped replicating was a writable replica so recently that it may
// be about to follow another source. Until it does, nothing tells it from a promoted one. p may be nil.
func (p *Prober) mayBeRepointing(check string) bool {
	if p == nil {
		return false
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	t := p.findTask(check)
	if t == nil {
		return false
	}

	// It may have replicated for up to an interval after it was last seen to.
	return time.Since(t.job.notes.writableReplica) < time.Duration(t.job.key.Interval)+repointTime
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
