package policy

import (
	"cmp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

func TestChoosePrimary(t *testing.T) {
	for name, c := range map[string]struct {
		claims []ReplicationStatus
		holder int
		want   int
		by     string
	}{
		"one":                                     {[]ReplicationStatus{{Term: 3, Cluster: 1}}, -1, 0, ByClaim},
		"one that tells nothing, new":             {[]ReplicationStatus{{}}, -1, 0, ByClaim},
		"the manager's word before terms":         {[]ReplicationStatus{{Term: 9, Cluster: 1}, {Decided: true, Term: 3, Cluster: 1}}, 0, 1, ByManager},
		"the later term":                          {[]ReplicationStatus{{Term: 1, Cluster: 1}, {Term: 2, Cluster: 1}}, 0, 1, ByTerm},
		"the later term of two with a manager":    {[]ReplicationStatus{{Term: 4, Cluster: 1, Decided: true}, {Term: 5, Cluster: 1, Decided: true}, {Term: 6, Cluster: 1}}, 0, 1, ByTerm},
		"terms of two clusters":                   {[]ReplicationStatus{{Term: 1, Cluster: 1}, {Term: 2, Cluster: 2}}, 0, 0, ByIncumbency},
		"the same term":                           {[]ReplicationStatus{{Term: 2, Cluster: 1}, {Term: 2, Cluster: 1}}, 1, 1, ByIncumbency},
		"nothing tells, and neither was it":       {[]ReplicationStatus{{}, {}}, -1, -1, ""},
		"the holder lost the word of the manager": {[]ReplicationStatus{{}, {Decided: true}, {Decided: true}}, 0, -1, ""},
	} {
		if got, by := ChoosePrimary(c.claims, c.holder); got != c.want || by != c.by {
			t.Errorf("%s: %d by %q, want %d by %q", name, got, by, c.want, c.by)
		}
	}
}

// Each scenario is a sequence of "observations = expected primary". NAME:TERM is a server that claims to be the
// primary, in capitals if a manager confirms it. The prefix "x" marks a server that is down, and "r" a replica.
func TestPrimaryThroughFailovers(t *testing.T) {
	s := NewState()
	s.Monitors.Set("m", Object[monitor.Monitor]{Spec: monitor.Monitor{Name: "m", Postgres: &monitor.DatabaseCheck{Role: monitor.RoleObserve}}})
	pool := Pool{Name: "db", Monitor: "m", Endpoints: []Endpoint{{Name: "a"}, {Name: "b"}, {Name: "c"}}}
	if p, ok := s.UpdatedPrimary(&pool, 1); ok {
		t.Fatalf("nobody has seen a role yet: %+v", p)
	}

	now := int64(0)
	for _, story := range [][]string{
		// A promotion with a gap. The old primary comes back with its old term, then leaves.
		{"= none", "a:1 = a", "= a lost", "b:2 = b", "a:1 b:2 = b over a", "a:1 = b over a lost", "a:1 xb = b over a lost", "a:1 xb c:3 = c over a", "c:3 = c"},
		// Without terms, the primary stays until it is down, but a new claimant that is alone takes over at once.
		{"a:0 = a", "a:0 b:0 = a over b", "b:0 = a over b lost", "b:0 xa = b", "c:0 = c"},
		// Two claims before there was a primary, with nothing to decide between them.
		{"a:0 b:0 = none over a b", "b:0 = b"},
		// A primary that the manager named yields only to another that the manager names.
		{"A:0 = a", "A:0 b:0 = a over b", "b:0 xa = a over b lost", "B:0 a:0 = b over a"},
		// A failed promotion: the promoted server becomes a replica again, or is down while the manager names the old
		// primary.
		{"a:1 = a", "b:2 = b", "a:1 = b over a lost", "a:1 rb = a"},
		{"A:1 = a", "B:2 = b", "A:1 = b over a lost", "A:1 xb = a"},
	} {
		s.Primaries.Delete("db")
		for _, line := range story {
			claims, want, _ := strings.Cut(line, "= ")
			for _, e := range pool.Endpoints {
				v := Verdict{Status: Up, Standing: &ReplicationStatus{Role: monitor.RoleReplica}}
				for word := range strings.FieldsSeq(claims) {
					name, term, _ := strings.Cut(word, ":")
					if name == "x"+e.Name {
						v = Verdict{Status: Down, Standing: &ReplicationStatus{}}
					} else if strings.ToLower(name) == e.Name {
						n, _ := strconv.ParseUint(term, 10, 64)
						v.Standing = &ReplicationStatus{Role: monitor.RolePrimary, Term: n, Cluster: 7, Decided: name != e.Name}
					}
				}

				if old, _ := s.Primaries.Get("db"); old.Endpoint == e.Name && !strings.Contains(claims, "r"+e.Name) && v.Standing.Role == monitor.RoleReplica { // its role is briefly unknown
					v.Standing = &ReplicationStatus{}
				}
				s.Verdicts.Set(CheckID(&pool, &e, "m"), v)
			}

			now++
			p, _ := s.UpdatedPrimary(&pool, now)
			s.Primaries.Set("db", p)
			got := cmp.Or(p.Endpoint, "none")
			if len(p.Rivals) > 0 {
				got += " over " + strings.Join(p.Rivals, " ")
			}
			if p.Lost != 0 && p.Endpoint != "" {
				got += " lost"
			}
			if got != want {
				t.Fatalf("%s: got %s in %q", line, got, story)
			}
			if again, changed := s.UpdatedPrimary(&pool, now+1); changed {
				t.Fatalf("%s: the same again gives %+v", line, again)
			}
		}
	}

	pool.Endpoints = pool.Endpoints[2:]
	s.Primaries.Set("db", Primary{Endpoint: "a", Since: 1, Term: 9})
	if p, _ := s.UpdatedPrimary(&pool, now); p.Endpoint != "" || p.Before != "a" || p.Lost != now {
		t.Errorf("the primary is out of the pool: %+v", p)
	}
}

func TestGapBetweenPrimaries(t *testing.T) {
	s := NewState()
	s.Monitors.Set("m", Object[monitor.Monitor]{Spec: monitor.Monitor{Name: "m", Postgres: &monitor.DatabaseCheck{Role: monitor.RoleObserve}}})
	pool := Pool{Name: "db", Monitor: "m", Endpoints: []Endpoint{{Name: "a"}, {Name: "b"}}}

	for term, step := range []struct {
		at      time.Duration
		primary string // empty if both servers are replicas
		want    time.Duration
	}{
		{1 * time.Second, "a", 0},
		{10 * time.Second, "", 0},
		{14 * time.Second, "b", 4 * time.Second},
		{20 * time.Second, "a", 0}, // no probe saw the pool without a primary
	} {
		for _, e := range pool.Endpoints {
			status := &ReplicationStatus{Role: monitor.RoleReplica}
			if e.Name == step.primary {
				status = &ReplicationStatus{Role: monitor.RolePrimary, Term: uint64(term + 1), Cluster: 7}
			}
			s.Verdicts.Set(CheckID(&pool, &e, "m"), Verdict{Status: Up, Standing: status})
		}

		p, _ := s.UpdatedPrimary(&pool, int64(step.at))
		s.Primaries.Set("db", p)
		if p.Gap != units.Duration(step.want) {
			t.Errorf("at %v: Gap = %v, want %v", step.at, p.Gap, step.want)
		}
	}
}
