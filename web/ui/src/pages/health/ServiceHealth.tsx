import { useQuery } from '@tanstack/react-query'

import { bare } from '../../api/names'
import { useServicesOf } from '../../api/poolServices'
import { get } from '../../api/queries'
import type { Server } from '../../api/servers'
import { type EndpointHealth, reason, toneOf } from '../../api/standing'
import { type Column, DataTable } from '../../shared/DataTable'
import { Go } from '../../shared/Go'
import { some } from '../../shared/number'
import { StatusBadge } from '../../shared/Status'
import { endpointUrgency, endpointWord } from './matrix'

/** The health of each endpoint of a server that has several. */
export function useParts(server?: Server): EndpointHealth[] {
  const own = new Set(server?.endpoints)
  const query = get('/health', { params: { query: { q: server?.addresses[0], limit: 1000 } } })
  const { data } = useQuery({ ...query, refetchInterval: 5_000, enabled: own.size > 1 })

  return own.size > 1 ? (data?.body.items.filter((e) => own.has(e.endpoint)) ?? []) : []
}

/** How a server does for each of its services. The rest of the page is about the endpoint `shown`. */
export function ServiceHealth({ parts, shown }: { parts: EndpointHealth[]; shown: string }) {
  const servicesOf = useServicesOf()
  const label = (e: EndpointHealth) => some(servicesOf([e.endpoint])) || `pool ${e.pool}`

  const columns: Column<EndpointHealth>[] = [
    {
      key: 'service',
      title: 'Service',
      wrap: true,
      cell: (e) =>
        e.endpoint === shown ? (
          <b>{label(e)} (shown below)</b>
        ) : (
          <Go to="/health/$pool/$name" params={{ pool: e.pool, name: bare(bare(e.endpoint)) }}>
            {label(e)}
          </Go>
        ),
    },
    {
      key: 'state',
      title: 'State',
      width: '140px',
      wrap: true,
      sort: endpointUrgency,
      cell: (e) => <StatusBadge state={toneOf(e)} word={endpointWord(e)} />,
    },
    { key: 'why', title: 'Reason', wrap: true, cell: reason },
  ]

  return (
    <DataTable
      label="Services"
      rows={parts}
      columns={columns}
      id={(e) => e.endpoint}
      sortBy={{ key: 'state' }}
      height="240px"
    />
  )
}
