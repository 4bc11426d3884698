import { useQuery } from '@tanstack/react-query'
import { getRouteApi } from '@tanstack/react-router'
import { useMemo } from 'react'

import type { Schemas } from '../../api/client'
import { serviceName } from '../../api/names'
import { get } from '../../api/queries'
import { CopyAs } from '../../shared/CopyAs'
import { type Column, DataTable } from '../../shared/DataTable'
import { EmptyState } from '../../shared/EmptyState'
import { Go } from '../../shared/Go'
import { readable } from '../../shared/idn'
import { count } from '../../shared/number'
import { Loaded } from '../../shared/Page'
import { Readable } from '../../shared/Readable'
import { Keys } from './Keys'
import { Outgoing } from './Outgoing'
import { PutZone } from './PutZone'
import { SecondaryZones } from './SecondaryZones'
import { SigningBadge } from './signing'
import type { Written } from './Warnings'
import { ZonesPage } from './ZonesPage'

const route = getRouteApi('/app/zones')
const bareName = (n: string) => n.replace(/\.$/, '')

interface Row { z: Schemas['ZoneSummary']; services: number }

const lists = { secondary: SecondaryZones, transfers: Outgoing, keys: Keys }

export default function ZoneLists() {
  const { tab } = route.useSearch()
  const List = tab ? lists[tab] : Zones
  return <List />
}

function Zones() {
  const { q } = route.useSearch()
  const navigate = route.useNavigate()
  const zones = useQuery(get('/zones'))
  const services = useQuery(get('/services')).data?.body.items
  const rows = useMemo<Row[]>(() => {
    const items = zones.data?.body.items ?? []
    const known = new Set(items.map((z) => bareName(z.name)))
    const steered = new Map<string, number>()
    for (const s of services ?? []) {
      const labels = serviceName(s).split('.')
      const zone = labels.map((_, i) => labels.slice(i).join('.')).find((n) => known.has(n))
      if (zone) steered.set(zone, (steered.get(zone) ?? 0) + 1)
    }
    return items.map((z) => ({ z, services: steered.get(bareName(z.name)) ?? 0 }))
  }, [zones.data, services])
  const columns = useMemo<Column<Row>[]>(() => [
    { key: 'name', title: 'Zone', width: 'minmax(200px, 2fr)', sort: (r) => r.z.name, text: (r) => `${r.z.name} ${readable(r.z.name) ?? ''}`, cell: (r) => <><Go to="/zones/$zone" params={{ zone: bareName(r.z.name) }} fw={600} className="mono">{bareName(r.z.name)}</Go><Readable name={bareName(r.z.name)} /></> },
    { key: 'source', title: 'Role', width: '110px', cell: (r) => (r.z.secondary ? 'secondary' : 'primary') },
    { key: 'dnssec', title: 'DNSSEC', width: '150px', sort: (r) => r.z.dnssec ?? '', cell: (r) => (r.z.secondary && r.z.dnssec === 'unsigned' ? 'set on its primary' : <SigningBadge state={r.z.dnssec} />) },
    { key: 'records', title: 'Records', align: 'right', width: '130px', sort: (r) => r.z.records, cell: (r) => <span className="num">{count(r.z.records)}</span> },
    { key: 'services', title: 'Steered by', align: 'right', width: '140px', sort: (r) => r.services, cell: (r) => <span className="num">{count(r.services)} service{r.services === 1 ? '' : 's'}</span> },
    { key: 'revision', title: 'Last changed in revision', align: 'right', width: 'minmax(170px, 1fr)', sort: (r) => r.z.revision, cell: (r) => <span className="num">{r.z.revision}</span> },
  ], [])
  const open = (zone: string, written?: Written) => void navigate({ to: '/zones/$zone', params: { zone: bareName(zone) }, state: { written } })
  return (
    <ZonesPage lead="The DNS zones that Meridian serves." actions={<>{zones.data?.body.items.length !== 0 && <PutZone done={open} />}<CopyAs curl={{ path: '/zones' }} cli="zone list" json={zones.data?.body} /></>}>
      <Loaded of={zones}>
        {({ body }) => body.items.length === 0
          ? <EmptyState title="No zones yet" command="meridian zone import example.com.zone" action={<PutZone done={open} />}>A zone holds the DNS records of a domain. Import a zone file or start with an empty zone, then add a service for each hostname whose traffic Meridian should direct.</EmptyState>
          : <DataTable label="Zones" rows={rows} columns={columns} id={(r) => r.z.name} sortBy={{ key: 'name' }} open={(r) => open(r.z.name)}
              filter={{ value: q ?? '', set: (v) => void navigate({ search: { q: v || undefined }, replace: true }), placeholder: 'Zone' }} />}
      </Loaded>
    </ZonesPage>
  )
}
