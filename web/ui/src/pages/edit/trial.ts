import { type Schemas, write } from '../../api/client'
import { problemOf } from '../../api/problem'

/** Why a change was not saved at once. */
export type Objection = Pick<Schemas['Trial'], 'summary' | 'checks' | 'refusal'>

// A mistyped further address would never be served, so it stops the dialogs for servers too.
const isFailedAddress = (c: Schemas['TrialCheck']) => c.result === 'failed' && c.check.includes('#')

/** Whether some edits change what an existing endpoint answers with. That is served before its first probe. */
export const readdresses = (edits: Schemas['Edit'][]): boolean =>
  edits.some((e) => /\]\.(address|hostname|resolve|records)/.test(e.field ?? ''))

/** What a trial means for a save. */
interface Outcome {
  note?: string
  warnings?: string[]
  objection?: Objection
}

/**
 * Has the nodes try the new and changed health checks of a batch. It objects if they refuse the change, and with
 * `eachServer` also if any server does not pass, as the commands that edit servers do.
 */
export async function tryChecks(changes: Schemas['ChangeItem'][], eachServer = false): Promise<Outcome> {
  try {
    const params = { header: { 'X-Trial': eachServer ? 'full' : 'quick' } }
    const { body } = await write('post', '/changes/probe', { params, body: { changes } })
    const checks = body.checks.map((c) => ({ ...c, blocking: c.blocking || isFailedAddress(c) }))
    if (body.refusal || (eachServer && checks.some((c) => c.blocking))) return { objection: { ...body, checks } }
    return body.total > 0 ? { note: body.summary, warnings: body.warnings } : {}
  } catch (error) {
    return { warnings: [`the health checks could not be tried: ${problemOf(error).detail.replace(/\.$/, '')}`] }
  }
}
