package change

import (
	"fmt"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/message"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
)

// configWithUsers returns a configuration in which n more services use the pool ap, and each kind that can be referred
// to has a user.
func configWithUsers(n int) policy.Config {
	c := config("us", "eu", "ap")
	c.Services[0].Names = []dnszone.Name{name("alias.example.com")}
	c.Templates = []policy.Template{{Name: "shared", Steer: policy.Steering{Pool: "eu"}}}
	c.Services = append(c.Services, policy.Service{Name: name("t.example.com"), Steer: policy.Steering{Template: "shared"}})
	c.SafetyRules = []policy.SafetyRule{{Name: "keep", Service: name("alias.example.com"), NeverTogether: []string{"endpoint/us/a", "pool/eu"}}}
	for i := range n {
		c.Services = append(c.Services, policy.Service{Name: name(fmt.Sprintf("s%04d.example.com", i)), Steer: policy.Steering{Pool: "ap"}})
	}
	return c
}

func TestDeletingObjectsInUseNamesTheirUsers(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Codes)
	cl.accept(PutConfig{Config: configWithUsers(550)})
	for object, users := range map[string]string{
		"pool/ap":                 "service/s0004.example.com and 546 more;",
		"pool/eu":                 "template/shared, service/www.example.com, safety-rule/keep;",
		"pool/us":                 "service/www.example.com, safety-rule/keep;",
		"region/us":               "pool/us;",
		"monitor/web":             "pool/ap, pool/eu, pool/us;",
		"template/shared":         "service/t.example.com;",
		"service/www.example.com": "safety-rule/keep;",
	} {
		c := configWithUsers(550)
		id, objectName, _ := strings.Cut(object, "/")
		kind, _ := policy.FindObjectKind(id)
		kind.Remove(&c, objectName)
		problems := cl.reject(apierr.Invalid, users, PutConfig{Config: c, Force: true}).Refused.Problems
		if p := problems[0]; len(problems) != 1 || p.Code != message.InUse || p.Pointer == "" || !strings.HasPrefix(p.Message, object+" is in use by ") {
			t.Errorf("deleting %s: %v", object, problems)
		}
	}
	cl.reject(apierr.Conflict, "zone example.com is in use by service/s0000.example.com, ", DeleteZone{name("example.com")})

	c := configWithUsers(1500) // more references than validation collects
	c.Pools = c.Pools[:2]
	cl.reject(apierr.Invalid, "and 995 more, and possibly others", PutConfig{Config: c})

	c = configWithUsers(550) // a pool that never existed is not being deleted
	c.Services[2].Steer.Pool = "typo"
	cl.reject(apierr.Invalid, `there is no pool "typo"`, PutConfig{Config: c})
}

func TestDeletingSecretNamesAllUsers(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Codes)
	cl.accept(PutSecret{secrets.Secret{Name: "hook", Sealed: []byte{1}}})
	var c policy.Config
	for _, plan := range []string{"a", "b"} {
		hook := &policy.DrillWebhook{URL: "https://ops.example.net/", Secret: &secrets.Ref{Secret: "hook"}}
		c.DrillPlans = append(c.DrillPlans, policy.DrillPlan{Name: plan, Steps: []policy.DrillStep{{Name: "call", Webhook: hook}}})
	}
	cl.accept(PutConfig{Config: c, Merge: true})
	cl.reject(apierr.Conflict, "secret hook is in use by drill-plan/a, drill-plan/b;", DeleteSecret{"hook"})
}
