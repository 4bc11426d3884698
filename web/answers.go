package web

import (
	"fmt"
	"net/http"
	"strconv"
	"sync"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/change"
	"github.com/meridian-gtm/meridian/policy/snapshot"
	"github.com/meridian-gtm/meridian/policy/zonefile"
	"github.com/meridian-gtm/meridian/web/api"
)

const (
	maxReaches = 64 // entries in the answerMapCache
	maxAssumed = 32
)

// answerMap is the response of GetAnswers. It encodes as an api.Answers.
type reachShown struct {
	*snapshot.Reach
	Draft      string           `json:"draft,omitempty"`
	Difference *snapshot.Effect `json:"difference,omitempty"`
}

// answerMapCache caches the responses of GetAnswers for the current snapshot, because everyone who views the UI's map
// asks for the same ones. It computes one response at a time.
type reaches struct {
	mu   sync.Mutex
	of   *snapshot.Snapshot
	made map[string]*reachShown
}

// get returns the cached response for key, or calls compute and caches its result.
func (r *reaches) get(snap *snapshot.Snapshot, key string, work func() (*reachShown, error)) (*reachShown, error) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.of != snap || len(r.made) >= maxReaches {
		r.of, r.made = snap, map[string]*reachShown{}
	}
	if v := r.made[key]; v != nil {
		return v, nil
	}
	v, err := work()
	if err == nil {
		r.made[key] = v
	}
	return v, err
}

// GetAnswers responds with the regions that answer each country, for one service or for all.
func (s *server) GetAnswers(c *gin.Context, params api.GetAnswersParams) {
	typ := policy.TypeA
	var err error
	if params.Type != "" {
		if typ, err = zonefile.ParseType(params.Type); err != nil {
			s.refuse(c, policy.Errorf(badRequest, "invalid type parameter: %v", err))
			return
		}
	}
	service := ""
	switch {
	case params.Service != "":
		name, err := policy.ParseName(params.Service)
		if err != nil {
			s.refuse(c, policy.Errorf(badRequest, "invalid service parameter: %v", err))
			return
		}
		service = name.String()
	case len(params.Assume) > 0 || params.Type != "":
		s.refuse(c, policy.Errorf(badRequest, "assume and type need the service parameter; without it, the response covers all services"))
		return
	}
	if len(params.Assume) > maxAssumed {
		s.refuse(c, policy.Errorf(badRequest, "too many assumptions (%d); the limit is %d", len(params.Assume), maxAssumed))
		return
	}
	snap, err := s.cfg.Node.Snapshot()
	if err != nil {
		s.refuse(c, err)
		return
	}
	state := s.cfg.Node.State()
	draft, ok := state.Drafts.Get(params.Draft)
	switch {
	case params.Draft == "":
	case !ok:
		s.refuse(c, policy.Errorf(policy.NotFound, "there is no draft %q", params.Draft))
		return
	case draft.Closed != "":
		s.refuse(c, policy.Errorf(policy.Conflict, "draft %s is %s; choose an open draft", draft.ID, draft.Closed))
		return
	}
	key := fmt.Sprintf("%q %d %q %q %d", service, typ, params.Assume, params.Draft, draft.Version)
	shown, err := s.reaches.get(snap, key, func() (*reachShown, error) {
		if params.Draft == "" {
			return reachOf(snap, snap, service, typ, params)
		}
		next, err := change.Drafted(state, draft)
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
		return reachOf(now, from, service, typ, params)
	})
	if err != nil {
		s.refuse(c, err)
		return
	}
	c.Header("X-Index", strconv.FormatUint(shown.Index, 10))
	s.render(c, http.StatusOK, shown)
}

// buildAnswerMap computes the answers of the snapshot from. For one service, it also compares them with those of the
// snapshot now, if a draft or an assumption can make them differ.
func reachOf(now, from *snapshot.Snapshot, service string, typ uint16, params api.GetAnswersParams) (*reachShown, error) {
	shown := &reachShown{Draft: params.Draft}
	if service == "" {
		shown.Reach = from.World()
		return shown, nil
	}
	reach, svc, err := from.Reach(service, typ, params.Assume)
	if err != nil {
		return nil, err
	}
	shown.Reach = reach
	if from != now || len(params.Assume) > 0 {
		e := from.ReachFrom(now, svc, typ)
		shown.Difference = &e
	}
	return shown, nil
}
