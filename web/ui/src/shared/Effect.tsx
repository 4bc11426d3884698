import { Stack, Table, Text } from '@mantine/core'

import type { Schemas } from '../api/client'
import { useServers } from '../api/servers'
import { Estimated } from './Estimated'
import { count, some } from './number'
import { percent } from './Share'

const listed = 100 // services, at most, of which a node tells whose answers change

let countries: Intl.DisplayNames | undefined // made when first needed: it takes tens of milliseconds

/** A country's name, for people. */
export function countryName(code: string): string {
  if (!code) return 'unknown country'
  try {
    return (countries ??= new Intl.DisplayNames(['en'], { type: 'region' })).of(code) ?? code
  } catch {
    return code
  }
}

/** Whose answers change, and to what: the share of all clients, then the largest moves. */
export function EffectTable({ effect, at, rows = 6, folded }: { effect: Schemas['Effect']; at: number; rows?: number; folded?: boolean }) {
  const atFirst = effect.atFirst && ` That is once the new servers are up. Until their first probes, ${effect.atFirst.moved === 0 ? 'no clients move' : `${percent(effect.atFirst.moved)} of all clients get a different answer`}.`
  const types = effect.type !== 'A' && ` (${[effect.type, ...(effect.alsoTypes ?? [])].join(', ')})`
  if (effect.moved === 0) return <Text size="sm"><b className="mono">{effect.service}</b>{effect.inside && ' (inside)'}: no clients move.{atFirst}</Text>
  if (folded) {
    return (
      <details className="drainmoves">
        <summary><b className="mono">{effect.service}</b>{effect.inside && ' (inside)'}{types}: <b>{percent(effect.moved)}</b> of all clients get a different answer.</summary>
        <MovesTable effect={effect} rows={rows} />
        <Text size="xs" c="dimmed">{atFirst} Client percentages are <Estimated sources={effect.source ? [effect.source] : []} at={at} />.</Text>
      </details>
    )
  }
  const [first] = effect.moves
  const alike = first && effect.moved > 0.9999 && effect.moves.every((m) => m.from === first.from && m.to === first.to)
  return (
    <Stack gap={4}>
      <Text size="sm"><b className="mono">{effect.service}</b>{effect.inside && ' (inside)'}{types}: <b>{percent(effect.moved)}</b> of all clients get a different answer.{atFirst} <Text span size="xs" c="dimmed">Client percentages are <Estimated sources={effect.source ? [effect.source] : []} at={at} />.</Text></Text>
      {alike
        ? <Text size="sm">{effect.more ? 'The largest groups' : 'They'} move from <b className="mono">{destination(effect, first.from)}</b> to <b className="mono">{destination(effect, first.to)}</b>.</Text>
        : <MovesTable effect={effect} rows={rows} />}
    </Stack>
  )
}

/** One end of a move. */
const destination = ({ labels }: Schemas['Effect'], name: string) => (name === 'nothing' ? 'no answer' : name.startsWith('endpoint/') ? (labels?.[name] ?? name) : name)

/** A region's name stays on one line. An endpoint with its address is too long for that. */
const nameClass = (name: string) => (name.includes('/') ? 'mono anywhere' : 'mono nowrap')

/** The largest moves of an effect, by country. */
export function MovesTable({ effect, rows, down }: { effect: Schemas['Effect']; rows: number; down?: ReadonlySet<string> }) {
  const shown = effect.moves.slice(0, rows)
  return (
    <>
      <Table verticalSpacing={3} fz="sm" className="num moves">
        <Table.Thead><Table.Tr><Table.Th>Clients in</Table.Th><Table.Th>From</Table.Th><Table.Th>To</Table.Th><Table.Th ta="right" className="nowrap">Of all clients</Table.Th></Table.Tr></Table.Thead>
        <Table.Tbody>
          {shown.map((m) => (
            <Table.Tr key={`${m.country} ${m.from} ${m.to}`}>
              <Table.Td>{countryName(m.country)}{m.ofCountry < 0.995 && <> <Text span size="xs" c="dimmed" className="nowrap">({percent(m.ofCountry)} of them)</Text></>}</Table.Td>
              <Table.Td className={nameClass(m.from)}>{destination(effect, m.from)}</Table.Td><Table.Td className={nameClass(m.to)}>{destination(effect, m.to)}{down?.has(m.to) && <Text span size="xs" fw={600} c="var(--m-down-text)"> (down)</Text>}</Table.Td><Table.Td ta="right">{percent(m.share)}</Table.Td>
            </Table.Tr>
          ))}
        </Table.Tbody>
      </Table>
      {(effect.moves.length > rows || effect.more) && <Text size="xs" c="dimmed">and {effect.moves.length - shown.length + (effect.more ?? 0)} more moves</Text>}
    </>
  )
}

/** What an object that is new does not do by itself, and what it takes. */
const alone: Record<string, string> = {
  region: 'To send traffic to a new region, put a pool in the region and use that pool in a service.',
  pool: 'To send traffic to a new pool, edit a service and choose the pool under Steering.',
  monitor: 'A new monitor runs no health checks until you edit a pool and choose the monitor there.',
  provider: 'To send traffic to a new provider, first set it as the provider of a region. Then put a pool in that region and use the pool in a service.',
  template: 'To use a new template, edit a service and choose the template under Steering.',
}

/** What a preview says of a change, in a plan or a draft. */
type Previewed = Pick<Schemas['ConfigResult'], 'effects' | 'records' | 'ttls' | 'rechecked' | 'dependsOn' | 'others'> & { warnings?: readonly string[] }

const unknowns: Record<string, string> = { checks: 'the results of the changed health checks', lookups: 'the addresses of the new hostnames', loads: 'the load that is shed' }

/** Effects with the most important first. */
export const byRank = (list: readonly Schemas['Effect'][] = []) => list.toSorted((a, b) => (a.rank ?? 0) - (b.rank ?? 0))

/** Whose answers a change gives to others, the most important first; where there are none, what it takes that there are. Records of zones are answered to everybody alike. */
export function Effects({ of, at, edits, most = 3, rows = 4, folded }: { of: Previewed; at: number; edits: readonly Schemas['Edit'][]; most?: number; rows?: number; folded?: boolean }) {
  const { records = 0, ttls = 0, rechecked = 0, dependsOn = ['checks'] } = of
  const list = byRank(of.effects)
  const rest = (of.others ?? []).filter((text) => !of.warnings?.includes(text)).map((text) => `${text[0]!.toUpperCase()}${text.slice(1)}.`).join(' ')
  const others = records > 0 && `${count(records)} DNS record${records === 1 ? ' changes' : 's change'} for all clients.`
  const retimed = ttls > 0 && `The TTL of ${count(ttls)} service${ttls === 1 ? '' : 's'} changes.`
  const unsure = rechecked > 0 && `The answers of ${count(rechecked)} service${rechecked === 1 ? '' : 's'} may change, depending on ${dependsOn.map((code) => unknowns[code] ?? code).join(' and ')}.`
  if (list.length) {
    return (
      <>
        {list.slice(0, most).map((e) => <EffectTable key={e.service + e.type + e.inside} effect={e} at={at} rows={rows} folded={folded} />)}
        {list.length > most && <Text size="xs" c="dimmed">and {list.length >= listed && 'at least '}{count(list.length - most)} more services</Text>}
        {(others || retimed || unsure || rest) && <Text size="sm">{unsure} {retimed} {others} {rest}</Text>}
      </>
    )
  }
  const made = new Set(edits.filter((e) => e.op === 'add' && !e.field).map((e) => e.object.slice(0, e.object.indexOf('/'))))
  return <Text size="sm">{unsure || (others && !retimed && !of.others?.length ? 'The DNS answers of your services stay the same.' : 'No clients move.')} {retimed} {others} {rest} {Object.entries(alone).filter(([kind]) => made.has(kind)).map(([, text]) => text).join(' ')}</Text>
}

/** Names the endpoints that are assumed down, and keep their clients. */
export function Unmonitored({ endpoints = [] }: { endpoints?: readonly string[] }) {
  const servers = useServers()
  if (endpoints.length === 0) return null
  const names = [...new Set(endpoints.map((id) => servers.name(id)))]
  return <Text size="sm"><b className="mono">{some(names, 5)}</b> {names.length === 1 ? 'has no monitor, so it keeps its' : 'have no monitor, so they keep their'} clients.</Text>
}
