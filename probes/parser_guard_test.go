package probes

import (
	"compress/gzip"
	"context"
	"crypto"
	"crypto/rand"
	"crypto/x509"
	"log"
	"math/big"
	"net"
	"net/url"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus/testutil"

	"github.com/meridian-gtm/meridian/policy/model/monitor"
)

// TestHostileResponses replays the most expensive responses known. replayer.run checks the allocation bound.
func TestHostileResponses(t *testing.T) {
	const ok = "HTTP/1.1 200 OK\r\n"
	hello := mysqlHello("mysql_native_password")
	login := hello + mysqlPackets(2, mysqlOKBody)
	columns := "\xfe\x00\x00\x00\x00\x10\x00\x00\x00"
	question := "id\x80\x00\x00\x01\x00\x01\x00\x00\x00\x00\x03www\x07example\x03com\x00\x00\x01\x00\x01"
	longName := strings.Repeat("\x3f"+strings.Repeat("\x01", 63), 3) + "\x00"
	cert, _ := newIdentity(t)
	key := cert.PrivateKey.(crypto.Signer)
	crowded := &x509.Certificate{SerialNumber: big.NewInt(1), URIs: slices.Repeat([]*url.URL{{}}, 130_000)}

	crowdedDER, err := x509.CreateCertificate(rand.Reader, crowded, crowded, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}

	var logged strings.Builder
	defer log.SetOutput(log.Writer())

	log.SetOutput(&logged)
	for name, c := range map[string]struct {
		with         replayer
		script, want string
	}{
		"MySQL's X Protocol":       {mysqlReplayers[1], "\x05\x00\x00\x00\x0b\x08\x05\x1a\x00", notMySQLText},
		"MySQL columns":            {mysqlReplayers[0], login + mysqlPackets(1, columns), notMySQLText},
		"MySQL columns in TLS":     {mysqlReplayers[1], hello + mysqlPackets(3, mysqlOKBody) + mysqlPackets(1, columns), notMySQLText},
		"MySQL second result":      {mysqlReplayers[0], login + mysqlPackets(1, "\x00\x00\x00\x0a\x00\x00\x00", columns), notMySQLText},
		"MySQL login without OK":   {mysqlReplayers[0], hello + mysqlPackets(2, "\x01\x03") + mysqlPackets(1, columns), notMySQLText},
		"MySQL packet":             {mysqlReplayers[0], login + "\xff\xff\xff\x01", notMySQLText},
		"MySQL rows":               {mysqlReplayers[0], login + mysqlTable(slices.Repeat([][]string{{""}}, 200_000)...), notMySQLText},
		"MySQL short column":       {mysqlReplayers[0], login + mysqlPackets(1, "\x01", "\x00\x00\x00\x00\x00\x00"), notMySQLText},
		"PostgreSQL message":       {postgresReplayers[1], "R\x7f\xff\xff\xff", notPostgresText},
		"PostgreSQL results":       {postgresReplayers[0], postgresLogin + strings.Repeat("C\x00\x00\x00\x05\x00", 170_000), notPostgresText},
		"PostgreSQL iterations":    {postgresReplayers[1], postgresChallenge(9_999_999), "SCRAM iterations"},
		"PostgreSQL notices":       {postgresReplayers[1], strings.Repeat("N\x00\x00\x80\x07M"+strings.Repeat("m", 1<<15)+"\x00\x00", 40), errSessionLimit.Error()},
		"Redis string":             {redisReplayers[1], "$99999999999\r\n", notRedisText},
		"Sentinel list":            {sentinelReplayer(), "*99999999998\r\n", notRedisText},
		"Cassandra frame":          {cassandraReplayers[1], "\x84\x00\x00\x00\x02\xff\xff\xff\xff", notCassandraText},
		"MongoDB message":          {mongoReplayers[1], "\xff\xff\xff\x7f" + mongoMessage(nil)[4:], notMongoDBText},
		"MongoDB string":           {mongoReplayers[0], mongoMessage([]byte("\x0e\x00\x00\x00\x02msg\x00\xf0\xff\xff\x7f\x00")), notMongoDBText},
		"MongoDB raw value":        {mongoReplayers[0], mongoMessage([]byte("\x21\x00\x00\x00\x03lastWrite\x00\x11\x00\x00\x00\x03opTime\x00\xf0\xff\xff\x7f\x00\x00")), notMongoDBText},
		"gzip bomb":                {httpReplayers[0], ok + "Content-Encoding: gzip\r\n\r\n" + compressed(gzip.NewWriter, strings.Repeat("0", 80<<20)), "does not contain"},
		"gzip without output":      {httpReplayers[0], ok + "Content-Encoding: gzip\r\n\r\n\x1f\x8b\x08\x00\x00\x00\x00\x00\x00\x00" + strings.Repeat("\x00\x00\x00\xff\xff", 300_000), errSessionLimit.Error()},
		"deep JSON":                {httpReplayers[0], ok + "\r\n" + strings.Repeat(`{"checks":`, 6000), "not JSON"},
		"HTTP/2 frame":             {http2Replayers[1], "\xff\xff\xff\x04\x00\x00\x00\x00\x00", notHTTP2Text},
		"HTTP/2 header bomb":       {http2Replayers[0], http2Response(append([]string{":status", "200"}, slices.Repeat([]string{"a", strings.Repeat("b", 4000)}, 12_000)...), ""), notHTTP2Text},
		"HTTP/2 endless frames":    {http2Replayers[0], "\x00\x00\x00\x04\x00\x00\x00\x00\x00" + strings.Repeat("\x00\x00\x00\x77\x00\x00\x00\x00\x00", 120_000), errSessionLimit.Error()},
		"Patroni members":          {patroniReplayers[1], ok + "\r\n" + `{"members":[` + strings.Repeat("{},", 21_000) + "{}]}", "no successor"},
		"certificate of URIs":      {tlsReplayers[1], string(crowdedDER), "certificate"},
		"DNS compression pointers": {dnsReplayer("A", "192.0.2.1"), question + longName + "\x00\x37\x00\x01\x00\x00\x00\x00\xea\x64\x00\x00\x00\x00" + strings.Repeat("\xc0\x21", 30_000), "none of the 0"},
	} {
		t.Run(name, func(t *testing.T) {
			s := c.with.run(t, []byte(c.script))
			if s.OK || s.Refused || !strings.Contains(s.Error, c.want) {
				t.Errorf("%+v, want the failure %q", s, c.want)
			}
		})
	}

	if logged.Len() > 0 {
		t.Errorf("the responses caused %d bytes of logs", logged.Len())
	}
}

// TestShortMySQLPackets cuts each packet of a login short. A panic in the driver there would leak its goroutine.
func TestShortMySQLPackets(t *testing.T) {
	hello := mysqlHello("mysql_native_password")
	for _, c := range []struct {
		before string
		seq    byte
		body   string
	}{
		{"", 0, hello[4:]}, {"", 0, "\xff\x15\x04#28000"}, {hello, 2, mysqlOKBody}, {hello, 2, "\x00\xfe\x00\x00\x00\x00"},
		{hello, 2, "\xfemysql_native_password\x00" + strings.Repeat("n", 20)},
	} {
		for n := range len(c.body) {
			s := mysqlReplayers[0].run(t, []byte(c.before+mysqlPackets(c.seq, c.body[:n])))
			if s.OK || strings.Contains(s.Error, parserPanicPrefix) {
				t.Errorf("packet cut to %q: sample = %+v, want a failure without a panic", c.body[:n], s)
			}
		}
	}
}

func TestPanicFailsOneProbeAndIsCounted(t *testing.T) {
	p, err := New(Config{Guard: loopbackGuard, Kinds: map[string]Kind{"tcp": newKind(func(context.Context, *Target) error { panic("hunter2") })}})
	if err != nil {
		t.Fatal(err)
	}

	s := p.sample(t.Context(), newTarget(t, "127.0.0.1:1", monitor.Monitor{TCP: &monitor.TCPCheck{}}).Check, nil)
	if s.Cause != monitor.CauseProtocol || !strings.HasPrefix(s.Error, parserPanicPrefix+"probes.TestPanic") || strings.Contains(s.Error, "hunter2") {
		t.Errorf("sample = %+v, want a protocol failure that gives the panic's place and not its value", s)
	}

	stranger := serveTCP(t, func(c net.Conn) {
		_, _ = c.Write([]byte("SSH-2.0\r\n"))
		waitClosed(c)
	})
	if err := p.Switchover(t.Context(), newTarget(t, stranger, defaultHTTPMonitor).Check, "a", "b"); err == nil {
		t.Error("an SSH server switched over")
	}

	for _, kind := range []string{"tcp", "patroni"} {
		if n := testutil.ToFloat64(p.metrics.invalid.WithLabelValues(kind)); n != 1 {
			t.Errorf("%v invalid responses of kind %s, want 1", n, kind)
		}
	}
}
