package e2e

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/web/api"
)

// Any node accepts latency and load measurements, every node returns them, and all drop them when they expire. A
// restarted node recovers them from its disk.
func TestE2EMeasurements(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t)
	for i := range c.Nodes {
		c.Start(i)
	}
	harness.Eventually(t, 60*time.Second, "three voters", func() error { return c.CheckVoters(3) })
	c.Must(c.CallAPI(0, http.MethodPut, "/zones/"+c.Zone, "text/dns", harness.DemoZone, nil))
	c.Must(c.CallAPI(0, http.MethodPut, "/config", "application/yaml", []byte(c.DefaultConfig(harness.FastMonitor, 5)), nil))
	follower := (c.Leader() + 1) % 3
	put := func(path, body string) error {
		return c.CallAPI(follower, http.MethodPut, path, "application/json", []byte(body), nil)
	}
	lasting := fmt.Sprintf(`{"measurements":[{"client":"192.0.2.0/24","region":%q,"ms":12.5},{"country":"DE","region":%q,"ms":9}]}`, c.Regions[0].Name, c.Regions[1].Name)
	harness.Eventually(t, 30*time.Second, "the feature level is raised", func() error { return put("/latency", lasting) })
	out, err := c.RunCLI(follower, "load", "set", "region/"+c.Regions[0].Name+"=850", "--max-age", "1h")
	if err != nil || !strings.Contains(out, "=850.") {
		t.Fatalf("meridian load set: error %v, want it to confirm the load of 850:\n%s", err, out)
	}
	short := fmt.Sprintf(`{"maxAge":"1s","measurements":[{"asn":64500,"region":%q,"ms":1},{"country":"DE","region":%q,"ms":1}]}`, c.Regions[0].Name, c.Regions[0].Name)
	c.Must(put("/latency", short))
	c.Must(put("/load", fmt.Sprintf(`{"loads":[{"target":"region/%s","value":1,"maxAge":"1s"}]}`, c.Regions[1].Name)))

	holds := func(i int) error {
		var l api.LatencyPage
		var loads api.LoadList
		if err := c.CallAPI(i, http.MethodGet, "/latency", "", nil, &l); err != nil {
			return err
		}
		if err := c.CallAPI(i, http.MethodGet, "/load", "", nil, &loads); err != nil {
			return err
		}

		got := ""
		for _, s := range l.Items {
			for _, r := range s.Regions {
				got += fmt.Sprint(s.Subject, " ", r.Region, " ", r.Ms, "; ")
			}
		}

		for _, v := range loads.Items {
			got += fmt.Sprint(v.Target, " ", v.Value, "; ")
		}

		want := fmt.Sprintf("192.0.2.0/24 %s 12.5; country/DE %s 9; region/%s 850; ", c.Regions[0].Name, c.Regions[1].Name, c.Regions[0].Name)
		if got != want {
			return fmt.Errorf("node %d has %q, not %q", i, got, want)
		}
		return nil
	}
	all := func() error {
		for i := range c.Nodes {
			if err := holds(i); err != nil {
				return err
			}
		}
		return nil
	}
	harness.Eventually(t, 30*time.Second, "what is too old is gone everywhere, and the rest is there", all)
	c.Nodes[follower].Kill()
	c.Start(follower)
	harness.Eventually(t, 30*time.Second, "a node that was started again has it", all)
	beacon := fmt.Sprintf(`{"client":"91.10.3.77","measurements":[{"region":%q,"ms":43.2}]}`, c.Regions[0].Name)
	var taken api.BeaconTaken
	c.Must(c.CallAPI(follower, http.MethodPost, "/beacons", "application/json", []byte(beacon), &taken))
	if taken.Measurements != 1 {
		t.Errorf("POST /beacons = %+v, want 1 measurement taken", taken)
	}
}
