import { Alert, Button, List, Stack, Text, TextInput } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { getRouteApi } from '@tanstack/react-router'
import { type FormEvent, useMemo, useState } from 'react'

import type { Schemas } from '../../api/client'
import { get } from '../../api/queries'
import { seldom } from '../../api/refresh'
import { CopyAs } from '../../shared/CopyAs'
import { type Column, DataTable } from '../../shared/DataTable'
import { Command } from '../../shared/EmptyState'
import { Go } from '../../shared/Go'
import { Loaded, Page } from '../../shared/Page'
import { Panel } from '../../shared/Panel'
import { StatusBadge } from '../../shared/Status'
import { Time } from '../../shared/Time'
import { page } from './records'
import { type Delegation, inside, parentText, registrarText, withoutAddress } from './registrar'

const route = getRouteApi('/app/zones/$zone/delegation')
const words = { ok: ['up', 'correct'], warnings: ['degraded', 'needs attention'], unknown: ['unknown', 'unknown'] } as const

export default function DelegationPage() {
  const { zone } = route.useParams()
  const { resolver } = route.useSearch()
  const q = useQuery({ ...get('/zones/{zone}/delegation', { params: { path: { zone }, query: resolver ? { resolver } : {} } }), retry: false, staleTime: 60_000, meta: seldom, refetchOnWindowFocus: false })
  const d = q.data?.body
  const [state, word] = words[d?.state ?? 'unknown']
  return (
    <Page title={`Delegation of ${zone}`} status={d && <StatusBadge state={state} word={word} size="md" />}
      lead={<>How {d?.parent ? <span className="mono">{d.parent}</span> : 'the parent'} delegates <Go to="/zones/$zone" params={{ zone }} className="mono">{zone}</Go>{q.dataUpdatedAt > 0 && <> · checked <Time at={q.dataUpdatedAt} /></>}</>}
      actions={<><Button size="compact-sm" variant="default" loading={q.isFetching} onClick={() => void q.refetch()}>Check again</Button><CopyAs curl={{ path: `/zones/${zone}/delegation${resolver ? `?resolver=${resolver}` : ''}` }} json={d} /></>}>
      <Loaded of={q} lines={8}>{({ body }) => <Shown d={body} />}</Loaded>
      <Resolver key={resolver} />
    </Page>
  )
}

function Shown({ d }: { d: Delegation }) {
  return (
    <>
      {d.state === 'ok' && <Alert color="green" variant="light" title="The delegation is correct"><Text size="sm">Meridian checked the parent zone’s nameservers, and each one that it asked delegates this zone to {d.wanted.join(', ')}. Each of these nameservers answers for the zone.</Text></Alert>}
      {d.state === 'unknown' && <Alert color="gray" variant="light" title="This node could not check the delegation"><Text size="sm">{d.problem}</Text></Alert>}
      {d.warnings.length > 0 && <Alert color="yellow" variant="light" title={d.warnings.length === 1 ? '1 problem to fix' : `${d.warnings.length} problems to fix`}><List size="sm" spacing={4}>{d.warnings.map((w) => <List.Item key={w}>{w}</List.Item>)}</List></Alert>}
      <Registrar d={d} />
      {d.parents.length > 0 && <Parents d={d} />}
      {d.servers.length > 0 && <Servers d={d} />}
    </>
  )
}

/** What to give the registrar, from the zone itself: there is no need of a network to know it. */
function Registrar({ d }: { d: Delegation }) {
  const own = d.wanted.filter((ns) => inside(ns, d.zone))
  const glue = useQuery({
    queryKey: ['/zones/{zone}/rrsets', d.zone, 'glue', own],
    queryFn: async ({ signal }) => new Map(await Promise.all(own.map(async (ns) => {
      const { items } = await page(d.zone, { name: `${ns.replace(/\.$/, '')}.` }, signal)
      return [ns, items.filter((r) => r.type === 'A' || r.type === 'AAAA').flatMap((r) => r.records)] as const
    }))),
  })
  const known = glue.data ?? new Map<string, string[]>()
  const none = glue.data ? withoutAddress(d.zone, d.wanted, known) : []
  return (
    <Panel title="Settings for the parent zone" note="click to copy">
      {d.wanted.length === 0 ? <Text size="sm">The zone has no NS records at its apex. Add one for each of your nodes first.</Text> : (
        <Stack gap="sm">
          <Text size="sm">For a subdomain, enter these in the parent zone. For a domain that you registered, enter them at the registrar.</Text>
          <Text size="sm" c="dimmed">Nameservers{own.length > 0 && ', with glue addresses for those inside the zone'}:</Text>
          <Command text={registrarText(d.zone, d.wanted, known)} />
          <Text size="sm" c="dimmed">Add only the DS records that the <Go to="/zones/$zone/dnssec" params={{ zone: d.zone }}>DNSSEC page</Go> shows. Any other DS record can make resolvers that validate DNSSEC reject the zone.</Text>
          {none.length > 0 && <Text size="sm" c="var(--m-down-text)">The zone has no address for {none.join(', ')}. Add A or AAAA records so resolvers can find it.</Text>}
          <details className="reasons" open={d.state !== 'ok'}><summary>Show as records for the parent zone</summary><Stack mt={6}><Command text={parentText(d.zone, d.wanted, known)} /></Stack></details>
        </Stack>
      )}
    </Panel>
  )
}

function Parents({ d }: { d: Delegation }) {
  const columns = useMemo<Column<Schemas['ParentServer']>[]>(() => [
    { key: 'name', title: 'Parent server', width: 'minmax(180px, 1fr)', wrap: true, cell: (p) => <span className="mono">{p.name}</span> },
    { key: 'ns', title: 'Delegates to', width: 'minmax(240px, 2fr)', wrap: true, cell: (p) => p.error ? <Text span size="sm" c="var(--m-down-text)">{p.error}</Text> : p.ns.length === 0 ? <Text span size="sm" c="var(--m-down-text)">not delegated</Text> : (
      <Stack gap={2}>{p.ns.map((ns) => <span key={ns} className="mono" style={d.wanted.includes(ns) ? undefined : { color: 'var(--m-down-text)' }}>{ns}{!d.wanted.includes(ns) && ' (not in the zone)'}</span>)}</Stack>
    ) },
    { key: 'glue', title: 'Glue', width: 'minmax(180px, 1.6fr)', wrap: true, cell: (p) => <Stack gap={2}>{Object.entries(p.glue).map(([ns, list]) => <span key={ns} className="mono" title={ns}>{list.join(', ')}</span>)}</Stack> },
    { key: 'ds', title: 'DS', width: '90px', cell: (p) => p.ds.length || 'none' },
  ], [d])
  return <Panel title="Parent zone"><DataTable label="Parent servers" rows={d.parents} columns={columns} id={(p) => p.name} /></Panel>
}

function Servers({ d }: { d: Delegation }) {
  const columns = useMemo<Column<Schemas['DelegatedServer']>[]>(() => [
    { key: 'name', title: 'Nameserver', width: 'minmax(180px, 1fr)', cell: (s) => <span className="mono">{s.name}</span> },
    { key: 'state', title: 'Serves the zone', width: 'minmax(150px, 1fr)', wrap: true, cell: (s) => <>{s.error?.startsWith('not checked') ? <StatusBadge state="unknown" word="unknown" /> : <StatusBadge state={s.answers ? 'up' : 'down'} word={s.answers ? 'authoritative' : 'no'} />}{s.error && <Text size="xs" c="dimmed">{s.error}</Text>}</> },
    { key: 'addresses', title: 'Addresses checked', width: 'minmax(160px, 1.2fr)', wrap: true, cell: (s) => <span className="mono">{s.addresses.join(', ')}</span> },
    { key: 'serial', title: 'Serial', width: '120px', align: 'right', cell: (s) => s.serial !== undefined ? <span className="num">{s.serial}</span> : '' },
  ], [])
  return <Panel title="Delegated nameservers"><DataTable label="Delegated nameservers" rows={d.servers} columns={columns} id={(s) => s.name} /></Panel>
}

function Resolver() {
  const { resolver } = route.useSearch()
  const navigate = route.useNavigate()
  const [text, setText] = useState(resolver ?? '')
  const ask = (e: FormEvent) => { e.preventDefault(); void navigate({ search: { resolver: text.trim() || undefined } }) }
  return <form onSubmit={ask}><TextInput size="xs" w={300} label="Use another resolver" description="Defaults to the node's resolvers" placeholder="9.9.9.9" value={text} onChange={(e) => setText(e.currentTarget.value)} spellCheck={false} rightSectionWidth={60} rightSection={<Button type="submit" size="compact-xs" variant="subtle">Check</Button>} /></form>
}
