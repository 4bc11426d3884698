package notify

import (
	"testing"

	"github.com/meridian-gtm/meridian/cmd/internal/node/alerts/paging"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
)

func TestOtherWinnerAmongPrimariesIsNews(t *testing.T) {
	base := newSurvivor(t).State()
	conflict := func(primary, rival string) paging.Extent {
		s := base.Clone()
		s.Primaries.Set("db", policy.Primary{Endpoint: primary, Rivals: []string{rival}, Alarmed: true})

		snap, err := snapshot.Compile(nil, s, snapshot.Local{})
		if err != nil {
			t.Fatal(err)
		}
		return evaluate(snap, nil).conds["primaries/db"].extent()
	}

	if before, after := conflict("a", "b"), conflict("b", "a"); !after.Exceeds(before) {
		t.Errorf("%+v does not exceed %+v, so the page would go on naming the wrong server", after, before)
	}
}
