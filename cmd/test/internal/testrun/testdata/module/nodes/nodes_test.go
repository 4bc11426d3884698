// Each test here fails in its own way in its first run, and passes in its second unless its name says otherwise.
package nodes

import (
	"os"
	"testing"
	"time"
)

// isFirstRun reports whether the test has not run before.
func isFirstRun(t *testing.T) bool {
	return os.Mkdir(t.Name()+".ran", 0o755) == nil
}

func timeOut(t *testing.T) {
	t.Helper()
	time.Sleep(20 * time.Millisecond)
	t.Fatal("three voters: not within 10ms: there are two")
}

func TestTimeout(t *testing.T) {
	if isFirstRun(t) {
		t.Log("a note is no error")
		t.Cleanup(func() { t.Logf("log of ns1:\nstarted") })
		timeOut(t)
	}
}

func TestTimeoutInSubtest(t *testing.T) {
	if isFirstRun(t) {
		t.Run("good", func(*testing.T) {})
		t.Run("slow", timeOut)
	}
}

func TestBusyPort(t *testing.T) {
	if isFirstRun(t) {
		t.Fatal("listen tcp 127.0.0.1:53: bind: address already in use")
	}
}

func TestAlwaysTimesOut(t *testing.T) {
	timeOut(t)
}

func TestWrongResult(t *testing.T) {
	if isFirstRun(t) {
		t.Error("TTL = 1, want 2")
	}
}

func TestWrongError(t *testing.T) {
	if isFirstRun(t) {
		t.Error("want a refusal, got: context deadline exceeded")
	}
}

func TestWrongResultBeforeTimeout(t *testing.T) {
	if isFirstRun(t) {
		t.Error("TTL = 1, want 2")
		timeOut(t)
	}
}

func TestWrongResultInCleanup(t *testing.T) {
	if isFirstRun(t) {
		t.Cleanup(func() { t.Error("an answer was empty") })
		timeOut(t)
	}
}

func TestSilentFailureBesideTimeout(t *testing.T) {
	if isFirstRun(t) {
		t.Run("slow", timeOut)
		t.Run("silent", (*testing.T).FailNow)
	}
}

func TestNodeCrashes(t *testing.T) {
	if isFirstRun(t) {
		t.Cleanup(func() { t.Logf("log of ns1:\npanic: nil map") })
		timeOut(t)
	}
}

func TestNodeRaces(t *testing.T) {
	if isFirstRun(t) {
		t.Cleanup(func() { t.Logf("log of ns1:\nWARNING: DATA RACE") })
		timeOut(t)
	}
}

func TestFakeClock(t *testing.T) {
	if isFirstRun(t) {
		t.Fatal("a leader: not within 3h0m0s")
	}
}

func TestSimulationTimesOut(t *testing.T) {
	if isFirstRun(t) {
		timeOut(t)
	}
}
