package harness

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"testing"
	"time"
)

// HTTPError is an HTTP response with an unexpected status.
type HTTPError struct {
	Status int
	Body   string
}

func (e *HTTPError) Error() string { return fmt.Sprintf("status %d: %s", e.Status, e.Body) }

// CallAPI calls node i's API as the admin, and decodes the JSON response into into, unless that is nil. A status of 300
// or more is an [HTTPError].
func (c *Cluster) CallAPI(i int, method, path, media string, body []byte, into any) error {
	ctx, cancel := context.WithTimeout(context.Background(), 30*time.Second)
	defer cancel()

	req, err := http.NewRequestWithContext(ctx, method, "http://"+c.Nodes[i].APIAddr+"/api/v1"+path, bytes.NewReader(body))
	if err != nil {
		return err
	}

	req.Header.Set("Authorization", "Bearer "+AdminToken)
	if media != "" {
		req.Header.Set("Content-Type", media)
	}

	res, err := c.Client.Do(req)
	if err != nil {
		return err
	}
	defer res.Body.Close()

	b, err := io.ReadAll(res.Body)
	if err != nil {
		return err
	}
	if res.StatusCode >= 300 {
		return &HTTPError{res.StatusCode, string(b)}
	}
	if into == nil {
		return nil
	}

	return json.Unmarshal(b, into)
}

// ClusterStatus holds the fields of GET /cluster that the tests read.
type ClusterStatus struct {
	Leader, Role, Problem string
	Members               []struct {
		Node      string
		Voter     bool
		Reachable bool
		Hash      string
	}
}

// Status returns node i's view of the cluster.
func (c *Cluster) Status(i int) (ClusterStatus, error) {
	var st ClusterStatus
	err := c.CallAPI(i, http.MethodGet, "/cluster", "", nil, &st)
	return st, err
}

// Leader waits until a node reports that it leads, and returns its index.
func (c *Cluster) Leader() int {
	c.T.Helper()
	at := -1
	Eventually(c.T, 30*time.Second, "a leader", func() error {
		for i, p := range c.Nodes {
			st, err := c.Status(i)
			if err == nil && st.Leader == p.Name {
				at = i
				return nil
			}
		}
		return errors.New("no node says that it leads")
	})
	return at
}

// PutZone imports a zone through the first node.
func (c *Cluster) PutZone(z ZoneText) error {
	return c.CallAPI(0, http.MethodPut, "/zones/"+z.Name, "text/dns", []byte(z.Text), nil)
}

// Event is one event from GET /events.
type Event struct {
	Type, Text, Object string
	Index              uint64
	At                 time.Time
}

// Events streams node i's events until the test ends. The stream starts with recent past events.
func (c *Cluster) Events(i int) <-chan Event {
	c.T.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	c.T.Cleanup(cancel)
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+c.Nodes[i].APIAddr+"/api/v1/events", nil)
	c.Must(err)
	req.Header.Set("Authorization", "Bearer "+AdminToken)
	res, err := c.Client.Do(req)
	c.Must(err)
	out := make(chan Event, 1024)
	go func() {
		defer close(out)
		defer res.Body.Close()

		lines := bufio.NewScanner(res.Body)
		lines.Buffer(nil, 1<<20)
		for lines.Scan() {
			data, ok := strings.CutPrefix(lines.Text(), "data:")
			if !ok {
				continue
			}
			var e Event
			if json.Unmarshal([]byte(strings.TrimSpace(data)), &e) == nil {
				out <- e
			}
		}
	}()
	return out
}

// HTTPGet returns the body at url, and fails the test unless the status is 200.
func HTTPGet(t *testing.T, url string) string {
	t.Helper()
	res, err := http.Get(url)
	if err != nil {
		t.Fatal(err)
	}
	defer res.Body.Close()

	b, err := io.ReadAll(res.Body)
	if err != nil || res.StatusCode != http.StatusOK {
		t.Fatalf("GET %s: status %s, error %v; want 200 and a whole body", url, res.Status, err)
	}
	return string(b)
}
