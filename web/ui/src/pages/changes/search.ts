/** The filters of the audit log. */
export interface AuditSearch {
  actor?: string
  object?: string
  kind?: string
  request?: string
  since?: string
  until?: string
  refused?: string
  before?: string
}
