package change

import (
	"encoding/json"
	"net/netip"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/base/feature"
	"github.com/meridian-gtm/meridian/policy/model/notification"
)

// InheritedMark is between the key of a page that another cluster has opened, and that cluster's ID.
const InheritedMark = "#of-"

// maxPresumedPages is the number of a receiver's pages up to which a restore adds presumed ones. It leaves room for the
// pages of the new cluster.
const maxPresumedPages = notification.MaxIncidents / 2

// maxOriginAddresses limits each of the two kinds of addresses in a [PageOrigin].
const maxOriginAddresses = 8

// A PageOrigin is the part of an inherited page's receipt that says where the page's cluster answered DNS queries. While
// it still does, the page is that cluster's to resolve.
type PageOrigin struct {
	Addresses []string `json:"origin,omitempty"` // each with a port
}

// OriginOf returns the origin in the record of a page, which is empty unless the page is inherited.
func OriginOf(record string) (o PageOrigin) {
	_, receipt, _ := strings.Cut(record, "\n{")
	_ = json.Unmarshal([]byte("{"+receipt), &o) // older records have no receipt
	return o
}

// receipt returns the end of an inherited page's record. It says that the receiver has accepted nothing, because the page
// may have been resolved after the backup. The page is thus sent again if one of the problems in its record fires.
func (o PageOrigin) receipt() string {
	text, _ := json.Marshal(o) // strings always encode
	return "\n" + string(text)
}

// pageOrigin returns the addresses of a backup's nodes, and those of its nameservers, because NAT or a load balancer may
// hide the nodes. It leaves out the nameservers of zones that others serve too, since those outlive the cluster.
func pageOrigin(from *policy.State) PageOrigin {
	var nodes, nameservers []string
	add := func(list *[]string, addr string) {
		if addr != "" && len(*list) < maxOriginAddresses && !slices.Contains(nodes, addr) && !slices.Contains(nameservers, addr) {
			*list = append(*list, addr)
		}
	}

	for _, m := range from.Members.Refs {
		add(&nodes, m.DNSAddress)
	}

	isExternal := func(addr string) bool {
		ip, _ := netip.ParseAddrPort(addr)
		return !ip.Addr().IsLoopback()
	}
	if !slices.ContainsFunc(nodes, isExternal) { // no nameserver can have led to them
		return PageOrigin{nodes}
	}

	for key, z := range from.Zones.All {
		if from.Fetched.Has(key) || len(from.TransfersOf(z.Name)) > 0 {
			continue
		}

		for _, n := range from.Nameservers(z, z.Name) {
			if len(n.Addresses) == 0 {
				add(&nameservers, n.Name.String()+":53")
			}
			for _, a := range n.Addresses {
				add(&nameservers, netip.AddrPortFrom(a, 53).String())
			}
		}
	}
	return PageOrigin{append(nodes, nameservers...)}
}

// isForeign reports whether a backup is another cluster's, and this one is to carry on for that.
func (tx *txn) isForeign(from *policy.State) bool {
	return tx.Feature >= feature.RestoredDrains && from.Cluster.ID != tx.Cluster.ID
}

// inheritPages gives the receivers that another cluster's backup adds the records of the pages that it may have left
// open. The leader continues them as it would those of an earlier leader, and so resolves each once its problems have
// stayed away, and that cluster is silent. Package paging defines the records.
func (tx *txn) inheritPages(from *policy.State) {
	if !tx.isForeign(from) {
		return
	}

	where := pageOrigin(from)
	if where.Addresses == nil { // nothing could show that the cluster still runs
		return
	}

	origin := InheritedMark + from.Cluster.ID
	presumed := presumedPages(from)
	for name, receiver := range from.Receivers.Refs {
		if tx.base.Receivers.Has(name) {
			continue
		}

		var records []string
		recorded := map[string]bool{}
		saved, _ := from.Incidents.Get(name)
		for _, record := range saved {
			of := OriginOf(record)
			record, _, _ = strings.Cut(record, "\n{")
			key, details, _ := strings.Cut(record, "\n")
			recorded[key] = true
			if !strings.Contains(key, InheritedMark) {
				key, of = key+origin, where
			}

			records = append(records, key+"\n"+details+of.receipt())
		}

		for _, key := range presumed {
			// Only PagerDuty keeps pages open, and ignores the resolution of one that it does not have.
			if receiver.Spec.PagerDuty != nil && !recorded[key] && len(records) < maxPresumedPages {
				records = append(records, key+origin+"\n"+notification.Critical+where.receipt())
			}
		}

		if records != nil {
			slices.Sort(records)
			tx.Incidents.Set(name, records)
		}
	}
}

// presumedPages returns the keys of the pages that a cluster may have opened after a backup, those that its loss makes
// likeliest first.
func presumedPages(from *policy.State) []string {
	keys := []string{"no-leader"}
	for _, m := range from.Members.Refs {
		if !m.Edge {
			keys = append(keys, "member/"+m.Node)
		}
	}
	for name := range from.Regions.Refs {
		keys = append(keys, "region/"+name)
	}
	for name := range from.Services.Refs {
		keys = append(keys, "service/"+name)
	}

	var endpoints []string
	for name, pool := range from.Pools.Refs {
		keys = append(keys, "pool/"+name)
		for _, e := range pool.Spec.Endpoints {
			if len(endpoints) < maxPresumedPages {
				endpoints = append(endpoints, policy.EndpointID(name, e.Name))
			}
		}
	}

	keys = append(keys, endpoints...)
	return keys[:min(len(keys), maxPresumedPages)]
}
