package probes

import (
	"context"
	"errors"
	"fmt"
	"net"
	"strconv"
	"sync"
	"time"

	"github.com/meridian-gtm/meridian/policy"
)

// sentinels are asked beside the server, which does not wait for those that do not answer.
type sentinels struct {
	n      int
	votes  chan sentinelVote // room for all
	cancel context.CancelFunc
	asked  sync.WaitGroup
}

// sentinelVote is what one Sentinel holds to be the primary.
type sentinelVote struct {
	runID   string // that the server had when the Sentinel last asked it; it asks each second
	address string
	epoch   uint64 // of the configuration, which each promotion raises
	err     error
}

// askSentinels asks all at once, each under the guard as any other target.
func (t *Target) askSentinels(ctx context.Context, c *policy.Sentinels) *sentinels {
	s := &sentinels{n: len(c.Addresses), votes: make(chan sentinelVote, len(c.Addresses))}
	end := time.Now().Add(time.Minute)
	if deadline, ok := ctx.Deadline(); ok { // the rest is for what the server itself has to say
		end = time.Now().Add(time.Until(deadline) * 3 / 4)
	}
	ctx, s.cancel = context.WithDeadline(ctx, end)
	for host, port := range c.Places() {
		one := *t
		one.Trace, one.Check.Host, one.Check.Port = new(Trace), host, 0
		s.asked.Go(func() {
			var vote sentinelVote
			err := contain(func() (err error) {
				vote, err = one.askSentinel(ctx, port, c)
				return err
			})
			if err != nil {
				f := one.failed("sentinel", err)
				if ctx.Err() != nil || f.cause == policy.CauseTimeout { // which is less than the probe's own
					f.text = "no answer in time"
				}
				vote.err = &f
			}
			s.votes <- vote
		})
	}
	return s
}

func (t *Target) askSentinel(ctx context.Context, port int, c *policy.Sentinels) (vote sentinelVote, err error) {
	if err := t.trust(c.TLSTrust); err != nil {
		return vote, err
	}
	r, err := t.redis(ctx, port, c.User, c.Password, c.TLS, "")
	if err != nil {
		return vote, err
	}
	defer r.close()
	master, err := r.pairs("SENTINEL", "MASTER", c.Master)
	if errors.Is(err, errRedisForbids) {
		return vote, fail(policy.CauseContent, 0, "permission denied; allow +sentinel|master (NOPERM)")
	}
	if errors.Is(err, errRedisRefuses) {
		return vote, fail(policy.CauseContent, 0, "it does not know %q, or is not a Sentinel", c.Master)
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

// decide says whether more than half of all Sentinels hold the server to be the primary, since which epoch, and if not, why.
// They know it by its run id, also when they reach it at another address than the probe does.
func (s *sentinels) decide(t *Target, runID string) (is bool, epoch uint64, why string) {
	began := time.Now()
	defer func() { t.Trace.aside += time.Since(began) }()
	yes, no := 0, 0
	var failed error
	for 2*yes <= s.n && 2*no < s.n {
		vote := <-s.votes // each comes in time, be it with an error
		switch {
		case vote.err == nil && (vote.runID == runID && runID != "" || vote.address == t.Trace.Address.String()):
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

// end gives up what is still asked, and waits for it.
func (s *sentinels) end() {
	s.cancel()
	s.asked.Wait()
}
