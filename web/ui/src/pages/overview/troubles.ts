import { useQuery } from '@tanstack/react-query'

import type { Schemas } from '../../api/client'
import { useLive } from '../../api/events'
import { get } from '../../api/queries'
import { targetText } from '../../shared/kinds'
import { manualOn } from '../../shared/manual'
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

/** The status, together with the faults of databases, safety rules and automation, which it does not list. */
export function useTroubles() {
  const status = useQuery(statusQuery)
  const primaries = useQuery(get('/primaries')).data?.body.items ?? []
  const rules = useQuery(get('/safety')).data?.body.items ?? []
  const controls = useQuery(get('/controls')).data?.body.items ?? []
  const lost = useLive((l) => l.state === 'lost')
  const report = status.data?.body
  const more = [
    ...primaries.flatMap(primaryTroubles),
    ...rules.flatMap(ruleTroubles),
    ...controls.flatMap(automationTroubles),
  ]
  return { status, troubles: report && arrange(report, more, lost || status.isError) }
}

/** Puts further problems after those that affect users. A report that may be old is never green. */
export function arrange(report: Schemas['StatusReport'], more: Trouble[], stale: boolean): Troubles {
  const lead = report.problems.find((p) => p.urgent && p.summary === report.headline)
  const rest = report.problems.filter((p) => p !== lead)
  const fresh = more.filter((p) => !p.control || !report.problems.some((listed) => listed.control === p.control))
  return {
    report,
    tone: stale && report.tone === 'up' ? 'unknown' : report.tone,
    stale,
    lead,
    others: [...rest.filter((p) => p.urgent), ...fresh, ...rest.filter((p) => !p.urgent)],
  }
}

/** The faults of a pool that has no primary, has several, or whose switchover failed. */
function primaryTroubles(p: Schemas['Primary']): Trouble[] {
  const common = {
    kind: 'primary',
    tone: 'down',
    target: `pool/${p.pool}`,
    command: 'meridian get primaries',
    manual: manualOn('databases'),
  } as const
  const list: Trouble[] = []
  if (p.lostAt && (p.endpoint || p.before) && p.handover?.phase !== 'switching') {
    list.push({
      ...common,
      since: p.lostAt,
      summary: `Pool ${p.pool} has no primary`,
      cause: p.endpoint
        ? `writes still go to ${p.endpoint} until another server is promoted`
        : 'the server that was last the primary is no longer in the pool',
      next: 'Promote a replica, or repair the cluster manager. To follow it',
    })
  }

  if (p.rivals?.length) {
    const claims = [...(p.endpoint && !p.lostAt ? [p.endpoint] : []), ...p.rivals]
    list.push({
      ...common,
      since: p.contestedAt,
      summary: `Pool ${p.pool} has ${claims.length > 1 ? `${claims.length} primaries` : 'a disputed primary'}`,
      cause: `${claims.join(' and ')} ${claims.length > 1 ? 'claim' : 'claims'} to be primary; writes go to ${p.endpoint || 'one of them'}`,
      next: `${p.advice ?? 'A promotion may be under way'}. To follow it`,
    })
  }

  if (p.handover?.problem) {
    list.push({
      ...common,
      tone: 'degraded',
      since: p.handover.at,
      summary: `Writes to ${p.pool} still go to its drained primary ${p.handover.from}`,
      cause: p.handover.problem,
      next: 'Switch the primary over by hand, or lift the drain. To follow it',
    })
  }
  return list
}

const ruleWords: Record<string, string> = {
  broken: 'is violated',
  unhealthy: 'is not met because endpoints are down',
  acting: 'is keeping endpoints in DNS answers although they are down',
}

function ruleTroubles({ rule, state, says }: Schemas['SafetyStanding']): Trouble[] {
  if (!ruleWords[state]) return []
  return [
    {
      kind: 'rule',
      tone: 'degraded',
      summary: `Safety rule ${rule} ${ruleWords[state]}`,
      cause: says?.join('; '),
      next: 'Bring endpoints back, or change the rule',
      manual: manualOn('safety'),
    },
  ]
}

function automationTroubles(c: Schemas['Control']): Trouble[] {
  if (c.source !== 'automation') return []
  return [
    {
      kind: 'control',
      tone: 'degraded',
      control: c.id,
      since: c.createdAt,
      summary: `An automatic rule changed the traffic of ${targetText(c.target)}`,
      cause: c.reason,
      next: 'Lift it once the cause is gone',
      manual: manualOn('drain'),
    },
  ]
}
