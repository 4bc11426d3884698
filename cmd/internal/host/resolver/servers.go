package resolver

import (
	"context"
	"errors"
	"io/fs"
	"net"
	"net/netip"
	"slices"
	"strings"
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

	// A server without recursion refuses outside names, and still answers for its own.
	answered      time.Time
	refusingSince time.Time // zero unless its last reply was a refusal
}

func (s *server) replies() bool { return s.silentSince.IsZero() }

// Silent returns the addresses of the servers that keep ignoring or refusing queries.
func (f *Forwarder) Silent() (list []string) {
	f.mu.Lock()
	defer f.mu.Unlock()

	for _, s := range f.servers {
		refuses := lasts(s.refusingSince, s.replied) && time.Since(s.answered) >= reportFor
		if refuses || lasts(s.silentSince, s.failed) {
			list = append(list, s.address)
		}
	}
	return list
}

// lasts reports whether a run of failures from first to last is long and recent enough to report. first may be zero.
func lasts(first, last time.Time) bool {
	return !first.IsZero() && last.Sub(first) >= reportAfter && time.Since(last) < reportFor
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

// serverList returns the servers' addresses, for a message.
func (f *Forwarder) serverList() string {
	var addresses []string
	for _, s := range f.currentServers() {
		addresses = append(addresses, s.address)
	}
	return strings.Join(addresses, ", ")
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

// ask returns one server's response, or nil. It tries twice, in case a packet is lost.
func (f *Forwarder) ask(network string, s *server, q dns.Question) *dns.Msg {
	for _, timeout := range []time.Duration{silentAfter, queryTimeout - silentAfter} {
		sent := time.Now()
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		m, err := f.exchange(ctx, network, s.address, q)
		cancel()

		if err != nil {
			f.recordSilence(s, sent)
			continue
		}

		f.recordReply(s, m.Rcode == dns.RcodeRefused)
		return m
	}
	return nil
}

// recordReply notes that a server has replied to a query.
func (f *Forwarder) recordReply(s *server, refused bool) {
	f.mu.Lock()
	defer f.mu.Unlock()

	s.replied, s.silentSince = time.Now(), time.Time{}
	if !refused {
		s.answered, s.refusingSince = s.replied, time.Time{}
	} else if s.refusingSince.IsZero() {
		s.refusingSince = s.replied
	}
}

// recordSilence notes that a server has ignored a query. One that replies to others meanwhile is not silent.
func (f *Forwarder) recordSilence(s *server, sent time.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()

	if s.replied.Before(sent) {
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
