package change

import (
	"fmt"
	"maps"
	"net/netip"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
)

func TestPutConfigReplacesOrMerges(t *testing.T) {
	cl := startCluster(t)
	c := config("us", "eu")
	cl.accept(PutConfig{Config: policy.Config{Pools: c.Pools[:1]}, Merge: true})
	mustList(t, "the pools after a merge", keys(cl.s.Pools), "ap", "eu", "us")
	cl.accept(PutConfig{Config: c})
	mustList(t, "the pools after a replacement", keys(cl.s.Pools), "eu", "us")
	mustList(t, "the regions", keys(cl.s.Regions), "eu", "us")
	cl.accept(PutConfig{})

	if cl.s.Pools.Len()+cl.s.Services.Len()+cl.s.Monitors.Len()+cl.s.Regions.Len() != 0 || cl.s.Zones.Len() != 1 {
		t.Fatal("an empty document takes out everything but the zones")
	}
}

func TestPutConfigIsRejectedAtomically(t *testing.T) {
	cl := startCluster(t)
	c := config("us", "eu", "ap")
	c.Pools[2].Region = "gone"
	c.Services[0].TTL = &policy.TTL{Min: 5, Max: 5}
	cl.reject(apierr.Invalid, `there is no region "gone"`, PutConfig{Config: c})
	c = config("us", "eu", "ap")
	c.Pools = append(c.Pools, c.Pools[0])
	cl.reject(apierr.Invalid, `/pools/3: pool "us" is there twice`, PutConfig{Config: c})

	// A merge is validated together with the existing configuration.
	cl.reject(apierr.Invalid, "www.example.com is steered twice", PutConfig{Merge: true, Config: policy.Config{
		Services: []policy.Service{{Name: name("a.example.com"), Names: []dnszone.Name{name("www.example.com")}, Steer: policy.Steering{Pool: "us"}}}}})

	// Referenced objects cannot be deleted (I-04).
	c = config("us", "eu", "ap")
	c.Pools = c.Pools[:2]
	cl.reject(apierr.Invalid, `/services/0/steer/nearest/2/pool: there is no pool "ap"`, PutConfig{Config: c})
	c = config("us", "eu", "ap")
	c.Monitors = nil
	cl.reject(apierr.Invalid, `there is no monitor "web"`, PutConfig{Config: c})
}

// configWithPools returns the usual configuration plus pools numbered from to to-1, with one endpoint each.
func configWithPools(from, to int) policy.Config {
	c := config("us", "eu", "ap")
	for i := from; i < to; i++ {
		c.Pools = append(c.Pools, pool(fmt.Sprintf("p%03d", i), "us", policy.Endpoint{Name: "a", Address: netip.AddrFrom4([4]byte{10, 0, 0, byte(i)})}))
	}
	return c
}

func TestGuardedDeletes(t *testing.T) {
	for n, want := range map[int]int{0: 10, 10: 10, 50: 10, 54: 10, 55: 11, 100: 20, 1000: 200} {
		mustEqual(t, fmt.Sprintf("GuardedDeletes(%d)", n), DeleteLimit(n), want)
	}
	cl := startCluster(t)
	cl.accept(PutConfig{Config: configWithPools(0, 97)}) // 100 pools, 103 endpoints
	cl.reject(apierr.Unsafe, "this would delete 21 of 100 pools; deleting more than 20 at once requires force", PutConfig{Config: configWithPools(0, 76)})
	// Additions in the same change do not offset deletions.
	cl.reject(apierr.Unsafe, "this would delete 30 of 100 pools", PutConfig{Config: configWithPools(30, 200)})
	cl.accept(PutConfig{Config: configWithPools(0, 77)})
	cl.accept(PutConfig{Config: configWithPools(0, 0), Force: true})
	// A merge deletes nothing.
	cl.accept(PutConfig{Config: configWithPools(0, 97), Merge: true})
	cl.accept(PutConfig{Config: config("us", "eu", "ap"), Merge: true})
	mustEqual(t, "the number of pools", cl.s.Pools.Len(), 100)
	cl.accept(PutConfig{Force: true})

	// The limit also applies to endpoints, however they are deleted.
	cl = startCluster(t)
	c := config("us", "eu", "ap")
	for i := range 60 {
		c.Pools[0].Endpoints = append(c.Pools[0].Endpoints, policy.Endpoint{Name: fmt.Sprintf("e%d", i), Address: netip.AddrFrom4([4]byte{10, 1, 0, byte(i)})})
	}
	cl.accept(PutConfig{Config: c})
	cl.reject(apierr.Unsafe, "this would delete 60 of 66 endpoints; deleting more than 13 at once requires force", PutConfig{Config: config("us", "eu", "ap")})
	cl.reject(apierr.Unsafe, "endpoints", PutConfig{Config: policy.Config{Pools: config("us").Pools}, Merge: true})
	cl.accept(PutConfig{Config: config("us", "eu", "ap"), Force: true})
}

func TestIDs(t *testing.T) {
	cl := startCluster(t)
	before := objectIDs(cl.s)
	for _, id := range []string{"zone/example.com", "region/us", "monitor/web", "pool/us", "endpoint/us/a", "endpoint/us/b", "service/www.example.com"} {
		if before[id] == 0 {
			t.Fatalf("%s has no id; there are %v", id, before)
		}
	}

	// An edit keeps ids.
	c := config("us", "eu", "ap")
	c.Services[0].TTL = &policy.TTL{Min: 5, Max: 5}
	c.Pools[0].Endpoints[0].Address = netip.MustParseAddr("203.0.113.7")
	cl.accept(PutConfig{Config: c})
	if !maps.Equal(objectIDs(cl.s), before) {
		t.Fatalf("an edit changed the ids from %v to %v", before, objectIDs(cl.s))
	}

	// A deleted object loses its ID, and gets a new one if it is created again.
	cl.accept(PutConfig{Config: config("us", "eu")})
	if now := objectIDs(cl.s); now["endpoint/ap/a"] != 0 || now["pool/ap"] != 0 || now["region/ap"] != 0 {
		t.Fatalf("ids of what is gone: %v", now)
	}

	cl.accept(PutConfig{Config: config("us", "eu", "ap")})
	after := objectIDs(cl.s)
	if after["pool/ap"] == before["pool/ap"] || after["endpoint/ap/a"] == before["endpoint/ap/a"] || after["pool/us"] != before["pool/us"] {
		t.Fatalf("before %v, after %v", before, after)
	}

	seen := map[uint32]string{}
	for id, n := range after {
		if seen[n] != "" || n == 0 || n > cl.s.NextID {
			t.Fatalf("%s and %s have the id %d; the next is after %d", id, seen[n], n, cl.s.NextID)
		}
		seen[n] = id
	}
}

func TestSafetyRulesHoldForConfigurations(t *testing.T) {
	cl := startCluster(t)
	rule := []policy.SafetyRule{{Name: "keep", Service: name("www.example.com"), AtLeast: &policy.AtLeast{Regions: 2}}}
	with := func(pools ...string) policy.Config {
		c := config(pools...)
		c.SafetyRules = rule
		return c
	}

	cl.accept(PutConfig{Config: with("us", "eu", "ap")})
	cl.accept(PutControl{Target: "region/us", Action: policy.Drain})
	cl.reject(apierr.Unsafe, `safety rule "keep" requires 2 undrained regions for service www.example.com; 1 would be left (eu)`, PutConfig{Config: with("us", "eu")})
	cl.accept(PutConfig{Config: with("eu", "ap")})
	cl.accept(PutConfig{Config: with("us", "eu", "ap")})

	// Deleting the rule or the service is allowed.
	cl.accept(PutConfig{Config: config("us", "eu")})
	cl.accept(PutConfig{Config: policy.Config{}})

	// A rule that was never met rejects only changes that make things worse.
	cl.accept(PutConfig{Config: with("eu")})
	c := with("eu")
	c.Services[0].TTL = &policy.TTL{Min: 5, Max: 5}
	cl.accept(PutConfig{Config: c})
}
