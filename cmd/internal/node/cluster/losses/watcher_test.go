package losses

import (
	"crypto/sha256"
	"encoding/hex"
	"os"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/internal/node/base/nodetest"
	"github.com/meridian-gtm/meridian/cmd/internal/node/local/datadir"
	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/writes/change"
)

// after returns the state that some changes lead to.
func after(t *testing.T, s *policy.State, bodies ...change.Body) *policy.State {
	t.Helper()
	for _, b := range bodies {
		next, out, err := change.Apply(s, s.Index+1, change.Change{Actor: "test", Reason: "work", Clock: time.Now().UnixNano(), Body: b})
		if err != nil || out.Refused != nil {
			t.Fatalf("%T: %v %v", b, err, out.Refused)
		}
		s = next
	}
	return s
}

func token(name string) policy.Token {
	hash := sha256.Sum256([]byte(name))
	return policy.Token{ID: hex.EncodeToString(hash[:4]), Name: name, Hash: hash[:], Role: policy.RoleViewer}
}

func drain(region string) change.Body {
	return change.PutControl{Target: "region/" + region, Action: policy.Drain}
}

// lift returns the change that lifts the drain of a region in a state.
func lift(s *policy.State, region string) (b change.DeleteControl) {
	for id, c := range s.Controls.Refs {
		if c.Target == "region/"+region {
			b.ID = id
		}
	}
	return b
}

// newCommonState returns the state from which both histories start.
func newCommonState(t *testing.T) *policy.State {
	root := token("root")
	root.Role = policy.RoleAdmin

	s := after(t, policy.NewState(), change.InitCluster{
		Cluster: policy.Cluster{ID: "c"}, Member: policy.Member{ID: "1", Node: "ns1", Cluster: "192.0.2.1:7300", Feature: feature.Latest},
		Token: root, Feature: feature.Latest,
	}).Clone()
	for _, name := range []string{"us", "eu", "ap"} {
		s.Regions.Set(name, policy.Object[policy.Region]{Spec: policy.Region{Name: name}})
		s.Pools.Set(name, policy.Object[policy.Pool]{Spec: policy.Pool{Name: name, Region: name, Endpoints: []policy.Endpoint{{Name: "a"}}}})
	}

	user := func(name string) change.Body {
		return change.PutUser{Name: name, Role: policy.RoleAdmin, Password: []byte("x")}
	}
	return after(t, s, change.PutToken{Token: token("leaked")}, user("ann"), user("bob"), drain("ap"))
}

// newWatcher returns a watcher for a node that has given up one state for *current.
func newWatcher(t *testing.T, given *policy.State, current **policy.State) *Watcher {
	w := &Watcher{
		Dir: datadir.New(t.TempDir()), Log: nodetest.DiscardLog(),
		State: func() *policy.State { return *current }, Current: func() bool { return true },
	}
	nodetest.Must(t, Save(datadir.New(w.Dir.Path(datadir.KeptPrefix+"1")), given))
	return w
}

// alarmAt returns the watcher's alarms at a time, as if the node had just restarted.
func (w *Watcher) alarmAt(now time.Time) string {
	var a policy.Alarms
	w.load()
	w.update(now)
	w.AddAlarms(&a)
	return strings.Join(a.Critical, "\n")
}

func TestAlarmNamesLossesUntilTheyAreRepeated(t *testing.T) {
	common := newCommonState(t)
	revocations := []change.Body{
		change.DeleteToken{ID: token("leaked").ID},
		change.UpdateUser{Name: "ann", Disabled: new(true)},
		change.UpdateUser{Name: "bob", Password: []byte("y")},
	}

	given := after(t, common, drain("us"), drain("eu"), change.PutToken{Token: token("brief")}, change.DeleteToken{ID: token("brief").ID})
	given = after(t, given, revocations...)
	current := after(t, common, lift(common, "ap"), drain("eu"), change.PutToken{Token: token("new")})

	w := newWatcher(t, given, &current)
	want := `Repeat what was lost: the drain of region/us ("work"), the revocation of token ` + token("leaked").ID + ` ("leaked"), ` +
		"the revocation of user ann, the change to the rights or the secret of user bob. Other"
	for _, age := range []time.Duration{0, 24 * time.Hour} {
		if got := w.alarmAt(time.Now().Add(age)); !strings.Contains(got, want) {
			t.Errorf("after %v: got the alarm %q, want %q in it", age, got, want)
		}
	}

	current = after(t, after(t, current, revocations...), drain("us"))
	w.alarmAt(time.Now())
	current = after(t, current, lift(current, "us"))
	if got := w.alarmAt(time.Now()); !strings.Contains(got, "no drain or revocation") {
		t.Errorf("got the alarm %q after all was repeated, want one without losses", got)
	}
	if got := w.alarmAt(time.Now().Add(minAlarm)); got != "" {
		t.Errorf("got the alarm %q after %v, want none", got, minAlarm)
	}
}

func TestAlarmWaitsForCurrentStateAndEndsWithTheData(t *testing.T) {
	current := newCommonState(t)
	w := newWatcher(t, after(t, current, drain("us")), &current)

	for _, upToDate := range []bool{false, true} {
		w.Current = func() bool { return upToDate }
		if got := w.alarmAt(time.Now()); (got != "") != upToDate {
			t.Errorf("up to date %v: got the alarm %q", upToDate, got)
		}
	}

	nodetest.Must(t, os.RemoveAll(w.Dir.Path(datadir.KeptPrefix+"1")))
	w.update(time.Now())
	if got := *w.alarms.Load(); len(got) > 0 {
		t.Errorf("got the alarms %q after the data was deleted, want none", got)
	}
}
