package change

import (
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// NoteProgress records the leader's news about a running step of a drill or failover: that it has stalled or goes on
// again, or that a call of its webhook has failed and may be repeated.
type NoteProgress struct {
	ID   string `json:"id"`
	Step int    `json:"step"`

	// These are as in drill.Progress.
	Retries  int    `json:"retries,omitempty"`
	Awaits   string `json:"awaits,omitempty"`
	Problem  string `json:"problem,omitempty"`
	Code     int    `json:"code,omitempty"`
	NoEffect bool   `json:"noEffect,omitempty"`
}

func (b NoteProgress) apply(tx *txn) error {
	r, err := tx.activeDrill(b.ID)
	if err != nil {
		return err
	}

	news := drill.Progress{Retries: b.Retries, Awaits: b.Awaits, Problem: b.Problem, Code: b.Code, NoEffect: b.NoEffect}
	m, ok := drill.RecordProgress(tx.State, r, tx.Clock, b.Step, news)
	if !ok {
		return apierr.Errorf(apierr.Conflict, "step %d of %s is no longer running", b.Step, b.ID)
	}
	return tx.applyDrillTransition(r, m)
}
