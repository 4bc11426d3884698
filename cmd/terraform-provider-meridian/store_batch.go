package main

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"regexp"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/terraform-plugin-framework/resource/schema"

	"github.com/meridian-gtm/meridian/cmd/internal/tfconfig"
	"github.com/meridian-gtm/meridian/web/api"
)

var (
	errExists  = errors.New("the object already exists in Meridian, and the provider does not take over existing objects unless you import them")
	errForeign = errors.New("the provider does not change objects that another owner manages")
)

// changeSource is a type of object that is written through POST /changes, and can therefore be previewed.
type changeSource interface {
	attributes() map[string]schema.Attribute
	read(ctx context.Context, s *session, id string, state attributes) (tfconfig.Object, error)
	// change returns the batch item for a write. Whatever it checks against the cluster, the item's ifMatch or
	// prerequisites must still guarantee when it is applied.
	change(ctx context.Context, s *session, w *write) (tfconfig.Object, error)
	// revisionKey names the revision that change relies on, so that writes under the same one take turns.
	revisionKey(id string) objectKey
}

// renamer is the changeSource of a resource whose ID can change in an update.
type renamer interface {
	// rename is like change, but returns the items that also move the object from w.id to w.newID, which must be free.
	rename(ctx context.Context, s *session, w *write) ([]any, error)
}

// batchStore is the store for a changeSource.
type batchStore struct{ changeSource }

// write repeats a change that another writer has overtaken.
func (b batchStore) write(ctx context.Context, s *session, w *write) error {
	if !w.creates() { // a creation relies on no revision
		lock, _ := s.locks.LoadOrStore(b.revisionKey(w.id), new(sync.Mutex))
		lock.(*sync.Mutex).Lock()
		defer lock.(*sync.Mutex).Unlock()
	}

	deadline := time.Now().Add(s.timeout)
	for round := 0; ; round++ {
		var result api.ChangesResult
		items, err := b.items(ctx, s, w)
		if err == nil {
			err = b.send(ctx, s, w, items, false, &result)
		}

		switch {
		case w.deletes() && refusedAs(err, "not-found"):
			return nil
		case !refusedAs(err, "stale") || !pause(ctx, round, deadline):
			w.warnings = warningTexts(result.Warnings, result.Sentences)
			return err
		}
	}
}

// itemPointer matches the part of a JSON pointer that leads from a batch to the object in an item.
var itemPointer = regexp.MustCompile(`^/changes/\d+/(putObject/\w+|putEndpoint/endpoint|editZone/updates/\d+|\w+)`)

// items returns the batch for a write.
func (b batchStore) items(ctx context.Context, s *session, w *write) ([]any, error) {
	if w.newID != "" {
		return b.changeSource.(renamer).rename(ctx, s, w)
	}
	item, err := b.change(ctx, s, w)
	return []any{item}, err
}

// send applies or previews the batch for a write once, and decodes the result.
func (b batchStore) send(ctx context.Context, s *session, w *write, items []any, preview bool, result any) error {
	s.baseline.Do(func() { s.ignoreExistingWarnings(ctx) })
	body, err := json.Marshal(tfconfig.Object{"changes": items})
	if err != nil {
		return err
	}

	var res *http.Response
	if preview {
		res, err = s.PlanChangesWithBody(ctx, nil, "application/json", bytes.NewReader(body))
	} else {
		res, err = s.PostChangesWithBody(ctx, nil, "application/json", bytes.NewReader(body))
	}

	err = decode(res, err, result)
	r, refused := errors.AsType[*refusal](err)
	if !refused {
		return err
	}

	r.deletion = w.deletes()
	exists := r.Kind == "stale" && w.creates()
	for i, p := range r.Problems {
		switch {
		case p.Pointer == "/changes/0/editZone/prerequisites/0" && (w.creates() || w.newID != ""):
			exists = true
		case r.Kind == "conflict" && strings.Contains(p.Pointer, "/editZone/prerequisites/"):
			r.Kind = "stale" // the records have changed since they were checked
		}
		r.Problems[i].Pointer = itemPointer.ReplaceAllString(p.Pointer, "")
	}

	if exists {
		return errExists
	}
	return r
}

// checkOwner returns an error unless a resource that writes the owner mine may change an object with the owner current.
func checkOwner(current, mine string, w *write) error {
	if current == "" || current == mine || current == w.lastOwner {
		return nil
	}
	return fmt.Errorf("the object is managed by %q, but this resource's owner is %q: %w. To stop managing it from here, use a removed block or `tofu state rm`. To take it over, first clear its owner: set owner: \"\" with `meridian apply`", current, mine, errForeign)
}

// absentIfNotFound returns nil for a not-found refusal, and any other error unchanged.
func absentIfNotFound(err error) error {
	if refusedAs(err, "not-found") {
		return nil
	}
	return err
}
