package change

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// zeroBody returns the zero value of a kind's type.
func zeroBody(k *kind) Body { return reflect.Zero(k.typ).Interface().(Body) }

// A pointer satisfies Body too, but the checks of levels and scopes would not see what it holds.
func TestPointerIsNoBody(t *testing.T) {
	s := startCluster(t).withLevel(feature.Latest).s
	drain := &PutControl{Target: "region/us", Action: policy.Drain}
	for _, body := range []Body{drain, Batch{[]Part{{Body: drain}}}} {
		c := Change{Actor: "test", Reason: "because", Body: body}
		errs := map[string]error{"CheckProposal": CheckProposal(s, body), "CheckFeatureLevel": CheckFeatureLevel(s, body)}
		_, errs["Encode"] = Encode(c)
		_, _, errs["Preview"] = Preview(s, c)
		_, _, errs["Apply"] = Apply(s, s.Index+1, c)

		for what, err := range errs {
			if err == nil || !strings.Contains(err.Error(), "*change.PutControl is not a kind of change") {
				t.Errorf("%s of a %T = %v, want an error that names the pointer", what, body, err)
			}
		}
	}
}

// An older node stops at a kind that it does not know, so a new one must wait for a feature level.
func TestNewKindsHaveLevel(t *testing.T) {
	var got []string
	for name, k := range kindsByName {
		if k.level(zeroBody(k)) == 0 {
			got = append(got, name)
		}
	}

	slices.Sort(got)
	mustList(t, "the kinds without a level", got, // never add one
		"batch", "cluster.init", "cluster.recover", "control.delete", "control.expire", "control.put", "cookies.roll",
		"feature.raise", "member.delete", "member.put", "secret.delete", "secret.put", "stage.chunk", "stage.commit",
		"verdicts.record", "zone.delete", "zone.edit", "zone.put")
}

// Apply refuses a change below the level in its declaration.
func TestApplyChecksDeclaredLevel(t *testing.T) {
	s := startCluster(t).s
	for _, c := range sampleChanges(t) {
		level := requiredLevel(c.Body)
		if level == 0 || kindOf(c.Body).has(legacyLevel) {
			continue
		}

		s.Feature = level - 1
		_, o, err := Apply(s, s.Index+1, Change{Body: c.Body})
		if want := fmt.Sprint("needs feature level ", level); err != nil || !strings.Contains(outcomeText(o), want) {
			t.Errorf("%s at level %d: got %q and the error %v, want %q", KindOf(c.Body), s.Feature, outcomeText(o), err, want)
		}
	}
}

// A declaration that is copied from one of these would not have its level checked.
func TestNewKindsLackLegacyLevel(t *testing.T) {
	var got []string
	for name, k := range kindsByName {
		if k.has(legacyLevel) {
			got = append(got, name)
		}
	}

	slices.Sort(got)
	mustList(t, "the kinds with legacyLevel", got, // never add one
		"batch", "catalog.approve", "certificate.finish", "config.put", "control.put", "dnssec.foreign", "dnssec.roll",
		"dnssec.step", "dnssec.unsign", "member.put", "object.delete", "object.put", "promotions.adopt", "rekey.step",
		"secondary.refresh", "secondary.remove", "tsig.delete", "tsig.edit", "verdict.resume", "zone.fetch", "zone.update")
}
