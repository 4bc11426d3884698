import { useQuery } from '@tanstack/react-query'

import type { Schemas } from '../../api/client'
import { useOutOfDate } from '../../api/guard'
import { bare } from '../../api/names'
import type { State } from '../../shared/Status'
import { statusQuery } from './ask'

export type Trouble = Schemas['StatusProblem']

/** The node's status, as the overview shows it. */
export interface Troubles {
  report: Schemas['StatusReport']
  tone: State
  stale: boolean // the report could not be refreshed
  lead?: Trouble // the problem that the headline names
  others: Trouble[]
}

/** The node's status, kept up to date. */
export function useTroubles() {
  const status = useQuery(statusQuery)
  const outOfDate = useOutOfDate()
  const report = status.data?.body
  return { status, troubles: report && arrange(report, outOfDate || status.isError) }
}

/** Separates the headline's problem from the others. A report that may be old is never green. */
export function arrange(report: Schemas['StatusReport'], stale: boolean): Troubles {
  const lead = report.problems.find((p) => p.urgent && p.summary === report.headline)
  return {
    report,
    tone: stale && report.tone === 'up' ? 'unknown' : report.tone,
    stale,
    lead,
    others: report.problems.filter((p) => p !== lead),
  }
}

/** The ID of the control that a problem's command ends, if it ends one. `work` has the command that ends each. */
export function controlToEnd({ control, target, command }: Trouble, work: Schemas['StatusWork'][]): string | undefined {
  if (control) return control
  if (target?.startsWith('control/')) return bare(target)

  return work.find((w) => w.target && w.command === command)?.id
}

const listsAllServices = (p: Trouble) => (p.serviceCount ?? 0) <= (p.services?.length ?? 0)

/**
 * The worst failure that may affect a service of a control's endpoints. The report names only a few services, and none
 * for a control that moves no client to another pool. Any failure that affects users counts then.
 */
export function failureBeside(problems: Trouble[], control: string): Trouble | undefined {
  const own = problems.find((p) => p.control === control)
  const overlaps = (p: Trouble) => p.services?.some((name) => own?.services?.includes(name))
  const mayOverlap = (p: Trouble) => !own || !listsAllServices(own) || !listsAllServices(p)

  return problems
    .filter((p) => ['down', 'unreliable', 'overloaded', 'failing-requests'].includes(p.kind))
    .find((p) => overlaps(p) === true || (p.urgent && mayOverlap(p)))
}
