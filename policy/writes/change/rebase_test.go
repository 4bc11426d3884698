package change

import (
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/auditlog"
)

// registration returns the write that adds the server i-N to the pool us.
func registration(n int, owner string) PutEndpoint {
	b := PutEndpoint{Pool: "us", Endpoint: policy.Endpoint{Name: fmt.Sprint("i-", n), Address: netip.AddrFrom4([4]byte{10, 0, 0, byte(n)})}}
	if owner != "" {
		b.Endpoint.Owner = &owner
	}
	return b
}

// usPool returns a copy of the pool us.
func (cl *testCluster) usPool() policy.Pool {
	p := cl.s.Pools.Ref("us").Spec
	p.Endpoints = slices.Clone(p.Endpoints)
	return p
}

// usServers returns the names of the endpoints of the pool us.
func (cl *testCluster) usServers() (names []string) {
	for _, e := range cl.usPool().Endpoints {
		names = append(names, e.Name)
	}
	return names
}

func writePool(p policy.Pool) PutObject {
	return PutObject{Config: policy.Config{Pools: []policy.Pool{p}}}
}

// draftOfParts stores a batch as a draft, and returns the change that publishes it.
func (cl *testCluster) draftOfParts(undoes uint64, parts ...Part) PublishDraft {
	cl.t.Helper()
	body, err := Encode(Change{Body: Batch{Parts: parts}, Undoes: undoes})
	if err != nil {
		cl.t.Fatalf("encoding the draft's batch: %v", err)
	}
	return PublishDraft{ID: cl.accept(PutDraft{Title: "edit", Body: body}).Made}
}

// undoOf returns the change that undoes a revision, as previewed now.
func (cl *testCluster) undoOf(revision uint64) Change {
	cl.t.Helper()
	batch, err := noCache.Inverse(cl.s, revision, false)
	if err != nil {
		cl.t.Fatalf("Inverse(%d): %v", revision, err)
	}
	return Change{Body: batch, Undoes: revision, IfMatch: new(cl.s.Revision)}
}

func TestRegistrationStoresOneEndpoint(t *testing.T) {
	for level, small := range map[int]bool{feature.Endpoints - 1: false, feature.Endpoints: true} {
		cl := startCluster(t).withLevel(level)
		for n := range 50 {
			cl.accept(registration(n, "scaler"))
		}

		before := cl.s.AuditHead.Size
		cl.accept(DeleteEndpoint{Pool: "us", Name: "i-7"})
		mustEqual(t, fmt.Sprint("a small entry at level ", level), cl.s.AuditHead.Size-before < 400, small)
	}
}

// Writes of endpoints and of whole pools, before and after an upgrade, leave every revision and audited value readable.
func TestHistoryOfMixedWrites(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 2))
	cl := startCluster(t).withLevel(feature.Endpoints - 1)
	single := func() Body {
		b := registration(random.IntN(8), "")
		b.Endpoint.Weight = new(random.IntN(3))
		if random.IntN(3) == 0 {
			return DeleteEndpoint{Pool: "us", Name: b.Endpoint.Name}
		}
		return b
	}

	want := map[uint64]string{}
	for step := range 300 {
		switch p := cl.usPool(); {
		case step == 40:
			cl.withLevel(feature.Endpoints)
		case step%17 == 0:
			slices.Reverse(p.Endpoints)
			cl.accept(writePool(p))
		case step%3 == 0:
			cl.apply(Change{Body: Batch{Parts: []Part{{Body: single()}, {Body: single()}, {Body: single()}}}})
		default:
			cl.apply(Change{Body: single()})
		}
		want[cl.s.Revision] = string(poolKind.JSON(cl.s, "us"))
	}

	s := roundTrip(t, cl.s)
	for revision, pool := range want {
		at, err := AtRevision(s, revision)
		mustEqual(t, "error", err, nil)
		mustEqual(t, fmt.Sprint("revision ", revision), string(poolKind.JSON(at, "us")), pool)
	}

	mustEqual(t, "error", Audit(s, func(_ auditlog.Record, e auditlog.Entry, after map[string]json.RawMessage) bool {
		for _, edit := range e.Edits {
			mustEqual(t, fmt.Sprint(edit.Object, " in entry ", e.Seq), auditlog.Sum(after[edit.ID()]), edit.After)
		}
		return true
	}), nil)
}

func TestUndoKeepsRegistrations(t *testing.T) {
	for _, owner := range []string{"", "scaler"} {
		for _, drafted := range []bool{false, true} {
			cl := startCluster(t).withLevel(feature.Endpoints)
			cl.accept(registration(1, owner))
			p := cl.usPool()
			p.PanicThreshold = 50
			bad := cl.accept(writePool(p)).Revision
			cl.accept(registration(2, owner))

			undo := cl.undoOf(bad)
			cl.accept(registration(3, owner))
			if drafted {
				undo = Change{Body: cl.draftOfParts(bad, undo.Body.(Batch).Parts...)}
			}
			cl.acceptChange(Change{Reason: "scale in", Body: PutControl{Target: "endpoint/us/i-1", Action: policy.Drain}})
			cl.accept(DeleteEndpoint{Pool: "us", Name: "i-1"})

			cl.acceptChange(undo)
			mustEqual(t, "panicThreshold", cl.usPool().PanicThreshold, 0)
			mustList(t, "servers", cl.usServers(), "a", "b", "i-2", "i-3")

			_, err := noCache.Inverse(cl.s, bad, false)
			mustEqual(t, "a second undo", fmt.Sprint(err), fmt.Sprintf("revision %d is already undone", bad))
		}
	}
}

func TestUndoOfRegistration(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Endpoints)
	first := cl.accept(registration(1, "scaler")).Revision
	cl.accept(registration(2, "scaler"))
	p := cl.usPool()
	p.PanicThreshold = 50
	cl.accept(writePool(p))

	p.PanicThreshold = 60
	publish := cl.draftOfParts(0, Part{Body: writePool(p)})

	cl.acceptChange(cl.undoOf(first))
	mustEqual(t, "panicThreshold", cl.usPool().PanicThreshold, 50)

	cl.accept(publish)
	mustList(t, "servers", cl.usServers(), "a", "b", "i-2")
}

func TestUndoConflicts(t *testing.T) {
	reweighted := registration(1, "")
	reweighted.Endpoint.Weight = new(9)
	reused := registration(2, "")
	reused.Endpoint.Address = registration(1, "").Endpoint.Address

	for want, later := range map[string]Body{"also changed pool/us (its endpoint i-1)": reweighted, "the result would be invalid": reused} {
		cl := startCluster(t).withLevel(feature.Endpoints)
		cl.accept(registration(1, ""))
		p := cl.usPool()
		p.Endpoints[2].Address = netip.MustParseAddr("10.9.9.9")
		bad := cl.accept(writePool(p)).Revision

		previewed := cl.undoOf(bad)
		cl.accept(later)
		if _, err := noCache.Inverse(cl.s, bad, false); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("got %v, want %q", err, want)
		}
		if cl.apply(previewed).Refused == nil {
			t.Errorf("%s: the undo that was previewed earlier was applied", want)
		}
	}
}

func TestUndoBlamesTheWriteOfItsEndpoint(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Endpoints)
	first := cl.accept(registration(1, "")).Revision
	cl.accept(registration(1, "scaler"))
	p := cl.usPool()
	p.PanicThreshold = 50
	cl.accept(writePool(p))

	if _, err := noCache.Inverse(cl.s, first, false); !strings.Contains(fmt.Sprint(err), fmt.Sprintf("undo revision %d first", first+1)) {
		t.Errorf("undoing revision %d: %v", first, err)
	}
}

func TestUndoIsStaleAfterOtherChanges(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Endpoints)
	undo := cl.undoOf(cl.accept(registration(1, "")).Revision)
	cl.acceptChange(Change{Reason: "work", Body: PutControl{Target: "region/eu", Action: policy.Drain}})
	cl.rejectChange(apierr.Stale, "is now at revision", undo)
}

func TestDraftKeepsRegistrations(t *testing.T) {
	for _, owner := range []string{"", "scaler"} {
		for _, document := range []bool{false, true} {
			cl := startCluster(t).withLevel(feature.Endpoints)
			cl.accept(registration(1, owner))

			p := cl.usPool()
			p.PanicThreshold = 50
			part := Part{IfMatch: new(cl.s.Revision), Body: writePool(p)}
			if document {
				part.Body = PutConfig{Config: writePool(p).Config, Merge: true}
			}
			publish := cl.draftOfParts(0, part)

			cl.accept(registration(2, owner))
			cl.accept(DeleteEndpoint{Pool: "us", Name: "i-1"})
			canary, err := noCache.ApplyDraft(cl.s, *cl.s.Drafts.Ref(publish.ID))
			mustEqual(t, "error", err, nil)

			cl.accept(publish)
			mustEqual(t, "panicThreshold", cl.usPool().PanicThreshold, 50)
			mustList(t, "servers", cl.usServers(), "a", "b", "i-2")
			mustEqual(t, "the canary's pool", string(poolKind.JSON(canary, "us")), string(poolKind.JSON(cl.s, "us")))
		}
	}
}

func TestDraftConflictsWithItsEndpoint(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Endpoints)
	cl.accept(registration(1, "scaler"))
	p := cl.usPool()
	p.Endpoints[2].Weight = new(5)
	whole := cl.draftOfParts(0, Part{Body: writePool(p)})
	single := cl.draftOfParts(0, Part{Body: PutEndpoint{Pool: "us", Endpoint: p.Endpoints[2]}})

	cl.accept(DeleteEndpoint{Pool: "us", Name: "i-1"})
	cl.reject(apierr.Stale, "endpoint/us/i-1 was changed", whole)
	cl.reject(apierr.Stale, "endpoint/us/i-1 was changed", single)
}

func TestRollbackNamesOwnedEndpoints(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Endpoints)
	target := cl.accept(registration(1, "scaler")).Revision
	cl.accept(registration(2, "scaler"))
	cl.accept(registration(3, ""))
	cl.accept(DeleteEndpoint{Pool: "us", Name: "i-1"})

	out := cl.accept(Rollback{Revision: target})
	mustWarnOf(t, out, "deletes endpoints that scaler manages: us/i-2;")
	mustWarnOf(t, out, "brings back endpoints that scaler manages: us/i-1;")
}

func mustWarnOf(t *testing.T, out policy.Outcome, text string) {
	t.Helper()
	if !strings.Contains(strings.Join(out.Warnings, "\n"), text) {
		t.Errorf("warnings %q lack %q", out.Warnings, text)
	}
}
