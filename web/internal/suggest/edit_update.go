package suggest

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strconv"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// updateServices sets the health check and the TTL of the outline's services.
func (ed *editor) updateServices() string {
	if ed.outline.Check == "" && ed.outline.Status != "" {
		ed.problems.Add("/status", "a status needs the URL to check; give that too, even if it stays the same")
	} else if ed.outline.Check == "" && ed.outline.Ttl == nil {
		ed.problems.Add("", "give a new URL to check, a new TTL, or both")
	}

	if ed.outline.Check != "" {
		ed.updateChecks()
	}
	if ttl := ed.outline.Ttl; ttl != nil {
		for _, id := range ed.services {
			ed.updateTTL(ed.service(id), units.Seconds(*ttl))
		}
	}
	return "Update service " + firstOf(ed.services)
}

// updateTTL sets a fixed TTL, or the maximum of a range.
func (ed *editor) updateTTL(svc *policy.Service, ttl units.Seconds) {
	was := svc.TTLRange(ed.State.Feature)
	if was.Max == ttl {
		ed.note("The TTL of %s is %d s already.", svc.ID(), ttl)
		return
	}

	svc.TTL = &policy.TTL{Max: ttl, Min: ttl}
	if !was.Fixed() {
		svc.TTL.Min = min(was.Min, ttl)
	}

	ed.put("service", svc)
	ed.note("The TTL of %s becomes %d s. Answers that are cached already keep theirs, of up to %d s.", svc.ID(), ttl, was.Max)
}

// updateChecks makes the pools of the services check the outline's URL.
func (ed *editor) updateChecks() {
	wanted, _ := ed.monitorFor(ed.outline.Check, ed.outline.Status, &ed.problems)
	if len(ed.problems) > 0 {
		return
	}

	poolsOf, serviceOf := map[string][]string{}, map[string]string{} // by monitor, or by "" for services without one
	for _, id := range ed.services {
		pools := regularPools(ed.State, ed.service(id))
		var names []string
		for _, pool := range pools {
			names = append(names, monitorsIn(ed.pool(pool))...)
		}

		if names = distinct(names); len(names) > 1 {
			ed.refuseOpen(id+" has several monitors", "edit the one that you mean ("+brief(names)+")")
			continue
		}

		name := cmp.Or(names...)
		for pool := range ed.State.PoolsOf(ed.service(id)) { // a last resort follows if it is checked alike, and is not shared
			if name != "" && len(ed.users[pool]) == 1 && slices.Equal(monitorsIn(ed.pool(pool)), names) {
				pools = append(pools, pool)
			}
		}

		poolsOf[name] = append(poolsOf[name], pools...)
		serviceOf[name] = cmp.Or(serviceOf[name], id)
	}

	checked := map[string][]string{} // all pools of each monitor
	for pool, o := range ed.State.Pools.Refs {
		for _, name := range monitorsIn(&o.Spec) {
			checked[name] = append(checked[name], pool)
		}
	}

	for _, name := range sortedKeys(poolsOf) {
		pools := distinct(poolsOf[name])
		others := slices.DeleteFunc(checked[name], func(pool string) bool { return slices.Contains(pools, pool) })
		ed.updateMonitor(ed.service(serviceOf[name]), name, wanted, pools, others)
	}
}

// updateMonitor changes what a monitor asks of some pools. If other pools use it too, or name is "", they get a new one.
func (ed *editor) updateMonitor(svc *policy.Service, name string, m monitor.Monitor, pools, others []string) {
	if name != "" {
		was := ed.State.Monitors.Ref(name).Spec
		m = ed.withCheck(was, &m, svc)
		if reflect.DeepEqual(m.WithDefaults(), was.WithDefaults()) {
			ed.note("Monitor %s checks that URL already.", name)
			return
		}
		if len(others) == 0 {
			ed.put("monitor", &m)
			return
		}
	}

	m.Name, m.Owner = ed.nameFor("monitor", labelOf(svc.Owners()[0]), "", ed.next.Monitors.Has), nil
	ed.put("monitor", &m)
	if name != "" {
		ed.note("Monitor %s stays as it is for pool %s. %s gets a copy, %s, whose probes start afresh.", name, brief(others), svc.ID(), m.Name)
	}

	for _, id := range pools {
		pool := ed.pool(id)
		if name == "" {
			pool.Monitor = m.Name
		} else {
			ed.swapMonitor(pool, name, m.Name)
		}
		ed.put("pool", pool)
	}
}

// swapMonitor replaces the only monitor of a pool and its endpoints.
func (ed *editor) swapMonitor(pool *policy.Pool, from, to string) {
	if pool.Monitor != "" || pool.Monitors != nil {
		pool.Monitor, pool.Monitors = to, nil
	}

	for i := range pool.Endpoints {
		e := &pool.Endpoints[i]
		if e.Monitor != "" || e.Monitors != nil {
			e.Monitor, e.Monitors = to, nil
		}
		if v, _ := ed.State.Verdicts.Get(policy.CheckID(pool, e, from)); v.Status == policy.Down {
			ed.warn("%s is down, but may get clients until it fails the new check; drain it to keep it out", addressOf(e))
		}
	}
}

// withCheck returns m with the protocol, host, port and path of wanted. A URL without a hostname keeps the
// host's name. If neither that nor the port changes, probes keep their Host header, with or without the port.
func (ed *editor) withCheck(m monitor.Monitor, wanted *monitor.Monitor, svc *policy.Service) monitor.Monitor {
	old, url := cmp.Or(m.HTTPS, m.HTTP), cmp.Or(wanted.HTTPS, wanted.HTTP)
	if (old == nil && m.TCP == nil) || m.ObservesRoles() || m.Invert {
		ed.refuseOpen(fmt.Sprintf("a URL cannot describe the %s check of monitor %s", m.Kind(), m.Name), "edit the monitor")
		return m
	}

	oldPort := portOf(&m)
	if m.Target != nil {
		ed.warn("monitor %s keeps its target, which overrides where probes go", m.Name)
	}

	if m.TCP != nil && wanted.TCP != nil {
		m.TCP = new(*m.TCP) // it keeps what it sends and expects
		m.TCP.Port = wanted.TCP.Port
		return m
	}

	m.HTTP, m.HTTPS, m.TCP = nil, nil, wanted.TCP
	if url == nil {
		if old != nil {
			ed.warn("monitor %s loses its HTTP settings, and passes whenever the port is open", m.Name)
		}
		return m
	}

	check := *cmp.Or(old, url)
	check.Port, check.Path = url.Port, url.Path
	if strings.TrimSpace(ed.outline.Status) != "" {
		check.Status = url.Status
	}

	name, port := check.SplitHost()
	wantedName, wantedPort := url.SplitHost()
	isNewPort := oldPort != portOf(wanted)
	switch {
	case wantedName != "" && wantedName != strings.ReplaceAll(name, "{service}", svc.ID()):
		if check.SNI == check.Host || check.SNI == name {
			check.SNI = "" // it follows the host
		} else if check.SNI != "" && check.SNI != wantedName && wanted.HTTPS != nil {
			ed.warn("monitor %s keeps its sni, so it still expects a certificate for %s", m.Name, check.SNI)
		}
		check.Host = url.Host
	case isNewPort && wantedName != "":
		check.Host = joinHost(name, wantedPort)
	case isNewPort && port == strconv.Itoa(oldPort):
		check.Host = joinHost(name, strconv.Itoa(url.Port))
	case port == "" && wantedPort != "":
		ed.note("Monitor %s keeps its Host header without the port. To send that as clients do, set its host to %s.", m.Name, joinHost(name, wantedPort))
	}

	if wanted.HTTPS != nil {
		m.HTTPS = &check
		return m
	}

	if old != nil && old.Authorization != nil {
		ed.warn("monitor %s sends its authorization unencrypted", m.Name)
	}
	if old != nil && len(old.SecretHeaders) > 0 {
		ed.warn("monitor %s sends its secretHeaders unencrypted", m.Name)
	}

	check.SNI, check.Insecure = "", false
	check.TLSTrust, check.TLSCompat = monitor.TLSTrust{}, monitor.TLSCompat{}
	m.HTTP = &check
	return m
}

// portOf returns the port that a monitor probes.
func portOf(m *monitor.Monitor) int { return new(m.WithDefaults()).Connection().Port }

// joinHost returns a Host header. It leaves out a port of "" or "0".
func joinHost(name, port string) string {
	if port == "" || port == "0" {
		return name
	}
	return name + ":" + port
}
