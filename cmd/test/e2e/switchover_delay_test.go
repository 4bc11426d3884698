package e2e

import (
	"context"
	"fmt"
	"net"
	"os"
	"slices"
	"strconv"
	"sync/atomic"
	"testing"
	"time"

	"github.com/jackc/pgx/v5/pgconn"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// TestRolesFollowed has Patroni switch over repeatedly, and measures how long the answers take to follow.
func TestRolesFollowed(t *testing.T) {
	tier.Measurement(t, "MERIDIAN_ROLES", "roles")
	times, err := strconv.Atoi(os.Getenv("MERIDIAN_ROLES"))
	if err != nil {
		t.Fatalf("MERIDIAN_ROLES is not a number: %v", err)
	}

	c := harness.NewCluster(t)
	startForDatabases(t, c)
	p := peertest.StartPatroni(t, false)
	mergeConfig(t, c, patroniConfig(p))
	names := map[string]string{"Patroni's REST API": "orders-rw.example.com", "SQL": "sql-rw.example.com"}
	w := watchNames(t, c, "orders-rw.example.com", "sql-rw.example.com")
	for _, name := range names {
		w.awaitAnswers(name, p.Members[0].Host)
	}

	changed, left := map[string][]time.Duration{}, map[string][]time.Duration{}
	for i := range times {
		old, next := p.Members[i%3], p.Members[(i+1)%3]
		next.AwaitReplica(t)
		began := time.Now()
		until := watchWritable(t, old)
		since := watchWritable(t, next)
		p.Switchover(t, old, next)

		for how, name := range names {
			w.awaitAnswers(name, next.Host)
			demoted, promoted := until().last, since().first
			changed[how] = append(changed[how], w.lastToChange(name, next.Host, began).Sub(promoted))
			left[how] = append(left[how], w.lastAnswerWith(name, old.Host).Sub(demoted))
		}
	}

	w.stopAndVerify()
	for how := range names {
		harness.LogPercentiles(t, "the new primary takes writes to the last node that answers with it, by "+how, changed[how])
		harness.LogPercentiles(t, "the old primary takes no more writes to the last answer that names it, by "+how, left[how])
	}
}

// writableSpan holds when a server was first and last seen to accept writes.
type writableSpan struct{ first, last time.Time }

// watchWritable asks a server every 5 ms whether it accepts writes, until the returned function is first called.
func watchWritable(t *testing.T, m *peertest.Member) func() writableSpan {
	t.Helper()
	ctx, cancel := context.WithCancel(t.Context())
	var seen atomic.Pointer[writableSpan]
	seen.Store(&writableSpan{})
	done := make(chan struct{})
	dsn := fmt.Sprintf("postgres://postgres:%s@%s/postgres?sslmode=disable", peertest.Password, net.JoinHostPort(m.Host, strconv.Itoa(m.Port)))
	go func() {
		defer close(done)

		tick := time.NewTicker(5 * time.Millisecond)
		defer tick.Stop()

		var conn *pgconn.PgConn
		for ; ctx.Err() == nil; <-tick.C {
			if conn == nil || conn.IsClosed() {
				conn, _ = pgconn.Connect(ctx, dsn)
				if conn == nil {
					continue
				}
			}

			r := conn.ExecParams(ctx, "SELECT pg_is_in_recovery()", nil, nil, nil, nil).Read()
			if r.Err == nil && len(r.Rows) == 1 && slices.Equal(r.Rows[0][0], []byte("f")) {
				s := *seen.Load()
				s.last = time.Now()
				if s.first.IsZero() {
					s.first = s.last
				}
				seen.Store(&s)
			}
		}

		if conn != nil {
			conn.Close(context.Background())
		}
	}()
	t.Cleanup(func() {
		cancel()
		<-done
	})

	return func() writableSpan {
		cancel()
		<-done
		return *seen.Load()
	}
}
