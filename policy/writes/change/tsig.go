package change

import (
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/tsigkey"
)

// PutTSIGKey adds a TSIG key.
type PutTSIGKey struct {
	Key tsigkey.Key `json:"key"`
}

func (b PutTSIGKey) apply(tx *txn) error {
	k := b.Key
	switch {
	case tx.TSIGKeys.Has(k.Name.Key()):
		return apierr.Errorf(apierr.Conflict, "TSIG key %s already exists; to change its secret, run: meridian tsig roll %[1]s", k.Name)
	case tx.TSIGKeys.Len() >= tsigkey.MaxKeys:
		return apierr.Errorf(apierr.Conflict, "the limit of %d TSIG keys is reached; delete some", tsigkey.MaxKeys)
	}

	k.CreatedAt = tx.Clock
	return tx.putTSIGKey(k)
}

// EditTSIGKey changes a TSIG key. Fields that are left out stay as they are.
type EditTSIGKey struct {
	Name       dnszone.Name     `json:"name"`
	Grants     *[]tsigkey.Grant `json:"grants,omitempty"`
	Rate       *int             `json:"rate,omitempty"`
	SkipReview *bool            `json:"skipReview,omitempty"`
	Roll       []byte           `json:"roll,omitempty"`   // a new sealed secret; the current one stays valid
	Retire     bool             `json:"retire,omitempty"` // ends a roll
}

func (b EditTSIGKey) apply(tx *txn) error {
	k, err := FindTSIGKey(tx.State, b.Name)
	if err != nil {
		return err
	}
	if b.Grants != nil {
		k.Grants = *b.Grants
	}
	if b.Rate != nil {
		k.Rate = *b.Rate
	}
	if b.SkipReview != nil {
		k.SkipReview = *b.SkipReview
	}
	if b.Retire {
		k.Previous = nil
	}

	if len(b.Roll) > 0 {
		if len(k.Previous) > 0 {
			return apierr.Errorf(apierr.Conflict, "TSIG key %s already has two valid secrets; once nothing uses the old one, run: meridian tsig retire %[1]s", k.Name).
				WithSentence(message.TwoSecrets, k.Name)
		}

		k.Previous = k.Sealed
		k.Sealed = b.Roll
		k.RolledAt = tx.Clock
	}
	return tx.putTSIGKey(k)
}

// DeleteTSIGKey removes a TSIG key that nothing refers to.
type DeleteTSIGKey struct {
	Name dnszone.Name `json:"name"`
}

func (b DeleteTSIGKey) apply(tx *txn) error {
	if _, err := FindTSIGKey(tx.State, b.Name); err != nil {
		return err
	}

	if users := TSIGUsers(tx.State)[b.Name]; len(users) > 0 {
		if len(users) > maxListed {
			users = append(users[:maxListed], "and others")
		}
		return apierr.Errorf(apierr.Conflict, "TSIG key %s is used by %s, so it cannot be deleted; remove the references to the key there first", b.Name, strings.Join(users, ", ")).
			WithSentence(message.InUse)
	}

	tx.bumpRevision()
	tx.TSIGKeys.Delete(b.Name.Key())
	return nil
}

// FindTSIGKey returns a key, or an error of kind NotFound.
func FindTSIGKey(s *policy.State, name dnszone.Name) (tsigkey.Key, error) {
	k, ok := s.TSIGKeys.Get(name.Key())
	if !ok {
		return k, apierr.Errorf(apierr.NotFound, "TSIG key %s does not exist; see meridian tsig list", name)
	}
	return k, nil
}

// putTSIGKey validates and stores a TSIG key, with a new revision if it differs.
func (tx *txn) putTSIGKey(k tsigkey.Key) error {
	var p apierr.Problems
	if !k.Name.Valid() || k.Name == dnszone.Root {
		p.Add("/name", "a TSIG key needs a name")
	}
	if !slices.Contains(tsigkey.Algorithms, k.Algorithm) {
		p.Add("/algorithm", "the TSIG algorithm %.40q is not supported; use one of %s", k.Algorithm, strings.Join(tsigkey.Algorithms, ", "))
	}
	if len(k.Sealed) == 0 {
		p.Add("/secret", "a TSIG key needs a secret")
	}
	if len(k.Grants) > tsigkey.MaxGrants {
		p.Add("/grants", "the TSIG key has %d grants (rules for which records it may update); the limit is %d", len(k.Grants), tsigkey.MaxGrants)
	}
	if k.Rate < 0 || k.Rate > tsigkey.MaxUpdateRate {
		p.Add("/updatesPerMinute", "the TSIG key's limit of %d updates per minute must be between 1 and %d", k.Rate, tsigkey.MaxUpdateRate)
	}
	if err := p.Err("the TSIG key is not valid"); err != nil {
		return err
	}

	if tx.Feature >= feature.NarrowGrants {
		stored, _ := tx.TSIGKeys.Get(k.Name.Key())
		k.Grants = narrowNewGrants(k.Grants, stored.Grants)
	}

	tx.warnOfGrants(&k)
	before := tx.TSIGKeys.Sum()
	tx.TSIGKeys.Set(k.Name.Key(), k)
	if tx.TSIGKeys.Sum() != before {
		tx.bumpRevision()
	}
	return nil
}

// narrowNewGrants returns grants with those narrowed that have no types, except for the ones that are stored as wide. Both
// have the same text, so writing a key's grants again changes nothing.
func narrowNewGrants(grants, stored []tsigkey.Grant) []tsigkey.Grant {
	grants = slices.Clone(grants)
	for i, g := range grants {
		isStored := func(old tsigkey.Grant) bool { return old.Wide() && old.Match == g.Match && old.Name == g.Name }
		if g.Wide() && !slices.ContainsFunc(stored, isStored) {
			grants[i].Narrow = true
		}
	}
	return grants
}

// tsigPrefix starts the ID of a TSIG key in the audit log.
const tsigPrefix = "tsig/"

// TSIGUsers lists, by key name, the IDs of the objects that refer to each TSIG key.
func TSIGUsers(s *policy.State) map[dnszone.Name][]string {
	users := map[dnszone.Name][]string{}
	for id, o := range s.SecondaryZones.Refs {
		if key := o.Spec.Key; key != "" {
			users[key] = append(users[key], secondaryPrefix+id)
		}
	}

	for name, o := range s.ZoneTransfers.Refs {
		if key := o.Spec.Key; key != "" {
			users[key] = append(users[key], "zone-transfer/"+name)
		}
	}
	return users
}
