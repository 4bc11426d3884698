package change

import (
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

// noReceipt ends the record of a page that the receiver may not have, as when it was resolved after the backup. Such a
// page is sent again if one of the problems in its record fires.
const noReceipt = "\n{}"

// inheritPages gives a new cluster the records of the pages that the backup's cluster may have left open. Its leader
// continues them as it would those of an earlier leader, and so resolves each once its problems have stayed away. Package
// paging defines the records.
func (tx *txn) inheritPages(from *policy.State) {
	if tx.Feature < feature.RestoredDrains || from.Cluster.ID == tx.Cluster.ID {
		return
	}

	origin := InheritedMark + from.Cluster.ID
	presumed := presumedPages(from)
	for name, receiver := range from.Receivers.Refs {
		var records []string
		recorded := map[string]bool{}
		saved, _ := from.Incidents.Get(name)
		for _, record := range saved {
			record, _, _ = strings.Cut(record, "\n{")
			key, details, _ := strings.Cut(record, "\n")
			recorded[key] = true
			if !strings.Contains(key, InheritedMark) {
				key += origin
			}

			records = append(records, key+"\n"+details+noReceipt)
		}

		for _, key := range presumed {
			// Only PagerDuty keeps pages open, and ignores the resolution of one that it does not have.
			if receiver.Spec.PagerDuty != nil && !recorded[key] && len(records) < maxPresumedPages {
				records = append(records, key+origin+"\n"+notification.Critical+noReceipt)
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
