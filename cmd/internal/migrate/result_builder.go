package migrate

import (
	"cmp"
	"errors"
	"fmt"
	"hash/fnv"
	"reflect"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/model/location"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// Result is an importer's output: a configuration, its zones, and notes on the translation.
type Result struct {
	Config *policy.Config
	Zones  []*dnszone.Zone
	Notes  []Note
}

// Note reports input that could not be translated (Left is set), or that behaves differently in Meridian.
type Note struct {
	File    string
	Line    int // 0 for the file as a whole
	Left    bool
	Message string
}

// String formats the note as one line, with its file and line number.
func (n Note) String() string {
	what := "note: "
	if n.Left {
		what = "not translated: "
	}
	return apierr.Problem{File: n.File, Line: n.Line, Message: what + n.Message}.String()
}

// LeftOut reports whether any of the input could not be translated.
func (r *Result) LeftOut() bool {
	return slices.ContainsFunc(r.Notes, func(n Note) bool { return n.Left })
}

// position is a file and line in the input.
type position struct {
	file string
	line int
}

// builder collects the objects of a translated configuration. The result omits pools, monitors and regions that no
// service uses.
type builder struct {
	// prefix starts the names of monitors, pools and regions, so that they do not clash with those imported from
	// another zone or already in the cluster.
	prefix   string
	regions  []policy.Region
	monitors []monitor.Monitor
	pools    []policy.Pool
	services []pendingService
	zones    []*dnszone.Zone
	notes    []Note
	// poolBases maps each pool's name to the name that it was added under, before any numeric suffix.
	poolBases map[string]string
}

// pendingService is a translated service that has not been validated yet.
type pendingService struct {
	at   position
	spec policy.Service
}

// addNote records a note, unless an identical one exists.
func (b *builder) addNote(at position, skipped bool, format string, args ...any) {
	n := Note{File: at.file, Line: at.line, Left: skipped, Message: fmt.Sprintf(format, args...)}
	if !slices.Contains(b.notes, n) {
		b.notes = append(b.notes, n)
	}
}

// noteSkipped records that some input could not be translated.
func (b *builder) noteSkipped(at position, format string, args ...any) {
	b.addNote(at, true, format, args...)
}

// note records that some input behaves differently in Meridian.
func (b *builder) note(at position, format string, args ...any) {
	b.addNote(at, false, format, args...)
}

// objectName converts any text to an object name that passes apierr.CheckLabel.
func objectName(text string) string {
	name := strings.Map(func(r rune) rune {
		if r < 0x80 && apierr.CheckLabel("x"+string(r)) == nil {
			return r
		}
		return '-'
	}, text)

	name = strings.TrimRight(strings.TrimLeft(name, "-._"), "-._")
	if len(name) > 56 { // leave space for a numeric suffix; a hash keeps truncated names distinct
		sum := fnv.New32a()
		_, _ = sum.Write([]byte(text)) // hash writes never fail
		name = fmt.Sprintf("%s-%08x", strings.TrimRight(name[:47], "-._"), sum.Sum32())
	}
	return cmp.Or(name, "unnamed")
}

// addUnique appends spec to list and returns its name, with a numeric suffix if a different object has that name. If an
// equal object exists, it returns that object's name instead.
func addUnique[T any](list *[]T, spec T, name func(*T) *string) string {
	base := objectName(*name(&spec))
	for i := 1; ; i++ {
		n := base
		if i > 1 {
			n = fmt.Sprintf("%s-%d", base, i)
		}

		*name(&spec) = n
		at := slices.IndexFunc(*list, func(o T) bool { return *name(&o) == n })
		if at < 0 {
			*list = append(*list, spec)
			return n
		}
		if reflect.DeepEqual((*list)[at], spec) {
			return n
		}
	}
}

// prefixed returns name with the builder's prefix, unless it already has it.
func (b *builder) prefixed(name string) string {
	if b.prefix == "" || name == b.prefix || strings.HasPrefix(name, b.prefix+"-") {
		return name
	}
	return b.prefix + "-" + name
}

// addMonitor adds a monitor and returns its final name.
func (b *builder) addMonitor(m monitor.Monitor) string {
	m.Name = b.prefixed(m.Name)
	return addUnique(&b.monitors, m, func(m *monitor.Monitor) *string { return &m.Name })
}

// addPool adds a pool and returns its final name. It makes the endpoints' names valid and unique.
func (b *builder) addPool(p policy.Pool) string {
	var named []policy.Endpoint
	for _, e := range p.Endpoints {
		addUnique(&named, e, func(e *policy.Endpoint) *string { return &e.Name })
	}

	p.Endpoints = named
	if p.MinAvailable.Count == 1 {
		p.MinAvailable.Count = 0 // the default
	}
	if !strings.Contains(p.Name, b.prefix) { // a pool named after a name in the zone already contains the prefix
		p.Name = b.prefixed(p.Name)
	}

	name := addUnique(&b.pools, p, func(p *policy.Pool) *string { return &p.Name })
	if b.poolBases == nil {
		b.poolBases = map[string]string{}
	}

	b.poolBases[name] = p.Name
	return name
}

// addRegion adds a region unless it exists, and returns its final name. The first non-nil place is kept.
func (b *builder) addRegion(name string, at *location.Place) string {
	name = objectName(name)
	for i := range b.regions {
		if r := &b.regions[i]; r.Name == name {
			r.Place = cmp.Or(r.Place, at)
			return name
		}
	}
	b.regions = append(b.regions, policy.Region{Name: name, Place: at})
	return name
}

func (b *builder) findPool(name string) *policy.Pool {
	for i := range b.pools {
		if b.pools[i].Name == name {
			return &b.pools[i]
		}
	}
	return nil
}

// addService queues a service for validation by finish.
func (b *builder) addService(at position, s policy.Service) {
	if s.Answers == 1 {
		s.Answers = 0 // the default
	}
	b.services = append(b.services, pendingService{at, s})
}

// finish validates each service, and returns a configuration of the valid ones and the objects that they use.
func (b *builder) finish() (*Result, error) {
	c := &policy.Config{}
	owners := map[dnszone.Name]bool{}
	used := map[string]bool{}
	for _, s := range b.services {
		b.flattenIfNeeded(s)
	}

	for _, s := range b.services {
		if !b.validateService(s, owners) {
			continue
		}

		for _, n := range s.spec.Owners() {
			owners[n] = true
		}

		for pool := range poolsOf(&s.spec) {
			used[pool] = true
		}

		if v4, v6 := b.addressFamilies(&s.spec); v4 && v6 {
			b.noteSharedVerdicts(s)
			s.spec.Families = "independent" // all source servers steer IPv4 and IPv6 independently
		}
		if len(s.spec.Names) == 1 {
			s.spec.Name, s.spec.Names = s.spec.Names[0], nil
		}
		c.Services = append(c.Services, s.spec)
	}

	monitors, regions := map[string]bool{}, map[string]bool{}
	renamed := map[string]string{} // so that unused pools leave no gaps among the suffixes
	for _, p := range b.pools {
		if old := p.Name; used[old] {
			p.Name = b.poolBases[old]
			renamed[old] = addUnique(&c.Pools, p, func(p *policy.Pool) *string { return &p.Name })
			monitors[p.Monitor], regions[p.Region] = true, true
			for _, e := range p.Endpoints {
				monitors[e.Monitor] = true
			}
		}
	}

	for i := range c.Services {
		c.Services[i].Steer = replacePools(c.Services[i].Steer, func(name string) string { return renamed[name] })
	}

	for _, m := range b.monitors {
		if monitors[m.Name] {
			c.Monitors = append(c.Monitors, m)
		}
	}

	for _, r := range b.regions {
		if regions[r.Name] {
			c.Regions = append(c.Regions, r)
		}
	}

	if err := c.Validate(); err != nil {
		return nil, fmt.Errorf("importer bug: the translated document is invalid: %w", err)
	}

	slices.SortStableFunc(b.notes, func(x, y Note) int {
		return cmp.Or(strings.Compare(x.File, y.File), x.Line-y.Line)
	})
	return &Result{Config: c, Zones: b.zones, Notes: b.notes}, nil
}

// noteSharedVerdicts notes the monitored endpoints that were merged from an IPv4 and an IPv6 address.
func (b *builder) noteSharedVerdicts(s pendingService) {
	for pool := range poolsOf(&s.spec) {
		p := b.findPool(pool)
		if p.Monitor != "" && slices.ContainsFunc(p.Endpoints, func(e policy.Endpoint) bool { return !e.IsCNAME() && e.Has(policy.IPv4) && e.Has(policy.IPv6) }) {
			b.note(s.at, "%s: each IPv4 address is paired with an IPv6 address as one endpoint, so they fail over together", s.spec.ID())
		}
	}
}

// addressFamilies reports whether a service has IPv4 endpoints and IPv6 endpoints.
func (b *builder) addressFamilies(s *policy.Service) (v4, v6 bool) {
	for pool := range poolsOf(s) {
		for _, e := range b.findPool(pool).Endpoints {
			v4 = v4 || (!e.IsCNAME() && e.Has(policy.IPv4))
			v6 = v6 || (!e.IsCNAME() && e.Has(policy.IPv6))
		}
	}
	return v4, v6
}

// validateService reports whether apply would accept a service and its pools, and notes the reasons if not. owners
// holds the names that earlier services steer.
func (b *builder) validateService(s pendingService, owners map[dnszone.Name]bool) bool {
	name := s.spec.ID()
	for _, n := range s.spec.Owners() {
		if owners[n] {
			b.noteSkipped(s.at, "%s is already steered by an earlier entry of this import, and a name can belong to only one service", n)
			return false
		}
	}

	trial := policy.Config{Regions: b.regions, Services: []policy.Service{s.spec}}
	for pool := range poolsOf(&s.spec) {
		if p := b.findPool(pool); p != nil && !slices.ContainsFunc(trial.Pools, func(o policy.Pool) bool { return o.Name == pool }) {
			trial.Pools = append(trial.Pools, *p)
		}
	}

	for _, m := range b.monitors { // only its own, so that another service's monitor cannot make it invalid
		uses := func(p policy.Pool) bool {
			return p.Monitor == m.Name || slices.ContainsFunc(p.Endpoints, func(e policy.Endpoint) bool { return e.Monitor == m.Name })
		}
		if slices.ContainsFunc(trial.Pools, uses) {
			trial.Monitors = append(trial.Monitors, m)
		}
	}

	if target := b.steeredTarget(trial.Pools); target != "" {
		b.noteSkipped(s.at, `service %s is not imported: it would answer with the addresses of %s, but that name is also a Meridian service, and one service cannot look up another; give both names the same "steer" rules, or a shared template`, name, target)
		return false
	}

	if e, ok := errors.AsType[*apierr.Error](trial.Validate()); ok {
		for _, p := range e.Problems {
			b.noteSkipped(s.at, "service %s: %s", name, p.Message)
		}
		return false
	}

	b.dropUnsteered(s, trial.Pools)
	b.noteStaticRecords(s, trial.Pools)
	return true
}

// placeAt returns a place with the given coordinates.
func placeAt(lat, lon float64) *location.Place { return &location.Place{Lat: &lat, Lon: &lon} }
