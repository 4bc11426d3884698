package incidents

import (
	"cmp"
	"encoding/json"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/health/history"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/web/api"
)

// A record is an incident as release 0.5.0 stored it.
type record struct {
	ID                   string
	Began, Until         time.Time
	Open, Partial, Alone bool
	Changes              []string

	Causes []struct {
		cause
		Targets []string
		Began   time.Time
	}
	Effects []struct {
		effect
		Moves        []api.IncidentMove `json:"moves"`
		Services     []string
		Began, Until time.Time
		Lasted       int64
	}
}

// loadRecords adds to the archive the incidents that release 0.5.0 stored. Their files stay until they expire.
func (r *Recorder) loadRecords() {
	dir := filepath.Join(r.Dir, "incidents")
	files, _ := os.ReadDir(dir) // most nodes have no such directory
	for _, file := range files {
		path := filepath.Join(dir, file.Name())
		data, err := os.ReadFile(path)
		r.logFailure(err)

		var old record
		switch {
		case json.Unmarshal(data, &old) != nil, old.ID == "":
		case r.archive.ownHead().Head.Until-units.Nanos(old.Until) > int64(history.Retention):
			r.logFailure(os.Remove(path))
		default:
			r.archive.add(old.segment(r.Node))
		}
	}
}

// maxEarlier limits the spans in head.Earlier. A few suffice, because they matter only for the time in which the
// cluster had nodes of both releases.
const maxEarlier = 20

// loadEarlier finds out when the node was up to date under release 0.5.0. That release logged states only while it was
// up to date, so its log gives those times.
func (r *Recorder) loadEarlier() {
	known, err := r.knownStates()
	r.logFailure(err)
	r.earlier = known[max(0, len(known)-maxEarlier):]
}

// segment converts a record that a node stored to a sealed segment of periods. It leaves out malformed periods.
func (old *record) segment(node string) *segment {
	all := &segment{Name: node + "-" + old.ID, Node: node, Version: units.Nanos(old.Until)}
	add := func(k kind, from, to int64) *period {
		p := &period{
			Kind:     k,
			span:     span{from, max(to, from+1)},
			Behind:   old.Alone,
			Incident: old.ID,
			Partial:  old.Partial || old.Open}

		for _, text := range old.Changes {
			p.Changes = append(p.Changes, revision{Text: text})
		}
		all.Periods = append(all.Periods, p)
		return p
	}

	var services [][]string
	for _, e := range old.Effects {
		services = append(services, e.Services)
		if e.State != assess.StateUp {
			p := add(kindEffect, units.Nanos(e.Began), units.Nanos(e.Until))
			p.effect = e.effect
			p.Services = e.Services
			p.Lasted = e.Lasted
			p.Moves = encodeMoves(e.Moves)
		}
	}

	concerned := union(services)
	for _, c := range old.Causes {
		p := add(kindFailure, max(units.Nanos(c.Began), units.Nanos(old.Began)), units.Nanos(old.Until))
		p.cause = c.cause
		p.Targets = c.Targets
		p.Services = concerned
		p.Since = units.Nanos(c.Began)
	}

	all.Periods = slices.DeleteFunc(all.Periods, isMalformed)
	return all.seal()
}

// withoutRepeats drops each effect from release 0.5.0 that lies within an equal effect that another node recorded. Such
// effects may be sums of several periods with breaks, so they cannot be merged moment by moment.
func withoutRepeats(effects []*period) (kept []*period) {
	slices.SortStableFunc(effects, func(a, b *period) int { return cmp.Compare(b.Lasted, a.Lasted) })
	for _, p := range effects {
		covers := func(other *period) bool {
			s := other.widened(skew)
			return s.From <= p.From && p.To <= s.To && other.node != p.node &&
				other.effect == p.effect && slices.Equal(other.Services, p.Services)
		}
		if !slices.ContainsFunc(kept, covers) {
			kept = append(kept, p)
		}
	}
	return kept
}
