/** What a new plan is about. It is kept in the URL, so that it can be sent to somebody else. */
export interface Scope {
  what?: string
  targets?: string[]
  node?: string
  service?: string
  from?: string
}
