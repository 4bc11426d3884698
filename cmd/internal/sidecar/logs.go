package sidecar

import (
	"cmp"
	"context"
	"errors"
	"io"
	"net/netip"
	"slices"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/cli/cmdutil"
	"github.com/meridian-gtm/meridian/cmd/internal/host"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/logfeed"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/logproof"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/marker"
	"github.com/meridian-gtm/meridian/cmd/internal/sidecar/webserver"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/web/api"
)

// idleInterval is the time between the reports of logs that have no requests.
const idleInterval = 10 * time.Second

// newFeeds returns a feed for the logs of each service, and one for those of none.
func (s *Sidecar) newFeeds(stdin io.Reader) (feeds []*logfeed.Feed) {
	byService := map[string]*logfeed.Feed{}
	for _, entry := range s.cfg.Logs {
		service, log := SplitLog(entry)
		if byService[service] == nil {
			byService[service] = s.newFeed(service, stdin)
			feeds = append(feeds, byService[service])
		}
		byService[service].Logs = append(byService[service].Logs, log)
	}
	return feeds
}

// newFeed returns a feed without logs. service may be empty.
func (s *Sidecar) newFeed(service string, stdin io.Reader) *logfeed.Feed {
	source := strings.TrimSuffix(feed.SidecarLog+":"+service, ":")
	f := &logfeed.Feed{Conn: s.reports, Stdin: stdin, Persistent: true, IdleInterval: idleInterval}
	f.Endpoint = s.id.Server
	f.Service = service
	f.Source = source[:min(len(source), logfeed.MaxSource)]
	f.IgnoredPaths = s.cfg.IgnorePaths
	f.Verifier, f.Witness = s.verifier, s.verifier.Witness

	f.Notify = func(subject string, err error) {
		switch subject {
		case logfeed.Reading:
			s.problems.set("reading "+cmp.Or(service, "logs"), feed.JobLogs, err)
		case logfeed.Parsing:
			s.problems.set("parsing "+cmp.Or(service, "logs"), feed.JobLogs, err)
		case logfeed.Sending:
			s.problems.set("sending "+cmp.Or(service, "logs"), feed.JobLogs, ownRefusal(err))
		default:
			s.problems.set(subject, "", err)
		}
	}
	return f
}

// ownRefusal returns err, unless the check-ins fail in the same way and so report it.
func ownRefusal(err error) error {
	if err == nil || cmdutil.IsTransient(err) || isDenied(err) || isUnknownServer(err) {
		return nil
	}
	return err
}

// newVerifier returns a verifier for all logs.
func (s *Sidecar) newVerifier() *logproof.Verifier {
	logs, services := s.cfg.splitLogs()
	if slices.Contains(services, "") {
		services = nil
	}
	return logproof.New(logproof.Options{Describe: s.describe, Logs: logs, Services: services, NoMarks: s.cfg.NoMarkedRequests})
}

// describe returns what the cluster and the web server's configuration say about the server.
func (s *Sidecar) describe(ctx context.Context) (marker.Server, webserver.Survey, error) {
	sites, _, err := cmdutil.Decode[api.ServerSites](cmdutil.ReadResponse(s.reports.GetSites(ctx, &api.GetSitesParams{Server: s.id.Server})))
	switch {
	case isUnknownServer(err):
		return marker.Server{}, webserver.Survey{}, errors.New("the server is not registered yet")
	case err != nil:
		return marker.Server{}, webserver.Survey{}, explain(err)
	}

	survey := s.survey(ctx, sites)
	return marker.Server{ServerSites: sites, Listeners: survey.Listeners, Remote: !isLocal(sites.Host)}, survey, nil
}

// survey returns the survey of the web server that writes the logs. Without the job close, that is the one on this machine that
// has one of them, or the port of a monitor.
func (s *Sidecar) survey(ctx context.Context, sites api.ServerSites) webserver.Survey {
	if web := s.cfg.Web(); web.Kind != "" {
		return web.Survey(ctx)
	}

	logs, _ := s.cfg.splitLogs()
	isFollowed := func(log string) bool { return slices.Contains(logs, log) }
	isProbed := func(l webserver.Listener) bool {
		hasPort := slices.ContainsFunc(sites.Checks, func(c api.ServerCheck) bool { return c.Port == l.Port })
		return hasPort && (l.Addr.String() == sites.Host || (!l.Addr.IsValid() && isLocal(sites.Host)))
	}

	for _, found := range webserver.Find(ctx) {
		survey := found.Survey(ctx)
		if slices.ContainsFunc(survey.Logs, isFollowed) || isFollowed(logfeed.JournalPrefix+found.Unit) || slices.ContainsFunc(survey.Listeners, isProbed) {
			return survey
		}
	}
	return webserver.Survey{}
}

// isLocal reports whether text is an address of this machine.
func isLocal(text string) bool {
	addr, _ := netip.ParseAddr(text)
	own, _ := host.InterfaceAddresses() // without them, it counts as remote
	return addr.IsLoopback() || slices.ContainsFunc(own, func(a host.Address) bool { return a.IP == addr })
}
