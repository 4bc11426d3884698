import { Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'

import type { Schemas } from '../../api/client'
import { useSession } from '../../api/guard'
import { get } from '../../api/queries'
import { Actor } from '../../shared/Actor'
import { type Column, DataTable } from '../../shared/DataTable'
import { Older, useNewest } from '../../shared/Older'
import { Loaded } from '../../shared/Page'
import { Panel } from '../../shared/Panel'
import { StatusBadge } from '../../shared/Status'
import { Time } from '../../shared/Time'

type Act = Schemas['NodeAct']

const columns: Column<Act>[] = [
  { key: 'kind', title: 'Event', width: '130px', sort: (a) => a.kind, cell: (a) => <StatusBadge state={a.kind === 'break-glass' ? 'down' : 'unknown'} word={a.kind} /> },
  { key: 'call', title: 'Request', width: 'minmax(180px, 1.6fr)', cell: (a) => <span className="mono" title={a.call}>{a.call}</span> },
  { key: 'text', title: 'Details', wrap: true, width: 'minmax(128px, 1fr)', cell: (a) => <>{a.text}{a.missed ? <Text span size="xs" c="dimmed"> and {a.missed} earlier</Text> : null}</> },
  { key: 'who', title: 'By', width: 'minmax(112px, .8fr)', cell: (a) => a.actor ? <Actor id={a.actor} name={a.actorName} /> : <Text span size="sm" c="dimmed">unknown</Text> },
  { key: 'peer', title: 'From', width: '140px', cell: (a) => <span className="mono">{a.peer}</span> },
  { key: 'at', title: 'When', width: '124px', align: 'right', sort: (a) => -new Date(a.at).getTime(), cell: (a) => <Time at={a.at} /> },
]

/** What the node that is asked has on record alone. */
export function NodeAudit() {
  const admin = useSession().data?.body.role === 'admin'
  const { limit, showAll } = useNewest()
  const q = useQuery({ ...get('/audit/node', { params: { query: { limit } } }), placeholderData: (old) => old, enabled: admin, retry: false })
  if (!admin) return null
  return (
    <Panel title="Local audit log" note="refused requests, emergency (break-glass) actions and local backups on this node">
      <Loaded of={q}>{({ body }) => body.items.length === 0 ? <Text size="sm" c="dimmed">This node has recorded no refused requests and no emergency actions.</Text>
        : <DataTable label="Local audit log" rows={body.items.map((a, i) => ({ ...a, i }))} columns={columns} id={(a) => String(a.i)} height="360px" />}</Loaded>
      <Older what="entries" more={q.data?.body.more} full={q.data?.body.full} show={showAll} />
    </Panel>
  )
}
