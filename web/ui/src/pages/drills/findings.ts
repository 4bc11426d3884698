import type { Schemas } from '../../api/client'
import { takesOut } from './words'

export type Check = Schemas['DrillCheck']

const unchecked = ['unmonitored', 'unreported-load', 'unseen-errors', 'unresolved', 'unmeasured-traffic', 'lost-nodes']

/** Reports whether a check says what the drill could not see. */
export const isUnchecked = (check: Check) => unchecked.includes(check.name)

/** Reports whether a check looked, and found nothing wrong. */
export const hasPassed = (check: Check) => check.result === 'ok' && !isUnchecked(check)

/** Returns the warning about clients that no run can move, if there is one. */
export const bypassOf = (checks: readonly Check[] = []) =>
  checks
    .filter((c) => ['bypass', 'unsteered'].includes(c.name) && c.result !== 'ok')
    .map((c) => c.text)
    .join('; ') || undefined

/** Returns when a run's outage or evacuation began, if it has. */
export const outageStart = (steps: readonly Schemas['DrillStepRun'][]) =>
  steps.find((s) => takesOut.includes(s.kind) && s.startedAt && s.state !== 'would')?.startedAt
