import { Group } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useNavigate, useSearch } from '@tanstack/react-router'
import { useMemo } from 'react'

import type { Schemas } from '../../api/client'
import { get } from '../../api/queries'
import { type Standing, groupBy, ratioText, standingWord, toneOf } from '../../api/standing'
import { CopyAs } from '../../shared/CopyAs'
import { type Column, DataTable } from '../../shared/DataTable'
import { DrainOrLift } from '../../shared/Drain'
import { EmptyState } from '../../shared/EmptyState'
import { Go } from '../../shared/Go'
import { ownerOf, withOwners } from '../../shared/ManagedBy'
import { Loaded, Page } from '../../shared/Page'
import { StatusBadge, urgency } from '../../shared/Status'
import { summary } from '../../shared/steering'
import { usePoolHealth, useServices } from '../services/uses'
import { SimulateOutage } from '../drills/SimulateOutage'
import { DrainPool } from './DrainPool'
import { EditLink } from './EditLink'
import { usePlaceText } from './fields/usePlaceText'
import { checks } from './forms/checks'
import { placeText } from './model/cities'
import { textOf, valueAt } from './model/json'
import { Saved } from './Saved'

interface Named {
  name: string
}
type Pool = Schemas['Pool']

interface ListProps<T> {
  kind: string
  title: string
  lead: string
  empty?: string
  query: { data?: { body: { items: T[] } }; error: unknown; isPending: boolean; refetch: () => unknown }
  columns: Column<T>[]
}

function List<T extends Named>({ kind, title, lead, empty, query, columns }: ListProps<T>) {
  const { q = '' } = useSearch({ strict: false })
  const navigate = useNavigate()
  const create = <EditLink to={`/new/${kind}`}>New {kind}</EditLink>
  const drainable = kind === 'pool' || kind === 'region'
  const all: Column<T>[] = [
    {
      ...text('Name', (r) => r.name),
      cell: ({ name }) => (
        <Go to="/edit/$kind/$name" params={{ kind, name }} fw={600} className="mono">
          {name}
        </Go>
      ),
    },
    ...columns,
    {
      key: 'edit',
      title: '',
      width: kind === 'region' ? '268px' : drainable ? '148px' : '68px',
      align: 'right',
      cell: (r) => (
        <Group gap={6} justify="flex-end" wrap="nowrap">
          {kind === 'pool' && <DrainPool name={r.name} />}
          {kind === 'region' && <SimulateOutage target={`region/${r.name}`} button={{ size: 'compact-xs' }} />}
          {kind === 'region' && <DrainOrLift target={`region/${r.name}`} />}
          <EditLink to={`/edit/${kind}/${r.name}`} size="compact-xs" variant="default">
            Edit
          </EditLink>
        </Group>
      ),
    },
  ]
  const actions = !!query.data?.body.items.length && (
    <>
      {create}
      {kind === 'pool' && (
        <EditLink to="/new/endpoint" variant="default">
          New server
        </EditLink>
      )}
      <CopyAs curl={{ path: `/${kind}s` }} cli={`get ${kind}s`} json={query.data.body} />
    </>
  )
  return (
    <Page title={title} lead={lead} actions={actions}>
      <Saved />
      <Loaded of={query} lines={8}>
        {({ body: { items } }) =>
          items.length === 0 ? (
            <EmptyState title={`No ${kind}s yet`} action={create}>
              {empty ?? `Create a ${kind} here, or as part of a new service.`}
            </EmptyState>
          ) : (
            <DataTable
              label={title}
              rows={items}
              columns={withOwners(all, items)}
              id={(r) => r.name}
              sortBy={{ key: 'Name' }}
              open={({ name }) => void navigate({ to: '/edit/$kind/$name', params: { kind, name } })}
              filter={{
                value: q,
                placeholder: `Filter ${kind}s`,
                set: (v) => void navigate({ to: '.', search: { q: v || undefined }, replace: true }),
              }}
            />
          )
        }
      </Loaded>
    </Page>
  )
}

function text<T>(title: string, of: (row: T) => string | undefined): Column<T> {
  const value = (row: T) => of(row) ?? ''
  return { key: title, title, cell: value, sort: value, text: value }
}

/** A column of names. It shows the first two, and the filter searches all of them. */
function names<T>(title: string, of: (row: T) => string[] | undefined): Column<T> {
  const cell = (row: T) => {
    const list = of(row) ?? []
    return list.length === 0
      ? 'None'
      : list.slice(0, 2).join(', ') + (list.length > 2 ? ` and ${list.length - 2} more` : '')
  }
  return { ...text(title, (row) => of(row)?.join(' ')), width: 'minmax(120px, 1.6fr)', wrap: true, cell }
}

/** For each name, the objects that use it. */
function useUsers<T extends Named>(
  objects: readonly T[] | undefined,
  uses: (object: T) => string[],
): (used: Named) => string[] | undefined {
  const users = useMemo(
    () =>
      Map.groupBy(
        (objects ?? []).flatMap((o) => uses(o).map((used) => ({ used, by: o.name }))),
        (u) => u.used,
      ),
    [objects, uses],
  )
  return ({ name }) => users.get(name)?.map((u) => u.by)
}

/** How many servers of a pool or region work, where its state does not tell. */
function countWord(s: Standing): string | undefined {
  if (s.state === 'drained') return `drained, ${ratioText(s)}`
  return s.state === 'up' || s.state === 'degraded' ? ratioText(s) : undefined
}

function useHealth(by: 'pool' | 'region'): Column<Named> {
  const groups = usePoolHealth()
  const health = useMemo(() => groupBy(groups ?? [], (g) => g[by], `${by}State`), [groups, by])
  const cell = ({ name }: Named) => {
    const s = health.get(name)
    return s && <StatusBadge state={toneOf(s)} word={standingWord(s) ?? countWord(s)} />
  }
  return {
    key: 'health',
    title: 'Health',
    width: 'minmax(150px, 1fr)',
    wrap: true,
    sort: (r) => urgency[toneOf(health.get(r.name) ?? { state: 'unknown' })],
    cell,
  }
}

const monitorsOf = (pool: Pool) => [
  ...new Set(
    [pool, ...pool.endpoints].flatMap(({ monitor, monitors: m }) => monitor ?? m?.all ?? m?.any ?? m?.of ?? []),
  ),
]
const regionsOf = (pool: Pool) => [...new Set([pool, ...pool.endpoints].flatMap((o) => o.region ?? []))]
const poolsOf = (service: Named & { pools: string[] }) => service.pools

export function Pools() {
  const columns: Column<Pool>[] = [
    useHealth('pool'),
    text('Region', (p) => regionsOf(p).join(', ')),
    names('Servers', (p) =>
      p.endpoints.flatMap((e) =>
        [e.address ?? e.addresses ?? e.hostname ?? e.name]
          .flat()
          .map((a) => (ownerOf(e) ? `${a} (managed by ${ownerOf(e)})` : a)),
      ),
    ),
    text('Monitor', (p) => monitorsOf(p).join(', ')),
    names('Services', useUsers(useServices().rows, poolsOf)),
  ]
  return (
    <List
      kind="pool"
      title="Pools"
      lead="Groups of servers that services send clients to"
      query={useQuery(get('/pools'))}
      columns={columns}
    />
  )
}

export function Monitors() {
  const kind = (m: Named) => Object.keys(checks).find((key) => key in m) ?? ''
  const setting = (m: Named, key: string) => textOf(valueAt(m, `/${kind(m)}/${key}`))
  const columns: Column<Schemas['Monitor']>[] = [
    text('Type', (m) => checks[kind(m)]?.label),
    text('Checks', (m) =>
      [setting(m, 'port').replace(/./, 'port $&'), ...['path', 'name', 'command/0'].map((key) => setting(m, key))]
        .filter(Boolean)
        .join(', '),
    ),
    text('Interval', (m) => (m.signal ? '' : textOf(m.interval ?? '10s'))),
    names('Pools', useUsers(useQuery(get('/pools')).data?.body.items, monitorsOf)),
  ]
  return (
    <List
      kind="monitor"
      title="Monitors"
      lead="Health checks for your servers"
      query={useQuery(get('/monitors'))}
      columns={columns}
    />
  )
}

const Place = ({ of }: { of: unknown }) => usePlaceText(of)

export function Regions() {
  const columns: Column<Schemas['Region']>[] = [
    useHealth('region'),
    { ...text<Schemas['Region']>('Location', (r) => placeText(r.place)), cell: (r) => <Place of={r.place} /> },
    text('Provider', (r) => r.provider),
    names('Pools', useUsers(useQuery(get('/pools')).data?.body.items, regionsOf)),
  ]
  return (
    <List
      kind="region"
      title="Regions"
      lead="The locations where your servers run"
      query={useQuery(get('/regions'))}
      columns={columns}
    />
  )
}

/** The templates that a steering tree names directly. */
function templatesIn(node: unknown): string[] {
  if (typeof node !== 'object' || node === null) return []
  return [
    ...new Set(
      Object.entries(node).flatMap(([key, child]) => (key === 'template' ? [textOf(child)] : templatesIn(child))),
    ),
  ]
}

const templatesOf = (user: Named & { service?: unknown; steer?: unknown }) => templatesIn(user.service ?? user.steer)

export function Templates() {
  const query = useQuery(get('/templates'))
  const services = useUsers(useServices().rows, templatesOf)
  const templates = useUsers(query.data?.body.items, templatesOf)
  const columns: Column<Schemas['Template']>[] = [
    text('Steering', (t) => summary(t.steer)),
    names('Used by', (t) => [...(services(t) ?? []), ...(templates(t) ?? []).map((name) => `template ${name}`)]),
  ]
  return (
    <List
      kind="template"
      title="Templates"
      lead="Steering trees that several services can share"
      query={query}
      columns={columns}
      empty="If several services choose their pools in the same way, put that steering in a template. You can then change it for all of them in one place."
    />
  )
}
