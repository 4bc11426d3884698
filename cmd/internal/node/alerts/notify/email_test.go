package notify

import (
	"bytes"
	"cmp"
	"context"
	"crypto/x509"
	"encoding/pem"
	"errors"
	"fmt"
	"io"
	"mime"
	"net"
	"net/http/httptest"
	"net/mail"
	"net/netip"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/model/notification"
	"github.com/meridian-gtm/meridian/policy/model/secrets"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// eximConfig has no routers, so mail stays in the queue. The port with implicit TLS offers only AUTH LOGIN.
const eximConfig = `
exim_user = MYUID
exim_group = MYGID
keep_environment =
primary_hostname = mail.example.com
spool_directory = MYDIR/spool
log_file_path = MYDIR/%slog
pid_file_path = MYDIR/pid
local_interfaces = 127.0.0.1
daemon_smtp_ports = SUBMISSION : IMPLICIT : CLEAR
tls_on_connect_ports = IMPLICIT
tls_advertise_hosts = ${if eq{$received_port}{CLEAR}{}{*}}
tls_certificate = MYDIR/server.pem
tls_verify_certificates =
queue_only
acl_smtp_rcpt = recipient

begin acl
recipient:
  deny local_parts = gone
       message = no such user
  defer local_parts = full
  defer local_parts = grey
        condition = ${if >{$rcpt_count}{1}}
  accept

begin authenticators
plain:
  driver = plaintext
  public_name = PLAIN
  server_advertise_condition = ${if eq{$received_port}{SUBMISSION}}
  server_condition = ${if eq{$auth2 $auth3}{dns hunter2}}
login:
  driver = plaintext
  public_name = LOGIN
  server_prompts = Username:: : Password::
  server_condition = ${if eq{$auth1 $auth2}{dns hunter2}}
`

// exim is a running mail server.
type exim struct {
	dir, ca                     string
	submission, implicit, clear int // ports
}

func startExim(t *testing.T) *exim {
	program := peertest.Program(t, "exim4")

	web := httptest.NewTLSServer(nil) // for its certificate, which names 127.0.0.1
	web.Close()
	key, err := x509.MarshalPKCS8PrivateKey(web.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}

	port := func() int { return int(netip.MustParseAddrPort(peertest.Addr(t, "127.0.0.1")).Port()) }
	e := &exim{dir: peertest.Dir(t, ""), submission: port(), implicit: port(), clear: port()}
	e.ca = string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: web.Certificate().Raw}))
	macros := fmt.Sprintf("MYUID = %d\nMYGID = %d\nMYDIR = %s\nSUBMISSION = %d\nIMPLICIT = %d\nCLEAR = %d\n",
		os.Getuid(), os.Getgid(), e.dir, e.submission, e.implicit, e.clear)

	for name, text := range map[string]string{
		"exim.conf":  macros + eximConfig,
		"server.pem": e.ca + string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: key})),
	} {
		if err := os.WriteFile(filepath.Join(e.dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}

	peertest.Start(t, exec.Command(program, "-C", filepath.Join(e.dir, "exim.conf"), "-bdf"), syscall.SIGKILL)
	peertest.Await(t, "Exim's PID file, which it writes once it listens", func() error {
		_, err := os.Stat(filepath.Join(e.dir, "pid"))
		return err
	})
	return e
}

// take empties the queue, and returns the envelopes, headers and bodies in it.
func (e *exim) take(t *testing.T) (all string) {
	files, _ := filepath.Glob(filepath.Join(e.dir, "spool/input/*-[HD]"))
	for _, file := range files {
		text, err := os.ReadFile(file)
		if err = errors.Join(err, os.Remove(file)); err != nil {
			t.Fatal(err)
		}
		all += string(text)
	}
	return all
}

// mailReceiver returns a receiver that logs in to a server on loopback.
func mailReceiver(port int) notification.Receiver {
	return notification.Receiver{Name: "mail", Email: &notification.EmailReceiver{
		Host: "127.0.0.1", Port: port, CA: &secrets.Ref{Secret: "hook"}, Username: "dns", Password: &secrets.Ref{Secret: "key"},
		From: "dns@example.com", To: []string{"ops@example.com"},
	}}
}

func TestEmailWithExim(t *testing.T) {
	server := startExim(t)
	w := newTestCluster(t, 1, mailReceiver(server.submission))
	w.secrets = map[string]string{"hook": server.ca, "key": "hunter2"}
	refuse := func(netip.AddrPort) error { return errors.New("refused: private") }

	for name, c := range map[string]struct {
		port                      int
		tls, user, to             string
		noCA, unlisted, forbidden bool
		queued, err               string // parts of the queued mail and of the error; "" for none
		retry                     bool
	}{
		"STARTTLS":                {queued: "received_protocol esmtpsa\n"},
		"implicit TLS":            {port: server.implicit, tls: "implicit", queued: "received_protocol esmtpsa\n"},
		"no TLS":                  {port: server.clear, tls: "none", queued: "received_protocol esmtp\n"},
		"no TLS, not listed":      {port: server.clear, tls: "none", unlisted: true, err: "notifications.allow", retry: true},
		"a forbidden address":     {forbidden: true, err: "refused: private", retry: true},
		"STARTTLS is not offered": {port: server.clear, err: "does not offer STARTTLS", retry: true},
		"an unknown CA":           {noCA: true, err: "certificate", retry: true},
		"a wrong user":            {user: "other", err: "535"},
		"an unknown recipient":    {to: "gone", err: "no such user"},
		"a deferred recipient":    {to: "gone full", err: "451", retry: true},
		"one recipient of three":  {to: "gone ops full", queued: "\n1\nops@example.com", err: "2 of 3 recipients"},
	} {
		n, r := w.addNotifier(), mailReceiver(cmp.Or(c.port, server.submission))
		r.Email.TLS, r.Email.Username, r.Email.To = c.tls, cmp.Or(c.user, "dns"), nil
		for to := range strings.FieldsSeq(cmp.Or(c.to, "ops")) {
			r.Email.To = append(r.Email.To, to+"@example.com")
		}
		if c.tls == notification.NoTLS {
			r.Email.Password = nil
		}

		switch {
		case c.noCA:
			r.Email.CA = nil
		case c.unlisted:
			n.cfg.Allow = nil
		case c.forbidden:
			n.cfg.Check = refuse
		}

		a := n.send(t.Context(), &r, message{body: []byte("Subject: test\r\n\r\ntext\r\n")})
		if !strings.Contains(fmt.Sprint(a.err), cmp.Or(c.err, "<nil>")) || a.final() == c.retry {
			t.Errorf("%s: got code %d and error %v, want %q and retry %v", name, a.code, a.err, c.err, c.retry)
		}
		if got := server.take(t); !strings.Contains(got, c.queued) || (got == "") != (c.queued == "") {
			t.Errorf("%s: want %q in the queue, got:\n%s", name, c.queued, got)
		}
	}

	// A deferred recipient gets the email later, and the other gets no second copy.
	n, r := w.addNotifier(), mailReceiver(server.submission)
	r.Email.To = append(r.Email.To, "grey@example.com")
	n.deliver(t.Context(), &r, []notification.Notice{{Text: "down"}}, time.Time{})
	eventually(t, "the retry succeeds", func() bool { return !n.Status().Receivers[0].LastSuccess.IsZero() })

	if got := server.take(t); strings.Count(got, "\nops@example.com") != 1 || strings.Count(got, "\ngrey@example.com") != 1 {
		t.Errorf("want one copy for each recipient, got:\n%s", got)
	}

	// An outage is mailed, even if only another node may connect.
	leader := w.addNotifier()
	leader.cfg.Check, leader.cfg.Relay = refuse, w.addNotifier().Relay
	w.lead(leader)
	w.setVerdicts(policy.Down, "eu/a@web")
	eventually(t, "the outage is delivered", func() bool { return !leader.Status().Receivers[0].LastSuccess.IsZero() })

	if got := server.take(t); !strings.Contains(got, "Subject: [Meridian] CRITICAL: region eu is down") {
		t.Errorf("the queue lacks the outage:\n%s", got)
	}
}

func TestEmailKeepsTextOutOfHeaderSyntax(t *testing.T) {
	n, r := newTestCluster(t, 1).addNotifier(), mailReceiver(0)
	for text, want := range map[string]string{
		"a\r\nBcc: x@example.com\r\n\r\n.\r\n": "a Bcc: x@example.com .",
		"=?utf-8?q?hidden?=":                   "= ?utf-8?q?hidden?=",
		"Zürich\x00東京":                         "Zürich 東京",
		strings.Repeat("é", 2000):              strings.Repeat("é", 70) + "…",
	} {
		list := []notification.Notice{{Event: "service", Resolves: true}, {Event: "endpoint", Severity: notification.Warning, Text: text}}
		messages, err := n.buildMessages(&r, list)
		if err != nil {
			t.Fatal(err)
		}
		email, err := mail.ReadMessage(bytes.NewReader(messages[0].body))
		if err != nil {
			t.Fatal(err)
		}

		want = "[Meridian] WARNING: " + want + " (and 1 more notice)"
		if got, _ := new(mime.WordDecoder).DecodeHeader(email.Header.Get("Subject")); got != want || email.Header.Get("Bcc") != "" {
			t.Errorf("got the subject %q, want %q and no Bcc, in %v", got, want, email.Header)
		}
	}
}

func TestBrokenMailServerFailsOneAttempt(t *testing.T) {
	w := newTestCluster(t, 1)
	w.secrets["key"] = "hunter2"

	for name, greeting := range map[string]string{
		"silent": "", "endless": strings.Repeat("220-more\r\n", maxReplyBytes), "quoting": "554 hunter2 aHVudGVyMg==\r\n",
	} {
		t.Run(name, func(t *testing.T) {
			listener, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer listener.Close()

			ctx, cancel := context.WithCancel(t.Context())
			defer cancel()
			go func() {
				conn, err := listener.Accept()
				if err != nil {
					return
				}
				defer conn.Close()

				if greeting == "" {
					cancel()
				}
				io.WriteString(conn, greeting)
				io.Copy(io.Discard, conn)
			}()

			e := mailReceiver(listener.Addr().(*net.TCPAddr).Port).Email
			e.CA = nil
			a := w.addNotifier().sendMail(ctx, e, nil)
			if text := fmt.Sprint(a.err); a.err == nil || strings.Contains(text, "hunter2") || strings.Contains(text, "aHVu") {
				t.Errorf("want an error without the password, got %.200s", text)
			}
		})
	}
}

func TestEmailSubjectLeavesOutTheSuspect(t *testing.T) {
	v := notification.Notice{
		Severity: notification.Critical, Suspect: "Revision 7 came first",
		Text: "region eu is down. Repair it. Revision 7 came first. If that is the cause: meridian undo 7",
	}
	if got, want := emailSubject([]notification.Notice{v}), "[Meridian] CRITICAL: region eu is down. Repair it"; got != want {
		t.Errorf("subject = %q, want %q", got, want)
	}
}
