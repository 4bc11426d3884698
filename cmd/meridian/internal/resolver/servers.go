package resolver

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/miekg/dns"
)

const (
	nextServerAfter = 200 * time.Millisecond
	silentAfter     = time.Second // also the time until a query is repeated, and a silent server is tried again
	queryTimeout    = 3 * time.Second
	rereadAfter     = 5 * time.Second // for /etc/resolv.conf, as in package net

	// A silent server is reported once it has failed for reportAfter, until its last failure is reportFor old.
	reportAfter = 5 * time.Second
	reportFor   = 2 * time.Minute
)

// A server is a recursive resolver. The Forwarder's lock guards its times.
type server struct {
	address     string
	asked       time.Time
	replied     time.Time
	failed      time.Time
	silentSince time.Time // zero while it replies
}

func (s *server) replies() bool { return s.silentSince.IsZero() }

// Silent returns the addresses of the servers that keep ignoring or refusing queries.
func (f *Forwarder) Silent() (list []string) {
	f.mu.Lock()
	defer f.mu.Unlock()

	for _, s := range f.servers {
		if !s.replies() && s.failed.Sub(s.silentSince) >= reportAfter && time.Since(s.failed) < reportFor {
			list = append(list, s.address)
		}
	}
	return list
}

// allSilent reports whether no server replies. The lock must be held.
func (f *Forwarder) allSilent() bool { return !slices.ContainsFunc(f.servers, (*server).replies) }

// currentServers returns the servers in order of preference.
func (f *Forwarder) currentServers() []*server {
	f.mu.Lock()
	defer f.mu.Unlock()

	if time.Since(f.listedAt) < rereadAfter {
		return f.servers
	}

	addresses := f.configured
	if len(addresses) == 0 {
		var err error
		if addresses, err = systemServers(); err != nil {
			return f.servers
		}
	}

	old := f.servers
	f.servers = nil
	f.listedAt = time.Now()
	for _, address := range addresses {
		s := &server{address: address}
		if i := slices.IndexFunc(old, func(s *server) bool { return s.address == address }); i >= 0 {
			s = old[i]
		}
		f.servers = append(f.servers, s)
	}
	return f.servers
}

// systemServers returns the servers in /etc/resolv.conf, or the local machine if it names none.
func systemServers() (list []string, err error) {
	c, err := dns.ClientConfigFromFile("/etc/resolv.conf")
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, fs.ErrPermission) {
		c = new(dns.ClientConfig)
	} else if err != nil {
		return nil, err
	}

	for _, host := range c.Servers {
		if _, err := netip.ParseAddr(host); err == nil { // looking up a name would lead back here
			list = append(list, net.JoinHostPort(host, "53"))
		}
	}
	if len(list) == 0 {
		list = []string{"127.0.0.1:53", "[::1]:53"}
	}
	return list, nil
}

// askInTurn returns the first answer of any server, or nil. Each server is asked once the one before it has failed or had
// a head start.
//
// Unless the last answer confirms it, an answer counts only once the earlier servers have failed or are silent, because a
// public resolver that is listed second knows nothing of the private names and addresses of a slow first one.
func (f *Forwarder) askInTurn(network string, q dns.Question, last *answer) *dns.Msg {
	servers := f.currentServers()
	results := make(chan *dns.Msg, len(servers))
	var earlier []context.Context // each is done when its server need no longer be waited for
	pending := 0

	for _, s := range servers {
		ask, silent := f.takeTurn(s)
		if !ask {
			continue
		}

		awaited, release := context.WithTimeout(context.Background(), silentAfter)
		before := earlier
		pending++
		go func() {
			defer release()
			m := f.ask(network, s, q)
			if m != nil && !last.confirms(m) {
				for _, other := range before {
					<-other.Done()
				}
			}
			results <- m
		}()
		if silent {
			continue
		}

		earlier = append(earlier, awaited)
		select {
		case m := <-results:
			if m != nil {
				return m
			}
			pending--
		case <-time.After(nextServerAfter):
		}
	}

	for range pending {
		if m := <-results; m != nil {
			return m
		}
	}
	return nil
}

// takeTurn reports whether to ask a server now, and whether it is silent. While another server works, a silent one gets
// only enough queries to notice its return.
func (f *Forwarder) takeTurn(s *server) (ask, silent bool) {
	f.mu.Lock()
	defer f.mu.Unlock()

	if !s.replies() && !f.allSilent() && time.Since(s.asked) < silentAfter {
		return false, true
	}
	s.asked = time.Now()
	return true, !s.replies()
}

// ask returns one server's answer, or nil. It tries twice, in case a packet is lost.
func (f *Forwarder) ask(network string, s *server, q dns.Question) *dns.Msg {
	for _, timeout := range []time.Duration{silentAfter, queryTimeout - silentAfter} {
		sent := time.Now()
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		m, err := f.exchange(ctx, network, s.address, q)
		cancel()

		f.record(s, sent, err == nil && m.Rcode != dns.RcodeRefused)
		if err != nil {
			continue
		}
		if !isAnswer(m, q) {
			return nil
		}
		return m
	}
	return nil
}

// record notes whether a server replied to a query. One that replies to others meanwhile is not silent.
func (f *Forwarder) record(s *server, sent time.Time, replied bool) {
	f.mu.Lock()
	defer f.mu.Unlock()

	switch {
	case replied:
		s.replied = time.Now()
		s.silentSince = time.Time{}
	case s.replied.Before(sent):
		s.failed = time.Now()
		if s.replies() {
			s.silentSince = sent
		}
	}
}

// isAnswer reports whether m answers q, as opposed to being an error, a referral or about something else.
func isAnswer(m *dns.Msg, q dns.Question) bool {
	if !m.Response || len(m.Question) != 1 || m.Question[0].Qtype != q.Qtype || dns.CanonicalName(m.Question[0].Name) != q.Name {
		return false
	}

	referral := !m.Authoritative && !m.RecursionAvailable && len(m.Answer) == 0 && len(m.Ns) > 0
	return m.Rcode == dns.RcodeNameError || (m.Rcode == dns.RcodeSuccess && !referral)
}

// exchange sends one query, and repeats it over TCP if the response is truncated.
func exchange(ctx context.Context, network, server string, q dns.Question) (*dns.Msg, error) {
	client := dns.Client{Net: network, Timeout: queryTimeout}
	m, _, err := client.ExchangeContext(ctx, new(dns.Msg).SetQuestion(q.Name, q.Qtype).SetEdns0(1232, false), server)
	if m != nil && m.Truncated && network == "udp" {
		return exchange(ctx, "tcp", server, q)
	}
	return m, err
}
