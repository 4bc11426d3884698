import { useQuery } from '@tanstack/react-query'
import { useEffect, useMemo, useRef, useState } from 'react'

import type { Schemas } from '../../api/client'
import { openWindows } from '../../api/lists'
import { get } from '../../api/queries'
import type { Arc, Marker, Shade } from '../../shared/map'
import { useRegionColors } from '../../shared/map/colors'
import { percent } from '../../shared/Share'
import { percents, percentsBy } from '../../shared/shares'
import { useTick } from '../../shared/Time'
import { type PoolHealth, type Standing, groupBy, labelWord, toneOf } from '../../api/standing'
import { answersQuery } from './ask'

export type Answers = Schemas['Answers']

/** A distribution by region, the largest share first. */
const parts = (list: readonly Schemas['AnswerShare'][]) => {
  const sum = new Map<string, number>()
  for (const s of list) sum.set(s.region || 'no region', (sum.get(s.region || 'no region') ?? 0) + s.probability)
  return [...sum].sort((a, b) => b[1] - a[1])
}

/** The share of all clients for each region. With the clients that get no answer (key `null`), they add up to 100 %. */
export function worldShares(answers?: Answers): Map<string | null, string> {
  return percentsBy<string | null>(answers ? [...answers.regions.map((r) => [r.region, r.probability] as const), [null, answers.nothing]] : [])
}

/** The region that answers most, and how much unless it is all. */
export function mostly(list: readonly Schemas['AnswerShare'][]): string {
  const [first] = parts(list)
  return first ? `${first[0]}${first[1] < 0.995 ? ` ${percent(first[1])}` : ''}` : 'no answer'
}

/** What the map shows of answers: each country in the colour of the region that answers most of it, the paler the less it has.
    A country is broken as far as its clients are sent to endpoints that are down. */
export function useShade(answers: Answers | undefined, color: (region: string) => string, groups: readonly PoolHealth[] | undefined) {
  return useMemo(() => {
    if (!answers?.services) return undefined
    const of = new Map<string, Shade>()
    const regions = groupBy(groups ?? [], (g) => g.region), pools = groupBy(groups ?? [], (g) => `${g.pool} ${g.region}`)
    const allDown = (s?: Standing) => !!s && (s.label?.tone === 'down' && s.count.drained === s.all || s.count.down > 0 && s.count.down + s.count.drained === s.all) // a pool below its minAvailable may still serve
    const dead = (s: Schemas['AnswerShare']) => allDown((s.endpoint ? pools.get(`${s.endpoint.split('/')[1]} ${s.region}`) : undefined) ?? regions.get(s.region))
    for (const c of answers.countries) {
      const list = parts(c.distribution)
      const first = list[0]
      const texts = percents(list.map(([, share]) => share))
      const title = list.slice(0, 5).map(([r], i) => `${r} ${texts[i]}`).join('\n') + (list.length > 5 ? `\nand ${list.length - 5} more` : '')
      const broken = c.distribution.filter(dead).reduce((sum, s) => sum + s.probability, 0)
      const warning = broken > 0 ? `\n${percent(broken)} of its clients are sent to servers that are down.` : ''
      of.set(c.country, first ? { fill: color(first[0]), opacity: 0.35 + 0.6 * first[1], title: title + warning, broken } : { fill: 'var(--m-down)', title: 'Its clients get no answer.', broken: 1 })
    }
    return (country: string) => of.get(country)
  }, [answers, color, groups])
}

/** Regions as markers, in the state of what stands there. */
export function markers(points: readonly Schemas['RegionPoint'][], standings: Map<string, Standing>, shares: Map<string, number>, color: (r: string) => string, moving?: Map<string, Schemas['Control']>): Marker[] {
  const texts = percentsBy(shares)
  return points.map((p) => {
    const s = standings.get(p.region)
    const share = shares.get(p.region) ?? 0
    const going = moving?.get(p.region)
    const words = s && (labelWord(s) ?? (s.servers ? undefined : s.state))
    return {
      id: p.region, lat: p.lat, lon: p.lon, label: p.region, state: going && s?.up && !s.count.down ? 'drained' : s ? toneOf(s) : 'unknown', color: share > 0 ? color(p.region) : undefined,
      title: `${p.region}${words ? `\nIt is ${words}` : ''}${s?.servers ? `\n${s.servers.up} of ${s.servers.all} servers are up` : s ? '' : '\nIt has no servers'}${going ? `\n${movingText(going)}` : ''}\nIt serves ${texts.get(p.region) ?? '0 %'} of clients`,
    }
  })
}

/** Gives the regions that lose all their clients in a simulation the state that the answers show. */
export function withVacated(list: Marker[], answers?: Answers): Marker[] {
  const states = new Map(answers?.vacated?.map((v) => [v.region, v.state === 'down' ? 'down' as const : 'drained' as const]))
  return list.map((m) => ({ ...m, state: states.get(m.id) ?? m.state }))
}

/** Regions whose clients leave or come back by steps now, or that keep a share of them. */
export function movingRegions(controls: readonly Schemas['Control'][]): Map<string, Schemas['Control']> {
  return new Map(controls.filter((c) => c.target.startsWith('region/') && (c.action === 'drain' || c.action === 'share') && c.kept !== undefined && c.kept > 0 && ['ramping', 'paused', 'returning', 'in-force'].includes(c.phase)).map((c) => [c.target.slice(7), c]))
}

/** How much of its usual traffic a region gets, and which way that is going. */
export function movingText(c: Schemas['Control']): string {
  const way = { ramping: 'draining, at', paused: 'paused at', returning: 'returning, at' }[c.phase as string] ?? 'limited to'
  return `${way} ${c.kept} %`
}

/** Arcs from regions that clients are leaving to those that have gained, for as long as resolvers may still hold what was answered before. */
export function useArcs(answers: Answers | undefined, points: readonly Schemas['RegionPoint'][], regionOf: Map<string, string>): Arc[] {
  const windows = useQuery(openWindows).data?.body.items
  const controls = useQuery(get('/controls')).data?.body.items
  const calm = useRef<Map<string, number>>(undefined)
  const [before, setBefore] = useState<Map<string, number>>()
  const closing = useMemo(() => (windows ?? []).filter((w) => w.cause !== 'steering').map((w) => ({ region: regionOf.get(w.endpoint), until: new Date(w.closesAt).getTime() })), [windows, regionOf])
  const ramping = useMemo(() => [...movingRegions(controls ?? [])].filter(([, c]) => c.phase === 'ramping').map(([r]) => r), [controls])
  const moving = useTick((now) => [...new Set([...ramping, ...closing.flatMap((w) => (w.until > now && w.region) || [])])].sort().join('\n'))
  const known = !!windows && !!controls // only then is it calm when nothing moves
  const shares = useMemo(() => new Map(answers?.regions.map((r) => [r.region, r.probability])), [answers])
  useEffect(() => {
    if (!answers || !known) return
    if (moving === '') calm.current = shares
    else setBefore(calm.current)
  }, [answers, known, moving, shares])
  return useMemo(() => {
    if (moving === '') return none
    const lost = (r: string) => !shares.get(r) || shares.get(r)! < (before?.get(r) ?? 0) - 0.001
    const leaving = moving.split('\n').filter((r) => ramping.includes(r) || lost(r))
    const at = new Map(points.map((p) => [p.region, [p.lat, p.lon] as [number, number]]))
    const gained = [...shares].filter(([r, s]) => s > (before?.get(r) ?? 0) + 0.001 && !leaving.includes(r)).map(([r]) => r)
    return leaving.flatMap((from) => gained.flatMap((to) => {
      const a = at.get(from), b = at.get(to)
      return a && b ? [{ id: `${from}>${to}`, from: a, to: b, color: 'var(--m-arc)' }] : []
    }))
  }, [moving, points, shares, before, ramping])
}

const none: Arc[] = []

/** The answers of the world over all services, or of one; what was there stays until what is new has come. */
export function useAnswers(service?: string, inside?: true) {
  return useQuery({ ...answersQuery(service, inside), placeholderData: (old) => old })
}

export { useRegionColors }
