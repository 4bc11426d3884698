package change

import (
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

const wwwHost = "host/www.example.org"

var (
	leadsHere      = policy.EntryPoint{Service: "www.example.com"}
	leadsElsewhere = policy.EntryPoint{Service: "www.example.com", Elsewhere: "it does not exist"}
)

func recordEntry(key string, p policy.EntryPoint) Body {
	return RecordEntryPoints{Found: map[string]policy.EntryPoint{key: p}}
}

func TestEntryPointsWaitForTheirLevel(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Bypasses - 1)
	for _, b := range []Body{RecordEntryPoints{}, DismissBypass{}, ResumeSchedules{}} {
		cl.reject(apierr.Conflict, "needs feature level 17", b)
	}
}

func TestDismissalOutlastsALateLookup(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Bypasses)
	cl.accept(recordEntry(wwwHost, leadsHere))
	cl.reject(apierr.NotFound, "no warning", DismissBypass{"www.example.org"})

	cl.accept(recordEntry(wwwHost, leadsElsewhere))
	cl.accept(DismissBypass{"www.example.org"})
	cl.accept(recordEntry(wwwHost, leadsElsewhere))
	mustList(t, "the entry points", keys(cl.s.EntryPoints))
}

func TestNewClusterRestoresHostsButNotZones(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Bypasses)
	cl.accept(recordEntry(wwwHost, leadsHere))
	cl.accept(recordEntry("zone/example.com", policy.EntryPoint{}))

	other := freshCluster(t)
	other.accept(restoreOf(t, cl.s, Backup{}))
	mustList(t, "the entry points", keys(other.s.EntryPoints), wwwHost)
}
