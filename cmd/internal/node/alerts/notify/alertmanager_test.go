package notify

import (
	"encoding/json"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// startAlertmanager runs an Alertmanager without receivers. fires returns the object labels of its active alerts, or
// nil if it does not respond.
func startAlertmanager(t *testing.T) (url string, fires func() []string) {
	t.Helper()
	program, err := exec.LookPath("prometheus-alertmanager")
	if err != nil {
		t.Skip("prometheus-alertmanager is not installed (Debian: prometheus-alertmanager)")
	}

	addr := peertest.Addr(t, "127.0.0.1")
	file := filepath.Join(t.TempDir(), "am.yml")
	if err := os.WriteFile(file, []byte("route: {receiver: nobody}\nreceivers: [{name: nobody}]\n"), 0o600); err != nil {
		t.Fatal(err)
	}

	am := exec.Command(program, "--config.file="+file, "--storage.path="+t.TempDir(), "--web.listen-address="+addr, "--cluster.listen-address=")
	if err := am.Start(); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		_ = am.Process.Kill()
		_ = am.Wait()
	})

	fires = func() (list []string) {
		res, err := http.Get("http://" + addr + "/api/v2/alerts?active=true")
		if err != nil {
			return nil
		}
		defer res.Body.Close()

		var alerts []struct{ Labels map[string]string }
		if json.NewDecoder(res.Body).Decode(&alerts) != nil {
			return nil
		}

		list = []string{}
		for _, a := range alerts {
			list = append(list, a.Labels["object"])
		}
		return list
	}

	eventually(t, "it runs", func() bool { return fires() != nil })
	return "http://" + addr, fires
}

// TestRealAlertmanager checks that an alert fires while a pool is down, and ends when it recovers.
func TestRealAlertmanager(t *testing.T) {
	url, fires := startAlertmanager(t)
	w := newTestCluster(t, 2, notification.Receiver{Name: "am", Alertmanager: &notification.AlertmanagerReceiver{URL: url}, Route: &notification.Route{Events: []string{"pool"}}})
	n := w.addNotifier()
	w.lead(n)
	w.setVerdicts(policy.Down, "eu/a@web")
	eventually(t, "it fires", func() bool {
		f := fires()
		return len(f) == 1 && f[0] == "pool/eu"
	})
	w.setVerdicts(policy.Up, "eu/a@web")
	eventually(t, "it ends", func() bool {
		f := fires()
		return f != nil && len(f) == 0
	})

	if d, err := n.Test(t.Context(), "am"); err != nil || d.Status != notification.Delivered || d.Code != 200 {
		t.Errorf("testing the receiver am: got %+v, error %v; want a delivery with code 200", d, err)
	}
}

// Notices are dated by the cluster's clock, which can be hours from Alertmanager's.
func TestAlertmanagerWithWrongClusterClock(t *testing.T) {
	url, fires := startAlertmanager(t)
	r := notification.Receiver{Name: "am", Alertmanager: &notification.AlertmanagerReceiver{URL: url}}
	n := newTestCluster(t, 1, r).addNotifier()

	for _, ahead := range []time.Duration{2 * time.Hour, -2 * time.Hour} {
		for _, firing := range []bool{true, false} {
			v := notification.Notice{
				Event: "pool", Key: "pool/" + ahead.String(), Severity: notification.Critical, Text: "down",
				Firing: firing, Resolves: !firing, At: time.Now().Add(ahead),
			}

			if err := n.sendAll(t.Context(), &r, []notification.Notice{v}, n.send).err; err != nil {
				t.Fatalf("%v ahead: %v", ahead, err)
			}

			if got := fires(); slices.Contains(got, v.Key) != firing {
				t.Errorf("%v ahead: got the alerts %v after a notice with firing=%v", ahead, got, firing)
			}
		}
	}
}

// TestAlertmanagerWithSlowClock checks that alerts are resolved even if Alertmanager's clock is behind.
func TestAlertmanagerWithSlowClock(t *testing.T) {
	url, fires := startAlertmanager(t)
	r := notification.Receiver{Name: "am", Alertmanager: &notification.AlertmanagerReceiver{URL: url}}
	n := newTestCluster(t, 1, r).addNotifier()

	post := func(now time.Time, v notification.Notice) {
		t.Helper()
		messages := alertmanagerMessages(&r, []notification.Notice{v}, "test", now)
		if err := n.send(t.Context(), &r, messages[0]).err; err != nil {
			t.Fatal(err)
		}
	}

	for _, behind := range []time.Duration{300 * time.Millisecond, 4 * time.Second} {
		down := notification.Notice{Event: "pool", Key: "pool/" + behind.String(), Firing: true, Severity: notification.Critical, Text: "down", At: time.Now().Add(behind)}
		post(time.Now().Add(behind), down)
		if f := fires(); len(f) != 1 || f[0] != down.Key {
			t.Fatalf("%v behind: %v fires", behind, f)
		}

		up := down
		up.Firing = false
		up.Resolves = true
		up.At = time.Now().Add(behind)
		post(time.Now().Add(behind), up)
		if f := fires(); f == nil || len(f) != 0 {
			t.Errorf("%v behind: %v fires", behind, f)
		}
	}

	// With a larger skew, the repeated resolution ends the alert.
	const behind = time.Minute
	down := notification.Notice{Event: "pool", Key: "pool/x", Firing: true, Severity: notification.Critical, Text: "down", At: time.Now().Add(behind)}
	post(time.Now().Add(behind), down)
	up := down
	up.Firing, up.Resolves = false, true
	post(time.Now().Add(behind), up)
	up.At = up.At.Add(-behind) // for Alertmanager, a minute has passed
	post(time.Now().Add(behind), up)

	if f := fires(); f == nil || len(f) != 0 {
		t.Errorf("%v behind: %v fires", behind, f)
	}
}

func TestCutOffNodeDoesNotReopenAlerts(t *testing.T) {
	url, fires := startAlertmanager(t)
	route := &notification.Route{Events: []string{"pool", "leader"}}
	r := notification.Receiver{Name: "am", Alertmanager: &notification.AlertmanagerReceiver{URL: url}, Route: route}
	w := newTestCluster(t, 1, r)
	cutOff, leader := w.addNotifier(), w.addNotifier()
	w.setVerdicts(policy.Down, "eu/a@web", "us0/e0@web")

	voice := cutOff.NewLeaderless(nil)
	voice.Lost(t.Context(), View{}, time.Now())

	w.notifiers = []*Notifier{leader}
	w.setVerdicts(policy.Up, "eu/a@web")
	leader.deliver(t.Context(), &r, leader.currentAlerts(&r, nil), time.Time{})
	voice.Lost(t.Context(), View{}, time.Now().Add(time.Hour))

	if got, want := slices.Sorted(slices.Values(fires())), []string{leaderlessKey, "pool/us0"}; !slices.Equal(got, want) {
		t.Errorf("%q fire, want %q", got, want)
	}
	if got := len(voice.told["am"].repeated); got != 1 {
		t.Errorf("the node repeats %d alerts, want the one that is still open", got)
	}
}

func TestRestoredNamesEndTheirAlert(t *testing.T) {
	url, fires := startAlertmanager(t)
	r := notification.Receiver{Name: "am", Alertmanager: &notification.AlertmanagerReceiver{URL: url}}
	w := newTestCluster(t, 1, r)
	n, old := w.addNotifier(), w.State()

	for _, restored := range []bool{false, true} {
		next := old.Clone()
		next.Clock = time.Now().UnixNano()
		next.NameLosses.Set("1", policy.NameLoss{Index: 1, At: next.Clock, Count: 30, Restored: restored})
		n.deliver(t.Context(), &r, n.currentAlerts(&r, diffNotices(old, next, nil, nil)), time.Time{})

		if got := fires(); slices.Contains(got, "names-lost/1") == restored {
			t.Errorf("restored: %v, but %q fire", restored, got)
		}
		old = next
	}
}

func TestNewLeaderKeepsTheCausesAtAlertmanager(t *testing.T) {
	url, fires := startAlertmanager(t)
	route := &notification.Route{Events: []string{"pool"}}
	w := newTestCluster(t, 2, notification.Receiver{Name: "am", Alertmanager: &notification.AlertmanagerReceiver{URL: url}, Route: route})
	stop := w.lead(w.addNotifier())
	w.setVerdicts(policy.Down, "eu/a@web")
	eventually(t, "it fires", func() bool { return len(fires()) == 1 })
	stop()

	joined := New(w.notifiers[0].cfg)
	joined.ObserveState(policy.NewState(), w.State())
	w.leadWithoutWaiting(joined)
	eventually(t, "it is sent again", func() bool { return !joined.Status().Receivers[0].LastSuccess.IsZero() })
	if got := fires(); len(got) != 1 {
		t.Errorf("want the same alert, got %q", got)
	}
}

func TestFurtherServiceGetsItsOwnAlert(t *testing.T) {
	url, fires := startAlertmanager(t)
	r := notification.Receiver{Name: "am", Alertmanager: &notification.AlertmanagerReceiver{URL: url}}
	w := newTestCluster(t, 1, r)
	leader, joined := w.addNotifier(), w.addNotifier()

	poll := func(n *Notifier, p Problems, want ...string) {
		t.Helper()
		n.ObserveProblems(p, time.Now().Add(-holdFor))
		n.ObserveProblems(p, time.Now())

		fresh, _, _ := n.noticesSince(0)
		list := n.currentAlerts(&r, fresh)
		n.deliver(t.Context(), &r, list, time.Time{})

		var got []string
		for _, v := range list {
			if v.Firing {
				got = append(got, strings.Join(v.Services, ","))
			}
		}
		if open := len(fires()); !slices.Equal(got, want) || open != len(want) {
			t.Errorf("sent alerts for %q, and %d are open; want %q", got, open, want)
		}
	}

	poll(leader, overload("b", "c"), "b,c")
	poll(leader, overload("a", "b", "c"), "b,c", "a")

	joined.AdoptProblems(leader.OpenProblems(), time.Now())
	joined.adoptLabels(t.Context(), &r)
	poll(joined, overload("b", "c", "d"), "b,c", "a", "d")
	poll(joined, Problems{})
}
