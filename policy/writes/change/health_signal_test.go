package change

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/base/units"
	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

const minute = units.Duration(time.Minute)

func TestPutSignal(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Health)
	c := config("us", "eu", "ap")
	c.Monitors = append(c.Monitors, monitor.Monitor{Name: "billing", Signal: &monitor.SignalCheck{Name: "billing-ok"}})
	cl.accept(PutConfig{Config: c})
	revision, config := cl.s.Revision, cl.s.ConfigRevision
	at := func(s int64, reason string, b Body) policy.Outcome {
		return cl.acceptChange(Change{Clock: s * 1e9, Actor: "pusher", Reason: reason, Body: b})
	}

	o := at(100, "", PutSignal{"billing-ok", policy.Up, 0})
	if o.Revision != revision || len(o.Warnings) > 0 {
		t.Errorf("it is answered with %+v", o)
	}

	got, _ := cl.s.Signals.Get("billing-ok")
	mustEqual(t, "uses signal", got, policy.Signal{Name: "billing-ok", Status: policy.Up, Actor: "pusher", At: 100e9, MaxAge: policy.DefaultSignalAge})
	at(110, " spent ", PutSignal{"billing-ok", policy.Down, policy.MaxSignalAge})
	got, _ = cl.s.Signals.Get("billing-ok")
	mustEqual(t, "uses signal", got, policy.Signal{Name: "billing-ok", Status: policy.Down, Reason: "spent", Actor: "pusher", At: 110e9, MaxAge: policy.MaxSignalAge})

	if o := at(110, "", PutSignal{"biling-ok", policy.Up, 0}); len(o.Warnings) != 1 || !strings.Contains(o.Warnings[0], "no monitor uses signal biling-ok") {
		t.Errorf("a name that no monitor has is answered with %+v", o)
	}

	cl.s = roundTrip(t, cl.s)
	cl.accept(DeleteSignal{"biling-ok"})
	cl.reject(apierr.NotFound, `there is no signal "biling-ok"`, DeleteSignal{"biling-ok"})
	cl.accept(DeleteSignal{"billing-ok"}) // although a monitor uses it
	mustEqual(t, "the signals", cl.s.Signals.Len(), 0)
	mustEqual(t, "the operators' revision", cl.s.Revision, revision)
	mustEqual(t, "the configuration's revision", cl.s.ConfigRevision, config)
}

func TestPutSignalRefused(t *testing.T) {
	cl := startCluster(t).withSteeringLevel()
	for _, b := range []Body{PutSignal{"a", policy.Up, 0}, DeleteSignal{"a"}} {
		cl.reject(apierr.Conflict, "needs feature level 4", b)
	}

	cl.withLevel(feature.Health)
	_, o, err := Apply(cl.s, cl.s.Index+1, Change{Reason: strings.Repeat("x", policy.MaxSignalReason+1), Body: PutSignal{"a b", policy.Unknown, 1}})
	if err != nil || o.Refused == nil {
		t.Fatalf("applying an invalid signal = %+v, %v; want a refusal and no error", o, err)
	}

	checkPointers(t, o, "/name", "/status", "/reason", "/maxAge")
	cl.reject(apierr.Invalid, "a maximum age must be between 1s and 720h0m0s, not 720h0m1s", PutSignal{"a", policy.Up, policy.MaxSignalAge + 1e9})
	s := cl.s.Clone()
	for i := range policy.MaxSignals {
		name := fmt.Sprintf("s%d", i)
		s.Signals.Set(name, policy.Signal{Name: name, Status: policy.Up, MaxAge: minute})
	}

	cl.s = s
	cl.reject(apierr.Invalid, "the limit of 1000 signals is reached", PutSignal{"one-more", policy.Up, 0})
	cl.accept(PutSignal{"s7", policy.Down, 0}) // an existing signal can still be set
}

// An expired signal is marked stale once, and stays until it is set again.
func TestStaleSignals(t *testing.T) {
	cl := startCluster(t).withLevel(feature.Health)
	at := func(s int64, b Body) { cl.acceptChange(Change{Clock: s * 1e9, Body: b}) }
	stale := func() bool {
		v, _ := cl.s.Signals.Get("a")
		return v.Stale
	}
	at(100, PutSignal{"a", policy.Up, 0})
	mustEqual(t, "outdated a moment before its time", MeasurementsExpired(cl.s, 160e9-1), false)
	mustEqual(t, "outdated on time", MeasurementsExpired(cl.s, 160e9), true)
	at(159, ExpireMeasured{})
	mustEqual(t, "stale before its time", stale(), false)
	at(160, ExpireMeasured{})
	mustEqual(t, "stale on time", stale(), true)
	mustEqual(t, "outdated for ever", MeasurementsExpired(cl.s, 1000e9), false)
	cl.s = roundTrip(t, cl.s)
	at(200, PutSignal{"a", policy.Up, 0})
	mustEqual(t, "stale when given again", stale(), false)
}
