package marker

import (
	"cmp"
	"net/netip"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/shipper"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/webserver"
	"github.com/meridian-gtm/meridian/web/api"
)

// A rank says how likely it is that clients use a port. A service has no port of its own.
type rank int

const (
	standard  rank = iota // 443 or 80
	unprobed              // the web server has it, and no monitor uses it
	monitored             // it may be only for health checks
)

// A Server is what is known about a sidecar's server.
type Server struct {
	api.ServerSites
	Listeners []webserver.Listener // of its web server on this machine
	Remote    bool                 // Host is not an address of this machine, as behind NAT
}

// candidates returns the targets at which clients may ask for a name, the likeliest first. It has no port that is not known
// or likely to speak HTTP, because a database may take such a request for an attack.
func (s Server) candidates(name string) (list []attempt) {
	listeners := s.listenersFor(name)
	if len(listeners) == 0 {
		listeners = s.likelyListeners()
		if slices.ContainsFunc(s.Checks, func(c api.ServerCheck) bool { return c.Tls }) { // then port 80 has something else
			listeners = slices.DeleteFunc(listeners, func(l webserver.Listener) bool { return l.Port == 80 })
		}
	}

	for _, l := range listeners {
		a := attempt{Host: s.Host, Port: l.Port, TLS: l.TLS, Name: name, Path: "/", rank: s.rank(l.Port)}
		if s.Remote && s.hasListener(l.Port) {
			a.Host = cmp.Or(l.Addr, netip.AddrFrom4([4]byte{127, 0, 0, 1})).String()
		}
		if !slices.ContainsFunc(list, func(other attempt) bool { return other.Port == a.Port }) {
			list = append(list, a)
		}
	}

	slices.SortStableFunc(list, func(a, b attempt) int { return cmp.Compare(a.rank, b.rank) })
	return list
}

// hasSite reports whether the web server on this machine has a site of some name.
func (s Server) hasSite(name string) bool {
	return slices.ContainsFunc(s.Listeners, func(l webserver.Listener) bool { return l.Serves(name) })
}

// hasListener reports whether the web server on this machine has a port.
func (s Server) hasListener(port int) bool {
	return slices.ContainsFunc(s.Listeners, func(l webserver.Listener) bool { return l.Port == port })
}

// listenersFor returns the web server's listeners that have a name as their own, or else those that take any.
func (s Server) listenersFor(name string) []webserver.Listener {
	own, err := netip.ParseAddr(s.Host)
	likely := s.likelyListeners()

	var named, others []webserver.Listener
	for _, l := range s.Listeners {
		i := slices.IndexFunc(likely, func(other webserver.Listener) bool { return other.Port == l.Port })
		elsewhere := l.Addr.IsValid() && l.Addr != own && (l.Addr.IsLoopback() || (err == nil && !s.Remote))
		if elsewhere || (l.Raw && i < 0) {
			continue
		}

		// nginx needs the parameter ssl in only one of the blocks that share a port.
		sharesTLS := func(other webserver.Listener) bool { return other.TLS && other.Port == l.Port && other.Addr == l.Addr }
		l.TLS = slices.ContainsFunc(s.Listeners, sharesTLS) || (l.Raw && likely[i].TLS)
		if l.Serves(name) {
			named = append(named, l)
		} else if l.Any {
			others = append(others, l)
		}
	}

	if named != nil {
		return named
	}
	return others
}

// likelyListeners returns the ports of the HTTP monitors, and the standard ones unless the monitors point to another protocol.
func (s Server) likelyListeners() (list []webserver.Listener) {
	for _, check := range s.Checks {
		if check.Path != "" {
			list = append(list, webserver.Listener{Port: check.Port, TLS: check.Tls})
		}
	}

	if list != nil || len(s.Checks) == 0 || slices.ContainsFunc(s.Checks, func(c api.ServerCheck) bool { return s.rank(c.Port) == standard }) {
		list = append(list, webserver.Listener{Port: 443, TLS: true}, webserver.Listener{Port: 80})
	}
	return list
}

// rank returns the rank of a port.
func (s Server) rank(port int) rank {
	switch {
	case port == 443 || port == 80:
		return standard
	case slices.ContainsFunc(s.Checks, func(c api.ServerCheck) bool { return c.Port == port }):
		return monitored
	}
	return unprobed
}

// healthPath returns the path of an HTTP monitor, other than the root, or "".
func (s Server) healthPath() string {
	for _, check := range s.Checks {
		if len(check.Path) > 1 {
			return check.Path
		}
	}
	return ""
}

// ProbePath returns the path of the probes that ask for a site by its name, on the port that its clients most likely use.
// It returns "" if there are none, or if a log cannot tell them from others.
func (s Server) ProbePath(site api.ServerSite) string {
	name := cmp.Or(site.Names...)
	ports := s.candidates(name)
	if !slices.ContainsFunc(ports, func(a attempt) bool { return s.hasListener(a.Port) }) { // the others are only guesses
		ports = slices.DeleteFunc(ports, func(a attempt) bool {
			return !slices.ContainsFunc(s.Checks, func(c api.ServerCheck) bool { return c.Port == a.Port })
		})
	}

	qualifies := func(c api.ServerCheck) bool {
		return c.Host == name && len(ports) > 0 && s.rank(c.Port) <= ports[0].rank
	}
	for _, check := range s.Checks {
		resembles := func(other api.ServerCheck) bool { return other.Path == check.Path && !qualifies(other) }
		if qualifies(check) && !slices.ContainsFunc(s.Checks, resembles) {
			return check.Path
		}
	}
	return ""
}

// otherSites returns the names of the web server's sites that belong to no service.
func (s Server) otherSites() (names []string) {
	for _, l := range s.Listeners {
		for _, name := range l.Names {
			isKnown := func(site api.ServerSite) bool { return slices.Contains(site.Names, name) }
			if strings.Contains(name, ".") && !strings.ContainsAny(name, "*~") && name[0] != '.' && !slices.ContainsFunc(s.Sites, isKnown) {
				names = append(names, name)
			}
		}
	}

	slices.Sort(names)
	return slices.Compact(names)
}

// Instead returns a target for a site that keeps its root out of the log, because the health checks ask for that. ok is false
// if they do not.
func (s Server) Instead(t Target) (_ Target, ok bool) {
	t.Path = "/meridian-" + shipper.MarkWord
	return t, slices.ContainsFunc(s.Checks, func(c api.ServerCheck) bool { return c.Path == "/" })
}
