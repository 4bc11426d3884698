import { Button, Group, SegmentedControl, Select, Text } from '@mantine/core'
import IconChevronRight from '@tabler/icons-react/dist/esm/icons/IconChevronRight.mjs'
import { useQuery } from '@tanstack/react-query'
import { getRouteApi, useRouter } from '@tanstack/react-router'
import { useMemo } from 'react'

import { bare } from '../../api/names'
import { get } from '../../api/queries'
import { roleText, sinceOf, toneOf } from '../../api/standing'
import { CopyAs } from '../../shared/CopyAs'
import { type Column, DataTable } from '../../shared/DataTable'
import { DrainOrLift, DrainAction } from '../../shared/Drain'
import { EmptyState } from '../../shared/EmptyState'
import { EndpointLink } from '../../shared/EndpointLink'
import { Hints } from '../../shared/Hints'
import { count, some } from '../../shared/number'
import { Loaded, Page } from '../../shared/Page'
import { StateIcon, StatusBadge, stateWord } from '../../shared/Status'
import { Time } from '../../shared/Time'
import { EditLink } from '../edit/EditLink'
import css from './Health.module.css'
import { Jobs } from './Jobs'
import { type Cell, cells, msText, vantages } from './matrix'
import { type Row, isIn, scopeOf } from './rows'
import { notUp, pageSize, useRows } from './useRows'

const route = getRouteApi('/app/health')
const most = 24 // vantages that have a column of their own

export default function Health() {
  const list = useRows(route.useSearch())
  return (
    <Page title="Health" actions={<CopyAs curl={{ path: '/servers' }} cli="server list" json={list.query.data?.body} />}>
      <Loaded<unknown> of={list.pools.data ? list.query : list.pools} lines={8}>
        {() => list.empty
          ? <EmptyState title="No servers yet" action={<EditLink to="/new/service">New service</EditLink>}>Create a service. The nodes probe its servers, and leave those that are down out of DNS answers.</EmptyState>
          : <Matrix {...list} />}
      </Loaded>
    </Page>
  )
}

/** The endpoint that a server's row leads to: the one that most needs a look. */
const worstOf = (r: Row) => r.details[0]?.endpoint ?? r.id
const since = (r: Row) => r.details[0] && sinceOf(r.details[0])
const role = (r: Row) => [...new Set(r.details.map(roleText))].filter(Boolean).join('; ')

function Matrix({ rows, found, matching, next, servicesOf }: ReturnType<typeof useRows>) {
  const items = useMemo(() => rows.flatMap((r) => r.details), [rows])
  const search = route.useSearch()
  const navigate = route.useNavigate()
  const router = useRouter()
  const set = (s: Partial<typeof search>) => void navigate({ search: (old) => ({ ...old, after: undefined, ...s }), replace: true })
  const all = useMemo(() => vantages(items), [items])
  const shown = all.slice(0, most)
  const names = shown.join('\n')
  const roles = items.some((e) => e.role || e.writers)
  const monitors = (useQuery(get('/monitors')).data?.body.items ?? []).map((m) => m.name).sort()
  const countIn = (...states: string[]) => count(found.filter((r) => isIn(r, states)).length)
  const whole = !next && !search.after // what is sorted by the browser is on one page
  const columns = useMemo(() => ([
    { key: 'server', title: 'Server', width: 'minmax(112px, 1.2fr)', wrap: true, sort: (r) => r.server.name, cell: (r) => <div><EndpointLink id={worstOf(r)} addresses={r.details[0]?.addresses ?? r.server.addresses} fw={600} />{r.jobs && <Jobs jobs={r.jobs} />}</div> },
    { key: 'state', title: 'State', width: '120px', wrap: true, sort: (r) => r.urgency, cell: (r) => <StatusBadge state={toneOf(r)} word={r.word} /> },
    { key: 'region', title: 'Region', width: 'minmax(112px, 0.8fr)', sort: (r) => r.server.region, cell: (r) => <span className="mono">{r.server.region}</span> },
    { key: 'services', title: 'Services', wrap: true, width: 'minmax(140px, 1.2fr)', cell: (r) => <Text size="xs">{some(servicesOf(r.server.endpoints)) || 'none'}</Text> },
    { key: 'why', title: 'Reason', wrap: true, width: 'minmax(100px, 1.5fr)', cell: (r) => r.why && <Text size="xs" c="dimmed">{scopeOf(r, servicesOf)}{r.why}</Text> },
    ...(roles ? [{ key: 'role', title: 'Role', width: 'minmax(120px, 0.8fr)', sort: role, cell: (r) => <Text span size="xs" title={role(r)}>{role(r)}</Text> } satisfies Column<Row>] : []),
    { key: 'since', title: 'Since', width: '124px', sort: (r) => since(r) ?? '', cell: (r) => since(r) && <Time at={since(r)} /> },
    ...names.split('\n').filter(Boolean).map((v): Column<Row> => {
      const cell = (r: Row) => cells(r.details, search.monitor).get(v)
      return { key: `v ${v}`, title: v, width: 'minmax(84px, 0.9fr)', sort: (r) => cell(r)?.ms ?? -1, cell: (r) => r.details.length > 0 && <View cell={cell(r)} vantage={v} endpoint={r.server.name} /> }
    }),
    { key: 'act', title: '', width: '88px', align: 'right', wrap: true, cell: (r) => <Actions row={r} /> },
  ] satisfies Column<Row>[]).map((c: Column<Row>) => (whole ? c : { ...c, sort: undefined })), [names, whole, roles, servicesOf, search.monitor])
  return (
    <>
      {all.length > most && <Text size="sm" c="dimmed">Showing {most} of {all.length} probing nodes. Open a server to see the results from all of them.</Text>}
      <Hints><DataTable label="Servers" rows={rows} total={matching} columns={columns} id={(r) => r.id} sortBy={whole ? { key: 'state' } : undefined} height={whole ? undefined : 'calc(100dvh - 300px)'}
        open={(r) => { const [pool, name] = bare(worstOf(r)).split('/'); void navigate({ to: '/health/$pool/$name', params: { pool: pool!, name: name! } }) }}
        filter={{ value: search.q ?? '', set: (q) => set({ q: q || undefined }), placeholder: 'Address, service, region, reason' }}
        none={search.state === 'wrong' && !search.q ? 'All servers are up.' : 'No servers match these filters.'}
        tools={(
          <Group gap="xs">
            <SegmentedControl size="xs" aria-label="Filter by state" value={search.state ?? ''} onChange={(v) => set({ state: v || undefined })}
              data={[{ value: '', label: 'All' }, { value: 'wrong', label: `Not up (${countIn(...notUp)})` }, { value: 'down', label: `Down (${countIn('down')})` }, { value: 'drained', label: `Drained (${countIn('drained')})` }]} />
            {monitors.length > 1 && <Select size="xs" w={150} aria-label="Monitor" placeholder="Any monitor" clearable searchable limit={80} data={monitors} value={search.monitor ?? null} onChange={(v) => set({ monitor: v ?? undefined })} clearButtonProps={{ 'aria-label': 'Any monitor' }} />}
            {(search.q || search.state || search.monitor) && <Button size="compact-xs" variant="subtle" onClick={() => set({ q: undefined, state: undefined, monitor: undefined })}>Clear</Button>}
          </Group>
        )} /></Hints>
      {!whole && (
        <Group justify="space-between" component="nav" aria-label="Pages of servers">
          <Text size="xs" c="dimmed" role="status">{rows.length} of {matching.toLocaleString('en')} servers{next ? '' : ' (last page)'}</Text>
          <Group gap="xs">
            <Button size="compact-sm" variant="default" disabled={!search.after} onClick={() => set({})}>First</Button>
            <Button size="compact-sm" variant="default" disabled={!search.after} onClick={() => router.history.back()}>Back</Button>
            <Button size="compact-sm" variant="default" disabled={!next} rightSection={<IconChevronRight size={14} />} onClick={() => void navigate({ search: (old) => ({ ...old, after: next }) })}>Next {pageSize}</Button>
          </Group>
        </Group>
      )}
    </>
  )
}

/** A server that is drained for only some of its services can be drained for the rest, too. */
function Actions({ row }: { row: Row }) {
  const partly = isIn(row, ['drained']) && row.details.some((e) => e.state !== 'drained')
  return (
    <Group gap={4} justify="flex-end">
      <DrainOrLift target={worstOf(row)} covering={row.controls} />
      {partly && <DrainAction target={row.id} button={{ size: 'compact-xs' }} />}
    </Group>
  )
}

function View({ cell, vantage, endpoint }: { cell?: Cell; vantage: string; endpoint: string }) {
  if (!cell) return <Text span size="xs" c="dimmed" title={`${vantage} does not probe this server`}>–</Text>
  return (
    <button type="button" className={css.cell} aria-label={`${endpoint} from ${vantage}: ${stateWord[cell.state]}. ${cell.text}`} data-hint={`${vantage}\n${cell.text}`}>
      <StateIcon state={cell.state} size={11} /><span className="num">{cell.state === 'down' || cell.state === 'unknown' || cell.ms === undefined ? stateWord[cell.state] : msText(cell.ms)}</span>
    </button>
  )
}
