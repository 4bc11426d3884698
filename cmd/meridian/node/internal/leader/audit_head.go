package leader

import "time"

// auditHeadInterval is the shortest interval between log lines with the head of the audit log.
const auditHeadInterval = int64(time.Hour)

// logAuditHead logs the hash at the head of the audit log if it has changed. The process log is kept elsewhere, so
// truncating the audit log cannot go unnoticed (S-20).
func (d *Duties) logAuditHead() {
	h, now := d.State().AuditHead, d.Clock()
	if h == nil || h.Hash == d.auditHead || (d.auditHeadAt != 0 && now-d.auditHeadAt < auditHeadInterval) {
		return
	}
	d.auditHead, d.auditHeadAt = h.Hash, now
	d.Log.Info("the head of the audit", "seq", h.Seq, "hash", h.Hash)
}
