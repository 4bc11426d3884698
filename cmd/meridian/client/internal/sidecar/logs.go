package sidecar

import (
	"cmp"
	"io"
	"strings"
	"time"

	"github.com/meridian-gtm/meridian/cmd/meridian/client/internal/cli"
	"github.com/meridian-gtm/meridian/cmd/meridian/client/internal/logfeed"
	"github.com/meridian-gtm/meridian/policy/feed"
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
	if err == nil || cli.IsTransient(err) || isDenied(err) || isUnknownServer(err) {
		return nil
	}
	return err
}

// loads returns the rate of each feed, or nil unless all are measured.
func (s *Sidecar) loads() (list []api.SidecarLoad) {
	if !s.cfg.Load {
		return nil
	}

	for _, f := range s.feeds {
		rate, measured := f.Rate(time.Now())
		if !measured {
			return nil
		}
		list = append(list, api.SidecarLoad{Service: f.Service, Rate: &rate})
	}
	return list
}
