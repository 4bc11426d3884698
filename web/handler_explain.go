package web

import (
	"mime"
	"net/http"
	"net/netip"
	"regexp"
	"strconv"
	"strings"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/geo"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/document"
	"github.com/meridian-gtm/meridian/policy/model/feed"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
)

// Explain responds with the answer that a client would get for a name, and the reasons for it.
func (s *server) Explain(c *gin.Context, params api.ExplainParams) {
	media, ok := s.negotiate(c, mediaJSON, mediaText)
	if !ok {
		return
	}

	snap, err := s.cfg.Node.Snapshot()
	if err != nil {
		s.writeError(c, err)
		return
	}
	s.writeExplanation(c, media, snap, params.Name, params.Type, params.Client, params.Source, params.Assume)
}

// ExplainDraft is like Explain, but as if the document in the body were merged into the configuration.
func (s *server) ExplainDraft(c *gin.Context, params api.ExplainDraftParams) {
	media, ok := s.negotiate(c, mediaJSON, mediaText)
	if !ok {
		return
	}

	next, err := s.mergeRequestDocument(c)
	if err != nil {
		s.writeError(c, err)
		return
	}

	snap, err := s.cfg.Node.Draft(next)
	if err != nil {
		s.writeError(c, err)
		return
	}
	s.writeExplanation(c, media, snap, params.Name, params.Type, params.Client, params.Source, params.Assume)
}

// mergeRequestDocument returns the state as it would be with the request's document merged into the configuration.
func (s *server) mergeRequestDocument(c *gin.Context) (*policy.State, error) {
	doc, data, err := s.readDocument(c)
	if err == nil {
		err = document.Locate(data, "", validateDocument(doc, s.cfg.Node.State(), true))
	}
	if err == nil {
		err = checkExpansion(s.cfg.Node.State(), doc)
	}
	if err == nil {
		err = document.Locate(data, "", precheckMerge(doc, s.cfg.Node.State().Config))
	}
	if err != nil {
		return nil, err
	}

	next, _, err := s.dryRun(change.Change{Body: change.PutConfig{Config: *doc, Merge: true, Force: true}})
	if err != nil {
		return nil, locateProblems(err, data, doc, s.cfg.Node.State(), true)
	}
	return next, nil
}

// writeExplanation explains a query against snap and responds with JSON or plain text.
func (s *server) writeExplanation(c *gin.Context, media string, snap *snapshot.Snapshot, name, typ, clientText, source string, assume []string) {
	q := snapshot.ExplainQuery{Type: dnszone.TypeA, Assume: assume}
	var err error
	if q.Name, err = dnszone.ParseName(name); err != nil {
		s.writeError(c, apierr.Errorf(badRequest, "invalid name parameter: %v", err))
		return
	}

	if typ != "" {
		if q.Type, err = zonefile.ParseType(typ); err != nil {
			s.writeError(c, apierr.Errorf(badRequest, "invalid type parameter: %v", err))
			return
		}
	}

	err = setClient(&q, clientText, c.Request)
	if err == nil && source != "" {
		err = setSource(&q, source, clientText != "")
	}
	if err != nil {
		s.writeError(c, err)
		return
	}

	x, err := snap.Explain(q)
	if err != nil {
		s.writeError(c, err)
		return
	}

	c.Header("X-Index", strconv.FormatUint(x.Index, 10))
	resp := explanation{x, explainDNSSEC(snap.State, x, q.Type, s.cfg.SigningTime())}
	if media == mediaText {
		text := x.Text(resp.dnssecText())
		if _, params, _ := mime.ParseMediaType(c.GetHeader("Accept")); params["detail"] == "low" {
			text = x.PlainText(countryName, resp.dnssecText())
		}

		c.Data(http.StatusOK, mediaText+"; charset=utf-8", []byte(text))
		return
	}
	s.writeJSON(c, http.StatusOK, resp)
}

// setClient parses the client parameter into q: a city, a country, an AS number, an address or a prefix.
func setClient(q *snapshot.ExplainQuery, text string, r *http.Request) (err error) {
	if m := asNumberPattern.FindStringSubmatch(text); m != nil {
		text = "asn/" + m[1]
	}

	text = countryByName(text)
	switch kind, rest, _ := strings.Cut(text, "/"); kind {
	case "city":
		city, ok := geo.FindCity(rest)
		if !ok {
			return apierr.Errorf(badRequest, "city %q is not in the built-in list; try its English name, a larger city nearby, or its country", rest)
		}
		q.City, q.Somebody = &city, feed.LatencySubject{Country: city.Country}
	case "country", "asn":
		if q.Somebody, err = feed.ParseLatencySubject(text); err != nil {
			return apierr.Errorf(badRequest, "invalid client parameter: %v", err)
		}
	default:
		q.Client, err = parseClientPrefix(text, r)
		q.Told = strings.Contains(text, "/") // a prefix comes from a resolver; an address sends its own query
		if own, wrong := parseClientPrefix("", r); wrong == nil {
			q.Resolver = own.Addr() // as if the caller had sent a DNS query
		}
	}

	return err
}

// setSource parses the source parameter into q. A client that was given too becomes the query's client subnet.
func setSource(q *snapshot.ExplainQuery, text string, hasClient bool) error {
	a, err := netip.ParseAddr(text)
	if err != nil || a.Zone() != "" {
		return apierr.Errorf(badRequest, "%q is not a valid source; use the IP address that the query comes from, such as 10.0.0.53", text)
	}
	a = a.Unmap()
	q.Source = a
	q.Resolver = a
	q.Told = hasClient
	if !hasClient {
		q.Client = netip.PrefixFrom(a, a.BitLen())
	}
	return nil
}

var asNumberPattern = regexp.MustCompile(`^(?i:AS) ?(\d+)$`)

// parseClientPrefix parses an address or a prefix. Empty text means the caller's own address.
func parseClientPrefix(text string, r *http.Request) (netip.Prefix, error) {
	if text == "" {
		ap, err := netip.ParseAddrPort(r.RemoteAddr)
		if err != nil {
			return netip.Prefix{}, apierr.Errorf(badRequest, "the client parameter is missing; give an IP address or prefix")
		}
		a := ap.Addr().Unmap().WithZone("")
		return netip.PrefixFrom(a, a.BitLen()), nil
	}

	if strings.Contains(text, "/") {
		if p, err := netip.ParsePrefix(text); err == nil {
			return p.Masked(), nil
		}
	} else if a, err := netip.ParseAddr(text); err == nil && a.Zone() == "" {
		return netip.PrefixFrom(a, a.BitLen()), nil
	}
	return netip.Prefix{}, apierr.Errorf(badRequest, "%q is not a valid client; use an IP address (91.10.0.1), a prefix (91.10.0.0/24, 2001:db8::/48), city/Berlin, country/DE or asn/64500", text)
}
