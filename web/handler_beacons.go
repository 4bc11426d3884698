package web

import (
	"fmt"
	"net/http"
	"net/netip"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
)

// PostBeacon accepts the round-trip times that one client has measured. It returns at once: the node aggregates beacons
// and later proposes the values that have changed.
func (s *server) PostBeacon(c *gin.Context) {
	var in api.Beacon
	data, err := readJSON(c, maxSmallBody, &in)
	state := s.cfg.Node.State()
	if err == nil {
		err = change.CheckProposal(state, change.PutLatency{})
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	for _, m := range in.Measurements {
		if !s.requireScope(c, "region/"+m.Region) {
			return
		}
	}

	var p apierr.Problems
	from := beaconClient(in.Client, c.Request, &p)
	if n := len(in.Measurements); n < 1 || n > maxBeaconMeasurements {
		p.Add("/measurements", "found %d measurements of latency in the request; send 1 to %d", n, maxBeaconMeasurements)
	}

	var rtts []feed.RTT
	for i, m := range in.Measurements {
		at := fmt.Sprintf("/measurements/%d", i)
		if !state.Regions.Has(m.Region) {
			p.Add(at+"/region", "%s", change.NoRegion(state, m.Region))
		}
		if err := feed.CheckRTT(m.Ms); err != nil {
			p.Add(at+"/ms", "%v", err)
		}
		rtts = append(rtts, feed.RTT{Region: m.Region, Ms: m.Ms})
	}

	if err := p.Err("the beacon is not valid, so none of the client latency measurements in it were recorded"); err != nil {
		s.writeError(c, document.Locate(data, "", err))
		return
	}

	s.cfg.Node.Beacon(from, rtts)
	s.writeJSON(c, http.StatusAccepted, api.BeaconTaken{Client: from.String(), Measurements: len(rtts)})
}

// beaconClient returns the client address that a beacon applies to: text, or else the request's source. It rejects
// unroutable addresses, including loopback. Those belong to a proxy or to a network that no resolver queries from, so
// the beacon would be attributed to the wrong clients.
func beaconClient(text string, r *http.Request, p *apierr.Problems) netip.Addr {
	source := "the client"
	if text == "" {
		ap, err := netip.ParseAddrPort(r.RemoteAddr)
		if err != nil {
			p.Add("/client", "the client's address is missing")
			return netip.Addr{}
		}
		text, source = ap.Addr().WithZone("").Unmap().String(), "the request's source address"
	}

	a, err := netip.ParseAddr(text)
	switch {
	case err != nil || a.Zone() != "":
		p.Add("/client", "%q is not an IP address, such as 91.10.3.77 or 2a02:8100::1", text)
	case geo.Unroutable(a, a.BitLen()):
		p.Add("/client", `cannot record latency: %s, %s, is not publicly routable; put the client's public address in the field "client", or set latencies for private networks with PUT %s/latency`, source, a, basePath)
	}
	return a
}
