package raftstore

import (
	"io"
	"net"
	"testing"
	"testing/synctest"
	"time"
)

func TestLargeMessageMayTakeLongButNotStall(t *testing.T) {
	for pause, wantSent := range map[time.Duration]bool{ioTimeout / 2: true, 2 * ioTimeout: false} {
		synctest.Test(t, func(t *testing.T) {
			near, far := net.Pipe()
			done := make(chan struct{})
			go func() {
				defer close(done)
				for err := error(nil); err == nil; time.Sleep(pause) {
					_, err = io.CopyN(io.Discard, far, paceBytes)
				}
			}()

			conn := &pacedConn{Conn: near}
			_ = conn.SetDeadline(time.Now().Add(ioTimeout))
			if _, err := conn.Write(make([]byte, 4<<20)); (err == nil) != wantSent {
				t.Errorf("with pauses of %v: %v", pause, err)
			}
			near.Close()
			<-done
		})
	}
}
