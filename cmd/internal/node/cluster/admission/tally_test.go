package admission

import (
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// randomChange returns a change, which may be invalid, to one of a few objects that refer to each other.
func randomChange(r *rand.Rand) change.Body {
	pick := func(options ...string) string { return options[r.IntN(len(options))] }
	pool := func() string { return pick("web", "p", "q") }
	tree := func(more ...string) string {
		children := list(2, func(int) string { return `{"pool":"` + pool() + `"}` })
		return pick(append(more, `{"pool":"`+pool()+`"}`, `{"nearest":[`+children+`]}`, `{"failover":[`+children+`]}`,
			`{"geo":[{"pool":"`+pool()+`","match":{`+pick(`"countries":["DE"]`, `"asns":[1]`)+`}}]}`)...)
	}

	service := pick("s", "t", "u", "v") + ".example.com"
	switch r.IntN(9) {
	case 0, 1:
		last := pick(endpoint(9), `{"name":"x","address":"10.1.1.1","region":"eu"}`, `{"name":"x","hostname":"www.example.com","resolve":"flatten"}`)
		return merge(fmt.Sprintf(`{"pools":[{"name":%q,"region":%q,"monitor":%q,"endpoints":[%s,%s]}]}`, pool(), pick("us", "eu"), pick("a", ""), list(1+r.IntN(3), endpoint), last))
	case 2, 3, 4:
		more := pick(``, `"ttl":5,`, `"answers":20,`, `"inside":{"sources":["10.0.0.0/8"],"steer":`+tree()+`},`)
		return merge(fmt.Sprintf(`{"services":[{"name":%q,%s"steer":%s}]}`, service, more, tree(`{"template":"t"}`, `{"template":"t"}`)))
	case 5:
		return merge(`{"templates":[{"name":"t","steer":` + tree() + `}]}`)
	case 6:
		return zone("example.com", fmt.Sprintf("$GENERATE 1-%d www A 192.0.2.$", 1+r.IntN(5)))
	case 7:
		return merge(`{"safetyRules":[{"name":"r",` + pick(``, `"service":"s.example.com",`) + `"atLeast":{"regions":1},"appliesTo":["` + pick("automation", "operator") + `"]}]}`)
	}
	return batch(change.DeleteObject{Object: pick("service/"+service, "pool/"+pool(), "safetyRule/r"), Force: true}, merge(`{}`))
}

// The gate's prediction for a change, its running count and a new count must all agree.
func TestCountsAgree(t *testing.T) {
	c := newCluster(t)
	r, applied := rand.New(rand.NewPCG(1, 2)), 0
	for range 600 {
		b, predicted := randomChange(r), c.Usage().size
		predicted.add(c.growth(c.s, change.Sketch(c.s, change.Change{Body: b})), 1)
		if c.try(b).Refused != nil {
			continue
		}
		applied++

		anew := (&Gate{State: c.State}).Usage().size
		if running := c.Usage().size; running != anew || predicted != anew {
			t.Fatalf("after %+v:\npredicted %v\nrunning   %v\nanew      %v", b, predicted, running, anew)
		}
	}

	if applied < 300 {
		t.Errorf("only %d changes were valid", applied)
	}
}

func TestPoolsAcrossRegionsShareAClassifier(t *testing.T) {
	c := newCluster(t)
	for i, weight := range []int{1, 1, 1, 2} { // the last pool has another centre
		c.apply(merge(fmt.Sprintf(`{"services":[{"name":"s%d.example.com","steer":{"nearest":[{"pool":"web"},{"pool":"p%[1]d"}]}}],
			"pools":[{"name":"p%[1]d","region":"us","endpoints":[{"name":"a","address":"10.0.0.1"},{"name":"b","address":"10.0.0.2","region":"eu","weight":%d}]}]}`, i, weight)))
	}

	if got := c.Usage().size[classifiers]; got != 2 {
		t.Errorf("%d classifiers, want 2", got)
	}
}

// A hundredth of each size in the manual, taken a hundred times, must raise no alarm.
func TestSizesInTheManualFit(t *testing.T) {
	pools := func(n int, monitor string) string {
		return list(n, func(i int) string {
			return fmt.Sprintf(`{"name":"p%d","region":%q,"monitor":%q,"endpoints":[{"name":"a","address":"10.0.0.1"}]}`, i, []string{"us", "eu", "us"}[i%3], monitor)
		})
	}
	services := func(n, width, stride int) string {
		return list(n, func(i int) string {
			children := list(width, func(j int) string { return fmt.Sprintf(`{"pool":"p%d"}`, i*stride+j) })
			return fmt.Sprintf(`{"name":"s%d.example.com","steer":{"nearest":[%s]}}`, i, children)
		})
	}

	for name, test := range map[string]struct {
		memory int64
		change change.Body
	}{
		"a million records":              {2 << 30, zone("example.net", "$GENERATE 1-10000 host-$ A 192.0.2.1")},
		"10,000 monitored services":      {2 << 30, merge(`{"pools":[` + pools(300, "a") + `],"services":[` + services(100, 3, 3) + `]}`)},
		"100,000 services, shared pools": {2 << 30, merge(`{"pools":[` + pools(50, "") + `],"services":[` + services(1000, 50, 0) + `]}`)},
		"100,000 services, own pools":    {4 << 30, merge(`{"pools":[` + pools(3000, "") + `],"services":[` + services(1000, 3, 3) + `]}`)},
	} {
		c := newCluster(t)
		c.s.Cluster.Geolocation = policy.GeolocationSubdivisions
		c.Memory = test.memory
		c.apply(test.change)

		u := c.Usage()
		for p := range parts {
			if p != classifiers && p != tables {
				u.size[p] *= 100
			}
		}

		var a policy.Alarms
		if u.addAlarm(&a); len(a.Warnings) > 0 {
			t.Errorf("%s: %s", name, a.Warnings[0])
		}
	}
}

// BenchmarkAdmit measures what the gate adds to a small change among 100,000 services.
func BenchmarkAdmit(b *testing.B) {
	s := policy.NewState()
	for i := range 100_000 {
		config := merge(fmt.Sprintf(`{"pools":[{"name":"p%d","endpoints":[{"name":"a","address":"10.0.0.1"}]}],"services":[{"name":"s%[1]d.example.com","steer":{"pool":"p%[1]d"}}]}`, i)).Config
		s.Pools.Set(config.Pools[0].Name, policy.Object[policy.Pool]{Spec: config.Pools[0]})
		s.Services.Set(config.Services[0].ID(), policy.Object[policy.Service]{Spec: config.Services[0]})
	}

	state := func() *policy.State { return s }
	b.Run("first count", func(b *testing.B) {
		for b.Loop() {
			(&Gate{State: state}).Usage()
		}
	})

	g := &Gate{Memory: 16 << 30, State: state}
	g.Usage()
	for name, body := range map[string]change.Body{
		"verdicts": change.RecordVerdicts{},
		"service":  merge(`{"services":[{"name":"new.example.com","steer":{"pool":"p1"}}]}`),
		"pool":     merge(`{"pools":[{"name":"p1","endpoints":[` + list(2, endpoint) + `]}]}`),
		"zone":     zone("example.com"),
	} {
		b.Run(name, func(b *testing.B) {
			for b.Loop() {
				done, _ := g.Admit(change.Change{Body: body})
				done()
			}
		})
	}
}
