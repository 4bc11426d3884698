package admission

import (
	"crypto/sha256"
	"fmt"
	"net/netip"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/tsigkey"
	"github.com/meridian-gtm/meridian/policy/views/alarm"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

var (
	apex    = dnszone.MustName("example.com")
	keyName = dnszone.MustName("key")
)

// newFullCluster returns a cluster that is over its limit, but has most of its reserve.
func newFullCluster(t *testing.T) *cluster {
	c := newCluster(t)
	c.s.TSIGKeys.Set(keyName.Key(), tsigkey.Key{Name: keyName, Algorithm: "hmac-sha256", Grants: []tsigkey.Grant{{Match: tsigkey.GrantSubtree, Name: apex}}})
	c.apply(merge(`{"secondaryZones":[{"name":"example.org","primaries":["192.0.2.53:53"]}]}`))
	c.apply(largePool("one"))
	c.apply(largePool("two"))
	return c
}

func addRecord(name string, typ uint16, data string) change.EditZone {
	return change.EditZone{Zone: apex, Updates: []change.Update{{Op: change.Add, Name: dnszone.MustName(name), Type: typ, TTL: 60, Data: [][]byte{[]byte(data)}}}}
}

func update(name string, typ uint16, data string) change.UpdateZone {
	return change.UpdateZone{ID: name, Key: keyName, Zone: apex, Updates: []change.UpdateRecord{{Name: dnszone.MustName(name), Class: 1, Type: typ, TTL: 60, Data: []byte(data)}}}
}

// transfer returns a step that brings a whole secondary zone.
func (c *cluster) transfer(hosts int, done bool) change.RecordFetches {
	z := zone("example.org", fmt.Sprintf("$GENERATE 1-%d h$ A 192.0.2.1", hosts)).Zone
	step := change.Fetch{Zone: z.Name, Asked: c.s.Fetched.Ref(z.Name.Key()).Asked, Whole: true, Done: done, Sum: z.Owners.Sum()}
	for name, set := range z.Sets {
		step.Sets = dnszone.AppendRRset(append(step.Sets, name...), set)
	}
	if done {
		step.Version = new(policy.CompletedTransfer)
	}
	return change.RecordFetches{Fetches: []change.Fetch{step}}
}

func registration(i int) change.PutEndpoint {
	e := merge(`{"pools":[{"endpoints":[` + endpoint(i) + `]}]}`).Config.Pools[0].Endpoints[0]
	return change.PutEndpoint{Pool: "one", Endpoint: e}
}

func TestEveryWayInIsRefused(t *testing.T) {
	for name, body := range map[string]func(c *cluster) change.Body{
		"a document": func(*cluster) change.Body { return largePool("three") },
		"an object":  func(*cluster) change.Body { return change.PutObject{Config: largePool("three").Config} },
		"a batch": func(*cluster) change.Body {
			return batch(change.PutControl{Target: "endpoint/web/a", Action: policy.Drain}, largePool("three"))
		},
		"a batch that replaces records": func(*cluster) change.Body {
			service := merge(`{"services":[{"name":"www.example.com","steer":{"pool":"web"}}]}`)
			service.ReplaceRecords = true
			gone := change.Prerequisite{Require: change.NameNotInUse, Name: dnszone.MustName("www.example.com")}
			edit := addRecord("new.example.com", dnszone.TypeA, "abcd")
			edit.Prerequisites = append(edit.Prerequisites, gone)
			return batch(service, edit, largePool("three"))
		},
		"a zone":           func(*cluster) change.Body { return zone("example.net") },
		"a record":         func(*cluster) change.Body { return addRecord("new.example.com", dnszone.TypeA, "abcd") },
		"a dynamic update": func(*cluster) change.Body { return update("new.example.com", dnszone.TypeA, "abcd") },
		"a large transfer": func(c *cluster) change.Body { return c.transfer(6000, false) },
		"a draft":          func(*cluster) change.Body { return draft(largePool("three")) },
		"an earlier draft": func(c *cluster) change.Body { return change.PublishDraft{ID: c.apply(draft(largePool("three"))).Made} },
		"a canary":         func(c *cluster) change.Body { return startCanary(c.apply(draft(largePool("three"))).Made) },
		"a rollback": func(c *cluster) change.Body {
			revision := c.s.Revision
			c.apply(change.DeleteObject{Object: "pool/two", Force: true})
			return change.Rollback{Revision: revision}
		},
		"a restore": func(c *cluster) change.Body {
			restore := c.backup()
			c.apply(change.DeleteObject{Object: "pool/two", Force: true})
			return restore
		},
		"a staged write": func(c *cluster) change.Body {
			data, _ := change.EncodeBody(largePool("three"))
			c.apply(change.StageChunk{ID: "s", Data: data})
			sum := sha256.Sum256(data)
			return change.CommitStaged{ID: "s", SHA256: sum[:], Chunks: 1}
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newFullCluster(t)
			b := body(c)
			c.refuse(b)

			c.Memory *= 2
			c.accept(b)
		})
	}
}

func startCanary(id string) change.StartCanary {
	return change.StartCanary{ID: id, Nodes: []string{"ns1"}, For: units.Duration(time.Minute)}
}

// Each case makes a small change to something that is used many times.
func TestMultipliedChangesAreRefused(t *testing.T) {
	services := func(n int, settings func(i int) string) string {
		return list(n, func(i int) string { return fmt.Sprintf(`{"name":"s%d.example.com",%s}`, i, settings(i)) })
	}
	ownTTLs := func(steer string) string {
		return services(200, func(i int) string { return fmt.Sprintf(`"ttl":%d,"steer":%s`, 10+i, steer) })
	}
	wide := `{"name":"wide","endpoints":[` + list(200, endpoint) + `]}`

	for name, test := range map[string]struct {
		setUp  string
		change change.Body
	}{
		"a template": {
			`{"pools":[` + wide + `],"templates":[{"name":"t","steer":{"pool":"web"}}],"services":[` + ownTTLs(`{"template":"t"}`) + `]}`,
			merge(`{"templates":[{"name":"t","steer":{"pool":"wide"}}]}`),
		},
		"a shared pool": {
			`{"services":[` + ownTTLs(`{"pool":"web"}`) + `]}`,
			merge(`{"pools":[{"name":"web","endpoints":[` + list(200, endpoint) + `]}]}`),
		},
		"a rule that ends sharing": {
			`{"pools":[` + wide + `],"services":[` + services(200, func(int) string { return `"steer":{"pool":"wide"}` }) + `]}`,
			merge(`{"safetyRules":[{"name":"r","atLeast":{"regions":1},"appliesTo":["automation"]}]}`),
		},
		"a flattened name": {
			`{"pools":[{"name":"flat","monitor":"a","endpoints":[` + list(50, func(i int) string {
				return fmt.Sprintf(`{"name":"e%d","hostname":"www.example.com","resolve":"flatten"}`, i)
			}) + `]}]}`,
			zone("example.com", "$GENERATE 1-200 www A 192.0.2.$"),
		},
		"ways to sort clients": {
			`{}`,
			merge(`{"services":[` + services(20, func(i int) string {
				return fmt.Sprintf(`"steer":{"geo":[{"pool":"web","match":{"countries":["DE"],"asns":[%d]}}]}`, 1+i)
			}) + `]}`),
		},
	} {
		t.Run(name, func(t *testing.T) {
			c := newCluster(t)
			c.accept(merge(test.setUp))
			c.refuse(test.change)
		})
	}
}

func TestWhatDoesNotGrowPasses(t *testing.T) {
	c := newFullCluster(t)
	c.apply(c.transfer(6000, true))
	restore := c.backup()
	c.apply(largePool("three"))
	for i := 100; c.propose(registration(i)) == nil; i++ { // uses up the reserve
	}

	for _, b := range []change.Body{
		largePool("two"),
		merge(`{"monitors":[{"name":"a","tcp":{"port":3}}]}`),
		change.PutEndpoint{Pool: "web", Endpoint: policy.Endpoint{Name: "a", Address: netip.MustParseAddr("10.9.9.3")}},
		zone("example.com", "www A 192.0.2.2"),
		c.transfer(6000, false),
		change.PutControl{Target: "endpoint/web/a", Action: policy.Drain},
		change.PutToken{ID: "ben", Name: "ben", Role: policy.RoleViewer, Hash: make([]byte, sha256.Size)},
		change.RecordVerdicts{},
		batch(change.DeleteObject{Object: "pool/three", Force: true}, largePool("four")),
		draft(change.DeleteObject{Object: "pool/three", Force: true}),
		restore,
	} {
		full := c.s
		c.accept(b)
		c.s = full
	}
}

func TestReserve(t *testing.T) {
	c := newFullCluster(t)
	digest := "\x2b" + strings.Repeat("x", 43)

	c.accept(update("_acme-challenge.example.com", dnszone.TypeTXT, "\x01x"))
	c.accept(addRecord("alias.example.com", dnszone.TypeTXT, digest))
	c.refuse(addRecord("text.example.com", dnszone.TypeTXT, "\x01x"))
	c.accept(c.transfer(100, true))
	c.accept(merge(`{"monitors":[{"name":"a","http":{"port":80,"path":"/a/longer/path"}}]}`))

	registered := 0
	for c.propose(registration(100+registered)) == nil {
		registered++
	}
	if u := c.Usage(); registered == 0 || u.Bytes() > u.Limit()+reserve {
		t.Errorf("%d registrations have raised the estimate to %d, want some, and at most %d", registered, u.Bytes(), u.Limit()+reserve)
	}

	c.Gate = &Gate{Node: "ns2", Memory: c.Memory, State: c.State}
	c.refuse(registration(100 + registered)) // a new leader grants no new reserve
}

func TestOversizeClusterHasAReserve(t *testing.T) {
	c := newFullCluster(t)
	c.apply(largePool("three"))
	c.apply(largePool("four"))

	before := c.Usage().Bytes()
	for i := 100; c.propose(registration(i)) == nil; i++ {
	}
	if used := c.Usage().Bytes() - before; used < reserve/2 || used > reserve {
		t.Errorf("registrations have added %d bytes, want nearly %d", used, reserve)
	}
}

func TestChangesInFlightCount(t *testing.T) {
	c := newCluster(t)
	first := change.Change{Request: "first", Body: largePool("one")}
	done, refusal := c.Admit(first)
	retryDone, retryRefusal := c.Admit(first)
	if refusal != nil || retryRefusal != nil {
		t.Fatalf("the change gets %v, and its retry %v", refusal, retryRefusal)
	}

	c.refuse(largePool("two"))
	done()
	c.refuse(largePool("two"))
	retryDone()
	c.accept(largePool("two"))
}

func TestAppliedRequestIsNotJudgedAgain(t *testing.T) {
	c := newFullCluster(t)
	c.s.Requests.Set("old", policy.Outcome{})
	if _, refusal := c.Admit(change.Change{Request: "old", Body: largePool("three")}); refusal != nil {
		t.Error(refusal)
	}
}

func TestCanaryCountsOnce(t *testing.T) {
	c := newCluster(t)
	id := c.apply(draft(largePool("one"))).Made
	c.accept(startCanary(id))
	c.refuse(largePool("two"))

	during := c.Usage().Bytes()
	c.accept(change.PublishDraft{ID: id})
	if after := c.Usage().Bytes(); after != during {
		t.Errorf("the estimate is %d during the canary and %d after it, want the same", during, after)
	}
}

func TestSmallestNodeDecides(t *testing.T) {
	c := newFullCluster(t)
	small := c.Memory
	announce := func(memory int64) {
		c.apply(change.PutMember{ID: "ns2", Node: "ns2", Memory: memory})
	}

	c.Memory = 0
	c.accept(zone("unknown.example"))

	c.Memory = 1 << 30
	c.accept(zone("unannounced.example"))

	announce(small)
	text := c.refuse(largePool("three")).Message
	for _, want := range []string{"node ns2 has room for 64 MiB in its 320 MiB", "give every node 512 MiB", "5102 health checks", "pool/one alone"} {
		if !strings.Contains(text, want) {
			t.Errorf("the refusal lacks %q: %s", want, text)
		}
	}

	announce(512 << 20)
	c.accept(largePool("three"))
}

func TestAlarm(t *testing.T) {
	c := newCluster(t)
	for _, step := range []struct {
		change change.Body
		want   string
	}{
		{largePool("one"), ""},
		{zone("example.net", "$GENERATE 1-12000 h$ A 192.0.2.1"), "a change that adds more than"},
		{largePool("two"), "are refused; "},
		{largePool("three"), "may crash"},
	} {
		c.apply(step.change)

		var a policy.Alarms
		c.AddAlarm(&a)
		if got := strings.Join(a.Warnings, "\n"); !strings.Contains(got, step.want) || (got != "" && step.want == "") {
			t.Errorf("at %d bytes the alarm is %q, want %q", c.Usage().Bytes(), got, step.want)
		}
	}
}

// The gate sees a change before it is validated.
func TestInvalidChangesAreBounded(t *testing.T) {
	c := newCluster(t)
	cycle := `{"name":"t","steer":{"failover":[` + list(64, func(int) string { return `{"template":"t"}` }) + `]}}`
	services := list(20_000, func(i int) string {
		return fmt.Sprintf(`{"name":"s%d.example.com","ttl":%d,"steer":{"template":"t"}}`, i, 1+i)
	})
	c.refuse(merge(`{"templates":[` + cycle + `],"services":[` + services + `]}`))

	missing := merge(`{"pools":[{"name":"p","endpoints":[{"resolve":"flatten","hostname":"none.example.com"},{}]}],
		"services":[{"answers":-5,"steer":{"nearest":[{"pool":"none"},{"template":"none"},{"place":{}},{"to":{}}]}},{"steer":{"geo":[{}]}}]}`)
	if err := c.Check(change.Change{Body: missing}); err != nil {
		t.Errorf("%v, want it left to validation", err)
	}
}

// Record options evaluate the steering, which would never end for a template that refers to itself.
func TestInvalidBatchesAreBounded(t *testing.T) {
	c := newCluster(t)
	cycle := merge(`{"templates":[{"name":"t","steer":{"weighted":[` + list(64, func(int) string { return `{"template":"t"}` }) + `,{"pool":"web"}]}}],
		"services":[{"name":"www.example.com","steer":{"template":"t"}}]}`)

	replacing := cycle
	replacing.ReplaceRecords = true
	keeping := change.DeleteObject{Object: "service/www.example.com", KeepRecords: true}

	for _, b := range []change.Body{batch(cycle), batch(replacing), batch(cycle, keeping), draft(cycle)} {
		if err := c.Check(change.Change{Body: b}); err != nil {
			t.Errorf("%v, want it left to validation", err)
		}
	}
}

func TestCheckJoin(t *testing.T) {
	c := newCluster(t)
	c.Memory = 4 << 30
	small := policy.Member{ID: "w", Node: "office", Witness: true, Memory: base + reserve}
	if err := c.CheckJoin(small); err != nil {
		t.Errorf("with a small configuration: %v", err)
	}

	c.accept(largePool("one"))
	c.accept(largePool("two"))
	if err := c.CheckJoin(small); err == nil || !strings.Contains(err.Error(), "node office has room for 64 MiB in its 256 MiB, so changes that add to them are refused") {
		t.Errorf("with a large configuration: error = %v, want the figures", err)
	}
	if err := c.CheckJoin(policy.Member{ID: "n", Node: "ns3", Memory: 2 << 30}); err != nil {
		t.Errorf("a node that has room: %v", err)
	}

	c.s = c.s.Clone()
	c.s.Members.Set(small.ID, small)

	var a policy.Alarms
	c.AddAlarm(&a)
	if got := a.Coded; len(got) != 1 || !alarm.Notifies(got[0]) {
		t.Errorf("once it has joined: alarms = %v, want one that receivers hear of", got)
	}
}
