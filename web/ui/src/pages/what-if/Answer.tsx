import { Group, Text } from '@mantine/core'

import { type Explained, usedState } from '../../api/explain'
import { useServers } from '../../api/servers'
import type { EndpointHealth } from '../../api/standing'
import { DrainOrLift } from '../../shared/Drain'
import { countryName } from '../../shared/Effect'
import { count } from '../../shared/number'
import { told, tierText } from '../../shared/reasons'
import { percents, percentsBy, shift } from '../../shared/shares'
import { StateIcon, urgency } from '../../shared/Status'
import css from './WhatIf.module.css'

const outcome: Record<string, string> = {
  answer: 'steered', nodata: 'no records of this type', static: 'static records', nxdomain: 'name does not exist', refused: 'not in a hosted zone',
  servfail: 'writers are refused',
}

const key = (d: Explained['distribution'][number]) => d.answers.join(' ')

/** Where the client is and whom the answer applies to. */
function notes({ place, tier, sticky, scope }: Explained): string {
  const where = [place?.city, place?.country && countryName(place.country)].filter(Boolean).join(', ')
  return [
    place && `Client location: ${where || (place.located ? `${place.lat}, ${place.lon}` : 'unknown')}.`,
    tier && `Served from ${tierText(tier)}.`,
    sticky && `Sticky: ${sticky}.`,
    scope > 0 && `Resolvers may reuse this answer for every client in the same /${scope} network.`,
  ].filter(Boolean).join(' ')
}

/** What is answered, and how it differs from another answer. */
export function Answer({ title, x, other }: { title: string; x: Explained; other?: Explained }) {
  const before = percentsBy((other?.distribution ?? []).map((d) => [key(d), d.probability] as const))
  const shares = percents(x.distribution.map((d) => d.probability))
  return (
    <div className={css.answer} data-then={other ? true : undefined}>
      <Group justify="space-between" gap="xs" mb={4}><Text size="xs" fw={650} c="dimmed">{title}</Text><Text size="xs" c="dimmed">{outcome[x.result ?? 'answer']} · TTL {x.ttl} s</Text></Group>
      {x.distribution.length === 0 && <Text fw={600}>No records</Text>}
      <table className="shares"><tbody>
        {x.distribution.slice(0, 8).map((d, i) => {
          const by = other && shift(before.get(key(d)), shares[i])
          return (
            <tr key={i}>
              <th scope="row"><span className={`mono ${css.data}`}>{d.answers.join(' ')}</span></th>
              <td className="mono">{d.regions?.join(', ')}</td>
              <td className="num">{shares[i]}{by && <Text span size="xs" c="dimmed"> {by}</Text>}</td>
            </tr>
          )
        })}
      </tbody></table>
      {x.distribution.length > 8 && <Text size="xs" c="dimmed">and {x.distribution.length - 8} more</Text>}
      <Text size="xs" c="dimmed" mt={6}>{notes(x)}</Text>
    </div>
  )
}

/** The reasons of an answer in order; those that were not given before stand out. */
export function Reasons({ x, other }: { x: Explained; other?: Explained }) {
  return (
    <ol className={css.reasons}>
      {told(x.reasons, other && new Set(other.reasons), useServers()).map((r, i) => <li key={i} data-new={r.fresh || undefined}>{r.fresh && <span className="visually-hidden">Only with your assumptions: </span>}{r.text}</li>)}
    </ol>
  )
}

const most = 16

/** Endpoints as they entered the decision; of many, those that are not well first. */
export function Standings({ x, health }: { x: Explained; health: readonly EndpointHealth[] }) {
  const servers = useServers()
  const all = x.endpoints ?? []
  if (all.length === 0) return null
  const degraded = new Set(health.filter((e) => e.state === 'degraded').map((e) => e.endpoint)) // the explanation calls these up
  const controls = new Map(health.map((e) => [e.endpoint, e.controls]))
  const list = all.map((e) => ({ e, state: usedState(e) === 'up' && degraded.has(e.endpoint) ? 'degraded' as const : usedState(e) }))
  if (list.length > most) list.sort((a, b) => urgency[a.state] - urgency[b.state])
  return (
    <div className={css.standings}>
      {list.slice(0, most).map(({ e, state }) => {
        return <div key={e.endpoint}><StateIcon state={e.status === 'down' ? 'down' : state} size={11} /><span className="mono">{servers.name(e.endpoint)}</span><span className={css.state}>{[state === 'degraded' ? 'up but degraded' : e.status, e.cause, e.drained && `drained by ${e.drained}`, e.forced && `forced by ${e.forced}`, e.why, !e.why && !e.drained && e.quorum && `decided by ${e.quorum} nodes`].filter(Boolean).join(', ')}</span>{!x.assumed?.length && <DrainOrLift target={e.endpoint} covering={controls.get(e.endpoint)} />}</div>
      })}
      {list.length > most && <Text size="xs" c="dimmed">and {count(list.length - most)} more</Text>}
    </div>
  )
}
