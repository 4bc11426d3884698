package main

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
)

// operation is the input of a write to an object, or of a final read that cannot be stale.
type put struct {
	object string
	mark   string // the unique value that it writes
	based  uint64 // the revision in If-Match, or 0
	look   bool
}

// operationResult is what a client knows about the result of an operation.
type outcome struct {
	revision uint64 // of the object afterwards; 0 if no client has seen it
	stale    bool
	unknown  bool
}

// objectModel is the sequential specification of an object. Its state is the revision that last changed it.
var objectModel = porcupine.NondeterministicModel{
	Init: func() []any { return []any{uint64(0)} },
	Step: func(state, input, output any) []any {
		now, in, out := state.(uint64), input.(put), output.(outcome)
		fits := (in.based == 0 || in.based == now) && (out.revision == 0 || out.revision > now)
		switch {
		case in.look && out.revision != now, out.stale && in.based == now:
			return nil
		case in.look, out.stale:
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
			by[o.Input.(put).object] = append(by[o.Input.(put).object], o)
		}
		for _, part := range by {
			parts = append(parts, part)
		}
		return parts
	},
	DescribeOperation: func(input, output any) string { return fmt.Sprintf("%+v: %+v", input, output) },
}

// operationLog records the operations of a cluster's clients and their results.
type history struct {
	c     *cluster
	began time.Time

	mu    sync.Mutex
	puts  []porcupine.Operation
	marks map[string]uint64 // by written value: the revision at which it was read
	index []uint64          // by node: the highest X-Index so far
}

// read returns an object's revision on node i, and checks that the node's index has not decreased.
func (h *history) read(i int, object string) (revision uint64, err error) {
	h.mu.Lock()
	least := h.index[i]
	h.mu.Unlock()
	res, body, err := h.c.call(i, http.MethodGet, "/regions/"+object, "", nil)
	if err != nil || res.StatusCode != http.StatusOK {
		return 0, errors.Join(err, fmt.Errorf("%s", body))
	}
	index, err := strconv.ParseUint(res.Header.Get("X-Index"), 10, 64)
	if err != nil {
		return 0, err
	}
	if index < least {
		h.c.t.Errorf("%s gave X-Index %d, and then %d", h.c.nodes[i].name, least, index)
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
		h.marks[mark] = revision
	}
	return revision, err
}

// write sends a write to node i, and records its result.
func (h *history) write(client, i int, in put) {
	headers := map[string]string{}
	if in.based != 0 {
		headers["If-Match"] = fmt.Sprintf("%q", strconv.FormatUint(in.based, 10))
	}
	call := time.Since(h.began)
	res, body, err := h.c.call(i, http.MethodPut, "/regions/"+in.object, fmt.Sprintf(`{"name":%q,"azs":[%q]}`, in.object, in.mark), headers)
	done := time.Since(h.began)
	var told struct{ Revision uint64 }
	out := outcome{}
	switch {
	case err != nil && strings.Contains(err.Error(), "connection refused"):
		return // the write was never sent
	case err != nil || res.StatusCode == http.StatusServiceUnavailable:
		out.unknown, done = true, math.MaxInt64 // it may take effect at any time from now on
	case res.StatusCode == http.StatusPreconditionFailed:
		out.stale = true
	case res.StatusCode/100 != 2 || json.Unmarshal(body, &told) != nil:
		h.c.t.Errorf("%+v: %s %s", in, res.Status, body)
		return
	}
	out.revision = told.Revision
	h.mu.Lock()
	defer h.mu.Unlock()
	h.puts = append(h.puts, porcupine.Operation{ClientId: client, Input: in, Output: out, Call: int64(call), Return: int64(done)})
}

// Writes, conditional or not, are linearizable while nodes are killed and restarted, and no node's reads go back in
// time.
func TestE2ELinearizable(t *testing.T) {
	t.Parallel()
	c := newCluster(t)
	for i := range c.nodes {
		c.start(i)
	}
	eventually(t, 60*time.Second, "three voters", func() error { return c.voters(3) })
	h := &history{c: c, began: time.Now(), marks: map[string]uint64{}, index: make([]uint64, len(c.nodes))}
	objects := []string{"one", "two"}
	for _, o := range objects {
		h.write(0, 0, put{object: o, mark: "first-" + o})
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
			in := put{object: objects[rand.IntN(len(objects))], mark: fmt.Sprintf("w%d-%d", client, n)}
			if client > 0 { // only client 0 writes unconditionally
				revision, err := h.read(rand.IntN(len(c.nodes)), in.object)
				if err != nil {
					return
				}
				in.based = revision
			}
			h.write(client, rand.IntN(len(c.nodes)), in)
		})
	}
	for i := range c.nodes {
		loop(func(n int) { _, _ = h.read(i, objects[n%len(objects)]) })
	}
	for range 4 {
		i := rand.IntN(len(c.nodes))
		time.Sleep(rand.N(time.Second)) // a random moment
		c.nodes[i].kill()
		time.Sleep(rand.N(time.Second))
		c.start(i)
		eventually(t, 60*time.Second, "the killed node follows", func() error {
			st, err := c.status(i)
			if err == nil && st.Leader == "" {
				err = errors.New("it knows no leader")
			}
			return err
		})
	}
	close(over)
	clients.Wait()
	c.sameState()
	for i := range c.nodes {
		for _, o := range objects {
			call := time.Since(h.began)
			revision, err := h.read(i, o)
			c.must(err)
			h.puts = append(h.puts, porcupine.Operation{Input: put{object: o, look: true}, Output: outcome{revision: revision}, Call: int64(call), Return: int64(time.Since(h.began))})
		}
	}
	known := map[string]int{}
	for i, o := range h.puts {
		out := o.Output.(outcome)
		if out.unknown {
			out.revision = h.marks[o.Input.(put).mark]
			h.puts[i].Output = out
		}
		known[fmt.Sprintf("stale: %v, unknown: %v", out.stale, out.unknown)]++
	}
	t.Logf("%d puts: %v", len(h.puts), known)
	if got := porcupine.CheckOperationsTimeout(objectModel.ToModel(), h.puts, time.Minute); got != porcupine.Ok {
		for _, o := range h.puts {
			t.Logf("%12v to %12v, client %d: %s", time.Duration(o.Call), time.Duration(o.Return), o.ClientId, objectModel.DescribeOperation(o.Input, o.Output))
		}
		t.Errorf("the writes are not linearizable: %v", got)
	}
}
