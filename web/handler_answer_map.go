package web

import (
	"fmt"
	"net/http"
	"strconv"
	"sync"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy/answers/capacity"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/dnszone"
	"github.com/meridian-gtm/meridian/policy/zones/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	maxAnswerMaps = 64 // entries in the answerMapCache
	maxAssumed    = 32
)

// answerMap is the response of GetAnswers. It encodes as an api.Answers.
type answerMap struct {
	*snapshot.Reach
	Draft      string           `json:"draft,omitempty"`
	Difference *snapshot.Effect `json:"difference,omitempty"`
}

// answerMapCache caches the responses of GetAnswers for the current snapshot and demand, because everyone who views the
// UI's map asks for the same ones. It computes one response at a time.
type answerMapCache struct {
	mu      sync.Mutex
	snap    *snapshot.Snapshot
	demand  *capacity.Demand
	entries map[string]*answerMap
}

// get returns the cached response for key, or calls compute and caches its result.
func (m *answerMapCache) get(snap *snapshot.Snapshot, demand *capacity.Demand, key string, compute func() (*answerMap, error)) (*answerMap, error) {
	m.mu.Lock()
	defer m.mu.Unlock()

	if m.snap != snap || m.demand != demand || len(m.entries) >= maxAnswerMaps {
		m.snap = snap
		m.demand = demand
		m.entries = map[string]*answerMap{}
	}
	if v := m.entries[key]; v != nil {
		return v, nil
	}

	v, err := compute()
	if err == nil {
		m.entries[key] = v
	}
	return v, err
}

// GetAnswers responds with the regions that answer each country, for one service or for all.
func (s *server) GetAnswers(c *gin.Context, params api.GetAnswersParams) {
	typ := dnszone.TypeA
	var err error
	if params.Type != "" {
		if typ, err = zonefile.ParseType(params.Type); err != nil {
			s.writeError(c, apierr.Errorf(badRequest, "invalid type parameter: %v", err))
			return
		}
	}

	service := ""
	switch {
	case params.Service != "":
		name, err := dnszone.ParseName(params.Service)
		if err != nil {
			s.writeError(c, apierr.Errorf(badRequest, "invalid service parameter: %v", err))
			return
		}
		service = name.String()
	case params.Inside:
		s.writeError(c, apierr.Errorf(badRequest, `the parameter "inside" needs the service parameter: it shows the DNS answers for one service's internal clients; add service=NAME`))
		return
	case len(params.Assume) > 0 || params.Type != "":
		s.writeError(c, apierr.Errorf(badRequest, `the parameters "assume" and "type" need the service parameter, because they apply only to a single service; add service=NAME, or leave both out to get all services`))
		return
	}

	if len(params.Assume) > maxAssumed {
		s.writeError(c, apierr.Errorf(badRequest, `too many assumptions (%d) in the parameter "assume", which lists what-if conditions such as down:region/eu-central; the limit is %d`, len(params.Assume), maxAssumed))
		return
	}

	snap, err := s.cfg.Node.Snapshot()
	if err != nil {
		s.writeError(c, err)
		return
	}

	state := s.cfg.Node.State()
	draft, ok := state.Drafts.Get(params.Draft)
	switch {
	case params.Draft == "":
	case !ok:
		s.writeError(c, apierr.Errorf(apierr.NotFound, "there is no draft %q", params.Draft))
		return
	case draft.Closed != "":
		s.writeError(c, apierr.Errorf(apierr.Conflict, "draft %s is %s; choose an open draft", draft.ID, draft.Closed))
		return
	}

	key := fmt.Sprintf("%q %t %d %q %q %d", service, params.Inside, typ, params.Assume, params.Draft, draft.Version)
	demand := s.demand(c.Request.Context(), false)
	resp, err := s.answerMaps.get(snap, demand, key, func() (*answerMap, error) {
		if params.Draft == "" {
			return buildAnswerMap(snap, snap, demand, service, typ, params)
		}

		next, err := s.applyDraft(state, draft)
		if next == nil {
			return nil, err // other errors only mean that the draft cannot be published yet
		}

		now, err := s.cfg.Node.Draft(state) // not Snapshot: this node may be the draft's canary
		if err != nil {
			return nil, err
		}

		from, err := s.cfg.Node.Draft(next)
		if err != nil {
			return nil, err
		}
		return buildAnswerMap(now, from, demand, service, typ, params)
	})
	if err != nil {
		s.writeError(c, err)
		return
	}

	c.Header("X-Index", strconv.FormatUint(resp.Index, 10))
	s.writeJSON(c, http.StatusOK, resp)
}

// buildAnswerMap computes the answers of the snapshot from. For one service, it also compares them with those of the
// snapshot now, if a draft or an assumption can make them differ.
func buildAnswerMap(now, from *snapshot.Snapshot, demand *capacity.Demand, service string, typ uint16, params api.GetAnswersParams) (*answerMap, error) {
	resp, comparison := &answerMap{Draft: params.Draft}, from.Compare(now, demand)
	if service == "" {
		resp.Reach = comparison.WorldReach()
		return resp, nil
	}

	reachOf := comparison.Reach
	if params.Inside {
		reachOf = comparison.InsideReach
	}

	reach, svc, err := reachOf(service, typ, params.Assume)
	if err != nil {
		return nil, err
	}

	resp.Reach = reach
	if from != now || len(params.Assume) > 0 {
		resp.Difference = new(comparison.Difference(svc, typ))
	}
	return resp, nil
}
