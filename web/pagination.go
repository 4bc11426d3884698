package web

import (
	"strconv"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
)

const (
	defaultPageSize = 100
	maxPageSize     = 1000 // items on a page
)

// pageLimit validates a limit parameter and returns the page size. It returns fallback for 0, which generated clients
// send when they set no limit.
func pageLimit(limit, fallback int) (int, error) {
	switch {
	case limit == 0:
		return fallback, nil
	case limit < 0 || limit > maxPageSize:
		return 0, apierr.Errorf(badRequest, `the parameter "limit" must be from 1 to %d, not %d`, maxPageSize, limit)
	}
	return limit, nil
}

// listFilter holds the parameters of the lists that grow with a cluster's age. Its zero value selects everything.
// openapi.yaml says which of them each route takes.
type listFilter struct {
	open, measured, latest, brief, real bool
	kind, plan, from                    string
	limit                               int
}

// readListFilter returns the request's filter. If that is invalid, it responds with the error and returns false.
func (s *server) readListFilter(c *gin.Context) (listFilter, bool) {
	f, err := parseListFilter(c)
	if err != nil {
		s.writeError(c, err)
	}
	return f, err == nil
}

func parseListFilter(c *gin.Context) (f listFilter, err error) {
	f = listFilter{kind: c.Query("kind"), plan: c.Query("plan"), from: c.Query("from")}
	if f.kind != "" && f.kind != "drill" && f.kind != "failover" {
		return f, apierr.Errorf(badRequest, `the parameter "kind" must be drill or failover, not %q`, f.kind)
	}

	for name, to := range map[string]*bool{"open": &f.open, "measured": &f.measured, "latest": &f.latest, "brief": &f.brief, "real": &f.real} {
		if *to, err = strconv.ParseBool(c.DefaultQuery(name, "false")); err != nil {
			return f, apierr.Errorf(badRequest, "the parameter %q must be true or false, not %q", name, c.Query(name))
		}
	}

	limit, err := strconv.Atoi(c.DefaultQuery("limit", "0"))
	if err != nil {
		return f, apierr.Errorf(badRequest, `the parameter "limit" must be a number, not %q`, c.Query("limit"))
	}

	f.limit, err = pageLimit(limit, 0)
	return f, err
}

// planMatcher returns a function that reports whether an item of a drill plan is wanted. Call it once for each item
// that passes the other filters, newest first.
func (f listFilter) planMatcher(state *policy.State) func(plan string) bool {
	seen := map[string]bool{}
	return func(plan string) bool {
		_, stored := state.DrillPlans.Get(plan)
		latest := stored && !seen[plan]
		seen[plan] = true

		return (f.plan == "" || f.plan == plan) && (!f.latest || latest)
	}
}

// firstMatches returns the first limit items that match, and reports whether there are more. A limit of 0 is no limit,
// and a nil match accepts every item.
func firstMatches[T any](all []T, limit int, match func(*T) bool) (items []T, more bool) {
	items = []T{}
	for i := range all {
		if match != nil && !match(&all[i]) {
			continue
		}
		if limit > 0 && len(items) == limit {
			return items, true
		}
		items = append(items, all[i])
	}

	return items, false
}
