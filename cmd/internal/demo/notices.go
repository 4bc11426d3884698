package demo

import (
	"encoding/json"
	"fmt"
	"net/http"
	"slices"
	"strings"
	"sync"
	"time"
	"unicode"
)

// maxDemoNotices is how many notices the status page keeps.
const maxDemoNotices = 20

// demoNotices is the status page of the demo's website. It is the receiver of the webhook in the demo's plan.
type demoNotices struct {
	mu   sync.Mutex
	list []demoNotice // oldest first
}

// demoNotice is the part of a webhook's default body that the status page shows.
type demoNotice struct {
	Run  string `json:"drill"`
	Plan string `json:"plan"`
	Real bool   `json:"real"`

	key string // the call's Idempotency-Key
	at  time.Time
}

// post adds a notice, unless the call repeats an earlier one.
func (p *demoNotices) post(w http.ResponseWriter, req *http.Request) {
	n := demoNotice{key: req.Header.Get("Idempotency-Key"), at: time.Now()}
	err := json.NewDecoder(http.MaxBytesReader(w, req.Body, 1<<20)).Decode(&n)
	if err != nil || n.Run == "" || n.Plan == "" {
		http.Error(w, `the body must be a webhook's default one, with "drill" and "plan"`, http.StatusBadRequest)
		return
	}

	p.mu.Lock()
	defer p.mu.Unlock()

	if n.key != "" && slices.ContainsFunc(p.list, func(old demoNotice) bool { return old.key == n.key }) {
		return
	}

	p.list = append(p.list, n)
	p.list = p.list[max(0, len(p.list)-maxDemoNotices):]
}

// show writes the notices as plain text.
func (p *demoNotices) show(w http.ResponseWriter, _ *http.Request) {
	p.mu.Lock()
	list := slices.Clone(p.list)
	p.mu.Unlock()

	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	w.Header().Set("X-Content-Type-Options", "nosniff")
	fmt.Fprintln(w, "Status page of www.example.com")
	if len(list) == 0 {
		fmt.Fprintln(w, "No notices.")
	}

	for _, n := range list {
		fmt.Fprintln(w, n)
	}
}

// String returns the notice's line on the status page.
func (n demoNotice) String() string {
	text := fmt.Sprintf("This is only a test: drill %s is rehearsing the plan %s.", n.Run, n.Plan)
	if n.Real {
		text = fmt.Sprintf("We have an outage: failover %s is running the plan %s.", n.Run, n.Plan)
	}

	printable := func(r rune) rune {
		if !unicode.IsPrint(r) {
			return ' '
		}
		return r
	}
	return n.at.UTC().Format("15:04:05 UTC  ") + strings.Map(printable, text)
}
