package events

import (
	"context"
	"testing"
	"testing/synctest"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/notification"
)

func TestEventsAreBoundedAndInOrder(t *testing.T) {
	e := New("ns1")
	first := e.seq
	for i := range maxEvents + 10 {
		e.Emit(notification.Event{Type: "test", Index: uint64(i)})
	}

	list, _ := e.Since(0)
	if len(list) != maxEvents || list[0].Index != 10 {
		t.Fatalf("%d events, the first is %d", len(list), list[0].Index)
	}

	for i, ev := range list {
		if ev.Seq != first+uint64(i)+11 || ev.Node != "ns1" || ev.At.IsZero() {
			t.Fatalf("event %d is %+v", i, ev)
		}
	}

	for after, want := range map[uint64]int{list[0].Seq: maxEvents - 1, list[maxEvents-3].Seq: 2, list[maxEvents-1].Seq: 0, 1 << 63: 0} {
		if rest, _ := e.Since(after); len(rest) != want || (want > 0 && rest[0].Seq != after+1) {
			t.Errorf("after %d there are %d, want %d", after, len(rest), want)
		}
	}
}

// A subscriber that reconnects after a restart gets the new process's events.
func TestEventsGoOnAfterRestart(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		old := New("ns1")
		for range 5000 {
			old.Emit(notification.Event{Type: "old"})
		}

		list, _ := old.Since(0)
		last := list[len(list)-1].Seq
		time.Sleep(5 * time.Millisecond) // the restart
		next := New("ns1")
		next.Emit(notification.Event{Type: "new"})

		if list, _ := next.Since(last); len(list) != 1 {
			t.Errorf("%d events after the restart", len(list))
		}
	})
}

func TestEventsWatch(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		e := New("ns1")
		for i := range 3 {
			e.Emit(notification.Event{Index: uint64(i)})
		}

		list, _ := e.Since(0)
		ctx, cancel := context.WithCancel(t.Context())
		ch := e.Subscribe(ctx, list[0].Seq) // the subscriber has seen the first
		if ev := <-ch; ev.Index != 1 {
			t.Errorf("resumes at %d", ev.Index)
		}
		if ev := <-ch; ev.Index != 2 {
			t.Errorf("goes on with %d", ev.Index)
		}

		synctest.Wait()
		select {
		case ev := <-ch:
			t.Errorf("emitted twice: %+v", ev)
		default:
		}

		e.Emit(notification.Event{Index: 3})
		if ev := <-ch; ev.Index != 3 {
			t.Errorf("a live one: %d", ev.Index)
		}

		e.Emit(notification.Event{Index: 4}) // never read
		synctest.Wait()
		cancel()
		synctest.Wait()

		if _, open := <-ch; open {
			if _, open = <-ch; open {
				t.Error("the channel stays open")
			}
		}
	})
}
