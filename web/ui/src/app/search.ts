import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'

import { ending } from '../api/controls'
import { serviceName, bare } from '../api/names'
import { get } from '../api/queries'
import { type Server, useServers } from '../api/servers'
import { clientText, countries, fold, mayBeCity, readClient } from '../shared/clients'
import { readable } from '../shared/idn'
import { targetText } from '../shared/kinds'
import { hostIn } from '../shared/pasted'
import { creators, pages } from './nav'

/** A place that Ctrl-K can go to. `keys` are the folded names it is found by. */
export interface Match {
  kind: string
  label: string
  href: string
  keys: string[]
  about?: string
}

const most = 40
const part = encodeURIComponent
const spellings = (name: string) => [name, readable(name) ?? name].map(fold)
const entry = (kind: string, label: string, href: string, more?: Partial<Match>): Match => ({
  kind,
  label,
  href,
  keys: spellings(label),
  ...more,
})
const whatIf = (kind: string, client: string) =>
  entry(kind, clientText(client), `/what-if?client=${part(client)}`, { about: 'Open in What-if' })
const drain = (kind: string, name: string, target = `${kind}/${name}`, aliases: string[] = []) =>
  entry('Action', `Drain ${name}`, `/?drain=${part(target)}`, {
    about: `Take this ${kind} out of DNS answers`,
    keys: [name, ...aliases].map((key) => fold(`drain ${key}`)),
  })
const aliasesOf = (server: Server) => [...server.addresses, ...server.endpoints.map(bare)]

const fixed = [
  ...pages.map((p) => entry('Page', p.label, p.to, { about: p.about })),
  entry('Page', 'Live events', '/changes/events'),
  entry('Create', 'New server', '/new/endpoint', { keys: ['new server', 'new endpoint'] }),
  ...creators.map((c) => entry('Create', c.label, c.search ? `${c.to}?${new URLSearchParams(c.search)}` : c.to)),
]
const places = countries.map((c) => ({ ...whatIf('Country', `country/${c.code}`), keys: c.keys }))

/** Entries that match, best first: the whole name, its start, every word in the name, every word in a page's description. */
function rank(entries: readonly Match[], text: string): Match[] {
  const words = text.split(/\s+/)
  const hasWords = (key: string) => words.every((word) => key.includes(word))
  const tests = [
    (m: Match) => m.keys[0] === text || (text.length > 2 && m.keys.includes(text)), // "se" is the start of Services before it is Sweden
    (m: Match) => m.keys.some((key) => key.startsWith(text) && (m.kind !== 'Country' || key === text)),
    (m: Match) => m.keys.some((key) => key.startsWith(text)),
    (m: Match) => m.keys.some(hasWords),
    (m: Match) => m.kind === 'Page' && hasWords(fold(m.about ?? '')),
  ]
  return [...new Set(tests.flatMap((test) => entries.filter(test).slice(0, most)))].slice(0, most)
}

/** What Ctrl-K finds for a text. */
export function useMatches(text: string): { matches: Match[]; loading: boolean } {
  const services = useQuery(get('/services'))
  const regions = useQuery(get('/regions'))
  const pools = useQuery(get('/pools'))
  const monitors = useQuery(get('/monitors'))
  const zones = useQuery(get('/zones'))
  const controls = useQuery(get('/controls'))
  const servers = useServers()
  const actions = useMemo(
    () => [
      ...(regions.data?.body.items ?? []).map((r) => drain('region', r.name)),
      ...(pools.data?.body.items ?? []).map((p) => drain('pool', p.name)),
      ...servers.all.map((s) => drain('server', s.name, s.endpoints[0], aliasesOf(s))),
      ...(controls.data?.body.items ?? [])
        .filter((c) => !c.local)
        .map((c) => {
          const name = targetText(c.target, servers)
          const { phrase } = ending(c, name)
          return entry('Action', phrase, `/?lift=${part(c.id)}`, {
            about: c.label && c.label.text !== 'drained' ? c.label.text : c.reason,
            keys: [phrase, `lift ${name}`].map(fold),
          })
        }),
    ],
    [regions.data, pools.data, controls.data, servers],
  )
  const objects = useMemo(
    () => [
      ...(services.data?.body.items ?? []).map((s) => {
        const name = serviceName(s)
        return entry('Service', name, `/services/${part(name)}`, {
          keys: [name, ...(s.names ?? [])].flatMap(spellings),
        })
      }),
      ...(regions.data?.body.items ?? []).map((r) => entry('Region', r.name, `/health?q=${part(r.name)}`)),
      ...(pools.data?.body.items ?? []).map((p) => entry('Pool', p.name, `/edit/pool/${part(p.name)}`)),
      ...(monitors.data?.body.items ?? []).map((m) => entry('Monitor', m.name, `/edit/monitor/${part(m.name)}`)),
      ...(zones.data?.body.items ?? [])
        .map((z) => z.name.replace(/\.$/, ''))
        .map((name) => entry('Zone', name, `/zones/${part(name)}`)),
      ...servers.all.map((s) =>
        entry('Server', s.name, `/health/${bare(s.endpoints[0]!)}`, {
          about: s.region,
          keys: [s.name, ...aliasesOf(s)].map(fold),
        }),
      ),
    ],
    [services.data, regions.data, pools.data, monitors.data, zones.data, servers],
  )
  const q = fold(hostIn(text))
  const found = rank([...fixed, ...objects, ...(q ? [...places, ...actions] : [])], q)
  const client = readClient(text)
  if (client && !client.startsWith('country/')) found.push(whatIf('Client', client))
  const cities = useQuery({
    ...get('/geo/cities', { params: { query: { q, limit: 5 } } }),
    enabled: q.length > 2 && mayBeCity(q) && found.length === 0,
  })
  return {
    matches: found.length > 0 ? found : (cities.data?.body.items ?? []).map((c) => whatIf('City', c.client)),
    loading: [services, regions, pools, monitors, zones, controls, cities].some((query) => query.isLoading),
  }
}
