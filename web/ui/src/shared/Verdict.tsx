import { Text } from '@mantine/core'

import type { Schemas } from '../api/client'
import { bare } from '../api/names'
import { type Column, DataTable } from './DataTable'
import { Panel } from './Panel'
import { type State, StatusBadge } from './Status'
import { span } from './Time'

type Row = Schemas['TrafficRow']

const states: Record<string, State> = { gone: 'up', flowing: 'degraded' }
const rate = (value: number | undefined) => (value === undefined ? '–' : String(Number(value.toPrecision(3))))

function source(row: Row): string {
  if (!row.kind) return 'none'
  return row.kind === 'load' ? `load of ${row.target}` : `log ${row.log ?? ''}`
}

const columns: Column<Row>[] = [
  { key: 'endpoint', title: 'Endpoint', cell: (r) => <span className="mono">{bare(r.endpoint)}</span> },
  { key: 'source', title: 'Source', width: 'minmax(180px, 2fr)', wrap: true, cell: source },
  { key: 'before', title: 'Before', align: 'right', cell: (r) => rate(r.before) },
  { key: 'now', title: 'Now', align: 'right', cell: (r) => rate(r.rate) },
  { key: 'age', title: 'Age', align: 'right', cell: (r) => (r.age === undefined ? '–' : span(r.age * 1000)) },
  { key: 'complete', title: 'Complete', cell: (r) => (r.complete ? 'yes' : 'no') },
  {
    key: 'state',
    title: 'Traffic',
    cell: (r) => <StatusBadge state={states[r.state] ?? 'unknown'} word={r.silent ? 'silent' : r.state} />,
  },
]

/** The evidence for a drain's verdict. The node puts the rows that stand in the way first. */
export function VerdictPanel({ verdict }: { verdict: Schemas['DrainVerdict'] }) {
  const floor = verdict.floor ? `, or at a rate of at most ${verdict.floor}` : ''
  return (
    <Panel title="Evidence" note={`Every row must be complete and below ${rate(100 * verdict.below)}\u00a0%${floor}.`}>
      <DataTable label="Evidence" rows={verdict.rows} columns={columns} id={(r) => `${r.endpoint} ${r.source}`} />
      {!!verdict.more && (
        <Text size="xs" c="dimmed" mt="xs">
          Rows not shown: {verdict.more}.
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
