package egress

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/textproto"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/wneessen/go-mail/smtp"

	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// MailAccepted is the code with which an SMTP server takes responsibility for an email.
const MailAccepted = 250

// Limits on an SMTP session.
const (
	mailTimeout     = 45 * time.Second // servers delay their replies to deter spam
	maxSessionBytes = 64 << 10         // of all replies
)

// A MailResult says how far an SMTP session got.
type MailResult struct {
	Connected bool     // greetings were exchanged, over TLS if that was wanted
	Code      int      // MailAccepted if any recipient got the email; otherwise the code of the server's error, or 0
	Deferred  []string // the recipients for whom the server asked to try later
}

// SendMail hands an email to a receiver's SMTP server, never through the proxy. password and roots are the values of the
// receiver's secrets. The result is valid even with an error, which does not quote the password.
func (c Client) SendMail(ctx context.Context, e *notification.EmailReceiver, password, roots string, body []byte) (result MailResult, err error) {
	ctx, cancel := context.WithTimeout(ctx, mailTimeout)
	defer cancel()

	s, err := newMailSession(e, password, roots)
	if err != nil {
		return result, err
	}

	port, security := e.Connection()
	address := net.JoinHostPort(e.Host, strconv.Itoa(port))
	dial := dialUntil(ctx, c.dialer("SMTP", security != notification.NoTLS))
	conn, err := dial(ctx, "tcp", address)
	if err != nil {
		return result, err
	}
	defer conn.Close()

	stop := context.AfterFunc(ctx, func() { _ = conn.SetDeadline(time.Now()) })
	defer stop()

	if err = s.open(limitedConn{conn, io.LimitReader(conn, maxSessionBytes)}, security); err == nil {
		result.Connected = true
		result.Code, err = s.submit(body)
		result.Deferred = s.deferred
	}
	if err == nil {
		return result, nil
	}

	if reply, ok := errors.AsType[*textproto.Error](err); ok && result.Code == 0 && reply.Code >= 400 {
		result.Code = reply.Code
	}
	return result, errors.New(s.withoutPassword(err.Error()))
}

// limitedConn reads through a limit, because the SMTP client keeps a reply of any length in memory.
type limitedConn struct {
	net.Conn
	limited io.Reader
}

func (c limitedConn) Read(p []byte) (int, error) { return c.limited.Read(p) }

// A mailSession sends one email.
type mailSession struct {
	receiver  *notification.EmailReceiver
	password  string
	tlsConfig *tls.Config
	client    *smtp.Client
	deferred  []string // recipients
}

// newMailSession returns a session that has yet to be opened.
func newMailSession(e *notification.EmailReceiver, password, roots string) (*mailSession, error) {
	config := &tls.Config{ServerName: e.Host}
	if e.CA != nil {
		config.RootCAs = x509.NewCertPool()
		if !config.RootCAs.AppendCertsFromPEM([]byte(roots)) {
			return nil, fmt.Errorf("the secret %q holds no PEM certificate", e.CA.Secret)
		}
	}
	return &mailSession{receiver: e, password: password, tlsConfig: config}, nil
}

// open exchanges greetings, and starts TLS unless security is NoTLS.
func (s *mailSession) open(conn net.Conn, security string) (err error) {
	if security == notification.ImplicitTLS {
		conn = tls.Client(conn, s.tlsConfig)
	}
	if s.client, err = smtp.NewClient(conn, s.receiver.Host); err != nil {
		return fmt.Errorf("no greeting from the mail server (tls: %s): %w%s", security, err, greetingAdvice(err, security))
	}

	s.client.SkipSMTPUTF8(true) // addresses are ASCII, and the next server may lack the extension
	if err := s.client.Hello(addressLiteral(conn.LocalAddr())); err != nil {
		return fmt.Errorf("greeting the mail server: %w", err)
	}
	if security != notification.StartTLS {
		return nil
	}

	if offered, _ := s.client.Extension("STARTTLS"); !offered {
		return errors.New("the mail server does not offer STARTTLS; use another port, or set tls to none to send unencrypted")
	}
	if err := s.client.StartTLS(s.tlsConfig); err != nil {
		return fmt.Errorf("starting TLS with the mail server: %w", err)
	}
	return nil
}

// greetingAdvice returns the end of the error about a missing greeting, if another TLS setting may help.
func greetingAdvice(err error, security string) string {
	if _, plain := errors.AsType[tls.RecordHeaderError](err); plain {
		return "; this port does not begin with TLS, so set tls to starttls (--tls starttls)"
	}
	if _, replied := errors.AsType[*textproto.Error](err); !replied && security != notification.ImplicitTLS {
		return "; if this port begins with TLS, set tls to implicit (--tls implicit)"
	}
	return ""
}

// addressLiteral returns the name of a client that knows no domain name for itself (RFC 5321 section 4.1.3).
func addressLiteral(local net.Addr) string {
	ip := local.(*net.TCPAddr).IP
	if ip.To4() == nil {
		return "[IPv6:" + ip.String() + "]"
	}
	return "[" + ip.String() + "]"
}

// logIn sends the password, if there is one.
func (s *mailSession) logIn() error {
	e := s.receiver
	_, offered := s.client.Extension("AUTH")
	switch mechanisms := strings.Fields(strings.ToUpper(offered)); {
	case e.Password == nil:
		return nil
	case slices.Contains(mechanisms, "PLAIN"):
		return s.client.Auth(smtp.PlainAuth("", e.Username, s.password, e.Host, false))
	case slices.Contains(mechanisms, "LOGIN"):
		return s.client.Auth(smtp.LoginAuth(e.Username, s.password, e.Host, false))
	}
	return errors.New("it offers neither AUTH PLAIN nor AUTH LOGIN; use another port, or remove the username and password")
}

// submit logs in and sends the email. If the server refuses only some recipients, the others still get it, and submit
// returns both MailAccepted and an error.
func (s *mailSession) submit(body []byte) (code int, err error) {
	if err := s.logIn(); err != nil {
		return 0, fmt.Errorf("logging in to the mail server: %w", err)
	}
	defer s.client.Quit()

	if err := s.client.Mail("<" + s.receiver.From + ">"); err != nil {
		return 0, fmt.Errorf("the mail server refused the sender %s: %w", s.receiver.From, err)
	}

	var deferred, refused []error
	for _, to := range s.receiver.To {
		err := s.client.Rcpt("<" + to + ">")
		if reply, ok := errors.AsType[*textproto.Error](err); ok && reply.Code >= 500 {
			refused = append(refused, fmt.Errorf("the mail server refused %s: %w", to, err))
		} else if err != nil {
			s.deferred = append(s.deferred, to)
			deferred = append(deferred, fmt.Errorf("the mail server cannot take mail for %s now: %w", to, err))
		}
	}

	missed := append(deferred, refused...) // the first decides whether there is a retry
	if len(missed) == len(s.receiver.To) {
		return 0, missed[0]
	}

	if err := s.writeData(body); err != nil {
		return 0, fmt.Errorf("the mail server did not accept the email: %w", err)
	}
	if len(missed) > 0 {
		return MailAccepted, fmt.Errorf("%d of %d recipients did not get the email; %w", len(missed), len(s.receiver.To), missed[0])
	}
	return MailAccepted, nil
}

// writeData sends the email's text, and waits until the server has accepted it.
func (s *mailSession) writeData(body []byte) error {
	w, err := s.client.Data()
	if err != nil {
		return err
	}
	if _, err := w.Write(body); err != nil {
		return err
	}
	return w.Close()
}

// withoutPassword removes the password from an error's text. A server may quote a command that it rejects.
func (s *mailSession) withoutPassword(text string) string {
	if s.password == "" {
		return text
	}

	plain := base64.StdEncoding.EncodeToString([]byte("\x00" + s.receiver.Username + "\x00" + s.password))
	login := base64.StdEncoding.EncodeToString([]byte(s.password))
	return strings.NewReplacer(plain, "(password)", login, "(password)", s.password, "(password)").Replace(text)
}
