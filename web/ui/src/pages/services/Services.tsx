import { SegmentedControl, Text } from '@mantine/core'
import { getRouteApi } from '@tanstack/react-router'
import { useMemo } from 'react'

import { useServiceDefaults } from '../../api/defaults'
import { unmonitoredWord, working, workingShare } from '../../api/standing'
import { type Column, DataTable } from '../../shared/DataTable'
import { EmptyState } from '../../shared/EmptyState'
import { CopyAs } from '../../shared/CopyAs'
import { readable } from '../../shared/idn'
import { withOwners } from '../../shared/ManagedBy'
import { Loaded, Page } from '../../shared/Page'
import { count } from '../../shared/number'
import { Readable } from '../../shared/Readable'
import { Ratio, StatusBadge, urgency } from '../../shared/Status'
import { Time } from '../../shared/Time'
import { summary } from '../../shared/steering'
import { EditLink } from '../edit/EditLink'
import { Saved } from '../edit/Saved'
import { useClientStates } from './clients'
import { type ServiceRow, ttlText, useServices } from './uses'
import { Go } from '../../shared/Go'

const route = getRouteApi('/app/services')

function TTL({ of }: { of: ServiceRow['service'] }) {
  return <span className="num">{ttlText(of.ttl, useServiceDefaults().ttl)}</span>
}

const columns: Column<ServiceRow>[] = [
  { key: 'name', title: 'Service', width: 'minmax(180px, 2fr)', sort: (r) => r.name, text: (r) => [r.name, readable(r.name), ...(r.service.names ?? [])].join(' '),
    cell: (r) => <><Go to="/services/$name" params={{ name: r.name }} size="sm" fw={600} className="mono">{r.name}</Go><Readable name={r.name} />{(r.service.names?.length ?? 0) > 1 && <Text span size="xs" c="dimmed"> and {r.service.names!.length - (r.service.name ? 0 : 1)} more names</Text>}</> },
  { key: 'state', title: 'State', width: '184px', sort: (r) => urgency[r.standing.state], cell: (r) => <StatusBadge state={r.standing.sign ?? r.standing.state} word={r.standing.word} /> },
  { key: 'health', title: 'Servers up', width: '116px', align: 'right', sort: (r) => workingShare(r.standing), cell: (r) => !unmonitoredWord(r.standing) && working(r.standing).all > 0 && <Ratio good={working(r.standing).up} all={working(r.standing).all} state={r.standing.state} /> },
  { key: 'since', title: 'Since', width: '128px', cell: (r) => r.standing.since ? <Time at={r.standing.since} /> : '' },
  { key: 'steer', title: 'Steering', width: 'minmax(160px, 2.3fr)', long: true, sort: (r) => summary(r.service.steer), text: (r) => `${summary(r.service.steer)} ${r.pools.join(' ')}`, cell: (r) => <Steering of={r.service} /> },
  { key: 'regions', title: 'Regions', width: 'minmax(120px, 1.4fr)', wrap: true, text: (r) => r.standing.regions.join(' '), sort: (r) => r.standing.regions.length, cell: (r) => <span style={{ color: 'var(--m-dim)' }} title={r.standing.regions.join(', ')}>{r.standing.regions.length > 3 ? `${r.standing.regions.length} regions` : r.standing.regions.join(', ')}</span> },
  { key: 'ttl', title: 'TTL', width: '110px', align: 'right', cell: (r) => <TTL of={r.service} /> },
]

const calmColumns = columns.filter((c) => c.key !== 'since')

function Steering({ of }: { of: ServiceRow['service'] }) {
  const outside = summary(of.steer)
  if (!of.inside) return outside
  const inside = `inside: ${summary(of.inside.steer)}`
  return <div className="twolines" title={`${outside}\n${inside}`.trim()}>{outside && <>{outside}<br /></>}{inside}</div>
}

const needsAttention = (r: ServiceRow) => r.standing.state !== 'up' && !r.standing.unmonitored

export default function Services() {
  const { q, only } = route.useSearch()
  const navigate = route.useNavigate()
  const { services, rows } = useServices(useClientStates())
  const shown = useMemo(() => (only === 'trouble' ? rows?.filter(needsAttention) : rows), [rows, only])
  const troubled = useMemo(() => rows?.filter(needsAttention).length ?? 0, [rows])
  const create = <EditLink to="/new/service">New service</EditLink>
  return (
    <Page title="Services"
      actions={<>{!!rows?.length && create}<CopyAs curl={{ path: '/services' }} cli="get services" json={services.data?.body} /></>}>
      <Saved />
      <Loaded of={services} lines={10}>
        {() => rows?.length === 0 ? (
          <EmptyState title="No services yet" command="meridian apply -f service.yaml" action={create}>
            A service is a hostname whose traffic Meridian directs. DNS queries for that hostname get the addresses of your healthy servers, chosen by priority, weight, distance, latency or client location.
          </EmptyState>
        ) : (
          <DataTable label="Services" rows={shown ?? []} columns={withOwners(rows?.some((r) => r.standing.since) ? columns : calmColumns, rows, (r) => r.service)} id={(r) => r.name} sortBy={{ key: 'name' }}
            open={(r) => void navigate({ to: '/services/$name', params: { name: r.name } })}
            filter={{ value: q ?? '', set: (v) => void navigate({ search: { q: v || undefined, only }, replace: true }), placeholder: 'Name, pool, region' }}
            tools={<SegmentedControl size="xs" value={only ?? 'all'} onChange={(v) => void navigate({ search: { q, only: v === 'all' ? undefined : v }, replace: true })} data={[{ value: 'all', label: 'All' }, { value: 'trouble', label: `Not up (${count(troubled)})` }]} />} />
        )}
      </Loaded>
    </Page>
  )
}
