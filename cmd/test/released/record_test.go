package released

import (
	"bytes"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"syscall"
	"testing"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// recordedHost has every address that is stored with a port. A node that opens the data calls some of them, so it is one
// where no other test listens.
const recordedHost = "127.77.0.1"

// The reasons of the last two changes.
const (
	refusedReason = "a safety rule refuses this"
	lastReason    = "the last change before the kill"
)

// A recorder fills a node of a release, and notes what it says.
type recorder struct {
	*node
	*fixture
	primary string // the address of the secondary zones' primary
	website string // the URL of the receivers and of the OIDC provider
}

// record writes a release's archive, from the program under test.
func record(t *testing.T, version string) {
	if _, err := os.Stat(archivePath(version)); err == nil {
		t.Fatalf("%s exists already", archivePath(version))
	}

	f := &fixture{files: map[string][]byte{}}
	f.Credentials = credentials{
		Admin: "the-admin-token-of-released-data", Passphrase: "the passphrase of released data",
		Tokens: map[string]string{}, Passwords: map[string]string{}, Secrets: map[string]string{}, TSIG: map[string]string{},
	}

	settings := nodeSettings{host: recordedHost}
	r := recorder{node: newNode(t, f.Credentials.Admin, settings), fixture: f, primary: serveDNS(t, recordedHost, servePrimary), website: serveWebsite(t)}
	r.start(1)
	r.findLevel()

	if f.Level >= feature.Roles {
		settings.resolver = r.primary
		r.configure(settings)
	}
	r.restart()

	r.fill(inBase)
	r.restart() // saves the state as the journal's base
	r.fill(inLog)
	r.fillOnce()

	if f.Level >= feature.Restore {
		f.AtBackup = r.observeAll()
		f.files[backupFile] = r.call(http.MethodPost, "/backup?history=true", "", "X-Passphrase: "+f.Credentials.Passphrase)
	}

	r.makeLastChanges()
	f.AtKill = r.observeAll()
	r.Crash()

	f.packData(t, r.DataDir)
	checkTail(t, f)
	for name, content := range f.files {
		if bytes.Contains(content, []byte(filepath.Dir(r.DataDir))) {
			t.Errorf("%s holds a path of this machine", name)
		}
	}

	if !t.Failed() {
		f.write(t, archivePath(version))
	}
}

// findLevel notes the release's feature level, and waits until that is in force. Early releases begin at level 1.
func (r *recorder) findLevel() {
	r.Level = decode[clusterStatus](r.t, r.call(http.MethodGet, "/cluster", "")).Members[0].Feature
	harness.Eventually(r.t, patience, "the release's feature level", func() error {
		_, err := r.try(http.MethodPut, "/switches/changes", `{"on": true, "reason": "no freeze"}`)
		return err
	})
}

// restart stops the node cleanly, and starts it again.
func (r *recorder) restart() {
	index := decode[clusterStatus](r.t, r.call(http.MethodGet, "/cluster", "")).Applied
	must(r.t, r.Cmd.Process.Signal(syscall.SIGTERM))
	<-r.Exited
	r.start(index)
}

// makeLastChanges makes the changes that the backup lacks. If the refused one were applied, it would change an answer.
func (r *recorder) makeLastChanges() {
	r.control("pool/"+inLog+"-primary", "drain", "after the backup", "")

	_, err := r.try(http.MethodPost, "/controls", fmt.Sprintf(`{"target": "pool/%s-standby", "action": "drain", "reason": %q}`, inLog, refusedReason))
	if refusal, ok := errors.AsType[*harness.HTTPError](err); !ok || refusal.Status != http.StatusConflict {
		r.t.Fatalf("a drain against a safety rule gives %v, want status 409", err)
	}

	viewer := r.call(http.MethodGet, "/session", "", "Authorization: Bearer "+r.Credentials.Tokens[inBase+"-viewer"])
	r.call(http.MethodDelete, "/tokens/"+filepath.Base(decode[struct{ Actor string }](r.t, viewer).Actor), "")

	zone := inLog + ".example.com"
	r.call(http.MethodPut, "/zones/"+zone+"/rrsets/last."+zone+"/TXT", `{"ttl": 2, "records": ["last"]}`, "X-Reason: "+lastReason)
}

// observeAll returns an observation with all views that the release has, and all questions.
func (r *recorder) observeAll() *observation {
	like := &observation{API: map[string]json.RawMessage{}, Answers: map[string][]string{}}
	for _, v := range views {
		if r.Level < v.level {
			continue
		}
		for _, path := range v.paths() {
			like.API[path] = nil
		}
	}

	for _, part := range parts {
		for _, q := range questions(part) {
			like.Answers[q.String()] = nil
		}
	}
	return r.observe(like, r.Credentials)
}

// servePrimary is the primary of the secondary zones, and refuses all other queries.
func servePrimary(w dns.ResponseWriter, query *dns.Msg) {
	q := query.Question[0]
	if !dns.IsSubDomain("example.net.", q.Name) || (q.Qtype != dns.TypeSOA && q.Qtype != dns.TypeAXFR && q.Qtype != dns.TypeIXFR) {
		refuse(w, query)
		return
	}

	const soa = " 60 SOA ns.example.net. admin.example.net. 7 86400 86400 604800 60"
	records := []string{q.Name + soa}
	if q.Qtype != dns.TypeSOA {
		records = append(records, q.Name+" 60 NS ns.example.net.", "copied."+q.Name+" 60 TXT copied", q.Name+soa)
	}

	reply := new(dns.Msg).SetReply(query)
	reply.Authoritative = true
	for _, text := range records {
		rr, _ := dns.NewRR(text) // the records are valid
		reply.Answer = append(reply.Answer, rr)
	}
	_ = w.WriteMsg(reply) // the node retries
}

// serveWebsite answers every request with an OIDC provider's metadata until the test ends, and returns its URL.
func serveWebsite(t *testing.T) string {
	l, err := net.Listen("tcp", harness.FreeAddr(t, recordedHost))
	must(t, err)

	s := &httptest.Server{Listener: l, Config: &http.Server{Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		fmt.Fprintf(w, `{"issuer": "%s", "authorization_endpoint": "%[1]s/auth", "token_endpoint": "%[1]s/token", "jwks_uri": "%[1]s/keys"}`, "http://"+r.Host)
	})}}
	s.Start()
	t.Cleanup(s.Close)
	return s.URL
}
