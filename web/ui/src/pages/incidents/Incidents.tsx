import { Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { getRouteApi } from '@tanstack/react-router'
import { useMemo } from 'react'

import { get } from '../../api/queries'
import { CopyAs } from '../../shared/CopyAs'
import { type Column, DataTable } from '../../shared/DataTable'
import { Go } from '../../shared/Go'
import { Older, useNewest } from '../../shared/Older'
import { Loaded, Page } from '../../shared/Page'
import { Panel } from '../../shared/Panel'
import { StatusBadge } from '../../shared/Status'
import { Time } from '../../shared/Time'
import { FailoverPhase } from '../drills/ClientsNow'
import { Recovery, Result, recoveryOf } from '../drills/Result'
import type { Report } from '../drills/words'
import { List } from './List'
import { endedUnrepaired } from './words'

const route = getRouteApi('/app/incidents')

const beganAt = (r: Report) => r.at.decided ?? r.at.ended

/** The result of an automatic failover whose servers came back. It is not green if its incident ended without a repair. */
function Recovered({ report }: { report: Report }) {
  const incidents = useQuery(get('/incidents', { params: { query: {} } })).data?.body.items
  if (!incidents) return null
  if (endedUnrepaired(report, incidents)) return <StatusBadge state="degraded" word="ended while down" />

  return <Result phase={report.result} met={report.met} />
}

const columns: Column<Report>[] = [
  {
    key: 'id',
    title: 'Report',
    width: '92px',
    text: (r) => r.id,
    cell: (r) => (
      <Go to="/incidents/$id" params={{ id: r.id }} fw={600} className="mono">
        {r.id}
      </Go>
    ),
  },
  {
    key: 'title',
    title: 'What happened',
    width: 'minmax(180px, 2fr)',
    wrap: true,
    text: (r) => `${r.title} ${r.targets.join(' ')}`,
    cell: (r) => r.title,
  },
  {
    key: 'result',
    title: 'Result',
    width: '190px',
    sort: (r) => r.result,
    text: (r) => r.result,
    cell: (r) => {
      if (r.real) return <FailoverPhase id={r.id} phase={r.result} />
      if (r.code === 'outage') return <StatusBadge state="down" word="outage" />
      return r.result === 'recovered' ? <Recovered report={r} /> : <Result phase={r.result} met={r.met} />
    },
  },
  {
    key: 'recovery',
    title: 'Recovery',
    width: 'minmax(120px, 1fr)',
    wrap: true,
    cell: (r) => <Recovery {...recoveryOf(r)} />,
  },
  {
    key: 'at',
    title: 'When',
    width: '140px',
    align: 'right',
    sort: (r) => -Date.parse(beganAt(r) ?? ''),
    cell: (r) => beganAt(r) && <Time at={beganAt(r)} />,
  },
]

/** The incidents, and the reports of real failovers and promotions. */
export default function Incidents() {
  const { q = '' } = route.useSearch()
  const navigate = route.useNavigate()
  const { limit, showAll } = useNewest(q)
  const reports = useQuery({
    ...get('/reports', { params: { query: { kind: 'failover', brief: true, limit } } }),
    placeholderData: (old) => old,
  })
  const rows = useMemo(() => reports.data?.body.items ?? [], [reports.data])
  return (
    <Page
      title="Incidents"
      lead="What failures did to clients."
      actions={<CopyAs curl={{ path: '/reports?kind=failover' }} json={rows} />}
    >
      <List />
      <Panel title="Past failovers" note="automatic and real, for all services">
        <Loaded of={reports}>
          {() =>
            rows.length === 0 ? (
              <Text size="sm" c="dimmed">
                There are no reports yet. Meridian writes one when an automatic or a real failover is over.
              </Text>
            ) : (
              <DataTable
                label="Past failovers"
                rows={rows}
                columns={columns}
                id={(r) => r.id}
                sortBy={{ key: 'at' }}
                open={({ id }) => void navigate({ to: '/incidents/$id', params: { id } })}
                filter={{
                  value: q,
                  placeholder: 'Target, result',
                  set: (v) => void navigate({ search: (old) => ({ ...old, q: v || undefined }), replace: true }),
                }}
              />
            )
          }
        </Loaded>
        <Older what="failovers" more={reports.data?.body.more} full={reports.data?.body.full} show={showAll} />
      </Panel>
    </Page>
  )
}
