package snapshot

import (
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/wording"
)

// addLabels names the servers in the moves and routes that an effect lists.
func (c *Comparison) addLabels(e *Effect) {
	add := func(from, to string) {
		e.addLabel(from, c.before)
		e.addLabel(to, c.after)
	}

	for _, r := range e.Routes {
		add(r.From, r.To)
	}
	for _, m := range e.Moves {
		add(m.From, m.To)
	}
	if e.AtFirst != nil {
		for _, m := range e.AtFirst.Moves {
			add(m.From, m.To)
		}
	}
}

// addLabel labels a result of moveNames whose endpoints are in s. If it has records, they are what changes.
func (e *Effect) addLabel(name string, s *Snapshot) {
	if !policy.IsEndpointID(name) || e.Labels[name] != "" {
		return
	}
	if e.Labels == nil {
		e.Labels = map[string]string{}
	}

	if _, records, ok := strings.Cut(name, " ("); ok {
		e.Labels[name] = strings.TrimSuffix(records, ")")
	} else {
		e.Labels[name] = wording.ReplaceEndpoints(name, s.serverName)
	}
}

// serverName returns the name of an endpoint's server, or the ID if there is no such endpoint.
func (s *Snapshot) serverName(id string) string {
	pool, name := policy.SplitEndpointID(id)
	o, _ := s.State.Pools.Get(pool)
	if i := o.Spec.EndpointIndex(name); i >= 0 {
		return wording.ServerName(pool, &o.Spec.Endpoints[i])
	}
	return id
}
