package packaging

import (
	"cmp"
	"crypto/tls"
	"encoding/base64"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"go.yaml.in/yaml/v4"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

const chartDir = "deploy/helm/meridian"

// kubeVersion is the flag to render with. Some builds of Helm 3 assume 1.20, which the chart refuses.
const kubeVersion = "--kube-version=1.33.0"

// plainHTTP is the flag that lets the chart render without a certificate.
const plainHTTP = "--set=api.insecure=true"

// manifest has the fields that the tests read, of any kind of Kubernetes object.
type manifest struct {
	Kind     string
	Metadata struct{ Name, Namespace string }
	Data     map[string]string
	Spec     struct {
		Replicas      int
		ServiceName   string `yaml:"serviceName"`
		ClusterIP     string `yaml:"clusterIP"`
		TrafficPolicy string `yaml:"externalTrafficPolicy"`
		NotReady      bool   `yaml:"publishNotReadyAddresses"`
		Ports         []struct {
			Port     int
			Protocol string
		}
		Template struct {
			Spec struct{ Containers []podContainer }
		}
	}
}

type podContainer struct {
	Args []string
	Env  []struct {
		Name, Value string
		From        struct {
			Secret struct{ Name, Key string } `yaml:"secretKeyRef"`
		} `yaml:"valueFrom"`
	}
	Readiness struct {
		Get struct{ Scheme string } `yaml:"httpGet"`
	} `yaml:"readinessProbe"`
}

// manifests are a release's objects by "Kind/name".
type manifests map[string]manifest

// mustOutput returns the standard output of a command, and fails the test if the command fails.
func mustOutput(t *testing.T, cmd *exec.Cmd) string {
	t.Helper()
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		t.Fatalf("running %s: %v\n%s%s", cmd, err, out, &stderr)
	}
	return string(out)
}

// shellBlocks returns the sh blocks in a section of a page.
func shellBlocks(t *testing.T, page, heading string) (blocks []string) {
	t.Helper()
	_, text, _ := strings.Cut(harness.ReadRepoFile(t, page), "\n## "+heading+"\n")
	text, _, _ = strings.Cut(text, "\n## ")
	for _, m := range regexp.MustCompile("(?ms)^```sh\n(.*?)^```").FindAllStringSubmatch(text, -1) {
		blocks = append(blocks, m[1])
	}

	if len(blocks) == 0 {
		t.Fatalf("%s has no commands under %q", page, heading)
	}
	return blocks
}

// helm returns a helm command that runs in the repository root. It skips the test if helm is not installed.
func helm(t *testing.T, args ...string) *exec.Cmd {
	t.Helper()
	built, _ := filepath.Abs(filepath.Join(harness.Root, "bin/tools/helm"))
	for _, file := range []string{built, "helm"} {
		if _, err := exec.LookPath(file); err == nil {
			cmd := exec.Command(file, args...)
			cmd.Dir = harness.Root
			return cmd
		}
	}

	t.Skip("helm is not installed (make bin/tools/helm)")
	return nil
}

func renderChart(t *testing.T, args ...string) manifests {
	t.Helper()
	out := mustOutput(t, helm(t, append([]string{"template", kubeVersion}, args...)...))
	all := manifests{}
	for d := yaml.NewDecoder(strings.NewReader(out)); ; {
		var m manifest
		if err := d.Decode(&m); errors.Is(err, io.EOF) {
			return all
		} else if err != nil {
			t.Fatal(err)
		}
		all[m.Kind+"/"+m.Metadata.Name] = m
	}
}

// kubelet runs rendered containers as processes. Every start gets a new loopback address, and names resolve through a
// private /etc/hosts. Only paths and wildcard listen addresses differ from a real pod.
type kubelet struct {
	*harness.Cluster
	pods             []*pod
	hosts            *os.File
	subnet, starts   int
	dnsPort, apiPort string
	cert, key        string // the files of the Secret in api.tlsSecret
}

type pod struct {
	*harness.Process
	container podContainer
	release   manifests
	owner     string // the name of its StatefulSet and ConfigMap
	hostname  string
	ip        string
}

// newKubelet gives its pods addresses in 127.subnet.0.0/16.
func newKubelet(t *testing.T, subnet int) *kubelet {
	tier.NotQuick(t)
	if out, err := exec.Command("unshare", "-rm", "mount", "--bind", os.DevNull, "/etc/hosts").CombinedOutput(); err != nil {
		t.Skipf("no mount namespace can be made: %v: %s", err, out)
	}

	dir, err := os.MkdirTemp("", "pods")                                                                       // short enough for Unix sockets
	prober := &http.Client{Transport: &http.Transport{TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}} // as a kubelet is
	k := &kubelet{Cluster: &harness.Cluster{T: t, Dir: dir, Client: prober}, subnet: subnet}
	k.Must(err)
	k.cert, k.key = k.WriteSelfSignedCert("meridian-api.meridian.svc")
	k.hosts, err = os.Create(filepath.Join(dir, "hosts"))
	k.Must(err)
	k.Must(os.WriteFile(filepath.Join(dir, "nsswitch.conf"), []byte("hosts: files\n"), 0o600))
	t.Cleanup(func() {
		k.KillAll()
		k.hosts.Close()
		os.RemoveAll(dir)
	})

	_, k.dnsPort, _ = net.SplitHostPort(harness.FreeAddr(t, "127.0.0.1"))
	_, k.apiPort, _ = net.SplitHostPort(harness.FreeAddr(t, "127.0.0.1"))
	return k
}

// documentedReleases runs a section of docs/operate/kubernetes.md and renders the release that each helm command would apply.
// kubectl does nothing.
func (k *kubelet) documentedReleases(heading string) (releases []manifests) {
	script := "kubectl() { :; }; helm() { echo \"$@\"; }\n" + shellBlocks(k.T, "docs/operate/kubernetes.md", heading)[0]
	for line := range strings.Lines(mustOutput(k.T, exec.Command("sh", "-ec", script))) {
		args := strings.Fields(strings.Replace(line, "--reuse-values", "--set=api.tlsSecret=meridian-tls", 1))[1:]
		releases = append(releases, renderChart(k.T, append(args, "--set=dns.containerPort="+k.dnsPort+",api.port="+k.apiPort)...))
	}
	return releases
}

// install creates the pods of a StatefulSet without starting them.
func (k *kubelet) install(release manifests, name string) {
	set := release["StatefulSet/"+name]
	for i := range set.Spec.Replicas {
		p := &pod{Process: &harness.Process{Name: fmt.Sprint(name, "-", i)}, release: release, owner: name}
		p.container = set.Spec.Template.Spec.Containers[0]
		p.hostname = fmt.Sprintf("%s.%s.%s.svc.cluster.local", p.Name, set.Spec.ServiceName, set.Metadata.Namespace)
		p.DataDir = filepath.Join(k.Dir, p.Name)
		p.CreateLog(k.T, k.Dir)
		k.pods, k.Nodes = append(k.pods, p), append(k.Nodes, p.Process)
	}
}

// command prepares the binary to run with a pod's files and environment.
func (k *kubelet) command(p *pod, args ...string) *exec.Cmd {
	local := strings.NewReplacer("/var/lib/meridian", p.DataDir, "/etc/meridian", k.Dir, " :", " "+p.ip+":", "$(POD_NAME)", p.Name,
		"/etc/tls/tls.crt", k.cert, "/etc/tls/tls.key", k.key).Replace
	config := p.Name + ".yaml"
	if p.Cmd == nil {
		k.Must(os.WriteFile(filepath.Join(k.Dir, config), []byte(local(p.release["ConfigMap/"+p.owner].Data[config])), 0o600))
	}

	file, err := harness.Binary()
	k.Must(err)
	cmd := exec.Command("unshare", "-rm", "sh", "-ec", `for f in hosts nsswitch.conf; do mount --bind "$0/$f" /etc/$f; done; exec "$@"`, k.Dir, file)
	for _, arg := range args {
		cmd.Args = append(cmd.Args, local(arg))
	}

	cmd.Dir = filepath.Join(harness.Root, "cmd/internal/demo") // for zone.txt
	cmd.Env = []string{"PATH=" + os.Getenv("PATH"), "HOME=" + k.Dir}
	for _, env := range p.container.Env {
		if ref := env.From.Secret; ref.Name != "" {
			generated, err := base64.StdEncoding.DecodeString(p.release["Secret/"+ref.Name].Data[ref.Key])
			k.Must(err)
			env.Value = cmp.Or(string(generated), harness.AdminToken) // or else the operator has created the Secret
		}
		cmd.Env = append(cmd.Env, env.Name+"="+local(env.Value))
	}

	return cmd
}

// schedule starts pods at new addresses.
func (k *kubelet) schedule(pods ...*pod) {
	for _, p := range pods {
		k.starts++
		p.ip = fmt.Sprintf("127.%d.%d.%d", k.subnet, os.Getpid()%256, k.starts)
		p.DNSAddr = net.JoinHostPort(p.ip, k.dnsPort)
		p.APIAddr = net.JoinHostPort(p.ip, k.apiPort)
		_, err := k.hosts.WriteAt(fmt.Appendf(nil, "%99s\n", p.ip+" "+p.hostname), int64(100*slices.Index(k.pods, p)))
		k.Must(err)
	}
	k.restart(pods...)
}

// restart starts pods at the addresses that they have.
func (k *kubelet) restart(pods ...*pod) {
	for _, p := range pods {
		k.Must(os.MkdirAll(filepath.Join(p.DataDir, "lost+found"), 0o700))
		cmd, exited := k.command(p, p.container.Args...), make(chan struct{})
		cmd.Stdout, cmd.Stderr = p.Log, p.Log
		k.Must(cmd.Start())
		p.Cmd, p.Exited = cmd, exited
		go func() {
			_ = cmd.Wait()
			close(exited)
		}()
	}
}

// evict kills all pods, and deletes the volumes of some.
func (k *kubelet) evict(wiped ...*pod) {
	for _, p := range k.pods {
		p.Kill()
		p.Cmd = nil
	}
	for _, p := range wiped {
		k.Must(os.RemoveAll(p.DataDir))
	}
}

// exec runs the CLI in a pod until it succeeds and prints want at least count times.
func (k *kubelet) exec(p *pod, line, want string, count int) {
	k.T.Helper()
	harness.Eventually(k.T, 3*time.Minute, p.Name+": "+line, func() error {
		for _, other := range k.pods {
			select {
			case <-other.Exited: // as restartPolicy: Always does, when a slow machine makes a join give up
				other.Cmd = nil
				k.schedule(other)
			default:
			}
		}

		if err := k.probe(p, "/readyz"); err != nil {
			return err
		}

		out, err := k.command(p, strings.Fields(line)...).CombinedOutput()
		if err != nil || strings.Count(string(out), want) < count {
			return fmt.Errorf("%v: %s", err, out)
		}
		return nil
	})
}

// probe makes a liveness or readiness probe.
func (k *kubelet) probe(p *pod, path string) error {
	res, err := k.Client.Get(strings.ToLower(p.container.Readiness.Get.Scheme) + "://" + p.APIAddr + path)
	if err != nil {
		return err
	}
	defer res.Body.Close()

	body, err := io.ReadAll(res.Body)
	if res.StatusCode != http.StatusOK {
		return &harness.HTTPError{Status: res.StatusCode, Body: string(body)}
	}
	return err
}
