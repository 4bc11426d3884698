import { Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { getRouteApi } from '@tanstack/react-router'

import type { Schemas } from '../../api/client'
import { get } from '../../api/queries'
import { CopyAs } from '../../shared/CopyAs'
import { type Column, DataTable } from '../../shared/DataTable'
import { EmptyState } from '../../shared/EmptyState'
import { Go } from '../../shared/Go'
import { withOwners } from '../../shared/ManagedBy'
import { count } from '../../shared/number'
import { Loaded } from '../../shared/Page'
import { Time } from '../../shared/Time'
import { EditLink } from '../edit/EditLink'
import { Held, SecondaryActions } from './SecondaryActions'
import { TransferBadge } from './Transfers'
import { ZonesPage } from './ZonesPage'

type Row = Schemas['SecondaryStatus'] & { settings?: Schemas['SecondaryZone'] }

const route = getRouteApi('/app/zones')

const columns: Column<Row>[] = [
  {
    key: 'name',
    title: 'Zone',
    width: 'minmax(150px, 1fr)',
    sort: (s) => s.name,
    text: (s) => s.name,
    cell: (s) =>
      s.catalog ? (
        <b className="mono">{s.name}</b>
      ) : (
        <Go to="/zones/$zone" params={{ zone: s.name }} fw={600} className="mono">
          {s.name}
        </Go>
      ),
  },
  {
    key: 'state',
    title: 'State',
    width: 'minmax(130px, 1.5fr)',
    wrap: true,
    sort: (s) => s.state,
    text: (s) => s.state,
    cell: (s) => (
      <div>
        <TransferBadge state={s.state} />
        {s.problem && (
          <Text size="xs" c="dimmed">
            {s.problem}
          </Text>
        )}
      </div>
    ),
  },
  {
    key: 'from',
    title: 'Copied from',
    width: 'minmax(130px, 1fr)',
    wrap: true,
    cell: (s) =>
      s.memberOf ? `catalog ${s.memberOf}` : <span className="mono">{s.settings?.primaries.join(', ')}</span>,
  },
  {
    key: 'size',
    title: 'Contains',
    width: '120px',
    cell: (s) => (s.catalog ? `${count(s.members ?? 0)} zones` : `${count(s.records)} records`),
  },
  { key: 'fresh', title: 'Last confirmed', width: '120px', cell: (s) => <Time at={s.refreshedAt} /> },
  {
    key: 'act',
    title: '',
    width: '300px',
    align: 'right',
    long: true,
    cell: (s) => <SecondaryActions status={s} size="compact-xs" removable />,
  },
]

/** The zones and catalogs that Meridian copies from other nameservers. */
export function SecondaryZones() {
  const { q = '' } = route.useSearch()
  const navigate = route.useNavigate()
  const status = useQuery({
    ...get('/secondary-status'),
    staleTime: 0,
    refetchInterval: (query) =>
      query.state.data?.body.items.some((s) => s.pending || s.state === 'loading') ? 2_000 : 10_000,
  })
  const settings = new Map(useQuery(get('/secondary-zones')).data?.body.items.map((z) => [z.name, z]))
  const rows = (status.data?.body.items ?? []).map((s): Row => ({ ...s, settings: settings.get(s.name) }))
  const create = <EditLink to="/new/secondary-zone">New secondary zone</EditLink>
  return (
    <ZonesPage
      tab="secondary"
      lead="Meridian copies these zones from your other nameservers, and can add health checks and automatic failover to hostnames in them."
      actions={
        rows.length > 0 && (
          <>
            {create}
            <CopyAs curl={{ path: '/secondary-status' }} cli="zone secondary status" json={status.data?.body} />
          </>
        )
      }
    >
      {rows
        .filter((s) => s.catalog)
        .map((s) => (
          <Held key={s.name} status={s} />
        ))}
      <Loaded of={status}>
        {() =>
          rows.length > 0 ? (
            <DataTable
              label="Secondary zones"
              rows={rows}
              columns={withOwners(columns, rows, (s) => s.settings)}
              id={(s) => s.name}
              filter={{
                value: q,
                placeholder: 'Zone, state',
                set: (v) => void navigate({ search: { tab: 'secondary', q: v || undefined }, replace: true }),
              }}
            />
          ) : (
            <EmptyState
              title="No secondary zones yet"
              command="meridian zone secondary add example.org --primary 192.0.2.53"
              action={create}
            >
              Add a secondary zone to try Meridian while your current nameserver stays in charge of the records. To
              finish the migration later, promote the zone. Meridian then becomes the primary nameserver.
            </EmptyState>
          )
        }
      </Loaded>
    </ZonesPage>
  )
}
