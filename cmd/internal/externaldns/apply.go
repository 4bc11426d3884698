package externaldns

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// plan is the body of POST /records: the changes that ExternalDNS requests.
type plan struct {
	Create    []record `json:"create"`
	UpdateOld []record `json:"updateOld"`
	UpdateNew []record `json:"updateNew"`
	Delete    []record `json:"delete"`
}

// nameChange is the part of a plan that concerns one name, including its ownership records. It is applied atomically.
type nameChange struct {
	name        string
	remove, add []record
	outdated    bool // the name's service must be written even if no record changes
}

// groupByName splits a plan into one change per name, with adjusted records.
func (p plan) groupByName(m *mirror) (list []*nameChange) {
	index := map[string]*nameChange{}
	of := func(r record) *nameChange {
		name := r.subjectName()
		if index[name] == nil {
			index[name] = &nameChange{name: name}
			list = append(list, index[name])
		}
		return index[name]
	}

	for _, r := range slices.Concat(p.Delete, p.UpdateOld) {
		c := of(r)
		c.remove = append(c.remove, m.adjusted(r))
	}

	for _, r := range slices.Concat(p.Create, p.UpdateNew) {
		c := of(r)
		c.add = append(c.add, m.adjusted(r))
	}
	return list
}

// apply writes changes as one revision. If some are invalid, it halves the list until it finds them, so that one bad
// annotation does not block other names.
func (p *Provider) apply(ctx context.Context, changes []*nameChange, in planIntent) error {
	refusal, err := p.write(ctx, changes, in)
	switch half := len(changes) / 2; {
	case refusal == nil:
		return err
	case half == 0:
		return refusedError(changes[0], refusal)
	default:
		return errors.Join(p.apply(ctx, changes[:half], in), p.apply(ctx, changes[half:], in))
	}
}

func refusedError(c *nameChange, refusal error) error {
	return fmt.Errorf("%s is unchanged, because the change that ExternalDNS requested for it was refused: %w", c.name, refusal)
}

// preview returns the batch for some changes. refusal says what is wrong with them, and err why the cluster did not
// tell.
func (p *Provider) preview(ctx context.Context, changes []*nameChange, in planIntent) (b batch, refusal, err error) {
	if b, refusal = p.mirror.batchFor(changes, in); refusal != nil {
		return b, refusal, nil
	}
	if err = p.mirror.cluster.Post(ctx, "/changes/plan", b); errors.Is(err, ErrRejected) {
		return b, err, nil
	}
	return b, nil, err
}

// write writes all of the changes or none. It previews them first, because ExternalDNS retries forever and rejected
// writes would fill the audit log.
func (p *Provider) write(ctx context.Context, changes []*nameChange, in planIntent) (refusal, err error) {
	if err := p.mirror.refresh(ctx); err != nil || len(changes) == 0 {
		return nil, err
	}
	if err := p.mirror.refreshLevel(ctx); err != nil {
		return nil, err
	}

	b, refusal, err := p.preview(ctx, changes, in)
	if refusal != nil || err != nil {
		return refusal, err
	}
	if err := p.mirror.cluster.Post(ctx, "/changes", b); err != nil {
		return nil, err
	}

	for _, warning := range b.warnings {
		p.log.Warn(warning)
	}

	for _, c := range changes {
		if c.outdated {
			p.log.Info("updated a service to follow its annotations", "name", c.name)
		} else {
			p.log.Info("changed records", "name", c.name, "removed", len(c.remove), "added", len(c.add))
		}
	}
	return nil, nil
}
