package demo

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"time"

	"github.com/miekg/dns"
)

// demoNetworks lists where the demo's simulated clients are, and their requests per second.
var demoNetworks = []struct {
	address string
	rate    int
}{
	{"8.8.8.8", 250}, {"73.15.0.1", 150}, // United States
	{"91.10.0.1", 200}, {"90.1.0.1", 150}, // Germany, France
	{"165.21.0.1", 100}, {"126.0.0.1", 100}, // Singapore, Japan
}

// demoHabits divides each network's clients by how long they keep an address. Most follow the TTL; the others give a
// drain its tail.
var demoHabits = []struct{ percent, seconds int }{{36, 2}, {34, 4}, {20, 6}, {8, 8}, {2, 11}}

const (
	demoLoadEvery = 5     // seconds between reports of the regions' loads
	demoLoadAge   = "30s" // how long each is valid
)

// demoClients is the simulated traffic of the demo. The clients ask the nodes' DNS. Each group sends one real
// request a second, whose result stands for all of its requests.
type demoClients struct {
	*demo
	token  string
	second int
	region map[[2]int]int // by network and habit: the index of the region that the clients use
}

// run reports the traffic every second until ctx is done. It ignores errors, because visitors may break anything.
func (c *demoClients) run(ctx context.Context) {
	for from := time.Now().Truncate(time.Second); ; {
		select {
		case <-ctx.Done():
			return
		case <-time.After(time.Until(time.Now().Truncate(time.Second).Add(time.Second))):
		}
		to := time.Now().Truncate(time.Second)
		_ = c.report(ctx, to, min(max(to.Sub(from), time.Second), time.Minute))
		from = to
	}
}

// report lets the clients that are due resolve again, and reports the period that ends at the given time, as each
// region's access log and metrics would.
func (c *demoClients) report(ctx context.Context, end time.Time, period time.Duration) error {
	type object = map[string]any
	var observations, loads []object
	rates := make([]int, len(demoRegions))
	for n, network := range demoNetworks {
		for h, habit := range demoHabits {
			key := [2]int{n, h}
			if _, resolved := c.region[key]; !resolved || (c.second+3*n)%habit.seconds == 0 {
				c.resolve(ctx, key)
			}

			i, resolved := c.region[key]
			if !resolved {
				continue
			}

			status, err := demoRequest(ctx, demoRegions[i].backend)
			if err != nil { // a broken server logs nothing
				continue
			}

			rate := network.rate * habit.percent / 100
			rates[i] += rate
			count, failed := rate*int(period/time.Second), 0
			if status >= http.StatusInternalServerError {
				failed = count
			}

			client := net.ParseIP(network.address).To4()
			client[2] += byte(h) // each group has a /24 of its own
			observations = append(observations, object{
				"at": end.Add(-time.Millisecond), "client": client, "count": count, "errors": failed,
				"endpoint": demoRegions[i].backend, "service": "www.example.com", "source": "demo",
			})
		}
	}

	for i, r := range demoRegions {
		observations = append(observations, object{"at": end, "heartbeat": period.String(), "endpoint": r.backend, "source": "demo"})
		loads = append(loads, object{"target": "region/" + r.name, "value": rates[i], "maxAge": demoLoadAge})
	}

	put := func(path string, value object) error {
		body, _ := json.Marshal(value) // numbers, strings and times always encode
		return c.request(ctx, http.MethodPut, "http://"+demoRegions[0].api+"/api/v1/"+path, c.token, "application/json", body, nil)
	}
	c.second++
	if err := put("observations", object{"observations": observations}); err != nil || c.second%demoLoadEvery != 1 {
		return err
	}
	return put("load", object{"loads": loads})
}

// resolve updates the region of one group of clients. If the query fails, they stay where they are.
func (c *demoClients) resolve(ctx context.Context, key [2]int) {
	address, err := demoResolve(ctx, demoRegions[key[0]%len(demoRegions)].dns, demoNetworks[key[0]].address)
	if err != nil {
		return
	}

	delete(c.region, key)
	for i, r := range demoRegions {
		if r.backend == address {
			c.region[key] = i
		}
	}
}

// demoRequest returns the status with which a backend answers a request for its home page.
func demoRequest(ctx context.Context, backend string) (status int, err error) {
	ctx, cancel := context.WithTimeout(ctx, 5*time.Second)
	defer cancel()

	req, err := http.NewRequestWithContext(ctx, http.MethodHead, "http://"+backend+":8000/", nil)
	if err != nil {
		return 0, err
	}

	res, err := http.DefaultClient.Do(req)
	if err != nil {
		return 0, err
	}
	return res.StatusCode, res.Body.Close()
}

// demoResolve returns the address that a node gives a client for www.example.com.
func demoResolve(ctx context.Context, server, client string) (string, error) {
	ctx, cancel := context.WithTimeout(ctx, 500*time.Millisecond) // a drill may have silenced the node
	defer cancel()

	q := new(dns.Msg).SetQuestion("www.example.com.", dns.TypeA)
	q.SetEdns0(1232, false)
	q.IsEdns0().Option = append(q.IsEdns0().Option, &dns.EDNS0_SUBNET{
		Code: dns.EDNS0SUBNET, Family: 1, SourceNetmask: 24, Address: net.ParseIP(client).Mask(net.CIDRMask(24, 32)),
	})

	reply, _, err := new(dns.Client).ExchangeContext(ctx, q, server)
	if err != nil {
		return "", err
	}

	for _, record := range reply.Answer {
		if a, ok := record.(*dns.A); ok {
			return a.A.String(), nil
		}
	}
	return "", fmt.Errorf("the demo nameserver %s returned no A record for www.example.com", server)
}
