export const tabs = ['secondary', 'transfers', 'keys'] as const
export type Tab = (typeof tabs)[number]

/** Which records of a zone are shown. */
export interface Browse {
  name?: string
  type?: string
  after?: string
}
