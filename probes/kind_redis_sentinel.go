package probes

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
	"github.com/meridian-gtm/meridian/probes/internal/timeout"
)

// sentinelPoll queries Redis Sentinels concurrently with the probe of a server. The probe does not wait for slow ones
// once the majority is clear.
type sentinelPoll struct {
	n       int
	votes   chan sentinelVote // buffered for all votes
	cancels []context.CancelFunc
	queries sync.WaitGroup
}

// sentinelVote identifies the server that one Sentinel considers the primary.
type sentinelVote struct {
	runID   string // the server's run ID, which the Sentinel polls every second
	address string
	epoch   uint64 // the configuration epoch, which each promotion raises
	err     error
}

// pollSentinels starts to query all Sentinels concurrently. The Guard applies to each, as to any other target.
func (t *Target) pollSentinels(ctx context.Context, c *monitor.Sentinels) *sentinelPoll {
	s := &sentinelPoll{n: len(c.Addresses), votes: make(chan sentinelVote, len(c.Addresses))}
	limit := time.Minute
	if deadline, ok := ctx.Deadline(); ok { // leave time for the server's own replies
		limit = time.Until(deadline) * 3 / 4
	}

	for host, port := range c.HostPorts() {
		ctx, cancel := timeout.Fork(ctx, limit) // a Sentinel may be much further away than the server
		s.cancels = append(s.cancels, cancel)

		one := *t
		one.Trace = new(Trace)
		one.Check.Host = host
		one.Check.Port = 0
		s.queries.Go(func() {
			var vote sentinelVote
			err := catchPanic(func() (err error) {
				vote, err = one.querySentinel(ctx, port, c)
				return err
			})
			if err != nil {
				f := one.explainAndCount("sentinel", err)
				if ctx.Err() != nil || f.cause == monitor.CauseTimeout { // their timeout is shorter than the monitor's
					f.text = "no answer in time"
				}
				vote.err = &f
			}
			s.votes <- vote
		})
	}

	return s
}

// querySentinel asks one Sentinel which server is the primary.
func (t *Target) querySentinel(ctx context.Context, port int, c *monitor.Sentinels) (vote sentinelVote, err error) {
	if err := t.loadTrust(c.TLSTrust); err != nil {
		return vote, err
	}

	r, err := t.dialRedis(ctx, port, c.User, c.Password, c.TLS, "")
	if err != nil {
		return vote, err
	}
	defer r.close()

	master, err := r.callMap("SENTINEL", "MASTER", c.Master)
	if errors.Is(err, errRedisNoPermission) {
		return vote, fail(monitor.CauseContent, 0, "permission denied; allow +sentinel|master in the Sentinel's ACL for the monitor's user (NOPERM)")
	}
	if errors.Is(err, errRedisRejected) {
		return vote, fail(monitor.CauseContent, 0, "the server knows no master %q, or is not a Sentinel", c.Master)
	}
	if err != nil {
		return vote, err
	}

	vote.epoch, err = strconv.ParseUint(master["config-epoch"], 10, 64)
	if err != nil {
		return vote, errNotRedis
	}

	vote.runID, vote.address = master["runid"], net.JoinHostPort(master["ip"], master["port"])
	return vote, nil
}

// confirmPrimary reports whether a majority of all Sentinels consider the server the primary. It returns their epoch if
// so, and the reason if not. It also matches by run ID, because Sentinels may reach the server at another address than
// the probe does.
func (s *sentinelPoll) confirmPrimary(t *Target, runID string) (confirmed bool, epoch uint64, why string) {
	began := time.Now()
	defer func() { t.Trace.excluded += time.Since(began) }()

	yes, no := 0, 0
	var failed error
	for 2*yes <= s.n && 2*no < s.n {
		vote := <-s.votes // every vote arrives by the deadline, if only as an error
		switch {
		case vote.err == nil && ((vote.runID == runID && runID != "") || vote.address == t.Trace.Address.String()):
			yes, epoch = yes+1, max(epoch, vote.epoch)
			continue
		case failed == nil:
			failed = vote.err
		}
		no++
	}

	if 2*yes > s.n {
		return true, epoch, ""
	}

	why = "not confirmed by a majority of its Sentinels"
	if failed != nil {
		why += fmt.Sprintf("; one of them: %v", failed)
	}
	return false, 0, why
}

// stop cancels the outstanding queries and waits for them.
func (s *sentinelPoll) stop() {
	for _, cancel := range s.cancels {
		cancel()
	}
	s.queries.Wait()
}
