package e2e

import (
	"fmt"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// queryCookie sends a DNS cookie to node i, and returns the RCODE and the cookie to use from now on.
func queryCookie(c *harness.Cluster, i int, option string) (rcode int, next string, err error) {
	q := new(dns.Msg)
	q.Id = dns.Id()
	q.SetEdns0(1232, false)
	q.IsEdns0().Option = []dns.EDNS0{&dns.EDNS0_COOKIE{Code: dns.EDNS0COOKIE, Cookie: option}}
	client := dns.Client{Timeout: 2 * time.Second}

	m, _, err := client.Exchange(q, c.Nodes[i].DNSAddr)
	if err != nil {
		return 0, "", err
	}
	if o := m.IsEdns0(); o != nil && len(o.Option) == 1 {
		return m.Rcode, o.Option[0].(*dns.EDNS0_COOKIE).Cookie, nil
	}
	return 0, "", fmt.Errorf("node %d gives no cookie: %v", i, m)
}

// All nodes accept each other's DNS cookies. A node that restarts without a leader or peers still accepts earlier
// cookies of the others.
func TestE2ECookies(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t)
	c.StartAndConfigure(harness.FastMonitor, 5)
	var made [3]string
	harness.Eventually(t, 30*time.Second, "every node accepts every node's cookies", func() error {
		for i := range c.Nodes {
			var err error
			if _, made[i], err = queryCookie(c, i, "0102030405060708"); err != nil {
				return err
			}
			for j := range c.Nodes {
				if rcode, _, err := queryCookie(c, j, made[i]); err != nil || rcode != dns.RcodeSuccess {
					return fmt.Errorf("node %d says %s of the cookie of node %d: %v", j, dns.RcodeToString[rcode], i, err)
				}
			}
		}

		return nil
	})

	for _, p := range c.Nodes {
		p.Kill()
	}

	c.Start(2)
	harness.Eventually(t, 30*time.Second, "a node alone accepts the cookies of the others", func() error {
		for i, cookie := range made {
			if rcode, _, err := queryCookie(c, 2, cookie); err != nil || rcode != dns.RcodeSuccess {
				return fmt.Errorf("it says %s of the cookie of node %d: %v", dns.RcodeToString[rcode], i, err)
			}
		}
		return nil
	})
}
