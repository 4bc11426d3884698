package change

import (
	"fmt"
	"testing"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/apierr"
	"github.com/meridian-gtm/meridian/policy/base/feature"
)

// nodeAt returns a node that advertises a host, and listens there unless listen says otherwise.
func nodeAt(id, label, host string, listen ...string) PutMember {
	if listen == nil {
		listen = []string{host + ":53"}
	}
	return PutMember{ID: id, Node: label, Cluster: host + ":7300", DNS: listen, DNSAddress: host + ":53", Feature: feature.Latest}
}

func formerAddresses(s *policy.State) (list []string) {
	for host, f := range s.FormerAddresses.All {
		list = append(list, fmt.Sprint(host, " ", f.Kind, " ", f.Node))
	}
	return list
}

func TestFormerAddresses(t *testing.T) {
	const a, b, anycast = "192.0.2.1", "192.0.2.2", "198.51.100.1"
	first, moved := nodeAt("x", "fra", a), []string{a + " advertised fra"}
	for title, c := range map[string]struct {
		steps []Body
		want  []string
	}{
		"removed":  {[]Body{first, DeleteMember{"x"}}, moved},
		"moved":    {[]Body{first, nodeAt("x", "fra", b)}, moved},
		"renamed":  {[]Body{first, nodeAt("x", "ams", a)}, nil},
		"rejoined": {[]Body{first, nodeAt("x", "left-for-y", a), nodeAt("y", "fra", b), DeleteMember{"x"}}, moved},
		"kept":     {[]Body{first, DeleteMember{"x"}, KeepAddress{a}}, []string{a + " kept fra"}},
		"wildcard": {[]Body{nodeAt("x", "fra", a, b+":53"), nodeAt("x", "fra", a, ":53")}, nil},
		"anycast": {
			[]Body{nodeAt("x", "fra", a, anycast+":53"), nodeAt("y", "ams", b, anycast+":53"), DeleteMember{"x"}, DeleteMember{"y"}},
			[]string{moved[0], b + " advertised ams", anycast + " shared fra"},
		},
	} {
		cl := startCluster(t).withLevel(feature.Nodes)
		for _, step := range c.steps {
			cl.accept(step)
		}
		mustList(t, title, formerAddresses(cl.s), c.want...)
		cl.reject(apierr.NotFound, "not a former address", KeepAddress{"203.0.113.1"})
	}
}

func TestBackupOfEarlierLevelNamesItsNodes(t *testing.T) {
	old := startCluster(t).withLevel(feature.Islands)
	old.accept(nodeAt("x", "fra", "192.0.2.1"))
	old.accept(nodeAt("x", "fra", "192.0.2.2"))
	mustList(t, "at level 14", formerAddresses(old.s))

	cl := freshCluster(t).withLevel(feature.Nodes)
	cl.accept(restoreOf(t, old.s, Backup{}))
	mustList(t, "restored", formerAddresses(cl.s), "192.0.2.2 advertised fra")
}
