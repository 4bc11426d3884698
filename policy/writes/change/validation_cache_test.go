package change

import (
	"reflect"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

// noCache validates everything anew.
var noCache *ValidationCache

// Incremental validation of a changed service gives exactly the outcome of full validation.
func TestIncrementalValidationOfOneService(t *testing.T) {
	base := startCluster(t).s
	o, _ := base.Services.Get("www.example.com")
	taken := 0
	for name, edit := range map[string]func(*policy.Service){
		"a TTL":              func(s *policy.Service) { s.TTL = &policy.TTL{Min: 7, Max: 7} },
		"too long a TTL":     func(s *policy.Service) { s.TTL = &policy.TTL{Min: 100_000, Max: 100_000} },
		"a pool":             func(s *policy.Service) { s.Steer = policy.Steering{Pool: "us"} },
		"a pool that is not": func(s *policy.Service) { s.Steer = policy.Steering{Pool: "gone"} },
		"a template that is not": func(s *policy.Service) {
			s.Steer = policy.Steering{Failover: []policy.Branch{{Template: "gone"}}}
		},
		"another name":   func(s *policy.Service) { s.Names = append(s.Names, name("more.example.com")) },
		"no zone's name": func(s *policy.Service) { s.Names = append(s.Names, name("www.example.org")) },
		"too many depths": func(s *policy.Service) {
			s.Steer = policy.Steering{Nearest: []policy.Branch{{Steering: s.Steer}}, MinAvailable: 3}
		},
		"a new service": func(s *policy.Service) { s.Name, s.Names = name("new.example.com"), nil },
		"a new one with a name that is taken": func(s *policy.Service) {
			s.Name, s.Names = name("new.example.com"), []dnszone.Name{name("www.example.com")}
		},
		"a new one in no zone":     func(s *policy.Service) { s.Name, s.Names = name("new.example.org"), nil },
		"a new one without a name": func(s *policy.Service) { s.Name, s.Names = "", nil },
		"the same":                 func(*policy.Service) {},
	} {
		spec := o.Spec
		edit(&spec)
		body := PutObject{Config: policy.Config{Services: []policy.Service{spec}}}
		c := Change{Request: "r", Actor: "a", Reason: "b", Clock: base.Clock + 1, Body: body}

		whole, want, err := Apply(base, base.Index+1, c)
		if err != nil {
			t.Fatal(err)
		}

		cache := new(ValidationCache)
		cache.add(base)
		tx := &txn{State: whole, base: base, validated: cache}
		if _, ok := tx.validateIncrementally(base); ok && want.Refused == nil {
			taken++
		}

		one, got, err := cache.Apply(base, base.Index+1, c)
		if err != nil || !reflect.DeepEqual(got, want) || one.Hash() != whole.Hash() {
			t.Errorf("%s: %+v %v, and the whole gives %+v", name, got, err, want)
		}
	}

	if taken < 4 {
		t.Errorf("only %d changes took the short way", taken)
	}
}

// Every entry point fills the cache that it is given.
func TestValidationCacheIsPassedOn(t *testing.T) {
	cl := reviewLevelCluster(t).withEditors()
	put := putRegion("sa", 1)
	id := cl.createDraft("anna", put)
	cl.accept(StartCanary{ID: id, Nodes: []string{"ns1"}, For: policy.MinCanary}.withSpareNode(cl))
	revision := cl.accept(putRegion("af", 2)).Revision
	s := cl.s
	for name, use := range map[string]func(*ValidationCache){
		"Apply":   func(c *ValidationCache) { _, _, _ = c.Apply(s, s.Index+1, Change{Body: put}) },
		"Preview": func(c *ValidationCache) { _, _, _ = c.Preview(s, Change{Body: put}) },
		"Inverse": func(c *ValidationCache) { _, _ = c.Inverse(s, revision, false) },
		"PutDraft": func(c *ValidationCache) {
			_, _, _ = c.Apply(s, s.Index+1, Change{Body: PutDraft{Title: "x", Body: s.Drafts.Ref(id).Body}})
		},
		"canary": func(c *ValidationCache) {
			trial := CanaryCache{Validated: c}
			_, _ = trial.ServedState(s, "ns2", s.Clock) // resets it
			_, _ = trial.ServedState(s, "ns1", s.Clock)
		},
	} {
		var cache ValidationCache
		use(&cache)
		if len(cache.recent) == 0 {
			t.Errorf("%s left the cache empty", name)
		}
	}
}
