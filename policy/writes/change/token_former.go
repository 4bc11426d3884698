package change

import (
	"cmp"
	"encoding/json"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

const (
	// maxUnusedNames is the most former tokens that a search spares although the state no longer names them. The nodes' own
	// audit logs and the text of reports still may.
	maxUnusedNames = policy.MaxTokens
	// pruneNamesEvery is after how many deleted tokens the state is searched for such names.
	pruneNamesEvery = 250
)

// rememberToken records the name of a token that is being deleted.
func (tx *txn) rememberToken(id string) {
	t, ok := tx.Tokens.Get(id)
	if !ok || tx.Feature < feature.JobTokens {
		return
	}

	tx.FormerTokens.Set(id, t.Former(tx.Clock))
	if n := tx.FormerTokens.Len(); n > maxUnusedNames && n%pruneNamesEvery == 0 {
		tx.pruneFormerTokens()
	}
}

// recallTokens remembers the tokens that another state knows and that this one lacks. from is a backup, or the state
// before the feature level was reached.
func (tx *txn) recallTokens(from *policy.State) {
	if tx.Feature < feature.JobTokens {
		return
	}

	recall := func(id string, former policy.FormerToken) {
		if !tx.Tokens.Has(id) && !tx.FormerTokens.Has(id) {
			tx.FormerTokens.Set(id, former)
		}
	}

	for id, former := range from.FormerTokens.All {
		recall(id, former)
	}
	for id, t := range from.Tokens.All {
		recall(id, t.Former(tx.Clock))
	}

	deletedIn := func(_ string, r auditlog.Record) bool {
		if auditlog.CountEdits(r, "token/") == 0 {
			return true
		}

		e, _ := r.Decode() // a damaged entry has no edits
		for _, edit := range e.Edits {
			var t policy.Token
			if id, ok := strings.CutPrefix(edit.Object, "token/"); ok && edit.After == "" && json.Unmarshal(edit.Before, &t) == nil {
				recall(id, t.Former(e.Clock))
			}
		}
		return true
	}
	from.Audit.All(deletedIn)
	from.AuditKept.All(deletedIn)
}

// pruneFormerTokens forgets the tokens beyond maxUnusedNames that the state no longer names: first those of jobs, and
// among them the oldest.
func (tx *txn) pruneFormerTokens() {
	type unusedToken struct {
		id string
		policy.FormerToken
	}

	var jobs, others []unusedToken
	named := namedActors(tx.State)
	for id, former := range tx.FormerTokens.All {
		switch {
		case named[id], former.GoneAt == tx.Clock: // the entry of this change is yet to be written
		case former.Job:
			jobs = append(jobs, unusedToken{id, former})
		default:
			others = append(others, unusedToken{id, former})
		}
	}

	byAge := func(a, b unusedToken) int { return cmp.Compare(a.GoneAt, b.GoneAt) }
	slices.SortStableFunc(jobs, byAge)
	slices.SortStableFunc(others, byAge)

	unused := slices.Concat(jobs, others)
	excess := max(0, len(unused)-maxUnusedNames)
	if excess > 0 { // down to a multiple, so that the next search is due as late as possible
		excess += (tx.FormerTokens.Len() - excess) % pruneNamesEvery
	}

	for _, t := range unused[:excess] {
		tx.FormerTokens.Delete(t.id)
	}
}

// namedActors returns the actors that the views of a state can show.
func namedActors(s *policy.State) map[string]bool {
	named := map[string]bool{}
	add := func(actors ...string) {
		for _, actor := range actors {
			named[actor] = true
		}
	}

	inEntry := func(_ string, r auditlog.Record) bool {
		actor, object := auditlog.ActorAndObject(r)
		add(actor, strings.TrimPrefix(object, "token/"))
		return true
	}
	s.Audit.All(inEntry)
	s.AuditKept.All(inEntry)

	for _, v := range s.Controls.Refs {
		add(v.Actor)
	}
	for _, v := range s.Switches.Refs {
		add(v.Actor)
	}
	for _, v := range s.Signals.Refs {
		add(v.Actor)
	}
	for _, v := range s.Reports.Refs {
		add(v.Actor)
	}
	for _, v := range s.NameLosses.Refs {
		add(v.Actor)
	}
	for _, v := range s.Tokens.Refs {
		add(v.CreatedBy)
	}
	for _, v := range s.Users.Refs {
		add(v.CreatedBy)
	}
	for _, actor := range s.Registrants.All {
		add(actor)
	}

	for _, v := range s.Stops.Refs {
		if v.Confirmed != nil {
			add(v.Confirmed.Actor)
		}
	}
	if v := s.Cluster.Rekey; v != nil {
		add(v.StartedBy)
	}

	for _, v := range s.Drafts.Refs {
		add(v.Author)
		for _, review := range v.Reviews {
			add(review.Actor)
		}
		if v.Canary != nil {
			add(v.Canary.Actor)
		}
	}

	for _, v := range s.Drills.Refs {
		add(v.Actor)
		if v.Overrider != nil {
			add(v.Overrider.Actor)
		}
		for i := range v.Steps {
			add(v.Steps[i].ForcedBy)
			for _, approval := range v.Steps[i].Approvals {
				add(approval.Actor)
			}
		}
	}
	return named
}
