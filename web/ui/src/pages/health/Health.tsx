import { Button, Group, SegmentedControl, Select, Text } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import IconChevronRight from '@tabler/icons-react/dist/esm/icons/IconChevronRight.mjs'
import { useQuery } from '@tanstack/react-query'
import { getRouteApi, useRouter } from '@tanstack/react-router'
import { useMemo } from 'react'

import type { Schemas } from '../../api/client'
import { bare } from '../../api/names'
import { get } from '../../api/queries'
import { reason, roleText, sinceOf, total } from '../../api/standing'
import { CopyAs } from '../../shared/CopyAs'
import { type Column, DataTable } from '../../shared/DataTable'
import { DrainOrLift } from '../../shared/Drain'
import { EmptyState } from '../../shared/EmptyState'
import { EndpointLink } from '../../shared/EndpointLink'
import { Hints } from '../../shared/Hints'
import { Loaded, Page } from '../../shared/Page'
import { type State, StateIcon, StatusBadge, stateWord, states } from '../../shared/Status'
import { Time } from '../../shared/Time'
import { EditLink } from '../edit/EditLink'
import css from './Health.module.css'
import { type Cell, type Row, endpointUrgency, endpointWord, failuresFirst, msText, rowsOf, vantages } from './matrix'

const route = getRouteApi('/app/health')
const most = 24 // vantages that have a column of their own

const pageSize = 200
const notWell: readonly State[] = ['degraded', 'down', 'drained', 'unknown']

export default function Health() {
  const search = route.useSearch()
  const [q] = useDebouncedValue(search.q, 250)
  const asked = {
    ...(search.state ? { state: search.state === 'wrong' ? notWell.join(',') : search.state } : {}), ...(search.monitor ? { monitor: search.monitor } : {}),
    ...(q ? { q } : {}), ...(search.after ? { after: search.after } : {}), limit: pageSize,
  }
  const health = useQuery({ ...get('/health', { params: { query: asked } }), refetchInterval: 5_000, placeholderData: (old) => old })
  // The node pages by name, so the first of several pages asks for the failures as well.
  const paged = !!health.data?.body.next && !search.after && (!search.state || search.state === 'wrong')
  const failures = (state: 'down' | 'degraded') => ({ ...get('/health', { params: { query: { ...asked, state } } }), refetchInterval: 5_000, enabled: paged })
  const down = useQuery(failures('down')).data?.body.items
  const degraded = useQuery(failures('degraded')).data?.body.items
  const items = useMemo(() => failuresFirst(...(paged ? [down, degraded] : []), health.data?.body.items), [paged, down, degraded, health.data])
  const query = new URLSearchParams(Object.entries(asked).map(([k, v]) => [k, String(v)]))
  return (
    <Page title="Health" lead="Each node that probes an endpoint has a column with its latest result. The nodes’ vote decides the state."
      actions={<>{!!health.data?.body.items.length && <EditLink to="/new/endpoint" variant="default">New endpoint</EditLink>}<CopyAs curl={{ path: `/health?${query}` }} cli={`get health${asked.state ? ` --state ${asked.state}` : ''}`} json={health.data?.body} /></>}>
      <Loaded of={health} lines={8}>
        {({ body }) => body.items.length === 0 && total(body.counts) === 0 && !q && !search.monitor
          ? <EmptyState title="No endpoints yet" command="meridian apply -f meridian.yaml" action={<EditLink to="/new/pool">New pool</EditLink>}>Create a pool with endpoints and a monitor. The nodes probe each endpoint and vote on its health. DNS answers then leave out the endpoints that are down.</EmptyState>
          : <Matrix list={{ ...body, items }} waits={health.isPlaceholderData || q !== search.q} />}
      </Loaded>
    </Page>
  )
}

/** What the filter looks at until the node has answered, which also knows other spellings of an address. */
const searched = ({ e }: Row) => [e.endpoint, e.region, e.state, reason(e), ...(e.addresses ?? [])].join(' ')

function Matrix({ list, waits }: { list: Schemas['HealthList']; waits: boolean }) {
  const { items, counts, next } = list
  const search = route.useSearch()
  const navigate = route.useNavigate()
  const router = useRouter()
  const set = (s: Partial<typeof search>) => void navigate({ search: (old) => ({ ...old, after: undefined, ...s }), replace: true })
  const all = useMemo(() => vantages(items), [items])
  const shown = all.slice(0, most)
  const names = shown.join('\n')
  const roles = items.some((e) => e.role || e.writers)
  const rows = useMemo(() => rowsOf(items, search.monitor), [items, search.monitor])
  const monitors = (useQuery(get('/monitors')).data?.body.items ?? []).map((m) => m.name).sort()
  const wrong = notWell.reduce((sum, s) => sum + counts[s], 0)
  const matching = search.state === 'wrong' ? wrong : states.find((s) => s === search.state) ? counts[search.state as State] : total(counts)
  const whole = !next && !search.after // what is sorted by the browser is on one page
  const columns = useMemo(() => ([
    { key: 'endpoint', title: 'Endpoint', width: 'minmax(160px, 1.2fr)', wrap: true, sort: (r) => r.id, text: waits ? searched : undefined, cell: (r) => <EndpointLink id={r.e.endpoint} addresses={r.e.addresses} fw={600} /> },
    { key: 'state', title: 'State', width: '128px', sort: (r) => endpointUrgency(r.e), cell: (r) => <StatusBadge state={r.e.state} word={endpointWord(r.e)} /> },
    { key: 'why', title: 'Reason', wrap: true, width: 'minmax(160px, 2fr)', cell: (r) => { const why = reason(r.e); return why && <Text span size="xs" c="dimmed">{why}</Text> } },
    ...(roles ? [{ key: 'role', title: 'Role', width: 'minmax(120px, 0.8fr)', sort: (r) => roleText(r.e), cell: (r) => <Text span size="xs" title={roleText(r.e)}>{roleText(r.e)}</Text> } satisfies Column<Row>] : []),
    { key: 'region', title: 'Region', width: 'minmax(100px, 0.8fr)', sort: (r) => r.e.region, cell: (r) => <span className="mono">{r.e.region}</span> },
    { key: 'since', title: 'Since', width: '132px', sort: (r) => sinceOf(r.e) ?? '', cell: (r) => sinceOf(r.e) && <Time at={sinceOf(r.e)} /> },
    ...names.split('\n').filter(Boolean).map((v): Column<Row> => ({
      key: `v ${v}`, title: v, width: 'minmax(104px, 0.5fr)', sort: (r) => r.cells.get(v)?.ms ?? -1, cell: (r) => <View cell={r.cells.get(v)} vantage={v} endpoint={r.id} />,
    })),
    { key: 'act', title: '', width: '70px', align: 'right', cell: (r) => <DrainOrLift target={r.e.endpoint} covering={r.e.controls} /> },
  ] satisfies Column<Row>[]).map((c: Column<Row>) => (whole ? c : { ...c, sort: undefined })), [names, whole, roles, waits])
  return (
    <>
      {all.length > most && <Text size="sm" c="dimmed">Showing {most} of {all.length} probing nodes. Open an endpoint to see the results from all of them.</Text>}
      <Hints><DataTable label="Endpoints by vantage" rows={rows} total={matching} columns={columns} id={(r) => r.id} sortBy={whole ? { key: 'state' } : undefined} height={whole ? undefined : 'calc(100dvh - 300px)'}
        open={(r) => { const [pool, name] = r.id.split('/'); void navigate({ to: '/health/$pool/$name', params: { pool: pool!, name: name! } }) }}
        filter={{ value: search.q ?? '', set: (q) => set({ q: q || undefined }), placeholder: 'Endpoint, address, region, reason' }}
        none={waits ? 'Loading…' : search.state === 'wrong' && !search.q ? 'All endpoints are up.' : 'No endpoints match these filters.'}
        tools={(
          <Group gap="xs">
            <SegmentedControl size="xs" aria-label="Filter by state" value={search.state ?? ''} onChange={(v) => set({ state: v || undefined })}
              data={[{ value: '', label: 'All' }, { value: 'wrong', label: `Not up (${wrong})` }, { value: 'down', label: `Down (${counts.down})` }, { value: 'drained', label: `Drained (${counts.drained})` }]} />
            {monitors.length > 1 && <Select size="xs" w={150} aria-label="Monitor" placeholder="Any monitor" clearable searchable limit={80} data={monitors} value={search.monitor ?? null} onChange={(v) => set({ monitor: v ?? undefined })} clearButtonProps={{ 'aria-label': 'Any monitor' }} />}
            {(search.q || search.state || search.monitor) && <Button size="compact-xs" variant="subtle" onClick={() => set({ q: undefined, state: undefined, monitor: undefined })}>Clear</Button>}
          </Group>
        )} /></Hints>
      {!whole && (
        <Group justify="space-between" component="nav" aria-label="Pages of endpoints">
          <Text size="xs" c="dimmed" role="status">{items.length} of {matching.toLocaleString('en')} endpoints{search.after ? <> after <span className="mono">{bare(search.after)}</span></> : ''}{next ? '' : ' (last page)'}</Text>
          <Group gap="xs">
            <Button size="compact-sm" variant="default" disabled={!search.after} onClick={() => set({})}>First</Button>
            <Button size="compact-sm" variant="default" disabled={!search.after} onClick={() => router.history.back()}>Back</Button>
            <Button size="compact-sm" variant="default" disabled={!next} loading={waits} rightSection={<IconChevronRight size={14} />} onClick={() => void navigate({ search: (old) => ({ ...old, after: next }) })}>Next {pageSize}</Button>
          </Group>
        </Group>
      )}
    </>
  )
}

function View({ cell, vantage, endpoint }: { cell?: Cell; vantage: string; endpoint: string }) {
  if (!cell) return <Text span size="xs" c="dimmed" title={`${vantage} does not probe this endpoint`}>–</Text>
  return (
    <button type="button" className={css.cell} aria-label={`${endpoint} from ${vantage}: ${stateWord[cell.state]}. ${cell.text}`} data-hint={`${vantage}\n${cell.text}`}>
      <StateIcon state={cell.state} size={11} /><span className="num">{cell.state === 'down' || cell.ms === undefined ? stateWord[cell.state] : msText(cell.ms)}</span>
    </button>
  )
}
