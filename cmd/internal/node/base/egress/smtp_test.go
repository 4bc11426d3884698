package egress

import (
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy/model/notification"
)

func TestMissingGreetingNamesTheOtherTLSSetting(t *testing.T) {
	for security, c := range map[string]struct{ reply, want string }{
		notification.StartTLS:    {"", "--tls implicit"},
		notification.ImplicitTLS: {"220 mail.example.com\r\n", "--tls starttls"},
	} {
		client, server := net.Pipe()
		go io.Copy(io.Discard, server)

		s := mailSession{receiver: &notification.EmailReceiver{}, tlsConfig: &tls.Config{ServerName: "mail.example.com"}}
		err := s.open(limitedConn{client, strings.NewReader(c.reply)}, security)
		client.Close()
		if !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("with %s, want the advice %s, got %v", security, c.want, err)
		}
	}
}
