package web

import (
	"github.com/meridian-gtm/meridian/policy/apierr"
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
