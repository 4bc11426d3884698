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

	"github.com/meridian-gtm/meridian/cmd/meridian/test/harness"
)

// operation is the input of a write to an object, or of a final read that cannot be stale.
type operation struct {
	object  string
	value   string // the unique value that it writes
	ifMatch uint64 // the revision in If-Match, or 0
	isRead  bool
}

// operationResult is what a client knows about the result of an operation.
type operationResult struct {
	revision uint64 // of the object afterwards; 0 if no client has seen it
	stale    bool
	unknown  bool
}

// objectModel is the sequential specification of an object. Its state is the revision that last changed it.
var objectModel = porcupine.NondeterministicModel{
	Init: func() []any { return []any{uint64(0)} },
	Step: func(state, input, output any) []any {
		now := state.(uint64)
		in := input.(operation)
		out := output.(operationResult)
		fits := (in.ifMatch == 0 || in.ifMatch == now) && (out.revision == 0 || out.revision > now)
		switch {
		case in.isRead && out.revision != now, out.stale && in.ifMatch == now:
			return nil
		case in.isRead, out.stale:
			return []any{now}
		case out.unknown && out.revision == 0 && fits:
			return []any{now, out.revision}
		case out.unknown && out.revision == 0:
			return []any{now}
		case fits:
			return []any{out.revision}
		}

		return nil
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
	revisions  map[string]uint64 // by written value: the revision at which it was read
	index      []uint64          // by node: the highest X-Index so far
}

// read returns an object's revision on node i, and checks that the node's index has not decreased.
func (h *operationLog) read(i int, object string) (revision uint64, err error) {
	h.mu.Lock()
	least := h.index[i]
	h.mu.Unlock()

	res, body, err := rawRequest(h.c, i, http.MethodGet, "/regions/"+object, "", nil)
	if err != nil || res.StatusCode != http.StatusOK {
		return 0, errors.Join(err, fmt.Errorf("%s", body))
	}

	index, err := strconv.ParseUint(res.Header.Get("X-Index"), 10, 64)
	if err != nil {
		return 0, err
	}
	if index < least {
		h.c.T.Errorf("%s gave X-Index %d, and then %d", h.c.Nodes[i].Name, least, index)
	}

	var region struct{ AZs []string }
	if err := json.Unmarshal(body, &region); err != nil {
		return 0, err
	}

	revision, err = strconv.ParseUint(strings.Trim(res.Header.Get("ETag"), `"`), 10, 64)

	h.mu.Lock()
	defer h.mu.Unlock()

	h.index[i] = max(h.index[i], index)
	for _, mark := range region.AZs {
		h.revisions[mark] = revision
	}
	return revision, err
}

// write sends a write to node i, and records its result.
func (h *operationLog) write(client, i int, in operation) {
	headers := map[string]string{}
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

// Writes, conditional or not, are linearizable while nodes are killed and restarted, and no node's reads go back in
// time.
func TestE2ELinearizable(t *testing.T) {
	t.Parallel()
	c := harness.NewCluster(t)
	for i := range c.Nodes {
		c.Start(i)
	}

	harness.Eventually(t, 60*time.Second, "three voters", func() error { return c.CheckVoters(3) })
	h := &operationLog{c: c, began: time.Now(), revisions: map[string]uint64{}, index: make([]uint64, len(c.Nodes))}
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
		c.Nodes[i].Kill()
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

	known := map[string]int{}
	for i, o := range h.operations {
		out := o.Output.(operationResult)
		if out.unknown {
			out.revision = h.revisions[o.Input.(operation).value]
			h.operations[i].Output = out
		}
		known[fmt.Sprintf("stale: %v, unknown: %v", out.stale, out.unknown)]++
	}

	t.Logf("%d puts: %v", len(h.operations), known)
	if got := porcupine.CheckOperationsTimeout(objectModel.ToModel(), h.operations, time.Minute); got != porcupine.Ok {
		for _, o := range h.operations {
			t.Logf("%12v to %12v, client %d: %s", time.Duration(o.Call), time.Duration(o.Return), o.ClientId, objectModel.DescribeOperation(o.Input, o.Output))
		}
		t.Errorf("the writes are not linearizable: %v", got)
	}
}
