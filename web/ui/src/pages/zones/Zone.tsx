import { Button, Group, Select, Text, TextInput } from '@mantine/core'
import IconChevronRight from '@tabler/icons-react/dist/esm/icons/IconChevronRight.mjs'
import IconPlus from '@tabler/icons-react/dist/esm/icons/IconPlus.mjs'
import { keepPreviousData, useMutation, useQuery } from '@tanstack/react-query'
import { Link, getRouteApi, useRouter, useLocation } from '@tanstack/react-router'
import { type FormEvent, useMemo, useState } from 'react'

import { write } from '../../api/client'
import { useWhyNot } from '../../api/guard'
import { serviceName } from '../../api/names'
import { get, useWrite } from '../../api/queries'
import { ConfirmAction } from '../../shared/ConfirmAction'
import { because, CopyAs, shell } from '../../shared/CopyAs'
import { Guarded } from '../../shared/Guarded'
import { type Column, DataTable } from '../../shared/DataTable'
import { ErrorBox } from '../../shared/ErrorBox'
import { Go } from '../../shared/Go'
import { useSeen } from '../../shared/useSeen'
import { readable } from '../../shared/idn'
import { Loaded, Page } from '../../shared/Page'
import { EditRRset } from './EditRRset'
import { PutZone } from './PutZone'
import { Secondaries, Source } from './Transfers'
import { Warnings, type Written } from './Warnings'
import { saveZone, zoneText } from './files'
import { type RRset, absolute, page, pageSize, relative, types, serialOf, withSerial } from './records'
import type { Browse } from './search'

const route = getRouteApi('/app/zones/$zone')

export default function Zone() {
  const { zone } = route.useParams()
  const search = route.useSearch()
  const navigate = route.useNavigate()
  const router = useRouter()
  const zones = useQuery(get('/zones'))
  const services = useQuery(get('/services')).data?.body.items
  const summary = zones.data?.body.items.find((z) => z.name.replace(/\.$/, '').toLowerCase() === zone.toLowerCase())
  const records = useQuery({ queryKey: ['/zones/{zone}/rrsets', zone, search], queryFn: ({ signal }) => page(zone, search, signal), placeholderData: keepPreviousData, retry: false })
  const [edit, setEdit] = useState<{ of?: RRset; etag?: string }>()
  const [written, setWritten] = useState(useLocation().state.written)
  const secondary = summary?.secondary
  const whyNot = useWhyNot('editor') ?? (secondary ? 'This zone is a copy. Edit the records on its primary nameserver.' : undefined)
  const save = useMutation({ mutationFn: () => saveZone(zone) })
  const etag = records.data?.etag
  const steered = useMemo(() => (services ?? []).flatMap((s) => s.names ?? [serviceName(s)]).filter((n) => n.toLowerCase() === zone.toLowerCase() || n.toLowerCase().endsWith(`.${zone.toLowerCase()}`)), [services, zone])
  const [seen, remember] = useSeen(etag)
  const remove = useWrite((reason: string) => write('delete', '/zones/{zone}', { params: { path: { zone } } } as never, { etag: seen, reason }))
  const writtenSoa = records.data?.items.find((r) => r.type === 'SOA')?.records[0]
  const servedSoa = writtenSoa && summary?.serial !== undefined ? withSerial(writtenSoa, summary.serial) : undefined
  const go = (b: Browse, replace = false) => void navigate({ search: b, replace })
  const columns = useMemo<Column<RRset>[]>(() => [
    { key: 'name', title: 'Name', width: 'minmax(160px, 1.1fr)', cell: (r) => <span className="mono" title={r.name}>{relative(r.name, zone)}</span> },
    { key: 'type', title: 'Type', width: '84px', cell: (r) => <Text span size="sm" fw={600}>{r.type}</Text> },
    { key: 'ttl', title: 'TTL', width: '92px', align: 'right', cell: (r) => <span className="num">{r.ttl} s</span> },
    { key: 'records', title: 'Records', long: true, width: 'minmax(240px, 2.6fr)', cell: (r) => r.type === 'SOA' && servedSoa ? <span className="mono" title={servedSoa}>{servedSoa}</span> : <span className="mono" title={r.records.slice(0, 30).join('\n')}>{r.records.slice(0, 3).join(', ')}{r.records.length > 3 && <Text span size="xs" c="dimmed"> and {r.records.length - 3} more</Text>}</span> },
    { key: 'act', title: '', width: '136px', align: 'right', cell: (r) => !secondary && <Group gap={6} justify="flex-end" wrap="nowrap"><Button size="compact-xs" variant="default" aria-label={`Edit ${r.name} ${r.type}`} onClick={() => setEdit({ of: r, etag })}>Edit</Button><Remove saved={setWritten} zone={zone} of={r} etag={etag} /></Group> },
  ], [zone, etag, secondary, servedSoa])
  const data = records.data
  return (
    <Page title={zone} lead={summary && `${readable(zone) ? `${readable(zone)}: ` : ''}${summary.records.toLocaleString('en')} records, last changed in revision ${summary.revision}`}
      actions={(
        <>
          <Guarded why={whyNot}><Button size="compact-sm" leftSection={<IconPlus size={14} />} data-disabled={whyNot ? true : undefined} aria-disabled={!!whyNot} onClick={() => { if (!whyNot) setEdit({ etag }) }}>New records</Button></Guarded>
          {!secondary && <PutZone zone={zone} etag={etag} records={summary?.records} done={(_, result) => { setWritten(result); go({}) }} />}
          <Button size="compact-sm" variant="default" component={Link} to={`/zones/${zone}/dnssec`}>DNSSEC</Button>
          <Button size="compact-sm" variant="default" component={Link} to={`/zones/${zone}/delegation`}>Delegation</Button>
          <Button size="compact-sm" variant="default" loading={save.isPending} onClick={() => save.mutate()}>Export</Button>
          <ConfirmAction label="Delete" title={`Delete the zone ${zone}?`} does={(why) => ({ curl: { method: 'DELETE', path: `/zones/${zone}`, reason: why }, cli: `zone delete ${shell(zone)}${because(why)}` })} needs="editor" onOpen={remember} type={zone} refused={steered.length > 0 ? `Services still use this zone: ${steered.slice(0, 5).join(', ')}${steered.length > 5 ? ' and more' : ''}. Delete or move them first.` : undefined}
            run={async (reason) => { await remove.mutateAsync(reason); await navigate({ to: '/zones', search: {} }) }}>
            <Text size="sm">This deletes all {summary?.records.toLocaleString('en')} records. Nodes will return REFUSED for names in this zone. You can undo this from the change history.</Text>
          </ConfirmAction>
          <CopyAs curl={{ path: `/zones/${zone}/rrsets${query(search)}` }} cli={`get records ${shell(zone)}${search.name ? ` ${shell(search.name)}` : ''}${search.type ? ` --type ${shell(search.type)}` : ''}`} json={data?.items} />
        </>
      )}>
      <ErrorBox error={save.error} />
      {written?.revision === summary?.revision && <Warnings of={written} />}
      {secondary && <Source zone={zone} />}
      <Secondaries zone={zone} />
      {steered.length > 0 && <Text size="sm" c="dimmed">The following hostnames are services, whose answers depend on the client, so they are not in the list of records: {steered.slice(0, 6).map((n, i) => <span key={n}>{i > 0 && ', '}<Go to="/what-if" search={{ name: n.replace(/^\*/, 'any') }} className="mono">{n}</Go></span>)}{steered.length > 6 && ` and ${steered.length - 6} more`}</Text>}
      {!secondary && servedSoa && writtenSoa && serialOf(servedSoa) !== serialOf(writtenSoa) && <Text size="sm" c="dimmed">Meridian raises this zone’s serial automatically, and now serves serial {serialOf(servedSoa)}. When you edit the SOA record, the form shows the serial that was last saved ({serialOf(writtenSoa)}).</Text>}
      <Filters zone={zone} search={search} go={go} />
      <Loaded of={records} lines={8}>
        {({ items, next }) => (
          <>
            <DataTable label={`Records of ${zone}`} rows={items} columns={columns} id={(r) => `${r.name}/${r.type}`} height="calc(100dvh - 330px)"
              none={search.name || search.type ? (next ? 'No matches so far. Go to the next page to keep searching.' : 'No records match these filters.') : 'No records.'} />
            <Group justify="space-between" component="nav" aria-label="Pages of records">
              <Text size="xs" c="dimmed" role="status">{items.length} record set{items.length === 1 ? '' : 's'}{search.after ? ` after ${search.after}` : ''}{next ? ', more on the next page' : ''}</Text>
              <Group gap="xs">
                <Button size="compact-sm" variant="default" disabled={!search.after} onClick={() => go({ ...search, after: undefined })}>First</Button>
                <Button size="compact-sm" variant="default" disabled={!search.after} onClick={() => router.history.back()}>Back</Button>
                <Button size="compact-sm" variant="default" disabled={!next} loading={records.isPlaceholderData} rightSection={<IconChevronRight size={14} />} onClick={() => go({ ...search, after: next })}>Next {pageSize}</Button>
              </Group>
            </Group>
          </>
        )}
      </Loaded>
      {edit && <EditRRset zone={zone} of={edit.of} etag={edit.etag} saved={setWritten} close={() => setEdit(undefined)} />}
      {zones.data && !summary && !records.error && <Text size="sm" c="dimmed">This zone no longer exists.</Text>}
      {data && <CopyYaml zone={zone} records={summary?.records ?? 0} />}
    </Page>
  )
}

function query(b: Browse): string {
  const q = new URLSearchParams(Object.entries(b).filter((e): e is [string, string] => typeof e[1] === 'string')).toString()
  return q ? `?${q}` : ''
}

/** Zones that are not too long can be copied as what they are: a master file. */
function CopyYaml({ zone, records }: { zone: string; records: number }) {
  const [state, setState] = useState<unknown>()
  if (records > 20_000 || !navigator.clipboard) return null
  return (
    <Group gap="xs">
      <Button size="compact-xs" variant="subtle" onClick={() => void zoneText(zone).then((t) => navigator.clipboard.writeText(t)).then(() => setState('Copied.'), setState)}>Copy as a zone file</Button>
      {typeof state === 'string' ? <Text size="xs" c="dimmed" role="status">{state}</Text> : <ErrorBox error={state} />}
    </Group>
  )
}

function Filters({ zone, search, go }: { zone: string; search: Browse; go: (b: Browse, replace?: boolean) => void }) {
  const [name, setName] = useState(search.name ?? '')
  const [from, setFrom] = useState('')
  const byName = (e: FormEvent) => { e.preventDefault(); go({ type: search.type, name: name.trim() ? absolute(name, zone) : undefined }) }
  const jump = (e: FormEvent) => { e.preventDefault(); if (from.trim()) go({ type: search.type, after: `${absolute(from, zone)}/TYPE0` }) }
  return (
    <Group gap="sm" align="flex-end">
      <form onSubmit={byName}><TextInput size="xs" label="Filter by name" placeholder="www, or @" value={name} onChange={(e) => setName(e.currentTarget.value)} w={190} spellCheck={false} rightSectionWidth={44} rightSection={<Button type="submit" size="compact-xs" variant="subtle">Find</Button>} /></form>
      <Select size="xs" label="Filter by type" placeholder="any" clearable searchable data={types} value={search.type ?? null} onChange={(v) => go({ ...search, after: undefined, type: v ?? undefined })} w={120} clearButtonProps={{ 'aria-label': 'Any type' }} />
      <form onSubmit={jump}><TextInput size="xs" label="Jump to" placeholder="Name to start from" value={from} onChange={(e) => setFrom(e.currentTarget.value)} w={230} spellCheck={false} rightSectionWidth={38} rightSection={<Button type="submit" size="compact-xs" variant="subtle">Go</Button>} /></form>
      {(search.name || search.type || search.after) && <Button size="compact-xs" variant="subtle" onClick={() => { setName(''); setFrom(''); go({}) }}>Clear</Button>}
    </Group>
  )
}

function Remove({ zone, of, etag, saved }: { zone: string; of: RRset; etag?: string; saved: (result: Written) => void }) {
  const [seen, remember] = useSeen(etag)
  const remove = useWrite((reason: string) => write('delete', '/zones/{zone}/rrsets/{name}/{type}', { params: { path: { zone, name: of.name, type: of.type } } } as never, { etag: seen, reason }))
  return (
    <ConfirmAction label="Delete" title={`Delete ${of.name} ${of.type}?`} does={(why) => ({ curl: { method: 'DELETE', path: `/zones/${zone}/rrsets/${encodeURIComponent(of.name)}/${of.type}`, reason: why }, cli: `zone unset ${shell(zone)} ${shell(of.name)} ${of.type}${because(why)}` })} needs="editor" onOpen={remember} reason="optional" button={{ size: 'compact-xs' }} run={async (reason) => saved((await remove.mutateAsync(reason)).body)}>
      <Text size="sm">These records will be deleted. Resolvers may cache them for another {of.ttl} s.</Text>
      <Text size="sm" className="mono" style={{ whiteSpace: 'pre-line', overflowWrap: 'anywhere' }}>{of.records.slice(0, 10).join('\n')}{of.records.length > 10 ? `\nand ${of.records.length - 10} more` : ''}</Text>
    </ConfirmAction>
  )
}
