package clients

import (
	"bufio"
	"crypto/sha256"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/probes/peertest"
)

// client is an HTTP client under test.
type client struct {
	name  string
	needs []string // programs
	// command returns the command line that polls url. settings is "default" or "prepared".
	command func(url, settings string) []string
}

// installedClients builds the clients so that they trust cert. It returns those that can run, and names the others.
func installedClients(t *testing.T, cert, key string) (list []client, skipped []string) {
	dir := t.TempDir()
	poll, trustStore := filepath.Join(dir, "poll"), filepath.Join(dir, "trust.p12")
	if err := harness.Build("./"+filepath.Dir(goSource), poll); err != nil {
		t.Fatal(err)
	}

	all := []client{
		{"curl", []string{"curl"}, func(url, _ string) []string {
			return []string{"env", "CURL_CA_BUNDLE=" + cert, "sh", filepath.Join(harness.Root, curlSource), url}
		}},
		{"Go", nil, func(url, settings string) []string {
			return []string{"env", "SSL_CERT_FILE=" + cert, poll, url, settings}
		}},
		{"Node.js", []string{"node", "npm"}, func(url, settings string) []string {
			return []string{"env", "NODE_EXTRA_CA_CERTS=" + cert, "node", filepath.Join(harness.Root, scriptSource), url, settings}
		}},
		{"Java", []string{"java", "javac", "keytool"}, func(url, settings string) []string {
			return []string{
				"java", "-Djavax.net.ssl.trustStore=" + trustStore, "-Djavax.net.ssl.trustStorePassword=changeit",
				"-Xmx64m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1", "-cp", dir, "Poll", url, settings,
			}
		}},
		{"Chromium", []string{"chromium"}, func(url, _ string) []string {
			// Namespaces need root, and as root Chromium starts only without its sandbox.
			return []string{
				"chromium", "--headless", "--no-sandbox", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-sync",
				"--disable-background-networking", "--disable-component-update", "--enable-logging=stderr",
				"--user-data-dir=profile", "--ignore-certificate-errors-spki-list=" + keyHash(t, cert, key), url + "/poll.html",
			}
		}},
	}

	for _, c := range all {
		if i := slices.IndexFunc(c.needs, isMissing); i >= 0 {
			skipped = append(skipped, fmt.Sprintf("%s, because %s is not installed", c.name, c.needs[i]))
			continue
		}

		if c.name == "Java" {
			peertest.Run(t, exec.Command("javac", "-Xlint", "-Werror", "-d", dir, filepath.Join(harness.Root, javaSource)))
			peertest.Run(t, exec.Command("keytool", "-importcert", "-noprompt", "-file", cert, "-keystore", trustStore, "-storepass", "changeit"))
		}

		if len(c.needs) > 0 {
			out, _ := exec.Command(c.needs[0], "--version").Output()
			t.Logf("%s: %.60s", c.name, strings.Split(string(out), "\n")[0])
		}
		list = append(list, c)
	}
	return list, skipped
}

func isMissing(program string) bool {
	_, err := exec.LookPath(program)
	return err != nil
}

// keyHash returns the hash of a certificate's public key, as Chromium takes it.
func keyHash(t *testing.T, cert, key string) string {
	pair, err := tls.LoadX509KeyPair(cert, key)
	if err != nil {
		t.Fatal(err)
	}

	sum := sha256.Sum256(pair.Leaf.RawSubjectPublicKeyInfo)
	return base64.StdEncoding.EncodeToString(sum[:])
}

// resultLine matches a client's result, which Chromium wraps in a line of its log.
var resultLine = regexp.MustCompile(`(?:^|")result: (.*?)(?:", source: .*)?$`)

// startClient runs a command on the clients' host, and waits until it has reached the primary, because many programs
// that start at once would time out. The returned function ends it, and returns its results from then on.
func (l *lab) startClient(args []string) (stop func() []result) {
	dir := l.T.TempDir()
	harness.WriteFile(l.T, filepath.Join(dir, "resolv.conf"), "nameserver "+resolverAddr+"\n")

	// "ip netns exec" gives the command private mounts.
	const script = `mount --bind resolv.conf /etc/resolv.conf && exec "$@" 2>&1`
	cmd := l.clients.Command(append([]string{"sh", "-c", script, "sh"}, args...)...)
	cmd.Dir = dir
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + dir, "TMPDIR=."}
	cmd.SysProcAttr = &syscall.SysProcAttr{Setpgid: true, Pdeathsig: syscall.SIGKILL}

	out, err := cmd.StdoutPipe()
	l.Must(err)
	l.Must(cmd.Start())

	var results []result
	var started atomic.Bool
	var reader sync.WaitGroup
	reader.Go(func() {
		for lines := bufio.NewScanner(out); lines.Scan(); {
			m := resultLine.FindStringSubmatch(lines.Text())
			switch {
			case m == nil:
			case !started.Load() && !strings.HasPrefix(m[1], "200 primary"):
				l.T.Logf("while %s started: %s", args[0], m[1])
			default:
				results = append(results, result{time.Now(), m[1]})
				started.Store(true)
			}
		}
	})

	stop = sync.OnceValue(func() []result {
		_ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL)
		_ = cmd.Wait()
		reader.Wait()
		return results
	})
	l.T.Cleanup(func() { stop() })

	harness.Eventually(l.T, time.Minute, strings.Join(args, " "), func() error {
		if !started.Load() {
			return errors.New("the client has not reached the primary")
		}
		return nil
	})
	return stop
}
