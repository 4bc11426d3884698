import { type Schemas, write } from '../../api/client'
import { problemOf } from '../../api/problem'

/** Why a change was not saved at once. */
export type Objection = Pick<Schemas['Trial'], 'summary' | 'checks'>

// The write would be refused in the same way, and its error is shown at the right field.
const refusals = ['invalid', 'stale', 'forbidden', 'unsafe', 'not-found']

// A mistyped further address would never be served, so the user is asked about it too.
const isFailedAddress = (c: Schemas['TrialCheck']) => c.result === 'failed' && c.check.includes('#')

/** Whether some edits change what an existing endpoint answers with. That is served before its first probe. */
export const readdresses = (edits: Schemas['Edit'][]): boolean =>
  edits.some((e) => /\]\.(address|hostname|resolve|records)/.test(e.field ?? ''))

/** Has the nodes try the new and changed health checks of a batch. */
export async function tryChecks(changes: Schemas['ChangeItem'][]): Promise<{ note?: string; objection?: Objection }> {
  try {
    const { body } = await write('post', '/changes/probe', { body: { changes } })
    const checks = body.checks.map((c) => ({ ...c, blocking: c.blocking || isFailedAddress(c) }))
    if (!body.ok || checks.some(isFailedAddress)) return { objection: { ...body, checks } }
    return body.total > 0 ? { note: body.summary } : {}
  } catch (error) {
    const { kind, detail, problems } = problemOf(error)
    if (refusals.includes(kind) || problems?.length) return {}
    const summary = `The health checks could not be tried: ${detail.replace(/\.$/, '')}`
    // A cluster that is being upgraded has no trials yet, which must not stop every save.
    return kind === 'conflict' ? { note: summary } : { objection: { summary, checks: [] } }
  }
}
