package web

import (
	"bytes"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"

	"github.com/gin-gonic/gin"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/api"
)

func TestStreamedListsAreEncodedAsOthers(t *testing.T) {
	region := &policy.Region{Name: "<a>\n  \"items\": [", AZs: []string{"b"}}
	for name, response := range map[string]any{
		"objects":      objectList{Items: slices.Repeat([]any{region}, 3)},
		"other fields": healthPage{Items: make([]endpointDetails, 2), Next: "endpoint/a/b"},
		"one item":     api.DepartureList{Items: make([]api.Departure, 1), Missing: []string{"ns2"}},
		"pools":        api.PoolHealthList{Items: make([]api.PoolHealth, 2)},
	} {
		items := itemsOf(response)
		if !items.IsValid() {
			t.Fatalf("%s: found no items", name)
		}

		w := httptest.NewRecorder()
		c, _ := gin.CreateTestContext(w)
		streamList(c, http.StatusOK, response, items)
		if want := encodeJSON(response); !bytes.Equal(w.Body.Bytes(), want) {
			t.Errorf("%s: got\n%s\nwant\n%s", name, w.Body, want)
		}
	}
}
