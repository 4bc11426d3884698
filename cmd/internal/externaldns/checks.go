package externaldns

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// The annotation webhook-check holds a URL, for which the provider makes the monitor that "service create --check" would.
// That is named after what it checks, and never edited. So records can share one, and none can change another's.

// CreateMonitors lets records have a monitor made from a URL. It must be called before Handler.
func (p *Provider) CreateMonitors(allowed bool) { p.mirror.createsMonitors = allowed }

// checkMistake says why the provider cannot follow a record's webhook-check, or returns "".
func (m *mirror) checkMistake(r record) string {
	url := r.property(checkProperty)
	_, _, err := monitor.ParseURL(url)
	switch {
	case url == "":
	case !m.createsMonitors:
		return "the annotation webhook-check needs the provider's flag --create-monitors; add that, or name an existing monitor in webhook-monitor"
	case r.property(monitorProperty) != "":
		return "webhook-check and webhook-monitor both choose the monitor; remove one of them"
	case err != nil:
		return "the annotation webhook-check is not valid: " + err.Error()
	case m.monitorInUse(r) == "":
		if _, err := m.wantedMonitor(url); err != nil {
			return err.Error()
		}
	}
	return ""
}

// monitorStem returns the end of the name of the monitor for a URL. A scope's prefix may come before it.
func monitorStem(url string) string {
	check, _, _ := monitor.ParseURL(url) // an invalid one is reported when its monitor is made
	sum := sha256.Sum256([]byte(check.Fingerprint()))
	return fmt.Sprintf("%s-%x", ownerName, sum[:6])
}

// monitorOf returns the property that stands for a member's monitor, and its value.
func monitorOf(m member) (name, value string) {
	if m.check != "" && strings.HasSuffix(m.endpoint.Monitor, monitorStem(m.check)) {
		return checkProperty, m.check
	}
	return monitorProperty, m.endpoint.Monitor
}

// monitorInUse returns the monitor that a record's name already has for its webhook-check, or "". That one stays,
// whatever an operator has made of it.
func (m *mirror) monitorInUse(r record) string {
	for _, member := range m.members[normalizeName(r.Name)] {
		if name, value := monitorOf(member); name == checkProperty && value == r.property(checkProperty) {
			return member.endpoint.Monitor
		}
	}
	return ""
}

// wantedMonitor returns the monitor for a URL. It fails if the token's scopes allow none, or if its name is taken by a
// monitor that checks something else.
func (m *mirror) wantedMonitor(url string) (monitor.Monitor, error) {
	want, _, err := monitor.ForURL(url, m.level)
	if err != nil {
		return want, err
	}

	stem := monitorStem(url)
	names := m.scopes.NamesFor("monitor", stem)
	if len(names) == 0 || !strings.HasSuffix(names[0], stem) {
		return want, fmt.Errorf("for webhook-check, this provider's API token needs a scope such as monitor/%s-*", ownerName)
	}

	want.Name, want.Owner = names[0], m.owner
	if old := m.monitors[want.Name]; old != nil && (policy.OwnerName(old.Owner) != ownerName || !probesURL(*old, url)) {
		return want, fmt.Errorf("monitor %s exists, but is not what webhook-check asks for; undo the change to it, or name it in webhook-monitor", want.Name)
	}
	return want, nil
}

// probesURL reports whether a monitor sends the probe for a valid URL, at whatever rate. Its host may lack the port, as
// in those that were made below feature.SafeDefaults.
func probesURL(m monitor.Monitor, url string) bool {
	probe := func(m monitor.Monitor) string { return new(m.WithDefaults()).Fingerprint() }
	withPort, _, _ := monitor.ForURL(url, feature.SafeDefaults)
	withoutPort, _, _ := monitor.ParseURL(url)
	return probe(m) == probe(withPort) || probe(m) == probe(withoutPort)
}

// monitorFor returns the name of a record's monitor, and adds that to the batch if it is to be made.
func (b *batchBuilder) monitorFor(r record) (string, error) {
	url := r.property(checkProperty)
	if url == "" {
		return r.property(monitorProperty), nil
	}

	if name := b.mirror.monitorInUse(r); name != "" {
		return name, nil
	}
	if !b.mirror.createsMonitors {
		return "", errors.New(b.mirror.checkMistake(r))
	}

	want, err := b.mirror.wantedMonitor(url)
	if err == nil && b.mirror.monitors[want.Name] == nil {
		b.monitors[want.Name] = want
	}
	return want.Name, err
}

// abandonedMonitors returns the provider's monitors that the batch takes from their last pool. pools holds all pools
// after the batch.
func (b *batchBuilder) abandonedMonitors(pools map[string]*policy.Pool) []string {
	abandoned := map[string]bool{}
	for name := range b.pools {
		for _, used := range monitorsIn(b.mirror.pools[name]) {
			if b.mirror.mayDelete(b.mirror.monitors[used]) {
				abandoned[used] = true
			}
		}
	}
	if len(abandoned) == 0 {
		return nil
	}

	for _, pool := range pools {
		for _, used := range monitorsIn(pool) {
			delete(abandoned, used)
		}
	}
	return slices.Sorted(maps.Keys(abandoned))
}

// mayDelete reports whether a monitor is the provider's, and its token would be allowed to delete it.
func (m *mirror) mayDelete(check *monitor.Monitor) bool {
	return policy.OwnerName(check.Owner) == ownerName && m.scopes.Allow(nil, "monitor/"+check.Name) && check.ExceedsScope(m.level) == nil
}

// monitorsIn returns the monitors that a pool or its endpoints name, with repetitions. pool may be nil.
func monitorsIn(pool *policy.Pool) (list []string) {
	if pool == nil {
		return nil
	}

	for _, e := range append([]policy.Endpoint{{}}, pool.Endpoints...) {
		names, _ := pool.MonitorsOf(&e).Names()
		list = append(list, names...)
	}
	return list
}
