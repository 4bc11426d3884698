import { Alert, Box, Button, SegmentedControl, Skeleton, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { Link, getRouteApi } from '@tanstack/react-router'
import { useMemo } from 'react'

import type { Explained } from '../../api/explain'
import { serviceName } from '../../api/names'
import { get } from '../../api/queries'
import { groupBy, poolsOf } from '../../api/standing'
import { clientAt, clientText } from '../../shared/clients'
import { CopyAs, shell } from '../../shared/CopyAs'
import { EffectTable, Unmonitored } from '../../shared/Effect'
import { EmptyState } from '../../shared/EmptyState'
import { ErrorBox } from '../../shared/ErrorBox'
import { Estimated } from '../../shared/Estimated'
import { Go } from '../../shared/Go'
import { Page } from '../../shared/Page'
import { Panel } from '../../shared/Panel'
import { Pipeline } from '../../shared/Pipeline'
import { ShareBar } from '../../shared/Share'
import { shift } from '../../shared/shares'
import { WorldMap } from '../../shared/map'
import { insideOnly, readTree } from '../../shared/steering'
import { markers, useRegionColors, useShade, worldShares, withVacated } from '../overview/world'
import { useEndpoints, usePoolHealth, useTemplates } from '../services/uses'
import { Answer, Reasons, Standings } from './Answer'
import { Ask } from './Ask'
import { assumptionText, serviceOf } from './assume'
import { CityNote } from './CityNote'
import type { Question, Show } from './search'
import { Signature } from './Signature'
import { assumedHealth, movedCountries } from './simulated'
import css from './WhatIf.module.css'

const route = getRouteApi('/app/what-if')
const lead = 'See which DNS answer a client gets and why, and how an outage would change that answer.'

export default function WhatIf() {
  const search = route.useSearch()
  const navigate = route.useNavigate()
  const services = useQuery(get('/services'))
  const zones = useQuery(get('/zones')).data?.body.items
  const list = services.data?.body.items
  const first = list?.map(serviceName).find((n) => n && !n.startsWith('*'))
  const name = search.name ?? first ?? zones?.[0]?.name ?? ''
  const client = search.client ?? 'country/US'
  const set = (q: Partial<Question>) => void navigate({ search: (old) => ({ ...old, ...q }), replace: true, resetScroll: 'client' in q })
  if (services.error && !list) return <Page title="What-if"><ErrorBox error={services.error} retry={() => void services.refetch()} /></Page>
  if (list && zones && !name) {
    return (
      <Page title="What-if" lead={lead}>
        <EmptyState title="No names to look up yet" command="meridian explain www.example.com --client 91.10.0.1" action={<Button component={Link} to={list.length > 0 ? '/zones' : '/services'} size="compact-sm">{list.length > 0 ? 'Go to zones' : 'Go to services'}</Button>}>
          What-if shows a client's DNS answer, and how it changes if a region fails or you publish a draft. Create a zone and a service first.
        </EmptyState>
      </Page>
    )
  }
  const query = new URLSearchParams([['name', name], ...(search.type ? [['type', search.type]] : []), ['client', client], ...(search.assume ?? []).map((a) => ['assume', a])])
  return (
    <Page title="What-if" lead={lead}
      actions={<CopyAs curl={{ path: `/explain?${query}` }} cli={`explain ${shell(name)} ${search.type ?? 'A'} --client ${shell(client)}${(search.assume ?? []).map((a) => ` --assume ${shell(a)}`).join('')}`} />}>
      <Ask asked={{ ...search, name, client }} set={set} />
      {name && list ? <Told q={search} name={name} client={client} service={serviceOf(name, list)} set={set} /> : <Skeleton height={220} />}
    </Page>
  )
}

type Service = NonNullable<ReturnType<typeof serviceOf>>

function Told({ q, name, client, service, set }: { q: Question; name: string; client: string; service?: Service; set: (q: Partial<Question>) => void }) {
  const templates = useTemplates()
  const pools = useMemo(() => (service ? [...poolsOf(service, templates)] : []), [service, templates])
  const { byPool } = useEndpoints(pools)
  const assume = q.assume ?? []
  const ask = (assumed: string[]) => ({ ...get('/explain', { params: { query: { name, client, ...(q.type ? { type: q.type } : {}), ...(assumed.length ? { assume: assumed } : {}) } } }), retry: false as const })
  const now = useQuery(ask([]))
  const then = useQuery({ ...ask(assume), enabled: assume.length > 0 })
  const x = now.data?.body as Explained | undefined
  const y = assume.length > 0 ? then.data?.body as Explained | undefined : undefined
  const shown = y ?? x
  const steer = (shown?.side === 'inside' ? service?.inside : service)?.steer
  const tree = useMemo(() => steer && readTree(steer, templates), [steer, templates])
  const error = now.error ?? (assume.length > 0 ? then.error : null)
  if (error) return <ErrorBox error={error} title="Cannot answer this query" />
  return (
    <>
      {q.draft && (
        <Alert color="blue" variant="light" p="xs">
          <Text size="sm">The map and table show the effect of draft <b className="mono">{q.draft}</b>. The answer shown for the single client ignores the draft and uses the live configuration{assume.length > 0 ? ' and your assumptions' : ''}.</Text>
        </Alert>
      )}
      <Panel title={<>Answer for {clientText(client)}: <span className="mono">{name}</span> {q.type ?? 'A'}</>}
        note={service && <Go to="/services/$name" params={{ name: serviceName(service) }} size="xs">View service</Go>}>
        <div className={css.two}>
          {x ? <Answer title="Now" x={x} /> : <Skeleton height={96} />}
          {assume.length > 0 && (y ? <Answer title={`If ${assume.length === 1 ? assumptionText(assume[0]!) : `all ${assume.length} assumptions hold`}`} x={y} other={x} /> : <Skeleton height={96} />)}
        </div>
        {shown && client.startsWith('city/') && <CityNote x={shown} assume={y ? assume : []} />}
      </Panel>
      {shown && (
        <Panel title="Why" note={y ? 'The highlighted lines are caused by the outages or drains that you are simulating.' : undefined}>
          <div className={css.why}>
            {tree && <Pipeline tree={tree} explained={shown} endpoints={byPool} />}
            <div className={css.told}>
              <Reasons x={shown} other={y && x} />
              <Standings x={shown} health={[...byPool.values()].flat()} />
            </div>
          </div>
        </Panel>
      )}
      {shown && <Signature x={shown} />}
      {service
        ? <World q={q} inside={insideOnly(service) || shown?.side === 'inside' || undefined} name={serviceName(service)} explained={shown} set={set} />
        : <Panel title="Traffic by region"><Text size="sm" c="dimmed">Meridian does not direct traffic for this name (it is not a service), so every client gets the same answer.</Text></Panel>}
    </>
  )
}

/** The whole world by the region that answers it: now, then, or only where the two differ. */
function World({ q, inside, name, explained, set }: { q: Question; inside?: true; name: string; explained?: Explained; set: (q: Partial<Question>) => void }) {
  const changed = (q.assume?.length ?? 0) > 0 || !!q.draft
  const base = { service: name, inside, ...(q.type ? { type: q.type } : {}) }
  const now = useQuery({ ...get('/answers', { params: { query: base } }), retry: false, placeholderData: (old) => old })
  const then = useQuery({ ...get('/answers', { params: { query: { ...base, ...(q.assume ? { assume: q.assume } : {}), ...(q.draft ? { draft: q.draft } : {}) } } }), retry: false, enabled: changed, placeholderData: (old) => old })
  const regions = useQuery(get('/regions')).data?.body.items ?? []
  const points = useQuery(get('/geo/points')).data?.body.items ?? []
  const groups = usePoolHealth()
  const show: Show = changed ? q.show ?? 'then' : 'now'
  const body = show === 'now' ? now.data?.body : then.data?.body
  const used = [...new Set([...(now.data?.body.regions ?? []), ...(changed ? then.data?.body.regions ?? [] : [])].map((r) => r.region))] // so that a region keeps its colour
  const color = useRegionColors(regions.map((r) => r.name), used)
  const health = useMemo(() => (show !== 'now' && explained?.assumed?.length ? assumedHealth(explained) : groups), [show, explained, groups])
  const all = useShade(body, color, health)
  const effect = changed ? then.data?.body.difference : undefined
  const moved = useMemo(() => movedCountries(now.data?.body, then.data?.body), [now.data, then.data])
  const shade = useMemo(() => (show === 'moved' ? (c: string) => (moved.has(c) ? all?.(c) : undefined) : all), [show, moved, all])
  const shares = useMemo(() => new Map(body?.regions.map((r) => [r.region, r.probability])), [body])
  const before = new Map(now.data?.body.regions.map((r) => [r.region, r.probability]))
  const standings = groupBy(health ?? [], (g) => g.region, 'regionState')
  const names = [...new Set([...shares.keys(), ...(changed ? before.keys() : [])])].sort((a, b) => (shares.get(b) ?? 0) - (shares.get(a) ?? 0))
  const error = changed ? then.error ?? now.error : now.error
  if (error) return <Panel title="Traffic by region"><ErrorBox error={error} /></Panel>
  const texts = worldShares(body)
  const textsBefore = worldShares(now.data?.body)
  const pick = (country: string, at: [number, number]) => void clientAt(country, at).then((client) => { if (client) set({ client }) })
  return (
    <Panel title="Traffic by region" note={body && <>Client percentages are <Estimated sources={body.sources} at={(show === 'now' ? now : then).dataUpdatedAt} />. Click a place to see the DNS answer that clients there get.</>}
      actions={changed && <SegmentedControl size="xs" aria-label="What the map shows" value={show} onChange={(v) => set({ show: v === 'then' ? undefined : v as Show })} data={[{ value: 'now', label: 'Now' }, { value: 'then', label: 'Simulated' }, { value: 'moved', label: 'Changes only' }]} />}>
      {!body && <Skeleton height={260} />}
      {body && (
        <div className={css.map}>
          <WorldMap label={`World map: the region that serves ${name} in each country. The table lists the shares.`} shade={shade}
            markers={withVacated(markers(points.filter((p) => shares.has(p.region) || before.has(p.region) || explained?.endpoints?.some((e) => e.region === p.region)), standings, shares, color), body)} pick={pick} pin={explained?.place?.located ? explained.place : undefined} />
          <div>
            <ShareBar label="Share of clients" parts={names.map((r) => ({ name: r || 'no region', share: shares.get(r) ?? 0, color: color(r) }))} />
            <table className="shares"><tbody>
              {names.slice(0, 12).map((r) => {
                const by = now.data && shift(textsBefore.get(r), texts.get(r))
                return (
                  <tr key={r}>
                    <td><i className="swatch" style={{ background: color(r) }} /></td><th scope="row" className="mono">{r || 'no region'}</th>
                    <td className="num">{texts.get(r) ?? '0 %'}{by && <Text span size="xs" c="dimmed"> {by}</Text>}</td>
                  </tr>
                )
              })}
              {body.nothing > 0 && <tr><td><i className="swatch" style={{ background: 'var(--m-down)' }} /></td><th scope="row">no answer</th><td className="num">{texts.get(null)}</td></tr>}
            </tbody></table>
          </div>
        </div>
      )}
      {changed && then.data?.body.unmonitored && <Box mt="md"><Unmonitored endpoints={then.data.body.unmonitored} /></Box>}
      {changed && effect && <Box mt="md"><EffectTable effect={effect} at={then.dataUpdatedAt} rows={10} /></Box>}
      {changed && then.data && !effect && <Text size="sm" mt="md">No clients move.</Text>}
    </Panel>
  )
}
