import { Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'

import type { Schemas } from '../../api/client'
import { get } from '../../api/queries'
import { renewalOverdue } from '../../shared/certificate'
import { type Column, DataTable } from '../../shared/DataTable'
import { EndpointLink } from '../../shared/EndpointLink'
import { Panel } from '../../shared/Panel'
import { StatusBadge } from '../../shared/Status'
import { Time } from '../../shared/Time'

const day = 86_400_000
const daysText = (days: number) => (days < 1 ? '< 1 day' : days < 2 ? '1 day' : `${Math.floor(days)} days`)

function stateOf({ issued, expires }: Schemas['SeenCertificate']) {
  if (renewalOverdue(issued, expires, Date.now(), 7)) return 'down'
  return renewalOverdue(issued, expires, Date.now(), 21) ? 'degraded' : 'up'
}

/** Until when a certificate of the cluster port is good: those renew themselves, so that it is news only when one has not. */
export function Until({ expires, soon }: { expires: string; soon: boolean }) {
  const left = new Date(expires).getTime() - Date.now()
  return soon ? <StatusBadge state={left < 7 * day ? 'down' : 'degraded'} word={left < 0 ? 'expired' : `${daysText(left / day)} left`} /> : <span className="num" title={expires}>{expires.slice(0, 10)}</span>
}

/** Certificates of what is answered with, as the probes saw them. */
export function Certificates() {
  const list = useQuery({ ...get('/certificates'), refetchInterval: 60_000 }).data?.body
  const columns = useMemo<Column<Schemas['SeenCertificate']>[]>(() => [
    { key: 'endpoint', title: 'Server', width: 'minmax(180px, 2fr)', cell: (r) => <EndpointLink id={r.endpoint} withPool /> },
    { key: 'left', title: 'Expires', width: '150px', sort: (r) => r.expires, cell: (r) => { const d = (new Date(r.expires).getTime() - Date.now()) / day; return <StatusBadge state={stateOf(r)} word={d < 0 ? 'expired' : `in ${daysText(d)}`} /> } },
    { key: 'at', title: 'Expiry date', width: '130px', cell: (r) => <span className="num">{r.expires.slice(0, 10)}</span> },
    { key: 'monitor', title: 'Monitor', cell: (r) => <span className="mono">{r.monitor}</span> },
    { key: 'seen', title: 'Last seen', width: '124px', cell: (r) => <Time at={r.seen} /> },
  ], [])
  if (!list) return null
  return (
    <Panel title="Server certificates" note={`seen by this node's TLS probes${list.more ? `; showing the first ${list.items.length}` : ''}`}>
      {list.items.length === 0 ? <Text size="sm" c="dimmed">This node has not checked any TLS certificates recently. Add an HTTPS or TLS monitor to track when certificates expire.</Text>
        : <DataTable label="Server certificates" rows={list.items} columns={columns} id={(r) => r.check} height="360px" />}
    </Panel>
  )
}
