package assess

import (
	"fmt"
	"sync"
	"sync/atomic"
	"weak"

	"github.com/meridian-gtm/meridian/policy/answers/snapshot"
	"github.com/meridian-gtm/meridian/policy/answers/steer"
)

// A desertionCache remembers which services have deserted which pools, until their answers change. Every view asks again and
// again about a standby with a dead server, and the answer takes an evaluation of each of its services.
type desertionCache struct {
	mu    sync.Mutex
	known map[desertion]bool
}

// A desertion identifies the question whether some identically steered services have deserted a pool.
type desertion struct {
	services     weak.Pointer[atomic.Value]
	pool, failed string
}

// maxDesertions is the number of results at which the cache is emptied.
const maxDesertions = 1 << 15

var knownDesertions desertionCache

// get returns the result for a service and the failed members of a pool. It calls decide if that is not known.
func (c *desertionCache) get(svc *snapshot.Service, p *steer.Pool, failed []int, decide func() bool) bool {
	key := desertion{weak.Make(svc.Common), p.Name, fmt.Sprint(failed)}

	c.mu.Lock()
	deserted, ok := c.known[key]
	c.mu.Unlock()
	if ok {
		return deserted
	}

	deserted = decide()

	c.mu.Lock()
	defer c.mu.Unlock()

	if c.known == nil || len(c.known) == maxDesertions {
		c.known = map[desertion]bool{}
	}
	c.known[key] = deserted
	return deserted
}
