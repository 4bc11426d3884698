// Package shipper turns the lines of access logs into the counts and heartbeats that meridian sidecar and meridian
// observe send. It reads no clock and no file.
package shipper

import (
	"errors"
	"maps"
	"net/netip"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/accesslog"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/tail"
)

const (
	maxBacklog = 100_000 // observations kept while no node accepts them

	// probeCredit is how many seconds' worth of probes may be logged at once, as their times and those of the log vary.
	probeCredit = 60

	ratePeriod = 5 * time.Second // over which Rate averages

	// maxUnparsed is how many lines in a row may have another format, such as a server's messages when it starts.
	maxUnparsed = 50
)

// A Shipper counts the requests of one source. Count and Rate may be called concurrently with the other
// methods.
type Shipper struct {
	Endpoint, Service, Source string
	IgnoredPaths              []string

	// Witness, if set, gets each line that is not left out for its path, and reports whether that is a marked request.
	Witness func(Line, accesslog.Request) bool
	// Proof, if set, goes with the heartbeat of the next period.
	Proof *tail.Proof

	ProbePaths []string     // of the HTTP and HTTPS monitors
	Probers    []netip.Addr // the cluster's members
	ProbeRate  float64      // connections per second from each of them

	backlog [][]policy.Observation // unsent periods, oldest first
	history tail.Series            // what the periods with a proof show

	mu       sync.Mutex
	counts   map[group]tally        // requests in the current period
	unparsed map[string]BadLine     // by file, in the current period
	streaks  map[string]int         // by file: the lines that could not be parsed since the last request
	settled  map[string]bool        // the files that have shown a client, or were reported for showing none
	noClient map[string]string      // by file: a request without a client in the current period
	probes   map[netip.Addr]float64 // by member: the connections taken for probes, less those that were due since
	hasAgent map[string]bool        // the logs in which a probe's User-Agent has appeared
	replay   *replay                // nil once the log is known to be live
	behind   bool                   // the current period may have lines from long ago
	recent   []total                // the latest periods without a gap, oldest first
}

// A total is the number of requests in one period.
type total struct {
	from, to time.Time
	requests int
}

// A group identifies the requests that are counted together.
type group struct {
	client    netip.Prefix
	hasStatus bool
}

// A tally counts requests, and those among them that failed.
type tally struct{ requests, errors int }

// errNoClient is the error for a log whose lines are understood, but lack the client.
var errNoClient = errors.New("no request so far shows its client's address, so one scanner's errors look like everybody's (in JSON, use a key such as remote_addr)")

// BadLine is a line that was not understood, or not fully.
type BadLine struct {
	Line string
	Err  error
}

// SetProbes sets ProbePaths, Probers and ProbeRate.
func (s *Shipper) SetProbes(paths []string, probers []netip.Addr, rate float64) {
	s.mu.Lock()
	defer s.mu.Unlock()

	s.ProbePaths = paths
	s.Probers = probers
	s.ProbeRate = rate
}

// Quiet reports whether the current period has had no request so far, in a log that is known to be live.
func (s *Shipper) Quiet() bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return len(s.counts) == 0 && s.replay == nil && !s.behind
}

// Unparsable returns the sorted files of which no recent line could be parsed.
func (s *Shipper) Unparsable() (files []string) {
	s.mu.Lock()
	defer s.mu.Unlock()

	for file, n := range s.streaks {
		if n > maxUnparsed {
			files = append(files, file)
		}
	}

	slices.Sort(files)
	return files
}

// Rate returns the requests per second in the latest periods. measured is false if those were not read, or are old.
func (s *Shipper) Rate(now time.Time) (rate float64, measured bool) {
	s.mu.Lock()
	defer s.mu.Unlock()

	if len(s.recent) == 0 {
		return 0, false
	}

	requests := 0
	for _, period := range s.recent {
		requests += period.requests
	}

	end := s.recent[len(s.recent)-1].to
	return float64(requests) / end.Sub(s.recent[0].from).Seconds(), now.Sub(end) <= 3*ratePeriod
}

// addTotal adds the current period to those from which Rate is computed. The caller must hold s.mu.
func (s *Shipper) addTotal(from, to time.Time) {
	if !to.After(from) { // the clock was set back, or the period is the incomplete first one
		s.recent = nil
		return
	}

	period := total{from: from, to: to}
	for _, n := range s.counts {
		period.requests += n.requests
	}

	s.recent = append(s.recent, period)
	for len(s.recent) > 1 && to.Sub(s.recent[1].from) >= ratePeriod {
		s.recent = s.recent[1:]
	}
}

// ExpectReplay says that the log may begin with old lines, as the output of docker logs does. They are not sent, because
// they would inflate the rate with which a drain is compared.
func (s *Shipper) ExpectReplay() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.replay = &replay{}
}

// EndReplay makes the next period send the old lines after all, for a log that turns out to consist of nothing else.
func (s *Shipper) EndReplay() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.replay, s.behind = nil, false
}

// Count counts one line of a log. A line in an unknown format may be a request, so it counts as one.
func (s *Shipper) Count(file, line string) {
	r, err := accesslog.Parse(line)

	s.mu.Lock()
	defer s.mu.Unlock()

	if s.counts == nil {
		s.counts = map[group]tally{}
		s.unparsed = map[string]BadLine{}
		s.streaks = map[string]int{}
		s.settled = map[string]bool{}
		s.noClient = map[string]string{}
		s.probes = map[netip.Addr]float64{}
		s.hasAgent = map[string]bool{}
	}
	if s.replay != nil {
		s.replay.add(line)
	}
	if errors.Is(err, accesslog.ErrFormat) && s.unparsed[file].Err == nil {
		s.unparsed[file] = BadLine{line, err}
	}
	if errors.Is(err, accesslog.ErrFormat) {
		s.streaks[file]++
	} else if err == nil {
		delete(s.streaks, file)
	}

	if errors.Is(err, accesslog.ErrNotRequest) || !s.isTraffic(Line{Log: file, Text: line}, r) {
		return
	}

	g := group{client: netip.PrefixFrom(netip.IPv4Unspecified(), 0), hasStatus: (r.Status != 0 || r.Unanswered) && !s.mayBeProbe(r)}
	if r.Client.IsValid() {
		g.client = policy.ClientPrefix(netip.PrefixFrom(r.Client.WithZone(""), r.Client.BitLen()))
		s.settled[file] = true
	} else if err == nil {
		s.noClient[file] = line
	}

	n := s.counts[g]
	n.requests++
	if g.hasStatus && r.Failed() {
		n.errors++
	}
	s.counts[g] = n
}

// isTraffic reports whether a request is neither marked, a probe nor for an ignored path. The caller must hold s.mu.
func (s *Shipper) isTraffic(line Line, r accesslog.Request) bool {
	line.Mark, line.Probe = findMark(line.Text), s.isProbe(r)
	if r.Probe {
		s.hasAgent[line.Log] = true
	}

	ignored := r.Path != "" && slices.Contains(s.IgnoredPaths, r.Path)
	if ignored && line.Mark == "" && !line.Probe && r.Path != "/" { // the root is what a marked request asks for
		return false
	}

	marked := line.Mark != ""
	if s.Witness != nil {
		marked = s.Witness(line, r)
	}
	return !marked && !line.Probe && !ignored && !s.takeUnlabelledProbe(line.Log, r)
}

// isProbe reports whether a request is a probe. Clients can share a member's address. So without a User-Agent, it must be for a
// monitor's path other than the root. The caller must hold s.mu.
func (s *Shipper) isProbe(r accesslog.Request) bool {
	return r.Probe || (slices.Contains(s.Probers, r.Client) && r.Path != "/" && slices.Contains(s.ProbePaths, r.Path))
}

// takeUnlabelledProbe reports whether a line that a client could also cause counts as a probe: a connection without a request,
// or a request for a monitored root in a log without the User-Agent. Those of a member do, up to the rate at which it sends
// probes. The caller must hold s.mu.
func (s *Shipper) takeUnlabelledProbe(log string, r accesslog.Request) bool {
	root := r.Path == "/" && !s.hasAgent[log] && slices.Contains(s.ProbePaths, "/")
	return slices.Contains(s.Probers, r.Client) && (root || !strings.HasPrefix(r.Path, "/")) && s.takeCredit(r.Client)
}

// mayBeProbe reports whether a request that counts as traffic may still be a probe, in a log without the User-Agent or
// behind NAT. Its status would distort the share of errors. The caller must hold s.mu.
func (s *Shipper) mayBeProbe(r accesslog.Request) bool {
	if !slices.Contains(s.ProbePaths, r.Path) {
		return false
	}
	return r.Path != "/" || (slices.Contains(s.Probers, r.Client) && s.takeCredit(r.Client))
}

// takeCredit reports whether a member can have sent one more probe, and counts it if so.
func (s *Shipper) takeCredit(member netip.Addr) bool {
	if s.probes[member] >= probeCredit*s.ProbeRate {
		return false
	}

	s.probes[member]++
	return true
}

// ClosePeriod moves the counts to the backlog, with a heartbeat, and returns a bad line of each file that had one.
// Unless all logs were read, it drops the counts instead, because a node would take them for all of the traffic. It
// also drops those of the period in which the reader catches up.
func (s *Shipper) ClosePeriod(from, to time.Time, read bool) map[string]BadLine {
	s.mu.Lock()
	defer s.mu.Unlock()

	for member, n := range s.probes {
		s.probes[member] = max(0, n-s.ProbeRate*max(0, to.Sub(from).Seconds()))
	}

	replaying := s.replay != nil && s.replay.racing(to)
	if s.replay != nil && s.replay.over() {
		s.replay = nil
	}

	switch {
	case replaying: // the counts are kept for EndReplay
		s.behind = true
		s.recent = nil
	case !read || s.behind:
		s.behind = !read
		s.recent = nil
		clear(s.counts)
	default:
		period := s.observations(from, to)
		s.enqueue(period, to)
		s.addHistory(period)
		s.addTotal(from, to)
		clear(s.counts)
	}

	return s.takeBadLines()
}

// takeBadLines returns and forgets the bad lines of the current period. A log without clients is reported only once,
// because its requests still count. The caller must hold s.mu.
func (s *Shipper) takeBadLines() map[string]BadLine {
	bad := maps.Clone(s.unparsed)
	for file, line := range s.noClient {
		if !s.settled[file] {
			bad[file] = BadLine{line, errNoClient}
			s.settled[file] = true
		}
	}

	clear(s.unparsed)
	clear(s.noClient)
	return bad
}

// observations returns the counts of a period and its heartbeat. The counts of a long period are spread over its seconds,
// so that they do not look like a burst at its end.
func (s *Shipper) observations(from, to time.Time) (list []policy.Observation) {
	length := to.Sub(from)
	vouched := length >= time.Second && length <= tail.MaxSilence*time.Second
	seconds := 1
	if vouched {
		seconds = int(length / time.Second)
	}

	for g, n := range s.counts {
		parts := min(n.requests, seconds)
		for i := range parts {
			at := to.Add(-time.Millisecond - time.Duration(i*seconds/parts)*time.Second)
			part := func(total int) int { return (total + parts - 1 - i) / parts }
			list = append(list, policy.Observation{
				At: at, Client: g.client, Endpoint: s.Endpoint, Service: s.Service, Source: s.Source,
				Count: part(n.requests), HasStatus: g.hasStatus, Errors: part(n.errors),
			})
		}
	}

	if vouched {
		list = append(list, policy.Observation{At: to, Heartbeat: length, Proof: s.Proof, Endpoint: s.Endpoint, Source: s.Source})
	}
	return list
}

// enqueue adds a period to the backlog, and drops the oldest ones if there are too many or they are an hour old.
func (s *Shipper) enqueue(period []policy.Observation, now time.Time) {
	if len(period) > 0 {
		s.backlog = append(s.backlog, period)
	}

	size := 0
	for i, p := range slices.Backward(s.backlog) {
		size += len(p)
		if i < len(s.backlog)-1 && (size > maxBacklog || now.Sub(p[0].At) > time.Hour) {
			s.backlog = s.backlog[i+1:]
			break
		}
	}
}

// DropBacklog forgets the periods that have not been sent.
func (s *Shipper) DropBacklog() { s.backlog = nil }

// Send passes the backlog to put in batches, until that fails. It keeps the rest for the next call.
func (s *Shipper) Send(put func([]policy.Observation) error) error {
	for all := slices.Concat(s.backlog...); len(all) > 0; {
		n := min(len(all), policy.MaxObserveBatch)
		if err := put(all[:n]); err != nil {
			return err
		}

		all = all[n:]
		for n > 0 {
			sent := min(n, len(s.backlog[0]))
			n -= sent
			s.backlog[0] = s.backlog[0][sent:]
			if len(s.backlog[0]) == 0 {
				s.backlog = s.backlog[1:]
			}
		}
	}

	return nil
}
