package web

import (
	"testing"
	"testing/synctest"
	"time"
)

// A signalledNode changes whenever the test sends on it.
type signalledNode chan struct{}

func (n signalledNode) LastChange() (time.Time, <-chan struct{}) { return time.Now(), n }

func TestNoticeWaitsForTheRestOfAChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		node := make(signalledNode)
		notices := changeNotices(t.Context(), node)
		<-notices

		node <- struct{}{}
		synctest.Wait()
		select {
		case <-notices:
			t.Fatal("a notice came before the rest of its change could be noted")
		default:
		}

		<-notices
		synctest.Wait()
		select {
		case <-notices:
			t.Error("one change was announced twice")
		default:
		}
	})
}
