package change

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// ResumeEndpoint allows an endpoint to recover in its monitors that have resume: manual. The vantages still decide
// whether it is up.
type ResumeEndpoint struct {
	Endpoint string `json:"endpoint"` // "endpoint/POOL/NAME"
}

func (b ResumeEndpoint) apply(tx *txn) error {
	if strings.TrimSpace(tx.change.Reason) == "" {
		return apierr.Errorf(apierr.Invalid, `a resume needs a reason: tell the next person on call why this endpoint may receive traffic again, with --reason (or "reason" in the API)`)
	}
	if err := CheckFeatureLevel(tx.State, b); err != nil {
		return err
	}
	if err := tx.checkIfMatch("the state", tx.base.Revision); err != nil {
		return err
	}

	pool, e, err := tx.findEndpoint(b.Endpoint)
	if err != nil {
		return err
	}

	manual, down := 0, 0
	names, _ := pool.MonitorsOf(e).Names()
	for _, name := range names {
		if m, ok := tx.Monitors.Get(name); !ok || m.Spec.Resume != monitor.ResumeManual {
			continue
		}

		manual++
		v, _ := tx.Verdicts.Get(policy.CheckID(pool, e, name))
		if v.Status != policy.Down {
			continue
		}

		down++
		v.Resumed = true
		tx.Verdicts.Set(v.Check, v)
	}

	switch {
	case manual == 0:
		return apierr.Errorf(apierr.Conflict, "%s recovers automatically, because none of its monitors has resume: manual, so there is nothing to resume; if it is drained, use meridian undrain", b.Endpoint)
	case down == 0:
		return apierr.Errorf(apierr.Conflict, "%s is not held down by a monitor with resume: manual, so there is nothing to resume; an endpoint waits for an operator to resume it only after such a monitor marks it down", b.Endpoint)
	}

	tx.bumpRevision()
	return nil
}

// findEndpoint returns the endpoint with the given ID, and its pool. If there is none, the error lists some that exist.
func (tx *txn) findEndpoint(id string) (*policy.Pool, *policy.Endpoint, error) {
	t, err := policy.ParseTarget(id)
	if err != nil || t.Kind != policy.TargetEndpoint {
		return nil, nil, apierr.Errorf(apierr.Invalid, "%q is not an endpoint; write endpoint/POOL/NAME", id)
	}

	o, ok := tx.Pools.Get(t.Name)
	if !ok {
		return nil, nil, tx.checkTargetExists(id)
	}

	var known []string
	for i := range o.Spec.Endpoints {
		e := &o.Spec.Endpoints[i]
		if e.Name == t.Sub {
			return &o.Spec, e, nil
		}
		known = append(known, policy.EndpointID(t.Name, e.Name))
	}

	if len(known) > 8 {
		known = append(known[:8], "…")
	}
	return nil, nil, apierr.Errorf(apierr.NotFound, "there is no %s; there are %s", id, strings.Join(known, ", "))
}
