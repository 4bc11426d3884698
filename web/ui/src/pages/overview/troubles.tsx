import { useQuery } from '@tanstack/react-query'
import type { ReactNode } from 'react'

import type { Control } from '../../api/controls'
import { useFailingStates } from '../../api/failing'
import { useCluster } from '../../api/guard'
import { bare } from '../../api/names'
import { get } from '../../api/queries'
import { type EndpointHealth, type PoolHealth, type Standing, groupBy, reason } from '../../api/standing'
import { Go } from '../../shared/Go'
import { targetText } from '../../shared/kinds'
import { count } from '../../shared/number'
import type { State } from '../../shared/Status'
import { wrongQuery } from './ask'
import { ControlLink } from './Planned'
import { primaryTroubles } from './primaries'

/** One line of the Problems panel. A lower rank is more urgent. */
export interface Trouble {
  key: string
  rank: number
  state: State
  what: ReactNode
  why?: string
  points?: string[]
  since?: string
  to?: ReactNode
  control?: Control
}

const few = 5 // up to this many endpoints of a region get a line each
const ruleWords: Record<string, string> = {
  broken: 'is violated',
  unhealthy: 'is not met because endpoints are down',
  acting: 'is keeping endpoints in DNS answers although they are down',
}

const health = (search: { q?: string; state?: 'wrong' | 'unknown' }) => (
  <Go to="/health" search={search}>
    Health
  </Go>
)
const name = (text: string) => <b className="mono">{text}</b>

/** Every fault, worst first. Planned work is not a fault. */
export function useTroubles(): Trouble[] | undefined {
  const groups = useQuery(get('/pool-health')).data?.body.items
  const bad = useQuery(wrongQuery).data?.body.items
  const controls = useQuery(get('/controls')).data?.body.items
  const safety = useQuery(get('/safety')).data?.body.items
  const primaries = useQuery(get('/primaries')).data?.body.items
  const cluster = useCluster().data?.body
  const failing = [...useFailingStates().keys()]
  if (!groups || !bad || !primaries || !controls || !safety || !cluster) return undefined
  const rules = safety
    .filter((s) => ruleWords[s.state])
    .map((s): Trouble => ({
      key: `rule/${s.rule}`,
      rank: 2,
      state: 'degraded',
      what: (
        <>
          Safety rule {name(s.rule)} {ruleWords[s.state]}
        </>
      ),
      points: s.says,
      to: <Go to="/safety-rules">Rules</Go>,
    }))
  return [
    ...primaryTroubles(primaries),
    ...clusterTroubles(cluster, failing),
    ...endpointTroubles(groups, bad, controls),
    ...rules,
    ...controlTroubles(controls),
  ].sort((a, b) => a.rank - b.rank || (b.since ?? '').localeCompare(a.since ?? ''))
}

function clusterTroubles(
  { warnings = [], critical = [] }: { warnings?: string[]; critical?: string[] },
  failing: string[],
): Trouble[] {
  return warnings.map((what) => {
    const urgent = critical.includes(what)
    const service = failing.find((s) => what.split(/[ ,]+/).includes(s))
    const to = service ? (
      <Go to="/services/$name" params={{ name: service }}>
        Service
      </Go>
    ) : (
      <Go to="/cluster">Cluster</Go>
    )
    return {
      key: what,
      rank: urgent ? 0 : 1,
      state: urgent ? 'down' : 'degraded',
      what: what.replace(/^[a-z]/, (c) => c.toUpperCase()),
      to,
    }
  })
}

function controlTroubles(controls: readonly Control[]): Trouble[] {
  return controls
    .filter((c) => c.problem || c.source === 'automation')
    .map((c) => {
      const target = name(targetText(c.target))
      const automatic = c.source === 'automation'
      return {
        key: c.id,
        rank: 2,
        state: 'degraded',
        since: c.createdAt,
        why: c.problem || c.reason,
        to: <ControlLink control={c} />,
        what: automatic ? (
          <>An automatic rule changed the traffic of {target}</>
        ) : (
          <>Planned work on {target} needs attention</>
        ),
        control: automatic ? c : undefined,
      }
    })
}

function endpointTroubles(
  groups: readonly PoolHealth[],
  bad: readonly EndpointHealth[],
  controls: readonly Control[],
): Trouble[] {
  const list: Trouble[] = []
  const unchecked = groups.reduce((sum, g) => sum + g.unchecked, 0)
  const manyUnchecked = unchecked > 3
  if (manyUnchecked) {
    list.push({
      key: 'unchecked',
      rank: 5,
      state: 'unknown',
      to: health({ state: 'unknown' }),
      what: `${count(unchecked)} endpoints are not monitored`,
      why: 'Add a monitor to the pools of these endpoints so that Meridian can detect failures.',
    })
  }
  const standings = groupBy(groups, (g) => g.region)
  const silent = [...standings.values()].filter(
    (s) => s.count.unknown > 0 && s.count.down + s.count.degraded + s.unchecked === 0,
  )
  const manySilent = silent.length > few // as after a start: one cause gets one line
  if (manySilent) {
    list.push({
      key: 'unknown',
      rank: 3,
      state: 'unknown',
      to: health({ state: 'unknown' }),
      since: silent
        .map((s) => s.since ?? '')
        .sort()
        .at(-1),
      what: `${count(silent.reduce((sum, s) => sum + s.count.unknown, 0))} endpoints in ${silent.length} regions have not been checked yet`,
      why: 'The health checks for these endpoints have not run yet, or too few nodes have reported a result.',
    })
  }
  const forcing = new Set(controls.filter((c) => c.action === 'force-down').map((c) => c.id))
  const forced = bad.filter(
    (e) => e.state === 'down' && e.measured !== 'down' && e.controls?.some((id) => forcing.has(id)),
  )
  const faulty = bad.filter(
    (e) => !forced.includes(e) && (!manyUnchecked || e.checks.length > 0 || e.state !== 'unknown'),
  )
  for (const [region, s] of standings) {
    if (manySilent && silent.includes(s)) continue
    const here = (e: EndpointHealth) => e.region === region
    const rest = {
      ...s.count,
      down: Math.max(0, s.count.down - forced.filter(here).length),
      unknown: s.count.unknown - (manyUnchecked ? s.unchecked : 0),
    }
    list.push(...regionTroubles(region, { ...s, count: rest }, faulty.filter(here), faulty.length > 2 * few ? 1 : few))
  }
  return list
}

/** One line for each faulty endpoint of a region, or a summary if there are more than `most`. */
function regionTroubles(region: string, s: Standing, faulty: EndpointHealth[], most: number): Trouble[] {
  const states = (['down', 'degraded', 'unknown'] as const).filter((state) => s.count[state] > 0)
  const wrong = states.reduce((sum, state) => sum + s.count[state], 0)
  if (wrong === 0) return []
  const summary = { key: `region/${region}`, state: states[0]!, why: faulty[0] && reason(faulty[0]), since: s.since }
  if (s.count.down === s.all && region) {
    return [
      {
        ...summary,
        rank: 2,
        to: health({ q: region }),
        what: (
          <>
            Region {name(region)} is down ({s.all === 1 ? 'its only endpoint' : `all ${s.all} endpoints`})
          </>
        ),
      },
    ]
  }
  if (wrong > most || faulty.length < wrong) {
    const counts = states.map((state) => `${s.count[state]} ${state}`).join(', ')
    const what = (
      <>
        Endpoints {region ? <>in {name(region)}</> : 'without a region'}: {counts} (of {s.all})
      </>
    )
    return [
      { ...summary, rank: s.count.down > 0 ? 3 : 4, to: health({ q: region || undefined, state: 'wrong' }), what },
    ]
  }
  return faulty.map((e) => ({
    key: e.endpoint,
    rank: e.state === 'down' ? 3 : e.checks.length > 0 ? 4 : 5,
    state: e.state,
    why: reason(e),
    since: e.since,
    to: health({ q: bare(e.endpoint) }),
    what: (
      <>
        {name(bare(e.endpoint))}
        {region && ` in ${region}`} {endpointText(e)}
      </>
    ),
  }))
}

function endpointText(e: EndpointHealth): string {
  if (e.state !== 'unknown') return `is ${e.state}`
  return e.checks.length === 0 ? 'is not monitored' : 'has not been checked yet'
}
