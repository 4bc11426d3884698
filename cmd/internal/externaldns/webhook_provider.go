package externaldns

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"mime"
	"net/http"
	"sync"
)

const (
	mediaType   = "application/external.dns.webhook+json"
	contentType = mediaType + ";version=1" // ExternalDNS compares this byte for byte
	maxBody     = 32 << 20
	maxValues   = maxBody / 16 // a tiny value decodes to forty times its size
)

// Cluster calls Meridian's REST API. Paths are relative to /api/v1.
type Cluster interface {
	// Get decodes a response into a value, which may be nil, and returns the revision in its ETag.
	Get(ctx context.Context, path string, into any) (revision uint64, err error)
	Post(ctx context.Context, path string, body any) error
}

// ErrRejected is wrapped by a Cluster's errors that are about the request's content, not about reaching the cluster.
var ErrRejected = errors.New("rejected")

// Provider serves version 1 of the webhook protocol.
type Provider struct {
	log    *slog.Logger
	mu     sync.Mutex
	mirror mirror
	guard  removalGuard
	flawed flawedRecords
	warned map[string]bool // the warnings about the records that ExternalDNS last asked for
}

// New returns a provider that manages the named zones, or all zones if there are none. It reads them from the cluster
// first.
func New(ctx context.Context, cluster Cluster, zones []string, log *slog.Logger) (*Provider, error) {
	p := &Provider{log: log, mirror: mirror{cluster: cluster}}
	for _, name := range zones {
		p.mirror.zoneFilter = append(p.mirror.zoneFilter, normalizeName(name))
	}

	if err := p.mirror.refresh(ctx); err != nil {
		return nil, err
	}
	if err := p.mirror.refreshScopes(ctx); err != nil {
		return nil, err
	}

	for _, name := range p.mirror.zoneFilter {
		if p.mirror.zones[name] == nil {
			return nil, fmt.Errorf("there is no zone %s that takes edits (a secondary zone is read-only); see meridian zone list", name)
		}
	}

	p.guard = newRemovalGuard(p.mirror.records())
	return p, nil
}

// Handler returns the HTTP handler for the routes that ExternalDNS calls.
func (p *Provider) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("GET /{$}", p.handleNegotiate)
	mux.HandleFunc("GET /records", p.handleListRecords)
	mux.HandleFunc("POST /records", p.handleApplyChanges)
	mux.HandleFunc("POST /adjustendpoints", p.handleAdjustEndpoints)
	mux.HandleFunc("GET /healthz", HandleHealth)
	return mux
}

// HandleHealth answers liveness and readiness probes.
func HandleHealth(w http.ResponseWriter, _ *http.Request) { fmt.Fprintln(w, "ok") }

// handleNegotiate sends the domain filter. ExternalDNS reads it only once, so it lists zones only if they were named at
// startup.
func (p *Provider) handleNegotiate(w http.ResponseWriter, _ *http.Request) {
	p.writeJSON(w, struct {
		Include []string `json:"include,omitempty"`
	}{p.mirror.zoneFilter})
}

func (p *Provider) handleListRecords(w http.ResponseWriter, r *http.Request) {
	p.mu.Lock()
	defer p.mu.Unlock()
	// Reading a large zone may outlast ExternalDNS's timeout. Its next attempt then finds the work done.
	if err := p.mirror.refresh(context.WithoutCancel(r.Context())); err != nil {
		p.writeError(w, err)
		return
	}
	p.writeJSON(w, p.mirror.records())
}

// handleAdjustEndpoints returns the records as they would read back once stored. It drops names outside the managed
// zones, which another provider may serve, and new records that are flawed. It also updates outdated services.
func (p *Provider) handleAdjustEndpoints(w http.ResponseWriter, r *http.Request) {
	var wanted []record

	p.mu.Lock() // lock first, so that only one body is in memory
	defer p.mu.Unlock()

	if !decodeRequest(w, r, &wanted) {
		return
	}

	ctx := context.WithoutCancel(r.Context())
	_ = p.mirror.refresh(ctx) // an older copy will do, and the other requests report the error

	adjusted := []record{}
	var flawed []record
	var warnings []string
	for _, r := range wanted {
		if p.mirror.zoneFor(normalizeName(r.Name)) == nil {
			continue
		}

		warning, isFlawed := p.mirror.checkProperties(r)
		if warning != "" {
			warnings = append(warnings, warning)
		}
		if isFlawed {
			flawed = append(flawed, r)
		} else {
			adjusted = append(adjusted, p.mirror.adjusted(r))
		}
	}

	warnings = append(warnings, p.mirror.unroutedWarnings(adjusted)...)
	adjusted = append(adjusted, p.flawed.admit(&p.mirror, flawed, adjusted)...)
	p.guard.noteWanted(adjusted)
	p.warnOnce(append(warnings, p.updateServices(ctx, adjusted)...))
	p.writeJSON(w, adjusted)
}

// warnOnce logs the warnings that the previous call did not have, because ExternalDNS sends the same records at every
// interval.
func (p *Provider) warnOnce(warnings []string) {
	current := map[string]bool{}
	for _, text := range warnings {
		if !p.warned[text] && !current[text] {
			p.log.Warn(text)
		}
		current[text] = true
	}
	p.warned = current
}

func (p *Provider) handleApplyChanges(w http.ResponseWriter, r *http.Request) {
	var changes plan

	p.mu.Lock()
	defer p.mu.Unlock()

	if !decodeRequest(w, r, &changes) {
		return
	}

	list := changes.groupByName(&p.mirror)
	for _, c := range list {
		p.flawed.keepPublished(&p.mirror, c)
	}

	list, held := p.guard.filter(list)
	if err := errors.Join(held, p.applyPlan(context.WithoutCancel(r.Context()), list)); err != nil {
		p.writeError(w, err)
		return
	}
	w.WriteHeader(http.StatusNoContent)
}

// decodeRequest decodes a JSON request body and reports whether it succeeded; on failure it has sent the error
// response. The protocol has no authentication, so it refuses requests from web pages.
func decodeRequest(w http.ResponseWriter, r *http.Request, into any) bool {
	if r.Header.Get("Origin") != "" {
		http.Error(w, "browsers cannot use the webhook", http.StatusForbidden)
		return false
	}
	if got, _, _ := mime.ParseMediaType(r.Header.Get("Content-Type")); got != mediaType {
		http.Error(w, "Content-Type must be "+contentType, http.StatusUnsupportedMediaType)
		return false
	}

	body, err := io.ReadAll(http.MaxBytesReader(w, r.Body, maxBody))
	if err == nil && bytes.Count(body, []byte(",")) > maxValues {
		err = fmt.Errorf("this one cannot be decoded, because it has more than %d values (counted by its commas)", maxValues)
	}
	if err == nil {
		err = json.Unmarshal(body, into)
	}
	if err != nil {
		http.Error(w, fmt.Sprintf("the body must be JSON of up to %d MiB: %v", maxBody>>20, err), http.StatusBadRequest)
		return false
	}

	return true
}

func (p *Provider) writeJSON(w http.ResponseWriter, body any) {
	w.Header().Set("Content-Type", contentType)
	if err := json.NewEncoder(w).Encode(body); err != nil {
		p.log.Warn("ExternalDNS did not read the response; raise its --webhook-provider-read-timeout", "error", err)
	}
}

// writeError logs err and responds with 500 whatever the cause: ExternalDNS retries that, but exits on a 4xx.
// ExternalDNS never logs the body.
func (p *Provider) writeError(w http.ResponseWriter, err error) {
	p.log.Error("request failed; ExternalDNS will retry", "error", err)
	http.Error(w, err.Error(), http.StatusInternalServerError)
}
