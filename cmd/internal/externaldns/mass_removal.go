package externaldns

import (
	"context"
	"errors"
	"fmt"
	"slices"
)

// ErrMassRemoval is wrapped, beside ErrRejected, by a Cluster's error if a safety rule with maxRemoved refuses a batch.
var ErrMassRemoval = errors.New("too many names would be removed")

// applyPlan writes changes as one revision if the cluster accepts that. Otherwise it applies them in parts, but keeps the
// deletions of names together: in small enough parts, any number of them would pass a maxRemoved rule.
func (p *Provider) applyPlan(ctx context.Context, changes []*nameChange) error {
	in := intentOf(changes)
	refusal, err := p.write(ctx, changes, in)
	if refusal == nil {
		return err
	}

	deletions, others := p.splitDeletions(changes)
	if errors.Is(refusal, ErrMassRemoval) && len(p.guard.allowed) > 0 {
		p.log.Warn("a safety rule refuses this plan; the names that --allow-removal lists are deleted anyway, in small batches", "refusal", refusal)
	}

	deletions, invalid := p.validAmong(ctx, deletions, in)
	refusal, err = p.write(ctx, deletions, in)
	if refusal != nil {
		in = intentOf(others) // the names stay in their pools
		err = fmt.Errorf("kept the names that ExternalDNS asked to delete: %w", refusal)
	}
	if errors.Is(refusal, ErrMassRemoval) {
		err = fmt.Errorf("%w\nIf the removal is intended, run this provider with --allow-removal NAME, or '*' for all", err)
	}
	return errors.Join(invalid, err, p.apply(ctx, others, in))
}

// validAmong returns the deletions against which the cluster has nothing but their number, and an error for the others.
func (p *Provider) validAmong(ctx context.Context, deletions []*nameChange, in planIntent) ([]*nameChange, error) {
	if len(deletions) == 0 {
		return nil, nil
	}

	_, refusal, _ := p.preview(ctx, deletions, in) // if the cluster does not answer, none may drop out of the count
	if refusal == nil || errors.Is(refusal, ErrMassRemoval) {
		return deletions, nil
	}
	if len(deletions) == 1 {
		return nil, refusedError(deletions[0], refusal)
	}

	first, errFirst := p.validAmong(ctx, deletions[:len(deletions)/2], in)
	second, errSecond := p.validAmong(ctx, deletions[len(deletions)/2:], in)
	return slices.Concat(first, second), errors.Join(errFirst, errSecond)
}

// splitDeletions separates the changes after which a name has no address left, or no record at all, unless
// --allow-removal lists it.
func (p *Provider) splitDeletions(changes []*nameChange) (deletions, others []*nameChange) {
	existing := map[string][]record{}
	for _, r := range p.mirror.records() {
		existing[r.Name] = append(existing[r.Name], r)
	}

	isAddress := func(r record) bool { return slices.Contains(steeredTypes, r.Type) }
	for _, c := range changes {
		was := existing[c.name]
		left := slices.DeleteFunc(slices.Clone(was), func(r record) bool {
			return slices.ContainsFunc(c.remove, func(gone record) bool { return gone.Name == r.Name && gone.Type == r.Type && gone.Set == r.Set })
		})
		left = slices.DeleteFunc(append(left, c.add...), func(r record) bool { return r.Name != c.name })

		lost := len(left) == 0 || (slices.ContainsFunc(was, isAddress) && !slices.ContainsFunc(left, isAddress))
		if lost && len(was) > 0 && !p.guard.allows(c.name) {
			deletions = append(deletions, c)
		} else {
			others = append(others, c)
		}
	}
	return deletions, others
}
