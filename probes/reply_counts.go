package probes

// replyCounts counts the targets that have a sample, and those whose last probe got a reply (ok). It ignores probes
// that were not sent, and unanswered probes of inverted monitors.
type replyCounts struct{ sampled, ok int }

// add adds n to the counts that apply to the job's last sample. Pass -1 to remove the job.
func (c *replyCounts) add(j *job, n int) {
	s, ok := j.recent.last()
	if !ok || s.Refused || (j.invert && !j.replied) { // an inverted monitor expects silence, so it proves nothing
		return
	}
	c.sampled += n
	if j.replied {
		c.ok += n
	}
}

// ReplyCounts returns how many targets have been probed, and how many of them replied to their last probe, healthy or not.
// It ignores probes that were not sent, and unanswered probes of inverted monitors.
func (p *Prober) ReplyCounts() (sampled, ok int) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.replies.sampled, p.replies.ok
}

// logMassFailure logs when most targets stop replying, which suggests a fault at this vantage (I-08), and again when
// they recover.
func (p *Prober) logMassFailure() {
	const minTargets = 4 // with fewer targets, most can plausibly fail together
	failing := p.replies.sampled - p.replies.ok
	most := p.replies.sampled >= minTargets && 2*failing > p.replies.sampled
	if most == p.massFailure {
		return
	}

	p.massFailure = most
	if most {
		p.cfg.Log.Warn("most targets fail from here; if other nodes see them up, check this node's network", "failing", failing, "probed", p.replies.sampled)
		return
	}
	p.cfg.Log.Info("most targets answer again", "failing", failing, "probed", p.replies.sampled)
}
