package harness

import (
	"fmt"
	"net/http"
)

// CheckVoters returns nil if the first node knows a leader and exactly want voters.
func (c *Cluster) CheckVoters(want int) error {
	st, err := c.Status(0)
	if err != nil {
		return err
	}

	voters := 0
	for _, m := range st.Members {
		if m.Voter {
			voters++
		}
	}

	if voters != want || st.Leader == "" {
		return fmt.Errorf("%d voters, leader %q", voters, st.Leader)
	}
	return nil
}

// CheckHealthy returns nil if every node has one endpoint per region, and sees all of them up.
func (c *Cluster) CheckHealthy() error { return c.CheckEndpointsUp(len(c.Regions)) }

// CheckEndpointsUp returns nil if every node has the given number of endpoints, and sees all of them up.
func (c *Cluster) CheckEndpointsUp(endpoints int) error {
	for i := range c.Nodes {
		var h struct {
			Items []struct{ Endpoint, Measured string }
		}
		if err := c.CallAPI(i, http.MethodGet, "/health", "", nil, &h); err != nil {
			return err
		}
		if len(h.Items) != endpoints {
			return fmt.Errorf("node %d knows %d endpoints", i, len(h.Items))
		}

		for _, e := range h.Items {
			if e.Measured != "up" {
				return fmt.Errorf("node %d holds %s to be %s", i, e.Endpoint, e.Measured)
			}
		}
	}

	return nil
}

// CheckUnanimouslyUp returns nil if every vantage sees every endpoint up, all nodes agree, and nothing is drained.
func (c *Cluster) CheckUnanimouslyUp() error {
	if err := c.CheckHealthy(); err != nil {
		return err
	}

	for i := range c.Nodes {
		var h struct {
			Items []struct {
				Endpoint, Effective string
				Checks              []struct {
					Reports []struct {
						Fresh, Abstaining bool
						Status            string
					}
				}
			}
		}
		if err := c.CallAPI(i, http.MethodGet, "/health", "", nil, &h); err != nil {
			return err
		}

		for _, e := range h.Items {
			see := 0
			for _, r := range e.Checks[0].Reports {
				if r.Fresh && !r.Abstaining && r.Status == "up" {
					see++
				}
			}
			if e.Effective != "up" || see != len(c.Nodes) {
				return fmt.Errorf("%s is %s and %d see it up", e.Endpoint, e.Effective, see)
			}
		}
	}

	return nil
}
