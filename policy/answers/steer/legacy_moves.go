package steer

import "github.com/meridian-gtm/meridian/policy"

// Below feature.GradualMoves, shares and ramps are weights inside a pool. All nodes must then answer as earlier releases do.

// legacyParts divides a pool's clients among the serving members, by weight, ramp and share. kept is the fraction of
// clients that stays in the pool, which is the largest share of any member.
func (e *evaluation) legacyParts(p *Pool, k policy.AnswerKind, members []int) (parts []float64, kept float64) {
	weight := (*Member).rampedWeight
	if e.tier.asIfHealthy() || p.Panics(k) {
		weight = func(m *Member) int { return m.Weight } // ramps apply only to recovered members
	}

	total, most := 0, 0
	for _, i := range members {
		total += weight(&p.Members[i])
		most = max(most, p.Members[i].Share)
	}

	parts = make([]float64, len(members))
	sum := 0.0
	for j, i := range members {
		m := &p.Members[i]
		parts[j] = 1
		if total > 0 {
			parts[j] = float64(weight(m))
		}
		if m.Share != most {
			parts[j] *= float64(m.Share) / float64(most)
		}
		sum += parts[j]
	}

	for j := range parts {
		parts[j] /= sum
	}
	return parts, float64(most) / 100
}

// rampedWeight returns the member's weight, scaled by its ramp in percent. A ramp never reduces it to 0.
func (m *Member) rampedWeight() int {
	switch {
	case m.Weight == 0:
		return 0
	case m.Forced != "": // as if fully recovered
		return 100 * m.Weight
	case m.Failures.Avoided && m.Failures.Regained > 0:
		return max(1, m.Weight*min(m.Ramp, m.Failures.Regained))
	}
	return max(1, m.Weight*m.Ramp)
}

// keptShare returns the fraction of its usual clients that share controls leave to the pool.
func (p *Pool) keptShare() float64 {
	most := 0
	for i := range p.Members {
		most = max(most, p.Members[i].Share)
	}
	return float64(most) / 100
}
