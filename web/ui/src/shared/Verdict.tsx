import { Text } from '@mantine/core'

import type { Schemas } from '../api/client'
import { bare } from '../api/names'
import { type Column, DataTable } from './DataTable'
import { EndpointLink } from './EndpointLink'
import { manualOn } from './manual'
import { ManualLink } from './ManualLink'
import { Panel } from './Panel'
import { type State, StatusBadge } from './Status'
import { span } from './Time'

type Row = Schemas['TrafficRow']

const states: Record<string, State> = { gone: 'up', flowing: 'degraded' }
const rate = (value: number) => String(Number(value.toPrecision(3)))
const traffic = (row: Row, value?: number) =>
  value === undefined ? '–' : rate(value) + (row.kind === 'requests' ? '/s' : '')

function source(row: Row): string {
  if (!row.kind) return 'none'
  return row.kind === 'load' ? `load of ${row.target}` : `log ${row.log ?? ''}`
}

const columns: Column<Row>[] = [
  {
    key: 'endpoint',
    title: 'Server',
    width: 'minmax(170px, 2fr)',
    wrap: true,
    cell: (r) =>
      r.endpoint.startsWith('endpoint/') ? (
        <EndpointLink id={r.endpoint} withPool />
      ) : (
        <span className="mono">{bare(r.endpoint)}</span>
      ),
  },
  {
    key: 'state',
    title: 'Traffic',
    width: '110px',
    cell: (r) => <StatusBadge state={states[r.state] ?? 'unknown'} word={r.silent ? 'silent' : r.state} />,
  },
  { key: 'source', title: 'Source', width: 'minmax(130px, 2fr)', wrap: true, cell: source },
  { key: 'before', title: 'Before', width: '80px', cell: (r) => traffic(r, r.before) },
  { key: 'now', title: 'Now', width: '80px', cell: (r) => traffic(r, r.rate) },
  { key: 'age', title: 'Data age', width: '90px', cell: (r) => (r.age === undefined ? '–' : span(r.age * 1000)) },
  {
    key: 'complete',
    title: 'Complete',
    width: 'minmax(90px, 1.2fr)',
    wrap: true,
    cell: (r) => (r.complete ? 'yes' : ['no', r.problem].filter(Boolean).join(': ')),
  },
]

/** The evidence for a drain's verdict. The node puts the rows that stand in the way first. */
export function VerdictPanel({ verdict }: { verdict: Schemas['DrainVerdict'] }) {
  const floor = verdict.floor ? `, or at a rate of at most ${verdict.floor}` : ''
  return (
    <Panel
      title="Evidence"
      actions={<ManualLink href={manualOn('evidence')}>How traffic is measured</ManualLink>}
      note={`Every row must be complete and below ${rate(100 * verdict.below)}\u00a0% of its earlier traffic${floor}.`}
    >
      <DataTable label="Evidence" rows={verdict.rows} columns={columns} id={(r) => `${r.endpoint} ${r.source}`} />
      {!!verdict.more && (
        <Text size="xs" c="dimmed" mt="xs">
          Rows not shown: {verdict.more}.
        </Text>
      )}
      {!!verdict.skipped?.length && (
        <Text size="xs" c="dimmed" mt="xs">
          Left out, because they are down and under another drain:{' '}
          {[...new Set(verdict.skipped.map((s) => s.server))].join(', ')}.
        </Text>
      )}
      {verdict.rows.some((r) => r.silent) && (
        <Text size="xs" c="dimmed" mt="xs">
          Restart a silent source. If it is retired, forget it with <span className="mono">meridian source forget</span>
          .
        </Text>
      )}
    </Panel>
  )
}
