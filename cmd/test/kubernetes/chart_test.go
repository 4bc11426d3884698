package kubernetes

import (
	"fmt"
	"net/http"
	"os"
	"os/exec"
	"slices"
	"strings"
	"testing"

	"github.com/meridian-gtm/meridian/cmd/test/harness"
)

const chartDir = "deploy/helm/meridian"

// helm runs Helm against the server, and returns its output.
func (s *apiServer) helm(t *testing.T, args ...string) string {
	t.Helper()
	cmd := exec.CommandContext(t.Context(), "helm", args...)
	cmd.Dir = harness.Root
	cmd.Env = append(os.Environ(), "KUBECONFIG="+s.kubeconfig, "HELM_CACHE_HOME="+t.TempDir())
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("running %s: %v\n%s", cmd, err, out)
	}
	return string(out)
}

// routes returns where the ports of a release's DNS Service lead, such as "53/TCP:5353". It looks up each named port as
// Kubernetes does, so a port that leads nowhere is missing.
func (s *apiServer) routes(t *testing.T, namespace string) string {
	t.Helper()
	type port struct {
		Name, Protocol, TargetPort string
		Port, ContainerPort        int
	}
	var service struct{ Spec struct{ Ports []port } }

	var set struct {
		Spec struct {
			Template struct {
				Spec struct{ Containers []struct{ Ports []port } }
			}
		}
	}

	s.mustCall(http.MethodGet, "/api/v1/namespaces/"+namespace+"/services/meridian-dns", "", &service)
	s.mustCall(http.MethodGet, "/apis/apps/v1/namespaces/"+namespace+"/statefulsets/meridian", "", &set)
	containers := set.Spec.Template.Spec.Containers
	if len(containers) != 1 {
		t.Fatalf("the pods have %d containers", len(containers))
	}

	var routes []string
	for _, from := range service.Spec.Ports {
		for _, to := range containers[0].Ports {
			if to.Name == from.TargetPort && to.Protocol == from.Protocol {
				routes = append(routes, fmt.Sprintf("%d/%s:%d", from.Port, from.Protocol, to.ContainerPort))
			}
		}
	}

	slices.Sort(routes)
	return strings.Join(routes, " ")
}

func TestChart(t *testing.T) {
	require(t, "helm")
	s := startAPIServer(t)

	// The API server warns about a pod template that its namespace's security level would refuse.
	for example, set := range map[string]string{
		"single":         "region=us-east",
		"production":     "serviceMonitor.enabled=false", // it needs the Prometheus Operator
		"three-clusters": "cluster.expose[0].address=eu.example.net:7300",
	} {
		s.mustCall(http.MethodPatch, "/api/v1/namespaces/"+example,
			"apiVersion: v1\nkind: Namespace\nmetadata: {name: "+example+", labels: {pod-security.kubernetes.io/warn: restricted}}\n", nil)
		if out := s.helm(t, "install", "meridian", chartDir, "-n", example, "-f", chartDir+"/examples/"+example+".yaml", "--set", set); strings.Contains(out, "Warning") {
			t.Errorf("helm install of the example %s printed a warning, want none:\n%s", example, out)
		}
	}

	// Helm 3 patches on the client. So does Helm 4 for a release that Helm 3 installed.
	modes := map[string][]string{"client-side": nil}
	if strings.Contains(s.helm(t, "upgrade", "--help"), "--server-side") {
		modes = map[string][]string{"client-side": {"--server-side=false"}, "server-side": {"--server-side=true"}}
	}
	for namespace, flags := range modes {
		t.Run(namespace, func(t *testing.T) {
			tokens := map[string]bool{}
			for _, step := range []struct{ set, want string }{
				{"region=us-east", "53/TCP:5353 53/UDP:5353"},
				{"dns.containerPort=5354", "53/TCP:5354 53/UDP:5354"},
				{"dns.containerPort=5355", "53/TCP:5355 53/UDP:5355"},
				{"dns.containerPort=5353", "53/TCP:5353 53/UDP:5353"},
				{"api.port=8081,config.dns.tls.listen={:8853},config.dns.tls.cert=c,config.dns.tls.key=k", "53/TCP:5353 53/UDP:5353 853/TCP:8853"},
				{"recover=meridian-2", "53/TCP:5353 53/UDP:5353"},
			} {
				s.helm(t, append([]string{"upgrade", "--install", "meridian", chartDir, "-n", namespace, "--create-namespace", "--set", "api.insecure=true," + step.set}, flags...)...)
				if got := s.routes(t, namespace); got != step.want {
					t.Errorf("after --set %s, the DNS Service has %s, want %s", step.set, got, step.want)
				}
				var secret struct{ Data struct{ Token string } }
				s.mustCall(http.MethodGet, "/api/v1/namespaces/"+namespace+"/secrets/meridian-token", "", &secret)
				tokens[secret.Data.Token] = true
			}

			if len(tokens) != 1 {
				t.Error("an upgrade changed the admin token")
			}

			s.helm(t, "uninstall", "meridian", "-n", namespace)
			s.mustCall(http.MethodGet, "/api/v1/namespaces/"+namespace+"/secrets/meridian-token", "", nil)
		})
	}
}
