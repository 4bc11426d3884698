package probes

import (
	"context"
	"encoding/json"
	"fmt"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// PatroniCluster is the response of Patroni's /cluster route, which describes all members.
type PatroniCluster struct {
	Members   []PatroniMember `json:"members"`
	Paused    bool            `json:"pause"`
	Scheduled *struct {
		At string `json:"at"`
	} `json:"scheduled_switchover"`
}

// PatroniMember is one server of a PatroniCluster.
type PatroniMember struct {
	Name     string          `json:"name"`
	Role     string          `json:"role"`  // "leader", "replica", "sync_standby", "quorum_standby" ...
	State    string          `json:"state"` // "running", or "streaming" for a replica from Patroni 3.0.3
	Timeline uint64          `json:"timeline"`
	Lag      json.RawMessage `json:"lag"` // bytes, or "unknown"
	Tags     struct {
		NoFailover bool `json:"nofailover"`
	} `json:"tags"`

	priority float64 // the tag failover_priority
}

// UnmarshalJSON reads tags as Patroni does: they may have any type, and nofailover overrides failover_priority.
func (m *PatroniMember) UnmarshalJSON(b []byte) error {
	type plain PatroniMember
	raw := struct {
		*plain
		Tags struct {
			NoFailover any `json:"nofailover"`
			Priority   any `json:"failover_priority"`
		} `json:"tags"`
	}{plain: (*plain)(m)}
	if err := json.Unmarshal(b, &raw); err != nil {
		return err
	}

	m.priority = 1
	switch v := raw.Tags.Priority.(type) {
	case float64:
		m.priority = v
	case string:
		if n, err := strconv.Atoi(strings.TrimSpace(v)); err == nil {
			m.priority = float64(n)
		}
	}

	m.Tags.NoFailover = truthy(raw.Tags.NoFailover) || (raw.Tags.NoFailover == nil && m.priority <= 0)
	return nil
}

// truthy reports whether Python treats a JSON scalar as true.
func truthy(v any) bool { return v != nil && v != false && v != "" && v != 0.0 }

// synchronous reports whether the member is a synchronous or quorum standby.
func (m PatroniMember) synchronous() bool {
	return m.Role == "sync_standby" || m.Role == "quorum_standby"
}

// Synchronous reports whether the leader waits for replicas to confirm its commits.
func (c *PatroniCluster) Synchronous() bool {
	return slices.ContainsFunc(c.Members, PatroniMember.synchronous)
}

// Successor returns the candidate with the highest failover_priority that Patroni would promote; the first wins a tie.
// It must be a running replica on the leader's timeline, not excluded by a tag, and synchronous if any member is. If
// none qualifies, why lists the reasons.
func (c *PatroniCluster) Successor(candidates []string) (name string, why []string) {
	timeline := uint64(0)
	var unknown []string
	var best *PatroniMember

	for _, m := range c.Members {
		if m.Role == "leader" {
			timeline = m.Timeline
		}
	}

	for _, name := range candidates {
		i := slices.IndexFunc(c.Members, func(m PatroniMember) bool { return m.Name == name })
		if i < 0 {
			unknown = append(unknown, name)
			continue
		}

		switch m := c.Members[i]; {
		case m.Role != "replica" && !m.synchronous():
			why = append(why, name+" is not a replica")
		case (m.State != "running" && m.State != "streaming") || string(m.Lag) == `"unknown"`:
			why = append(why, name+" is not replicating")
		case m.Tags.NoFailover:
			why = append(why, name+" has the tag nofailover, or a failover_priority of 0")
		case m.Timeline != timeline && m.Timeline != 0 && timeline != 0:
			why = append(why, name+" is on another timeline")
		case !m.synchronous() && c.Synchronous():
			why = append(why, name+" is not synchronous")
		case best == nil || m.priority > best.priority:
			best = &m
		}
	}

	if best != nil {
		return best.Name, nil
	}
	if len(unknown) > 0 {
		why = append(why, "Patroni has no member "+strings.Join(unknown, " or ")+" (endpoint names must match its member names)")
	}
	return "", why
}

// PatroniCluster fetches the cluster's state from the Patroni API of a check's endpoint. The check must have an http or
// https monitor.
func (p *Prober) PatroniCluster(ctx context.Context, check policy.Check) (PatroniCluster, error) {
	return p.patroniTarget(check).fetchPatroniCluster(ctx)
}

// patroniTarget returns a Target for requests to the Patroni API of a check's endpoint.
func (p *Prober) patroniTarget(check policy.Check) *Target {
	t := p.newTarget(check, nil)
	t.useRoutableAddress()
	t.longCall = true
	return t
}

func (t *Target) fetchPatroniCluster(ctx context.Context) (c PatroniCluster, err error) {
	err = t.callPatroni(ctx, http.MethodGet, "/cluster", "", func(resp *http.Response) error {
		body, err := readBody(resp)
		if err == nil && (resp.StatusCode != http.StatusOK || json.Unmarshal(body, &c) != nil || len(c.Members) == 0) {
			return fail(monitor.CauseProtocol, 0, "unexpected response from /cluster (status %d)", resp.StatusCode)
		}
		return err
	})
	return c, err
}

// Switchover asks the Patroni API of a check's endpoint to move leadership between two members. Neither success nor a
// missing response proves whether the switchover happened.
func (p *Prober) Switchover(ctx context.Context, check policy.Check, from, to string) error {
	body, err := json.Marshal(map[string]string{"leader": from, "candidate": to})
	if err != nil {
		return err
	}

	status := 0
	err = p.patroniTarget(check).callPatroni(ctx, http.MethodPost, "/switchover", string(body), func(resp *http.Response) error {
		status = resp.StatusCode
		return nil
	})
	switch {
	case err != nil:
		return err
	case status == http.StatusUnauthorized || status == http.StatusForbidden:
		return fmt.Errorf("access denied by Patroni (status %d): set switchover.patroni.authorization to a secret that holds the Authorization header, such as Basic and user:password in base64", status)
	case status < 200 || status > 299:
		return fmt.Errorf("switchover from %s to %s refused by Patroni (status %d); its log says why", from, to, status)
	}

	return nil
}

// callPatroni makes a request with the settings of the check's monitor, subject to the Guard.
func (t *Target) callPatroni(ctx context.Context, method, path, body string, read func(*http.Response) error) (err error) {
	check := &t.Check
	scheme, from := "https", check.Monitor.HTTPS
	if from == nil {
		scheme, from = "http", check.Monitor.HTTP
	}

	c := *from
	c.Method = method
	c.RequestBody = body
	c.Roles = nil
	c.Body = nil
	c.Headers = nil
	var h hop
	if err = t.loadTrust(c.TLSTrust); err == nil {
		h, err = t.firstHop(scheme, &c, path)
	}
	if err == nil {
		err = catchPanic(func() error { return t.roundTrip(ctx, h, &c, read) })
	}
	if err != nil {
		return fmt.Errorf("asking Patroni at %s: %s", net.JoinHostPort(check.Host, strconv.Itoa(h.port)), strings.TrimPrefix(t.explainAndCount("patroni", err).text, "not probed: "))
	}

	return nil
}
