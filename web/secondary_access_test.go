package web

import (
	"errors"
	"fmt"
	"net/netip"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/web/webtest"
)

// The node of this test is a stand-in that contacts nothing.
func TestEditorsNeedAnAdminForNewSources(t *testing.T) {
	const editor = "ci"
	s := limited(t)
	s.cfg.CheckAddress = func(to netip.AddrPort) error {
		if to.Addr().IsLoopback() {
			return errors.New("loopback")
		}
		return nil
	}
	state, key := s.cfg.Node.State().Clone(), policy.MustName("transfer")
	state.TSIGKeys.Set(key.Key(), policy.TSIGKey{Name: key})
	s.cfg.Node.(*webtest.Node).Return(state)
	for i, c := range []struct{ token, fields, refusal string }{
		{editor, `["127.0.0.1"]`, "probing.allow"},
		{webtest.Token, `["127.0.0.1"]`, ""},
		{editor, `["127.0.0.1:53"]`, ""},
		{editor, `["192.0.2.1"],"key":"transfer"`, ""},
		{editor, `["192.0.2.1"],"key":"transfer"`, ""},
		{editor, `["192.0.2.2"],"key":"transfer"`, "in use with other servers"},
	} {
		name := fmt.Sprintf("z%d.example", i)
		zone := fmt.Sprintf(`{"name":%q,"primaries":%s}`, name, c.fields)
		changes := `"changes":[{"putObject":{"secondaryZone":` + zone + `}}]}`
		for _, call := range [][3]string{
			{"POST", "/drafts", `{"title":"a zone",` + changes},
			{"POST", "/changes", "{" + changes},
			{"PUT", "/secondary-zones/" + name, zone},
			{"PUT", "/config?merge=true", `{"secondaryZones":[` + zone + `]}`},
		} {
			w := as(s, c.token, call[0], call[1], call[2])
			if (w.Code < 300) != (c.refusal == "") || !strings.Contains(w.Body.String(), c.refusal) {
				t.Errorf("%d, %s: %d %s", i, call[1], w.Code, w.Body)
			}
		}
	}
}
