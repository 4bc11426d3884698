import { Alert, Anchor, Code, Group, Modal, Select, Stack, Text, TextInput } from '@mantine/core'
import { useDebouncedCallback } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'
import { getRouteApi } from '@tanstack/react-router'
import { useMemo, useState } from 'react'

import type { Schemas } from '../../api/client'
import { useCluster } from '../../api/guard'
import { get } from '../../api/queries'
import { Actor } from '../../shared/Actor'
import { CopyAs } from '../../shared/CopyAs'
import { type Column, DataTable } from '../../shared/DataTable'
import { Go } from '../../shared/Go'
import { changeText } from '../../shared/kinds'
import { Loaded, Page } from '../../shared/Page'
import { StatusBadge } from '../../shared/Status'
import { Time } from '../../shared/Time'
import { Practice } from '../drills/Result'
import css from './Changes.module.css'
import { Diff } from './Diff'
import type { AuditSearch } from './search'
import { Tabs } from './Tabs'

const route = getRouteApi('/app/changes/audit')
type Entry = Schemas['AuditEntry']

/** A refused change did not happen, so it is not reported in the past tense. */
function Action({ entry }: { entry: Entry }) {
  const members = useCluster().data?.body.members
  const objectName = entry.objectName ?? members?.find((m) => entry.object === `member/${m.id}`)?.node
  return entry.refused ? `attempted ${entry.kind} ${objectName ?? entry.object ?? ''}` : changeText({ ...entry, objectName })
}

/** An entry's revision. The history has it only from the entry `first`, where the complete log begins. */
function Revision({ entry, first, className }: { entry: Entry; first: number; className: string }) {
  if (entry.seq < first) return <span className="num">{entry.revision}</span>
  return <Go to="/changes/history/$revision" params={{ revision: String(entry.revision) }} className={className}>{entry.revision}</Go>
}

/** A moment that somebody typed, by UTC where nothing else is said; undefined when it is none. */
export function moment(text: string | undefined): string | undefined {
  if (!text) return undefined
  const whole = /^\d{4}-\d{2}-\d{2}$/.test(text) ? `${text}T00:00:00Z` : /(Z|[+-]\d{2}:\d{2})$/.test(text) ? text : `${text.replace(' ', 'T')}Z`
  const at = new Date(whole)
  return Number.isNaN(at.getTime()) ? undefined : at.toISOString()
}

export default function Audit() {
  const search = route.useSearch()
  const navigate = route.useNavigate()
  const set = (next: Partial<AuditSearch>) => void navigate({ search: { ...search, before: undefined, ...next }, replace: true })
  const [shown, setShown] = useState<Entry>()
  const query = useMemo(() => ({
    limit: 200, actor: search.actor, object: search.object, kind: search.kind, request: search.request, since: moment(search.since), until: moment(search.until),
    refused: search.refused === undefined ? undefined : search.refused === 'true', before: search.before ? Number(search.before) : undefined,
  }), [search])
  const page = useQuery({ ...get('/audit', { params: { query } }), placeholderData: (old) => old })
  const first = page.data?.body.first ?? 0
  const columns = useMemo<Column<Entry>[]>(() => [
    { key: 'seq', title: 'Entry', width: '72px', cell: (e) => <Anchor component="button" size="sm" fw={600} miw={28} ta="left" className="num" onClick={() => setShown(e)}>{e.seq}</Anchor> },
    { key: 'kind', title: 'Action', wrap: true, width: 'minmax(250px, 2fr)', cell: (e) => <span title={`${e.kind} ${e.object ?? ''}`}><Action entry={e} />{e.practice && <> <Practice /></>}</span> },
    { key: 'state', title: 'Outcome', width: '116px', cell: (e) => e.refused ? <StatusBadge state="down" word="refused" /> : <Text span size="sm">{e.revision ? <>revision <Revision entry={e} first={first} className="num underlined" /></> : 'done'}</Text> },
    { key: 'reason', title: 'Reason', long: true, width: 'minmax(140px, 2fr)', cell: (e) => (e.refused || e.reason) && <span title={e.refused ?? e.reason}>{e.refused ? <Text span size="sm" c="var(--m-down-text)">{e.refused}</Text> : e.reason}</span> },
    { key: 'who', title: 'By', width: 'minmax(90px, .8fr)', cell: (e) => <Actor id={e.actor} name={e.actorName} /> },
    { key: 'from', title: 'From', width: '120px', cell: (e) => e.from && <span className="mono">{e.from}</span> },
    { key: 'at', title: 'When', width: '128px', align: 'right', cell: (e) => <Time at={e.at} /> },
  ], [first])
  const asked = Object.entries(query).filter(([k, v]) => v !== undefined && k !== 'limit').map(([k, v]) => `${k}=${encodeURIComponent(String(v))}`).join('&')
  return (
    <Page title="Changes" lead="Who did what, when and why. Each entry includes a hash of the previous entry, so you can detect tampering." actions={<CopyAs curl={{ path: `/audit${asked ? `?${asked}` : ''}` }} cli="audit" json={page.data?.body} />}>
      <Tabs />
      <div className={css.filters} role="search" aria-label="Audit log filters">
        <Field label="Object" placeholder="pool/web-us-east" value={search.object} set={(v) => set({ object: v })} />
        <Field label="Actor" placeholder="user/anna, bootstrap" value={search.actor} set={(v) => set({ actor: v })} />
        <Field label="Kind" placeholder="config.put" value={search.kind} set={(v) => set({ kind: v })} />
        <Select label="Outcome" size="xs" data={[{ value: 'all', label: 'all' }, { value: 'false', label: 'done' }, { value: 'true', label: 'refused' }]} value={search.refused ?? 'all'} onChange={(v) => set({ refused: v === 'all' ? undefined : v ?? undefined })} allowDeselect={false} />
        <Field label="Since (UTC)" placeholder="2026-01-02 03:04" value={search.since} set={(v) => set({ since: v })} wrong={search.since && !moment(search.since) ? 'Use YYYY-MM-DD' : undefined} />
        <Field label="Until (UTC)" placeholder="2026-01-03" value={search.until} set={(v) => set({ until: v })} wrong={search.until && !moment(search.until) ? 'Use YYYY-MM-DD' : undefined} />
      </div>
      <Loaded of={page}>
        {({ body }) => (
          <Stack gap="xs">
            {body.beginsAt && <Alert color="yellow" role="note" py="xs">The log begins at <Time at={body.beginsAt} full />. Older entries may be missing.</Alert>}
            <DataTable label="Audit" rows={body.items} columns={columns} id={(e) => String(e.seq)} open={setShown} none={asked ? 'No entries match these filters.' : 'No entries yet. Every write appears here, including those the cluster refused.'}
              tools={<Text size="xs" c="dimmed">oldest entry <span className="num">{body.first}</span> · latest <span className="num">{body.head.seq}</span> <span className="mono" title={body.head.hash}>{body.head.hash.slice(0, 12)}</span></Text>} />
            <Group justify="space-between">
              {search.before ? <Anchor component="button" size="sm" onClick={() => set({})}>Newest</Anchor> : <span />}
              {body.next && <Anchor component="button" size="sm" onClick={() => set({ before: String(body.next) })}>Older</Anchor>}
            </Group>
          </Stack>
        )}
      </Loaded>
      <Modal opened={!!shown} onClose={() => setShown(undefined)} title={shown ? <>Entry {shown.seq}: <Action entry={shown} /></> : ''} size="xl" closeButtonProps={{ 'aria-label': 'Close' }}>
        {shown && <One entry={shown} first={first} />}
      </Modal>
    </Page>
  )
}

function Field({ label, placeholder, value, set, wrong }: { label: string; placeholder: string; value?: string; set: (v: string | undefined) => void; wrong?: string }) {
  const [text, setText] = useState(value ?? '')
  const [was, setWas] = useState(value)
  if (was !== value) { setWas(value); setText(value ?? '') }
  const later = useDebouncedCallback((v: string) => set(v.trim() || undefined), 350)
  return <TextInput size="xs" label={label} placeholder={placeholder} value={text} error={wrong} onChange={(e) => { setText(e.currentTarget.value); later(e.currentTarget.value) }} />
}

function One({ entry, first }: { entry: Entry; first: number }) {
  return (
    <Stack gap="sm">
      {entry.refused && <Alert color="red" variant="light" title="Refused"><Text size="sm">{entry.refused}</Text></Alert>}
      <dl className="facts">
        <div><dt>When</dt><dd><Time at={entry.at} full /></dd></div>
        <div><dt>By</dt><dd><Actor id={entry.actor} name={entry.actorName} /></dd></div>
        {entry.actorName && <div><dt>Token ID</dt><dd className="mono">{entry.actor}</dd></div>}
        <div><dt>Kind</dt><dd><span className="mono">{entry.kind}</span> {entry.practice && <Practice />}</dd></div>
        {entry.object && <div><dt>Object</dt><dd className="mono">{entry.object}</dd></div>}
        <div><dt>From</dt><dd className="mono">{entry.from ?? 'unknown'}</dd></div>
        <div><dt>Reason</dt><dd>{entry.reason || 'none given'}</dd></div>
        {entry.revision && <div><dt>Revision</dt><dd><Revision entry={entry} first={first} className="num" /></dd></div>}
        {entry.override?.length ? <div><dt>Safety rules overridden</dt><dd className="mono">{entry.override.join(', ')}</dd></div> : null}
        {entry.forced && <div><dt>Forced</dt><dd>yes</dd></div>}
        {entry.request && <div><dt>Idempotency-Key</dt><dd className="mono">{entry.request}</dd></div>}
        <div><dt>Raft index</dt><dd className="num">{entry.index}</dd></div>
      </dl>
      <Diff edits={entry.edits} more={entry.more} none={entry.refused ? 'Nothing was changed.' : 'No field changes were recorded.'} />
      {entry.omitted ? <Text size="xs" c="dimmed">{entry.omitted} changed objects are not listed, because an audit entry has a size limit.</Text> : null}
      {entry.missed ? <Text size="xs" c="dimmed">{entry.missed} earlier refused requests were not logged.</Text> : null}
      <Text size="xs" c="dimmed">Hash <Code style={{ overflowWrap: 'anywhere' }}>{entry.hash}</Code></Text>
    </Stack>
  )
}
