package main

import (
	"context"
	"slices"
	"sync"

	"github.com/meridian-gtm/meridian/web/api"
)

// plannedReceivers holds the batch items of the receivers that a plan has previewed. Each is previewed after the earlier
// ones, because none of several deletions would remove the last receiver of pages on its own.
type plannedReceivers struct {
	mu    sync.Mutex
	items []any
}

// preview returns what a write would do.
func (b batchStore) preview(ctx context.Context, s *session, w *write) (result api.ConfigResult, err error) {
	items, err := b.items(ctx, s, w)
	if err != nil {
		return result, err
	}
	if err := b.send(ctx, s, w, items, true, &result); err != nil || w.resource.Name != "notification" {
		return result, err
	}

	s.receivers.mu.Lock()
	defer s.receivers.mu.Unlock()

	var together api.ConfigResult
	all := slices.Concat(s.receivers.items, items)
	if b.send(ctx, s, w, all, true, &together) != nil { // as in an apply, which has made the earlier ones
		return result, nil
	}

	s.receivers.items = all
	return together, nil
}
