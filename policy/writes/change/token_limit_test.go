package change

import (
	"fmt"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

func TestExpiredTokensMakeRoom(t *testing.T) {
	put := func(id string) PutToken {
		return PutToken{ID: id, Name: id, Hash: make([]byte, 32), Role: policy.RoleViewer}
	}

	cl := startCluster(t).withLevel(feature.Islands)
	for i := 0; cl.s.Tokens.Len() < policy.MaxTokens; i++ {
		token := put(fmt.Sprint("ci-", i)).Token
		if i < 2 {
			token.ExpiresAt = cl.s.Clock - int64(i)
		}
		cl.s.Tokens.Set(token.ID, token)
	}

	cl.reject(apierr.Conflict, "limit", put("one")) // as released
	freshCluster(t).withLevel(feature.Nodes).acceptChange(Change{Clock: cl.s.Clock, Body: restoreOf(t, cl.s, Backup{})})

	cl.withLevel(feature.Nodes).accept(put("one"))
	mustEqual(t, "the token that expired last stays", cl.s.Tokens.Has("ci-0"), true)
	cl.accept(put("two"))
	cl.reject(apierr.Conflict, "limit", put("three"))
}
