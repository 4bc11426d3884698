package packaging

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/miekg/dns"

	"github.com/meridian-gtm/meridian/cmd/internal/node"
	"github.com/meridian-gtm/meridian/cmd/test/harness"
	"github.com/meridian-gtm/meridian/cmd/test/tier"
)

func TestChartRenders(t *testing.T) {
	for _, c := range []struct {
		values, set, object string
		nodes, founders     int
	}{
		{"values", "image.tag=20260101,api.insecure=true", "Secret/meridian-token", 3, 1},
		{"examples/single", "region=no", "NetworkPolicy/meridian", 1, 1},
		{"examples/production", "serviceMonitor.labels.release=x", "ServiceMonitor/meridian", 5, 1},
		{"examples/three-clusters", "cluster.expose[0].address=eu.example.net:7300", "Service/meridian-0", 1, 0},
		{"examples/edge", "cluster.expose[0].address=sa.example.net:7300", "Service/meridian-0", 1, 0},
	} {
		t.Run(c.values, func(t *testing.T) {
			args := []string{chartDir, "-f", chartDir + "/" + c.values + ".yaml", "--set", c.set}
			mustOutput(t, helm(t, append([]string{"lint", "--strict"}, args...)...))
			release := renderChart(t, append([]string{"meridian"}, args...)...)
			for _, name := range []string{c.object, "PodDisruptionBudget/meridian"} {
				if _, ok := release[name]; !ok {
					t.Errorf("there is no %s", name)
				}
			}

			if s := release["Service/meridian-dns"].Spec; s.TrafficPolicy != "Local" || fmt.Sprint(s.Ports) != "[{53 UDP} {53 TCP}]" {
				t.Errorf("the DNS Service is %+v", s)
			}
			if s := release["Service/"+release["StatefulSet/meridian"].Spec.ServiceName].Spec; s.ClusterIP != "None" || !s.NotReady {
				t.Errorf("starting pods cannot find each other through %+v", s)
			}

			files, founders := release["ConfigMap/meridian"].Data, 0
			for name, text := range files {
				cfg, err := node.ParseConfig([]byte(text), name)
				if err != nil {
					t.Fatal(err)
				}
				if cfg.Edge != (c.values == "examples/edge") {
					t.Errorf("%s has edge: %t", name, cfg.Edge)
				}
				if cfg.Cluster.Bootstrap {
					founders++
				}
			}

			if len(files) != c.nodes || founders != c.founders {
				t.Errorf("%d of %d nodes bootstrap, want %d of %d", founders, len(files), c.founders, c.nodes)
			}
		})
	}
}

// A probe with the wrong scheme would make Kubernetes restart every pod forever.
func TestChartFollowsTLSSettings(t *testing.T) {
	const acme = "serviceMonitor.enabled=true,config.acme.agreeTerms=true,config.acme.names={*.example.com}"
	for _, c := range []struct {
		set   string
		https bool
		want  []string
	}{
		{acme, true, []string{"scheme: https", `serverName: "metrics.example.com"`}},
		{"config.api.tls.cert=/c,config.api.tls.key=/k", true, nil},
		{"api.tlsSecret=t,api.insecure=true,serviceMonitor.enabled=true", true, []string{"scheme: https", `secretName: "t"`}},
		{"config.api.insecure=true", false, nil},
		{acme + ",api.insecure=true,config.acme.for={dns},config.dns.tls.listen={:8853}", false, []string{"port: 853,", "{port: 8853,", "containerPort: 8853"}},
	} {
		out, err := helm(t, "template", "meridian", chartDir, kubeVersion, "--set", c.set).CombinedOutput()
		text := string(out)
		if err != nil || strings.Contains(text, "scheme: HTTPS") != c.https || strings.Contains(text, "insecure: true") == c.https {
			t.Fatalf("--set %s: %v, want HTTPS %t in:\n%s", c.set, err, c.https, text)
		}

		for _, want := range c.want {
			if !strings.Contains(text, want) {
				t.Errorf("--set %s does not render %q", c.set, want)
			}
		}
	}
}

func TestChartRefusesMistakes(t *testing.T) {
	for set, want := range map[string]string{
		"replicaCount=5":                "replicaCount",
		"recover=meridian-3":            "must name a pod",
		"cluster.peers={a:1}":           "one address per replica",
		"cluster.expose[0].address=a:1": "add it to cluster.peers",
		"replicas=1,cluster.peers={a:1},cluster.expose[0].address=a:1": "needs tokenSecret",

		"api.insecure=false": "api.tlsSecret to the name of a kubernetes.io/tls Secret, or set config.acme. For plain HTTP",

		"config.probing.alow={10.0.0.0/8}":   "alow",
		"config.probing.allow={10.0.0.0}":    "allow",
		"config.metrics.requireToken=yes":    "requireToken",
		"config.logFormat=xml":               "logFormat",
		"config.cluster.grace=10sec":         "grace",
		"config.dns.tls.listen={8853}":       "listen",
		"config.probing.resolvers={dns:53}":  "resolvers",
		"config.dns.udpSize=4096":            "udpSize",
		"config.acme.names={ns.example.com}": "agreeTerms",

		"edge=true":                     "list its voters",
		"edge=true,cluster.peers={a:1}": "one address per replica",
		"edge=true,cluster.peers={a:1},cluster.expose[0].address=a:1":                                             "remove it from cluster.peers",
		"edge=true,replicas=1,tokenSecret=t,cluster.peers={a:1},cluster.expose[0].address=b:1,recover=meridian-0": "an edge has no vote",
	} {
		out, err := helm(t, "template", "meridian", chartDir, kubeVersion, plainHTTP, "--set", set).CombinedOutput()
		if err == nil || !strings.Contains(string(out), want) {
			t.Errorf("--set %s: %v, want %q in:\n%.500s", set, err, want, out)
		}
	}
}

func TestChartNeedsKubernetes126(t *testing.T) {
	for version, want := range map[string]string{"1.26.0-eks-1": "meridian, sleep, 15s]", "1.29.9": "meridian, sleep, 15s]", "1.30.0": "sleep: {seconds: 15}"} {
		if out := mustOutput(t, helm(t, "template", "meridian", chartDir, plainHTTP, "--kube-version="+version)); !strings.Contains(out, want) {
			t.Errorf("Kubernetes %s: the pods have no preStop hook with %q", version, want)
		}
	}

	if out, err := helm(t, "template", "meridian", chartDir, plainHTTP, "--kube-version=1.25.16").CombinedOutput(); err == nil || !strings.Contains(string(out), "kubeVersion") {
		t.Errorf("Kubernetes 1.25: %v, want a refusal in:\n%.500s", err, out)
	}
}

// boot starts all pods and loads a zone.
func (k *kubelet) boot() {
	k.schedule(k.pods...)
	k.exec(k.pods[0], "zone import zone.txt", "", 0)
	k.awaitCluster()
}

// awaitCluster waits until every pod votes, and answers with a record newly added to the original zone.
func (k *kubelet) awaitCluster() {
	k.T.Helper()
	name := fmt.Sprintf("start%d.example.com.", k.starts)
	for _, p := range slices.Concat(k.pods, k.pods) { // twice, since a replaced member counts until its successor has joined
		k.exec(p, "cluster status -o json", `"voter": true`, len(k.pods))
	}

	k.exec(k.pods[0], "zone set example.com "+name+" 60 A 192.0.2.1", "", 0)
	for _, p := range k.pods {
		for _, network := range []string{"udp", "tcp"} {
			harness.Eventually(k.T, time.Minute, p.Name+" answers over "+network, func() error {
				m, _, err := (&dns.Client{Net: network}).Exchange(new(dns.Msg).SetQuestion(name, dns.TypeA), p.DNSAddr)
				if err == nil && len(m.Answer) != 1 {
					err = fmt.Errorf("got %v", m)
				}
				return err
			})
		}
	}
}

// raftIDs returns each pod's Raft server ID.
func (k *kubelet) raftIDs() (ids []string) {
	for _, p := range k.pods {
		id, err := os.ReadFile(filepath.Join(p.DataDir, "raft/server-id"))
		k.Must(err)
		ids = append(ids, string(id))
	}
	return ids
}

func TestChartSurvivesRescheduling(t *testing.T) {
	tier.Long(t, "moves and restarts the pods of a whole cluster")
	t.Parallel()
	k := newKubelet(t, 71)
	k.install(k.documentedReleases("Install")[0], "meridian")
	k.boot()
	before := k.raftIDs()

	t.Log("all pods move at once")
	k.evict()
	k.schedule(k.pods...)
	k.awaitCluster()
	if after := k.raftIDs(); !slices.Equal(before, after) {
		t.Errorf("identities changed from %v to %v", before, after)
	}

	t.Log("the first pod loses its volume, and returns before the others")
	first := k.pods[0]
	k.evict(first)
	k.schedule(first)
	harness.Eventually(t, time.Minute, "it waits instead of creating a cluster", func() error {
		if err := k.probe(first, "/readyz"); err == nil || !strings.Contains(err.Error(), "waiting for meridian-1") {
			return fmt.Errorf("readiness: %v", err)
		}
		return k.probe(first, "/healthz")
	})
	k.schedule(k.pods[1:]...)
	k.awaitCluster()
}

func TestChartRecovers(t *testing.T) {
	tier.Long(t, "loses and recovers the pods of a whole cluster")
	t.Parallel()
	k := newKubelet(t, 72)
	k.install(k.documentedReleases("Install")[0], "meridian")
	k.boot()
	k.evict(k.pods[:2]...)

	steps := k.documentedReleases("Recover")
	if during, after := steps[0]["StatefulSet/meridian"].Spec.Replicas, steps[1]["StatefulSet/meridian"].Spec.Replicas; during != 0 || after != 3 {
		t.Fatalf("%d replicas during the recovery and %d after it", during, after)
	}

	mustOutput(t, k.command(k.pods[2], steps[0]["Job/meridian-recover"].Spec.Template.Spec.Containers[0].Args...))
	k.schedule(k.pods...)
	k.awaitCluster()
}

func TestChartSpansThreeClusters(t *testing.T) {
	t.Parallel()
	k := newKubelet(t, 73)
	releases := k.documentedReleases("Across three clusters")
	for i, site := range []string{"us", "eu", "ap"} {
		k.install(releases[i], "meridian-"+site)
		k.pods[i].hostname = site + ".example.net"
	}
	k.boot()
}

// refusal runs the CLI in a pod until it fails and prints want.
func (k *kubelet) refusal(p *pod, line, want string) {
	k.T.Helper()
	harness.Eventually(k.T, time.Minute, p.Name+": "+line, func() error {
		out, err := k.command(p, strings.Fields(line)...).CombinedOutput()
		if err == nil || !strings.Contains(string(out), want) {
			return fmt.Errorf("%v, want a failure with %q in: %s", err, want, out)
		}
		return nil
	})
}

func TestChartAdvises(t *testing.T) {
	tier.Long(t, "starts the pods of a whole cluster")
	t.Parallel()
	k := newKubelet(t, 74)
	k.install(k.documentedReleases("Install")[0], "meridian")
	k.boot()
	first := k.pods[0]

	k.exec(first, "cluster check", "No problems found", 1)
	out, _ := k.command(first, "status", "--verbose").CombinedOutput() // the exit code is about the services
	for text, want := range map[string]bool{"meridian cluster show-passphrase": true, "sudo": false, "node.yaml": false, "localhost": false} {
		if strings.Contains(string(out), text) != want {
			t.Errorf("status mentions %q: %t, want %t in:\n%s", text, !want, want, out)
		}
	}

	k.exec(first, "zone create gtm.example.net --yes --nameserver "+first.hostname, "", 0)
	k.refusal(first, "cluster check", "meridian zone set gtm.example.net gtm.example.net. 3600 NS NAMESERVER")
	k.exec(first, "zone set gtm.example.net gtm.example.net. 3600 NS ns1.example.org. --override keep-names", "", 0)
	k.exec(first, "cluster check", "No problems found", 1)
}

func TestChartKeepsLastGoodSettings(t *testing.T) {
	tier.Long(t, "restarts the pods of a whole cluster")
	t.Parallel()
	k := newKubelet(t, 75)
	upgrade := func(set string) manifests {
		return renderChart(t, "meridian", chartDir, plainHTTP, "--set=tokenSecret=token,dns.containerPort="+k.dnsPort+",api.port="+k.apiPort, "--set="+set)
	}

	k.install(upgrade("region=us-east"), "meridian")
	k.boot()

	for set, cause := range map[string]string{
		"config.probing.allow={10.0.0.1/8}": "has host bits set",
		"config.cluster.grace=1ms":          "the grace period",
	} {
		t.Log("all containers restart with", set)
		k.evict()
		release := upgrade(set)
		for _, p := range k.pods {
			p.release = release
		}

		k.restart(k.pods...)
		k.starts++ // for a new record
		k.awaitCluster()
		k.refusal(k.pods[0], "cluster check", cause)
	}
}
