package alerts

import (
	"net/url"

	"github.com/meridian-gtm/meridian/cmd/internal/node/reports/incidents"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// Link returns the link for a page, given the UI's origin, or "" if there is none. A problem without services is no
// incident, so it links to the overview.
//
// A page does not wait for the history, which may not have its incident yet. The link therefore has the time and a
// service, by which the UI finds the incident.
func Link(origin string, page notification.Notice) string {
	switch {
	case origin == "", !page.Firing:
		return ""
	case len(page.Services) == 0:
		return origin + "/"
	}
	return origin + "/incidents/" + incidents.IDAt(page.At) + "?service=" + url.QueryEscape(page.Services[0])
}
