package web

import (
	"cmp"
	"context"
	"net/http"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/zonesign"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/dnskey"
	"github.com/meridian-gtm/meridian/policy/zones/rollover"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
)

// proposeSigning decodes the request body into in, unless that is nil, proposes the change that build returns, and
// responds.
func (s *server) proposeSigning(c *gin.Context, ifMatch, key string, in any, build func(*policy.State, *dnszone.Zone) (change.Body, error)) {
	s.proposeSigningWithWarnings(c, ifMatch, key, in, func(state *policy.State, z *dnszone.Zone) (change.Body, []string, error) {
		body, err := build(state, z)
		return body, nil, err
	})
}

// proposeSigningWithWarnings is like proposeSigning, but build also returns warnings, which are shown if the change is
// applied.
func (s *server) proposeSigningWithWarnings(c *gin.Context, ifMatch, key string, in any, build func(*policy.State, *dnszone.Zone) (change.Body, []string, error)) {
	state := s.cfg.Node.State()
	z := s.zoneFromPath(c, state)
	if z == nil {
		return
	}

	var data []byte
	var ch change.Change
	var warnings []string
	var err error
	if in != nil {
		data, err = readJSON(c, maxSmallBody, in)
	}
	if _, secret := in.(*keyImport); secret { // the hash of a passphrase must not be stored in the state
		data = nil
	}
	if err == nil {
		ch, err = s.newChange(c, ifMatch, key, sha256Sum(data))
	}
	if err == nil {
		ch.Body, warnings, err = build(state, z)
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	if out, ok := s.proposeOrAbort(c, ch); ok {
		r := s.awaitPublication(c, out)
		r.Warnings = append(r.Warnings, warnings...)
		s.writeJSON(c, http.StatusOK, r)
	}
}

// chooseSigningPolicy returns the policy given in the request, or else the zone's own, or else the default.
func chooseSigningPolicy(state *policy.State, zone dnszone.Name, given *zonesign.Policy) (zonesign.Policy, error) {
	if given != nil {
		if given.Name == "" {
			return *given, apierr.Errorf(apierr.Invalid, `the signing policy in the request has no name; it must be named after its zone, so add "name": "%s" to the policy`, zone)
		}
		if given.Name != zone {
			return *given, apierr.Errorf(apierr.Invalid, "the path names zone %s, but the body names %s; use the same zone in both", zone, given.Name)
		}
		return *given, nil
	}

	if signing := state.SigningOf(zone.Key()); signing != nil {
		return signing.Policy, nil
	}

	p, _ := state.SigningPolicies.Get(zone.String())
	p.Spec.Name = zone
	return p.Spec, nil
}

// SignZone starts signing a zone with new keys, or changes the policy of a signed zone.
func (s *server) SignZone(c *gin.Context, _ string, params api.SignZoneParams) {
	var in any
	if c.Request.ContentLength != 0 {
		in = new(zonesign.Policy)
	}

	s.proposeSigningWithWarnings(c, params.IfMatch, params.IdempotencyKey, in, func(state *policy.State, z *dnszone.Zone) (change.Body, []string, error) {
		given, _ := in.(*zonesign.Policy)
		p, err := chooseSigningPolicy(state, z.Name, given)
		if err != nil || state.SigningOf(z.Name.Key()) != nil {
			return change.SignZone{Policy: p}, nil, err
		}
		keys, err := s.generateKeys(rollover.FirstKeys(z, p))
		return change.SignZone{Policy: p, Keys: keys}, legacyDenialWarnings(state, z, p), err
	})
}

// generateKeys generates the keys of order, or none if refused is not nil. The change is proposed either way: that
// audits the refusal, and gives a retry its first outcome.
func (s *server) generateKeys(order rollover.KeySpec, refused error) ([]zonesign.Key, error) {
	if refused != nil {
		order = rollover.KeySpec{}
	}
	return order.Generate(s.cfg.Node)
}

// UnsignZone starts the steps that turn DNSSEC off for a zone.
func (s *server) UnsignZone(c *gin.Context, _ string, params api.UnsignZoneParams) {
	s.proposeSigning(c, params.IfMatch, params.IdempotencyKey, nil, func(_ *policy.State, z *dnszone.Zone) (change.Body, error) {
		return change.UnsignZone{Zone: z.Name, Moved: params.Moved}, nil
	})
}

// RollZoneKeys starts a rollover of a zone's keys.
func (s *server) RollZoneKeys(c *gin.Context, _ string, params api.RollZoneKeysParams) {
	var in rollover.Request
	s.proposeSigning(c, params.IfMatch, params.IdempotencyKey, &in, func(state *policy.State, z *dnszone.Zone) (change.Body, error) {
		return s.newRollover(state, z.Name, in)
	})
}

// newRollover returns the change that starts a rollover, with newly generated keys.
func (s *server) newRollover(state *policy.State, zone dnszone.Name, r rollover.Request) (b change.RollKeys, err error) {
	b = change.RollKeys{Zone: zone, Request: r}
	signing := state.SigningOf(zone.Key())
	if signing == nil { // change.Apply rejects this, after checking the scopes
		return b, nil
	}
	if r.Emergency && state.Feature >= feature.Guards {
		b.Damage = rollover.FindDamage(signing, s.cfg.Node.Open)
	}

	// At these levels change.Apply would refuse too, but with the advice to unsign the zone.
	if r.Emergency && state.Feature < feature.CombinedKeys && rollover.HasUsableCombinedKey(signing, b.Damage) {
		return b, apierr.Errorf(apierr.Unsafe, "an emergency rollover of a combined key needs feature level %d; "+
			"replace the key with meridian zone key roll %s, or first run meridian cluster upgrade", feature.CombinedKeys, zone)
	}

	b.Keys, err = s.generateKeys(b.Order(state, signing))
	return b, err
}

// EditForeignKeys adds or removes another signer's public keys and DS records.
func (s *server) EditForeignKeys(c *gin.Context, _ string, params api.EditForeignKeysParams) {
	var in api.ForeignKeysEdit
	s.proposeSigning(c, params.IfMatch, params.IdempotencyKey, &in, func(state *policy.State, z *dnszone.Zone) (change.Body, error) {
		add, addErr := zonefile.KeyRecords(z.Name, in.Add)
		remove, err := zonefile.KeyRecords(z.Name, in.Remove)
		if err = cmp.Or(addErr, err); err == nil && len(add)+len(remove) == 0 {
			err = apierr.Errorf(apierr.Invalid, "found no DNSKEY, CDNSKEY, CDS or DS record to add or remove")
		}
		if err == nil {
			err = checkPublicKeys(add)
		}
		if err == nil {
			err = s.checkKeysUnused(c.Request.Context(), state.SigningOf(z.Name.Key()), remove)
		}

		return change.EditForeignKeys{Zone: z.Name, Add: add, Remove: remove}, err
	})
}

// checkPublicKeys rejects damaged keys, for which the parent would get an unusable DS record.
func checkPublicKeys(records []zonesign.ForeignRecord) error {
	for _, r := range records {
		if r.Type == dnszone.TypeCDS {
			continue
		}
		if err := dnskey.CheckPublic(r.Data); err != nil {
			return apierr.Errorf(apierr.Invalid, "%v", err)
		}
	}
	return nil
}

// checkKeysUnused rejects the removal of foreign keys without which a delegated server's answers would not validate.
func (s *server) checkKeysUnused(ctx context.Context, signing *zonesign.Signing, remove []zonesign.ForeignRecord) error {
	tags := rollover.WithdrawnTags(signing, remove)
	if len(tags) == 0 {
		return nil
	}
	if servers := s.cfg.Node.ServersNeeding(ctx, signing, tags); len(servers) > 0 {
		return apierr.Errorf(apierr.Unsafe, "the keys cannot be removed yet: zone %s is delegated to nameservers that still sign with these keys; first change the delegation, or finish the key rollover on those nameservers (%s)",
			signing.Zone, strings.Join(servers, ", "))
	}
	return nil
}
