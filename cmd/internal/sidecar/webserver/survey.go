package webserver

import (
	"context"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// A Survey is what a server's configuration says about its ports and its access logs. The zero value knows nothing.
type Survey struct {
	Listeners []Listener

	Logs      []string      // the files of its access logs, without those that only repeat another
	InJournal bool          // it logs requests, and they are likely to be in its unit's journal if they are in no file
	Flush     time.Duration // how long it may buffer a line; 0 if it does not, or that has no bound
	Filter    Filter
	Hazards   []Hazard
}

// A Filter says whether a request's status decides if it is logged.
type Filter int

// The filters.
const (
	UnknownStatuses Filter = iota
	AllStatuses
	SomeStatuses
)

// A Hazard is a setting that may keep a request from a file.
type Hazard struct{ Cause, Remedy string }

// A Listener is a TCP port on which a server takes requests.
type Listener struct {
	Addr  netip.Addr // invalid for all addresses
	Port  int
	TLS   bool
	Raw   bool     // it passes connections on, whatever their protocol is
	Names []string // that it serves by name, with "*" as a wildcard
	Any   bool     // it also serves other names
}

// Survey reads the server's configuration. It changes nothing.
func (s Server) Survey(ctx context.Context) Survey {
	if !s.CanInspect() {
		return Survey{}
	}

	survey := s.driver(ctx).survey(ctx)
	survey.Logs = slices.DeleteFunc(survey.Logs, func(path string) bool {
		info, err := os.Stat(path)
		return err != nil || !filepath.IsAbs(path) || !info.Mode().IsRegular()
	})

	slices.Sort(survey.Logs)
	survey.Logs = slices.Compact(survey.Logs)
	return survey
}

// addHazard adds a hazard, unless the survey has it.
func (s *Survey) addHazard(cause, remedy string) {
	if h := (Hazard{cause, remedy}); !slices.Contains(s.Hazards, h) {
		s.Hazards = append(s.Hazards, h)
	}
}

// Serves reports whether the listener has a name among its own.
func (l Listener) Serves(name string) bool {
	return slices.ContainsFunc(l.Names, func(pattern string) bool {
		matches, _ := filepath.Match(strings.ToLower(pattern), name)
		return matches
	})
}

// parseListener reads an address such as ":80", "*:80", "192.0.2.1:80", "[::]:80" or ":::80". ok is false for anything
// else, such as a Unix socket or a range of ports.
func parseListener(text string) (l Listener, ok bool) {
	i := strings.LastIndexByte(text, ':')
	host := strings.Trim(text[:max(i, 0)], "[]")

	port, err := strconv.ParseUint(text[i+1:], 10, 16)
	if err != nil {
		return l, false
	}

	l.Port = int(port)
	switch addr, err := netip.ParseAddr(host); {
	case host == "localhost":
		l.Addr = netip.AddrFrom4([4]byte{127, 0, 0, 1})
	case err == nil && !addr.IsUnspecified():
		l.Addr = addr
	}
	return l, true
}
