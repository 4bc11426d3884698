package web

import (
	"fmt"
	"slices"
	"strings"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/views/assess"
	"github.com/meridian-gtm/meridian/policy/writes/change"
	"github.com/meridian-gtm/meridian/policy/writes/drill"
)

// maxTodoNames limits the names in one step after a restore.
const maxTodoNames = 5

// restoreTodo returns what is left to do after a restore of the backup from, if the cluster was new before it, or the
// backup is another cluster's.
func (s *server) restoreTodo(before, after, from *policy.State, restore change.Restore) (steps []string) {
	inPlace := from.Cluster.ID == before.Cluster.ID && !change.NeverConfigured(before)
	if inPlace || change.NeverConfigured(after) {
		return nil
	}

	add := func(format string, args ...any) { steps = append(steps, fmt.Sprintf(format, args...)) }
	join, https := "meridian join", "meridian init --https NAME, or --https-cert"
	if s.cfg.UnderChart {
		join, https = "replicas in the Helm values", "api.tlsSecret in the Helm values"
	}

	if from.Members.Len() > after.Members.Len() {
		var lost []string
		for _, m := range from.Members.Refs {
			lost = append(lost, m.Node)
		}
		add("Add the other members (%s). The lost cluster had %s.", join, todoNames(lost))
	}

	var moved []string
	for _, stale := range assess.NameserversOf(after).Stale {
		moved = append(moved, stale.Host)
	}

	const cached = "until their cached addresses expire, which can take two days"
	if moved != nil {
		add("The zones' nameservers are still at %s. As each node joins, run meridian zone nameservers, and change the records that it prints at your DNS provider.", todoNames(moved))
		add("If you can, move the old addresses to the new nodes. Resolvers keep asking there %s.", cached)
	} else if after.Zones.Len() > 0 {
		add("If a nameserver's address has changed, correct it here and at your DNS provider. Resolvers keep asking the old one %s.", cached)
	}

	add("Serve HTTPS at the names that your sidecars use (%s), because a backup has no certificates. Until then, they cannot report or drain.", https)

	if restore.RestoresAccess(before) {
		add("Check meridian token list, because tokens that were revoked after the backup work again.")
	} else {
		add("Create tokens, also for the sidecars, and users, TSIG keys and OIDC settings anew.")
	}

	add("Store the output of meridian cluster show-passphrase, which new backups need. Keep the old passphrase for the old ones.")

	for id, r := range after.Drills.Refs {
		if r.Real && len(drill.Drains(after, r)) > 0 {
			add("Failover %s (%s) still has drains in force. For its remaining steps and the way back, see meridian failover show %[1]s.", id, r.Plan.Name)
		}
	}
	return steps
}

// todoNames lists the first few of some names, in order and without repeats.
func todoNames(names []string) string {
	names = slices.Compact(slices.Sorted(slices.Values(names)))
	if more := len(names) - maxTodoNames; more > 0 {
		return fmt.Sprintf("%s and %d more", strings.Join(names[:maxTodoNames], ", "), more)
	}
	return strings.Join(names, ", ")
}
