package bench

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"slices"
	"testing"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

const (
	fleetSize      = 200
	replacedPerDay = 100 // each with a registration, a drain and a deregistration
	deployedPerDay = 50  // each with a token, a drain and its end
	writesPerDay   = 3 * (replacedPerDay + deployedPerDay)
	notedPerDay    = 10 // deployments that also write a record with their token, on the days that pass in batches
	firstWeek      = 7  // days on which a person writes a record
	maxWriters     = 10 // at once, between samples

	personName = "anna" // of the person's token

	maxStartRatio = 5
	maxWriteRatio = 2
)

// TestAge ages three nodes by MERIDIAN_BENCH_DAYS of deployments and autoscaling, and checks that starts and writes stay
// cheap, that lists stay short, and that the audit log keeps a person's changes. `make bench-age` runs it.
//
// To save time, the days between samples send their writes in batches, unless MERIDIAN_BENCH_BATCH is 0.
func TestAge(t *testing.T) {
	tier.Measurement(t, "MERIDIAN_BENCH_DAYS", "bench-age")
	days := benchSetting(t, "DAYS", 0)
	if days < 1 {
		t.Fatalf("MERIDIAN_BENCH_DAYS is %d, want at least 1", days)
	}

	began := time.Now()
	f := startFleet(t)
	pass := f.passDayInBatches
	if benchSetting(t, "BATCH", 1) == 0 {
		pass = func(day int) { f.Must(f.passDay(day, maxWriters)) }
	}

	var person deployToken
	f.Must(f.send(http.MethodPost, "/tokens", object{"name": personName, "role": "editor"}, &person))

	for day := range days {
		age := day + 1
		if age <= firstWeek {
			f.Must(f.note(person.Token, -age))
		}
		if age != days && !slices.Contains([]int{30, 90, 180}, age) {
			pass(day)
			continue
		}

		t.Run(fmt.Sprint(age, "-days"), func(t *testing.T) { f.compareWithNew(t, day) })
		t.Logf("%d days took %v", age, time.Since(began).Round(time.Second))
	}

	var audit struct {
		Items []struct{}
		First int
	}
	f.Must(f.send(http.MethodGet, "/audit?actor="+personName, nil, &audit))
	t.Logf("the audit log has evicted %d entries", audit.First-1)
	if got, want := len(audit.Items), min(days, firstWeek); got != want {
		t.Errorf("the audit log has %d of the person's changes, want %d", got, want)
	}
}

// liveLists are the routes that list what is there now, as opposed to a history.
var liveLists = []string{"/controls", "/servers", "/targets", "/health", "/pool-health", "/pools/web", "/sources", "/load", "/status", "/tokens"}

// listLengths returns the length of each list in the responses of liveLists. It counts neither the person's token nor
// expired ones, which stay listed for a time that the benchmark does not let pass. Nor does it count advice, because
// the status rightly says that so fast a pace turns the audit log over.
func (f *fleet) listLengths() map[string]int {
	lengths := map[string]int{}
	var count func(at string, v any)
	count = func(at string, v any) {
		switch v := v.(type) {
		case map[string]any:
			for key, field := range v {
				count(at+" "+key, field)
			}
		case []any:
			lengths[at] = len(slices.DeleteFunc(v, func(item any) bool {
				fields, _ := item.(map[string]any)
				return fields["expired"] == true || fields["advice"] == true || fields["name"] == personName
			}))
		}
	}

	for _, path := range liveLists {
		var body any
		f.Must(f.send(http.MethodGet, path, nil, &body))
		count(path, body)
	}
	return lengths
}

// compareLists checks that no list is longer than that of a new cluster with as many servers.
func (f *fleet) compareLists(fresh *fleet) {
	f.awaitDrainsEnded()
	fresh.awaitDrainsEnded()

	awaitSlowly(f.T, 2*time.Minute, "lists as short as a new cluster's", func() (err error) {
		want := fresh.listLengths()
		for list, n := range f.listLengths() {
			if n > want[list] {
				err = errors.Join(err, fmt.Errorf("%s has %d items, want %d", list, n, want[list]))
			}
		}
		return err
	})
}

// compareWithNew passes one day, and compares the cost of its writes and of a start with those of a new cluster. Both
// clusters write at the same time, because a machine's speed varies.
func (f *fleet) compareWithNew(t *testing.T, day int) {
	defer func(outer *testing.T) { f.T = outer }(f.T)
	f.T = t

	fresh := startFleet(t)
	newStart := median(fresh.measureStarts())
	f.awaitDrainsEnded()

	before, newBefore := f.cpuTime(), fresh.cpuTime()
	var both errgroup.Group
	var write, newWrite time.Duration
	both.Go(func() error {
		defer func() { write = (f.cpuTime() - before) / writesPerDay }()
		return f.passDay(day, 1)
	})
	both.Go(func() error {
		defer func() { newWrite = (fresh.cpuTime() - newBefore) / writesPerDay }()
		return fresh.passDay(0, 1)
	})
	f.Must(both.Wait())
	f.compareLists(fresh)

	// The starts come last, because they clear whatever has grown in memory.
	memory, disk := residentBytes(f.Nodes[0].Cmd.Process.Pid), directorySize(f.Nodes[0].DataDir)
	start := slices.Max(f.measureStarts())

	t.Log("| Days | Start (new), s | Write (new), ms | Memory, MiB | Disk, MiB |")
	t.Logf("| %d | %.2f (%.2f) | %d (%d) | %d | %d |", day+1, start.Seconds(), newStart.Seconds(), write.Milliseconds(), newWrite.Milliseconds(), memory>>20, disk>>20)
	if start > maxStartRatio*newStart {
		t.Errorf("a start takes over %d times the CPU of a new node's", maxStartRatio)
	}
	if write > maxWriteRatio*newWrite {
		t.Errorf("a write takes over %d times the CPU of a new cluster's", maxWriteRatio)
	}
}

// fleet is a cluster with one autoscaled pool. Its servers are numbered in the order of their registration.
type fleet struct {
	*installation
	tokens [900]deployToken // the latest, by the deployment's number
}

// deployToken is the token of one deployment.
type deployToken struct {
	ID      string
	Token   string
	expires time.Time
}

// fleetConfig has the shortest TTL, because drains last until their TTL windows close, and a day takes only seconds.
const fleetConfig = `
regions: [{name: us, place: {iata: IAD}}, {name: eu, place: {iata: FRA}}]
monitors: [{name: web, tcp: {port: %d}, interval: 30s}]
pools:
  - {name: web, region: us, monitor: web, endpoints: [{name: base, address: 127.19.0.1}]}
  - {name: spare, region: eu, monitor: web, endpoints: [{name: a, address: 127.19.0.2}]}
services: [{name: www.example.com, ttl: 1, steer: {failover: [{pool: web}, {pool: spare}]}}]
`

// startFleet starts three nodes, and registers the first servers.
func startFleet(t *testing.T) *fleet {
	f := &fleet{installation: &installation{Cluster: harness.NewCluster(t)}}
	f.Client = &http.Client{Transport: &http.Transport{MaxIdleConnsPerHost: maxWriters}}

	servers, err := net.Listen("tcp4", ":0") // for every loopback address
	f.Must(err)
	t.Cleanup(func() { servers.Close() })
	go func() {
		for conn, err := servers.Accept(); err == nil; conn, err = servers.Accept() {
			conn.Close()
		}
	}()

	for i := range f.Nodes {
		f.Start(i)
	}
	harness.Eventually(t, time.Minute, "three voters", func() error { return f.CheckVoters(3) })

	f.Must(f.CallAPI(0, http.MethodPut, "/zones/"+f.Zone, "text/dns", harness.DemoZone, nil))
	f.Must(f.CallAPI(0, http.MethodPut, "/config", "application/yaml", fmt.Appendf(nil, fleetConfig, servers.Addr().(*net.TCPAddr).Port), nil))
	for n := range fleetSize {
		f.Must(f.register(n))
	}
	return f
}

func serverName(n int) string { return fmt.Sprint("i-", n) }
func serverPath(n int) string { return "/pools/web/endpoints/" + serverName(n) }

// serverEndpoint returns the endpoint of server n.
func serverEndpoint(n int) object {
	return object{
		"name": serverName(n), "owner": "autoscaler", "removeAfter": "10m", "address": fmt.Sprintf("127.%d.%d.%d", 20+n>>16, byte(n>>8), byte(n)),
		"labels": object{"type": "m7g.large", "image": "web-2026-11-03-1", "group": "web-production"},
	}
}

// serverDrain returns a drain of server n.
func serverDrain(n int, reason string) object {
	return object{"target": "endpoint/web/" + serverName(n), "action": "drain", "reason": reason}
}

// register adds server n to the pool.
func (f *fleet) register(n int) error {
	return f.send(http.MethodPut, serverPath(n), serverEndpoint(n), nil)
}

// replace registers a new server, and drains and deregisters server n.
func (f *fleet) replace(n int) error {
	if err := f.register(n + fleetSize); err != nil {
		return err
	}
	if err := f.send(http.MethodPost, "/controls", serverDrain(n, "scaling in"), nil); err != nil {
		return err
	}
	return f.send(http.MethodDelete, serverPath(n), nil, nil)
}

// createToken creates a deployment's token, which expires soon.
func (f *fleet) createToken(number int) error {
	token := &f.tokens[number%len(f.tokens)]
	if time.Now().Before(token.expires) { // the days pass so quickly that valid tokens would reach their limit
		if err := f.send(http.MethodDelete, "/tokens/"+token.ID, nil, nil); err != nil {
			return err
		}
	}

	token.expires = time.Now().Add(time.Minute - time.Second)
	return f.send(http.MethodPost, "/tokens", object{"name": fmt.Sprint("deploy-", number), "role": "editor", "expiresIn": "1m"}, token)
}

// as returns the cluster, for requests with a token.
func (f *fleet) as(token string) *installation {
	return &installation{Cluster: f.Cluster, token: token}
}

// note writes a number into a record, with a token. People and deployments thus make the same kind of change.
func (f *fleet) note(token string, number int) error {
	name := "note." + f.Zone
	record := object{"name": name, "type": "TXT", "ttl": 60, "records": []string{fmt.Sprintf(`"%d"`, number)}}
	return f.as(token).send(http.MethodPut, "/zones/"+f.Zone+"/rrsets/"+name+"/TXT", record, nil)
}

// deploy creates a token, and with it drains a server and puts it back.
func (f *fleet) deploy(number, server int) error {
	if err := f.createToken(number); err != nil {
		return err
	}

	job := f.as(f.tokens[number%len(f.tokens)].Token)
	var drain struct{ ID string }
	if err := job.send(http.MethodPost, "/controls", serverDrain(server, "deployment"), &drain); err != nil {
		return err
	}
	return job.send(http.MethodDelete, "/controls/"+drain.ID, nil, nil)
}

// passDay makes a day's writes. It replaces the oldest servers, and deploys to others.
func (f *fleet) passDay(day, writers int) error {
	var all errgroup.Group
	all.SetLimit(writers)

	oldest := day * replacedPerDay
	for i := range replacedPerDay {
		all.Go(func() error { return f.replace(oldest + i) })
		if i < deployedPerDay {
			all.Go(func() error { return f.deploy(day*deployedPerDay+i, oldest+replacedPerDay+i) })
		}
	}
	return all.Wait()
}

// passDayInBatches is like passDay, but sends all except the tokens and their records in a few batches.
func (f *fleet) passDayInBatches(day int) {
	const rounds = 5

	var tokens errgroup.Group
	tokens.SetLimit(maxWriters)
	for i := range deployedPerDay {
		tokens.Go(func() error {
			number := day*deployedPerDay + i
			if err := f.createToken(number); err != nil || i >= notedPerDay {
				return err
			}
			return f.note(f.tokens[number%len(f.tokens)].Token, number)
		})
	}
	f.Must(tokens.Wait())

	oldest := day * replacedPerDay
	for round := range rounds {
		var first, second []object
		for i := round; i < deployedPerDay; i += rounds {
			first = append(first, object{"putControl": serverDrain(oldest+replacedPerDay+i, "deployment")})
		}
		for n := oldest + round; n < oldest+replacedPerDay; n += rounds {
			first = append(first, object{"putEndpoint": object{"pool": "web", "endpoint": serverEndpoint(n + fleetSize)}})
			first = append(first, object{"putControl": serverDrain(n, "scaling in")})
			second = append(second, object{"deleteEndpoint": object{"pool": "web", "name": serverName(n)}})
		}

		var drains struct{ Made []string }
		f.Must(f.send(http.MethodPost, "/changes", object{"changes": first}, &drains))
		if round == 0 { // if all were left to end by themselves, those of many days would be in force at once
			drains.Made = drains.Made[:deployedPerDay/rounds]
		}

		for _, id := range drains.Made {
			second = append(second, object{"deleteControl": object{"id": id}})
		}
		f.Must(f.send(http.MethodPost, "/changes", object{"changes": second}, nil))
	}
}

// awaitDrainsEnded waits for the drains of deregistered servers to end, as they would within a real day.
func (f *fleet) awaitDrainsEnded() {
	awaitSlowly(f.T, 5*time.Minute, "the end of the drains", func() error {
		var controls struct{ Items []struct{} }
		if err := f.send(http.MethodGet, "/controls", nil, &controls); err != nil || len(controls.Items) == 0 {
			return err
		}
		return fmt.Errorf("%d are left", len(controls.Items))
	})
}

// cpuTime returns the CPU time that all nodes have used.
func (f *fleet) cpuTime() (sum time.Duration) {
	for _, p := range f.Nodes {
		sum += cpuTime(f.T, p.Cmd.Process.Pid)
	}
	return sum
}

// measureStarts kills and starts each node in turn, and returns the CPU time that each used until its first answer.
func (f *fleet) measureStarts() (used []time.Duration) {
	for i, p := range f.Nodes {
		p.Kill()
		f.Start(i)
		harness.Eventually(f.T, 10*time.Minute, "an answer", func() error {
			addresses, err := f.QueryWWW(i, f.Regions[0].ClientSubnet)
			if err == nil && len(addresses) == 0 {
				return errors.New("it has no address")
			}
			return err
		})

		used = append(used, cpuTime(f.T, p.Cmd.Process.Pid))
		harness.Eventually(f.T, time.Minute, "three voters", func() error { return f.CheckVoters(3) })
	}

	f.Client.CloseIdleConnections()
	return used
}
