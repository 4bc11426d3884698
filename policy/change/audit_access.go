package change

import (
	"encoding/json"

	"github.com/meridian-gtm/meridian/policy"
	"github.com/meridian-gtm/meridian/policy/impact"
)

// NoteBackup records the download of a backup in the audit log, and changes nothing else.
type NoteBackup struct {
	Node string `json:"node"` // the label of the node that wrote it
}

func (NoteBackup) level() int            { return policy.FeatureGrants }
func (b NoteBackup) subject() string     { return "backup/" + b.Node }
func (b NoteBackup) apply(tx *txn) error { return Admit(tx.State, b) }

// Describe returns the audit text for a backup download: the caller's reason, if any, and how the backup protects its
// credentials.
func (b Backup) Describe(reason string) string {
	text := "credentials under the cluster's key"
	if b.Passphrase != "" {
		text = "credentials under a passphrase"
	}
	if b.History {
		text += ", with history"
	}
	if reason == "" {
		return text
	}
	return reason + " (" + text + ")"
}

// oidcTable presents the OIDC settings to the audit log. They contain only the name of the client secret.
var oidcTable = auditTable{
	prefix: impact.OIDCObject,
	touched: func(was, is *policy.State) []string {
		if is.Feature < policy.FeatureGrants || was.Cluster.OIDC == is.Cluster.OIDC {
			return nil
		}
		return []string{""}
	},
	value: func(s *policy.State, _ string) json.RawMessage {
		if s.Cluster.OIDC == nil {
			return nil
		}
		return mustJSON(s.Cluster.OIDC)
	},
}

// auditedSecret returns a secret as the audit log shows it, with a checksum in place of the sealed value.
func auditedSecret(v policy.Secret) any {
	shown := map[string]any{"name": v.Name, "sealed": policy.AuditSum(v.Sealed)}
	if v.Binding != nil {
		shown["binding"] = v.Binding
	}
	return shown
}
