package change

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

func cookieKeyOf(id string) policy.CookieKey {
	return policy.CookieKey{ID: id, Sealed: []byte("sealed " + id)}
}

// A rollover goes through learn, sign and forget. A node never signs with a key that the states one step before and
// after cannot verify.
func TestRollCookies(t *testing.T) {
	cl := startCluster(t)
	revision, config := cl.s.Revision, cl.s.ConfigRevision
	cl.accept(RollCookies{policy.CookieLearn, cookieKeyOf("a"), "", 10})
	before := cl.s.Cluster.Cookies
	mustEqual(t, "the first key signs: it", before.Signing, "a")

	for i, step := range []struct {
		body    RollCookies
		signing string
		keys    []string
	}{
		{RollCookies{policy.CookieLearn, cookieKeyOf("b"), "a", 20}, "a", []string{"a", "b"}},
		{RollCookies{Step: policy.CookieSign, From: "a", Due: 30}, "b", []string{"a", "b"}},
		{RollCookies{Step: policy.CookieForget, From: "b", Due: 40}, "b", []string{"b"}},
		{RollCookies{policy.CookieLearn, cookieKeyOf("c"), "b", 50}, "b", []string{"b", "c"}},
		{RollCookies{Step: policy.CookieSign, From: "b", Due: 60}, "c", []string{"b", "c"}},
		{RollCookies{Step: policy.CookieForget, From: "c", Due: 70}, "c", []string{"c"}},
	} {
		was := cl.s.Cluster.Cookies
		cl.accept(step.body)
		now := cl.s.Cluster.Cookies
		var ids []string
		for _, k := range now.Keys {
			ids = append(ids, k.ID)
		}

		mustList(t, "keys", ids, step.keys...)
		mustEqual(t, "the signing key", now.Signing, step.signing)
		mustEqual(t, "the next step's time", now.Due, step.body.Due)

		for _, pair := range [][2]*policy.Cookies{{was, now}, {now, was}} {
			known := false
			for _, k := range pair[1].Keys {
				known = known || k.ID == pair[0].Signing
			}
			if !known {
				t.Errorf("step %d: a node at %+v makes cookies that one at %+v refuses", i, pair[0], pair[1])
			}
		}

		cl.reject(apierr.Conflict, "another leader has taken this step", step.body) // a second time
		cl.s = roundTrip(t, cl.s)
	}

	mustEqual(t, "the operators' revision", cl.s.Revision, revision)
	mustEqual(t, "the configuration's revision", cl.s.ConfigRevision, config)
}

func TestRollCookiesRefused(t *testing.T) {
	cl := startCluster(t)
	cl.reject(apierr.Conflict, `is at step "learn"`, RollCookies{Step: policy.CookieSign})
	cl.reject(apierr.Conflict, `is at step "learn"`, RollCookies{Step: "nonsense"})
	cl.reject(apierr.Invalid, "needs an id of its own", RollCookies{policy.CookieLearn, policy.CookieKey{Sealed: []byte{1}}, "", 1})
	cl.reject(apierr.Invalid, `"a" has a secret of 0 `, RollCookies{policy.CookieLearn, policy.CookieKey{ID: "a"}, "", 1})
	cl.reject(apierr.Invalid, `"a" has a secret of 1025`, RollCookies{policy.CookieLearn, policy.CookieKey{ID: "a", Sealed: make([]byte, 1025)}, "", 1})
	cl.accept(RollCookies{policy.CookieLearn, cookieKeyOf("a"), "", 1})
	cl.reject(apierr.Conflict, `with key "a", but`, RollCookies{policy.CookieLearn, cookieKeyOf("b"), "", 1})
	cl.reject(apierr.Invalid, "needs an id of its own", RollCookies{policy.CookieLearn, cookieKeyOf("a"), "a", 1})
}
