package e2e

import (
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"math/rand/v2"
	"net/http"
	"strconv"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/anishathalye/porcupine"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

// operation is the input of a write to an object, or of a final read that cannot be stale.
type operation struct {
	object  string
	value   string // the unique value that it writes
	ifMatch uint64 // the revision in If-Match, or 0
	isRead  bool
}

// operationResult is the result of an operation.
type operationResult struct {
	revision uint64 // of the object afterwards
	stale    bool
	unknown  bool // the client got no result
}

// objectModel is the sequential specification of an object. Its state is the revision that last changed it.
var objectModel = porcupine.Model{
	Init: func() any { return uint64(0) },
	Step: func(state, input, output any) (bool, any) {
		now := state.(uint64)
		in := input.(operation)
		out := output.(operationResult)

		switch {
		case in.isRead:
			return out.revision == now, now
		case out.stale:
			return in.ifMatch != now, now
		}
		return (in.ifMatch == 0 || in.ifMatch == now) && out.revision > now, out.revision
	},
	Partition: func(history []porcupine.Operation) (parts [][]porcupine.Operation) {
		by := map[string][]porcupine.Operation{}
		for _, o := range history {
			by[o.Input.(operation).object] = append(by[o.Input.(operation).object], o)
		}
		for _, part := range by {
			parts = append(parts, part)
		}
		return parts
	},
	DescribeOperation: func(input, output any) string { return fmt.Sprintf("%+v: %+v", input, output) },
}

// operationLog records the operations of a cluster's clients and their results.
type operationLog struct {
	c     *harness.Cluster
	began time.Time

	mu         sync.Mutex
	operations []porcupine.Operation
	nodes      []nodeReads
}

// nodeReads is what has been read from one node.
type nodeReads struct {
	index     uint64 // the highest X-Index so far
	kills     int
	restarted bool // nothing has been read since the last kill
}

// kill ends node i's process.
func (h *operationLog) kill(i int) {
	h.mu.Lock()
	defer h.mu.Unlock()

	h.c.Nodes[i].Kill()
	h.nodes[i].kills++
	h.nodes[i].restarted = true
}

// read returns an object's revision on node i, and checks that the node's index has not decreased. A killed node may
// not have saved its last changes, so the first read from its new process passes the index, as a client would.
func (h *operationLog) read(i int, object string) (revision uint64, err error) {
	h.mu.Lock()
	before := h.nodes[i]
	h.mu.Unlock()

	path := "/regions/" + object
	if before.restarted && before.index > 0 {
		path += fmt.Sprintf("?wait=5m&index=%d", before.index-1)
	}

	res, body, err := rawRequest(h.c, i, http.MethodGet, path, "", nil)
	if err != nil || res.StatusCode != http.StatusOK {
		return 0, errors.Join(err, fmt.Errorf("%s", body))
	}

	index, err := strconv.ParseUint(res.Header.Get("X-Index"), 10, 64)
	if err != nil {
		return 0, err
	}

	h.mu.Lock()
	defer h.mu.Unlock()

	node := &h.nodes[i]
	node.index = max(node.index, index)
	if node.kills == before.kills { // otherwise either process may have answered
		node.restarted = false
		if index < before.index {
			h.c.T.Errorf("%s gave X-Index %d, and then %d", h.c.Nodes[i].Name, before.index, index)
		}
	}

	return strconv.ParseUint(strings.Trim(res.Header.Get("ETag"), `"`), 10, 64)
}

// write sends a write to node i, and records its result.
func (h *operationLog) write(client, i int, in operation) {
	headers := map[string]string{"X-Reason": in.value}
	if in.ifMatch != 0 {
		headers["If-Match"] = fmt.Sprintf("%q", strconv.FormatUint(in.ifMatch, 10))
	}

	call := time.Since(h.began)
	res, body, err := rawRequest(h.c, i, http.MethodPut, "/regions/"+in.object, fmt.Sprintf(`{"name":%q,"azs":[%q]}`, in.object, in.value), headers)
	done := time.Since(h.began)
	var result struct{ Revision uint64 }
	out := operationResult{}
	switch {
	case err != nil && strings.Contains(err.Error(), "connection refused"):
		return // the write was never sent
	case err != nil || res.StatusCode == http.StatusServiceUnavailable:
		out.unknown, done = true, math.MaxInt64 // it may take effect at any time from now on
	case res.StatusCode == http.StatusPreconditionFailed:
		out.stale = true
	case res.StatusCode/100 != 2 || json.Unmarshal(body, &result) != nil:
		h.c.T.Errorf("write %+v: status %s, want success with a revision, 412 or 503: %s", in, res.Status, body)
		return
	}

	out.revision = result.Revision

	h.mu.Lock()
	defer h.mu.Unlock()
	h.operations = append(h.operations, porcupine.Operation{ClientId: client, Input: in, Output: out, Call: int64(call), Return: int64(done)})
}

// resolveUnknown gives each write without a result the revision that the audit log has for it, and drops those that it
// lacks. Trying both outcomes for each would take the checker exponential time.
func (h *operationLog) resolveUnknown() {
	revisions := map[string]uint64{}
	for _, e := range acceptedChanges(h.c, 0) {
		revisions[e.Reason] = e.Revision
	}

	var resolved []porcupine.Operation
	for _, o := range h.operations {
		if o.Output.(operationResult).unknown {
			revision, applied := revisions[o.Input.(operation).value]
			if !applied {
				continue
			}
			o.Output = operationResult{revision: revision, unknown: true}
		}
		resolved = append(resolved, o)
	}

	h.c.T.Logf("%d operations, and %d writes without a result that never took effect", len(resolved), len(h.operations)-len(resolved))
	h.operations = resolved
}

// Writes, conditional or not, are linearizable while nodes are killed and restarted, and no node's reads go back in
// time.
func TestE2ELinearizable(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t)
	startWithAudit(c)

	h := &operationLog{c: c, began: time.Now(), nodes: make([]nodeReads, len(c.Nodes))}
	objects := []string{"one", "two"}
	for _, o := range objects {
		h.write(0, 0, operation{object: o, value: "first-" + o})
	}

	over := make(chan struct{})
	var clients sync.WaitGroup
	loop := func(fn func(n int)) {
		clients.Go(func() {
			for n := 0; ; n++ {
				select {
				case <-over:
					return
				case <-time.After(rand.N(20 * time.Millisecond)): // the client's pace
					fn(n)
				}
			}
		})
	}

	for client := range 4 {
		loop(func(n int) {
			in := operation{object: objects[rand.IntN(len(objects))], value: fmt.Sprintf("w%d-%d", client, n)}
			if client > 0 { // only client 0 writes unconditionally
				revision, err := h.read(rand.IntN(len(c.Nodes)), in.object)
				if err != nil {
					return
				}
				in.ifMatch = revision
			}
			h.write(client, rand.IntN(len(c.Nodes)), in)
		})
	}

	for i := range c.Nodes {
		loop(func(n int) { _, _ = h.read(i, objects[n%len(objects)]) })
	}

	for range 4 {
		i := rand.IntN(len(c.Nodes))
		time.Sleep(rand.N(time.Second)) // a random moment
		h.kill(i)
		time.Sleep(rand.N(time.Second))
		c.Start(i)

		harness.Eventually(t, 60*time.Second, "the killed node follows", func() error {
			st, err := c.Status(i)
			if err == nil && st.Leader == "" {
				err = errors.New("it knows no leader")
			}
			return err
		})
	}

	close(over)
	clients.Wait()
	awaitSameState(c)

	for i := range c.Nodes {
		for _, o := range objects {
			call := time.Since(h.began)
			revision, err := h.read(i, o)
			c.Must(err)
			h.operations = append(h.operations, porcupine.Operation{Input: operation{object: o, isRead: true}, Output: operationResult{revision: revision}, Call: int64(call), Return: int64(time.Since(h.began))})
		}
	}

	h.resolveUnknown()
	if got := porcupine.CheckOperationsTimeout(objectModel, h.operations, time.Minute); got != porcupine.Ok {
		for _, o := range h.operations {
			t.Logf("%12v to %12v, client %d: %s", time.Duration(o.Call), time.Duration(o.Return), o.ClientId, objectModel.DescribeOperation(o.Input, o.Output))
		}
		t.Errorf("the writes are not linearizable: %v", got)
	}
}
