package web_test

import (
	"fmt"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/web/api"
	"github.com/meridian-gtm/meridian/web/webtest"
)

func (r *rig) undo(rev uint64, query string, headers ...string) response {
	r.t.Helper()
	return r.call("POST", fmt.Sprintf("/revisions/%d/undo%s", rev, query), "", headers...)
}

// commit applies a batch and returns its revision.
func (r *rig) commit(changes ...string) uint64 {
	r.t.Helper()
	return decode[api.ChangesResult](r.send("POST", "/changes", `{"changes":[`+strings.Join(changes, ",")+`]}`).wantStatus(200)).Revision
}

// mentions checks that the response's body contains each of texts.
func (a response) mentions(texts ...string) {
	a.t.Helper()
	for _, text := range texts {
		if !strings.Contains(string(a.body), text) {
			a.t.Errorf("%s: no %q in\n%s", a.request, text, a.body)
		}
	}
}

func serviceChange(label string, ttl int) string {
	return fmt.Sprintf(`{"putObject":{"service":{"name":"%s.example.com","ttl":%d,"steer":{"pool":"web-eu"}}}}`, label, ttl)
}

func regionChange(name string) string { return `{"putObject":{"region":{"name":"` + name + `"}}}` }

func recordChange(label, zone string) string {
	return fmt.Sprintf(`{"editZone":{"zone":%q,"updates":[{"op":"replace","name":"%s.%s","type":"A","ttl":5,"records":["192.0.2.7"]}]}}`, zone, label, zone)
}

func zoneChange(zone string, serial int, more string) string {
	text := strings.NewReplacer("example.com", zone, "hostmaster 1", fmt.Sprint("hostmaster ", serial)).Replace(webtest.Zone)
	return fmt.Sprintf(`{"putZone":{"zone":%q,"text":%q}}`, zone, text+more)
}

// An undo must leave the same content as a history without that revision.
func TestUndoKeepsLaterRevisions(t *testing.T) {
	tier.Gate(t)

	const dropService = `{"deleteObject":{"object":"service/www.example.com"}}`
	const dropRecord = `{"editZone":{"zone":"example.com","updates":[{"op":"deleteName","name":"old.example.com"}]}}`
	for name, changes := range map[string][]string{
		"edit an object":     {serviceChange("www", 77)},
		"create an object":   {regionChange("sa")},
		"delete an object":   {dropService},
		"edit two objects":   {serviceChange("www", 77), regionChange("eu-central")},
		"create and edit":    {regionChange("sa"), serviceChange("www", 77)},
		"edit records":       {recordChange("ns1", "example.com"), recordChange("new", "example.com"), dropRecord},
		"create a zone":      {zoneChange("example.net", 1, "")},
		"delete a zone":      {`{"deleteZone":{"zone":"example.org"}}`},
		"record to service":  {dropRecord, serviceChange("old", 30)},
		"service to record":  {dropService, recordChange("www", "example.com")},
		"both ways together": {dropRecord, serviceChange("old", 30), dropService, recordChange("www", "example.com")},
	} {
		t.Run(name, func(t *testing.T) {
			content := func(r *rig) string {
				text := r.servedContent()
				for _, z := range r.node.State().Zones.All {
					text += string(r.call("GET", "/zones/"+z.Name.String(), "", "Accept", "text/dns").wantStatus(200).body)
				}
				return text
			}

			earlier := []string{recordChange("old", "example.com"), zoneChange("example.org", 1, "")}
			later := []string{regionChange("later"), recordChange("later", "example.com")}
			want, r := newLoadedRig(t), newLoadedRig(t)
			want.commit(append(earlier, later...)...)
			r.commit(earlier...)
			rev := r.commit(changes...)
			last := r.commit(later...)
			if plan := decode[api.ConfigResult](r.undo(rev, "?dryRun=true").wantStatus(200)); len(plan.Changes) == 0 || r.node.State().Revision != last {
				t.Errorf("dry run: %+v", plan)
			}
			if done := decode[api.ConfigResult](r.undo(rev, "").wantStatus(200)); done.Revision != last+1 {
				t.Errorf("revision %d, want %d", done.Revision, last+1)
			}
			if got, want := content(r), content(want); got != want {
				t.Errorf("got\n%s\nwant\n%s", got, want)
			}
			r.undo(rev, "").wantStatus(409).mentions("already undone")
		})
	}
}

func TestUndoExplainsConflicts(t *testing.T) {
	r := newLoadedRig(t)
	first, second := r.commit(serviceChange("www", 40)), r.commit(serviceChange("www", 50))
	r.undo(first, "").wantStatus(409).mentions(fmt.Sprintf("revision %d also changed service/www.example.com", second))
	r.undo(second, "").wantStatus(200)
	r.undo(first, "").wantStatus(200)

	first = r.commit(zoneChange("example.org", 1, ""))
	second = r.commit(recordChange("a", "example.org"))
	r.undo(first, "").wantStatus(409).mentions(fmt.Sprintf("revision %d also changed zone/example.org", second))

	first = r.commit(regionChange("sa"), regionChange("af"))
	r.send("PUT", "/pools/spare", strings.Replace(sparePool, "us-east", "sa", 1)).wantStatus(201)
	r.undo(first, "").wantStatus(409).mentions("on its own", "pool/spare")

	r.drain(drainUSEast).wantStatus(201)
	r.undo(r.node.State().Revision, "").wantStatus(409).mentions("only the configuration and zones")
	if list := decode[api.RevisionPage](r.call("GET", "/revisions", "")).Items; list[0].Undo || !list[1].Undo {
		t.Errorf("the latest revisions are %+v, want an undo offered for the one before the drain, but not for the drain",
			list[:2])
	}
	r.undo(0, "").wantProblem(404, "not-found")
	r.undo(999, "").wantProblem(404, "not-found")
}

func TestUndoKeepsALaterSerial(t *testing.T) {
	r, want := newLoadedRig(t), newLoadedRig(t)
	rev := r.commit(zoneChange("example.com", 2, "a A 192.0.2.8\n"))
	r.commit(zoneChange("example.com", 3, "a A 192.0.2.8\nb A 192.0.2.9\n"))
	want.commit(zoneChange("example.com", 3, "b A 192.0.2.9\n"))
	r.undo(rev, "").wantStatus(200)
	if got := r.servedContent(); got != want.servedContent() {
		t.Errorf("after the undo the node serves\n%s\nwant\n%s", got, want.servedContent())
	}
}

func TestUndoHonoursIfMatchAndRetries(t *testing.T) {
	r := newLoadedRig(t)
	rev := r.commit(regionChange("sa"))
	r.undo(rev, "", "If-Match", fmt.Sprint(rev-1)).wantProblem(412, "stale")

	for _, replayed := range []bool{false, true} {
		done := decode[api.ConfigResult](r.undo(rev, "", "If-Match", fmt.Sprint(rev), "Idempotency-Key", "k", "X-Reason", "typo").wantStatus(200))
		if done.Replayed != replayed || done.Revision != rev+1 {
			t.Errorf("the undo returned %+v, want revision %d and replayed=%v", done, rev+1, replayed)
		}
	}
	r.call("GET", "/revisions?limit=1", "").mentions(fmt.Sprintf("undo revision %d: typo", rev))
}

func TestUndoCannotOverwriteAConcurrentWrite(t *testing.T) {
	for _, c := range [][2]string{
		{serviceChange("www", 40), serviceChange("www", 50)},
		{regionChange("a") + "," + regionChange("b"), regionChange("c")},
		{zoneChange("example.org", 1, ""), recordChange("a", "example.org")},
		{recordChange("a", "example.com"), zoneChange("example.com", 1, "a A 192.0.2.8\n")},
	} {
		r := newLoadedRig(t)
		rev := r.commit(c[0])
		batch, err := new(change.ValidationCache).Inverse(r.node.State(), rev, false)
		if err != nil {
			t.Fatal(err)
		}

		r.commit(c[1])
		if out, _ := r.node.Apply(change.Change{Body: batch}); out.Refused == nil || out.Refused.Kind != apierr.Stale {
			t.Errorf("undoing %s after a concurrent write: the outcome is %+v, want it refused as stale", c[0], out)
		}
	}
}

func TestUndoNeedsForceForMassDeletion(t *testing.T) {
	var regions, zones []string
	for i := range 11 {
		regions = append(regions, regionChange(fmt.Sprint("r", i)))
		zones = append(zones, zoneChange(fmt.Sprintf("z%d.example", i), 1, ""))
	}

	r := newLoadedRig(t)
	for _, rev := range []uint64{r.commit(regions...), r.commit(zones...)} {
		r.undo(rev, "?dryRun=true").wantStatus(200).mentions("--force")
		if p := r.undo(rev, "").wantProblem(409, "unsafe"); strings.Contains(p.Detail, "change 1") {
			t.Errorf("the refusal exposes the batch: %s", p.Detail)
		}
		r.undo(rev, "?force=true").wantStatus(200)
	}
}

func TestUndoObeysSafetyAndReviewRules(t *testing.T) {
	r := newLoadedRig(t)
	r.putConfig("services: [{name: www.example.com, steer: {pool: web-us-east}}]").wantStatus(200)
	moved := r.commit(serviceChange("www", 30))
	r.drain(drainUSEast).wantStatus(201)
	r.undo(moved, "?force=true").wantProblem(409, "unsafe")

	r.node.AddToken("reviewer", "second", "editor")
	rev := r.commit(regionChange("sa"))
	r.putConfig("reviewRules: [{name: two, kinds: [region]}]").wantStatus(200)
	r.undo(rev, "").wantProblem(409, "unsafe")
	r.send("POST", "/drafts", fmt.Sprintf(`{"title":"t","undo":%d,"rollback":1}`, rev)).wantProblem(422, "invalid")
	draft := "/drafts/" + decode[api.DraftWritten](r.send("POST", "/drafts", fmt.Sprintf(`{"title":"t","undo":%d}`, rev)).wantStatus(201)).Id
	r.call("POST", draft+"/reviews", `{"verdict":"approve"}`, "Content-Type", mediaJSON, "Authorization", "Bearer second").wantStatus(200)
	r.commit(serviceChange("other", 30))
	r.call("POST", draft+"/publish", "").wantStatus(200)
	r.call("GET", "/regions/sa", "").wantStatus(404)
}
