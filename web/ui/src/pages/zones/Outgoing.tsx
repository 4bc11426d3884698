import { Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'

import type { Schemas } from '../../api/client'
import { get } from '../../api/queries'
import { CopyAs } from '../../shared/CopyAs'
import { type Column, DataTable } from '../../shared/DataTable'
import { EmptyState } from '../../shared/EmptyState'
import { Go } from '../../shared/Go'
import { withOwners } from '../../shared/ManagedBy'
import { Loaded } from '../../shared/Page'
import { Panel } from '../../shared/Panel'
import { EditLink } from '../edit/EditLink'
import { peerColumns } from './Transfers'
import { ZonesPage } from './ZonesPage'

type Transfer = Schemas['ZoneTransfer']
type Peer = Schemas['TransferPeer'] & { zone: string }

const columns: Column<Transfer>[] = [
  {
    key: 'name',
    title: 'Name',
    sort: (t) => t.name,
    cell: ({ name }) => (
      <Go to="/edit/$kind/$name" params={{ kind: 'zone-transfer', name }} fw={600} className="mono">
        {name}
      </Go>
    ),
  },
  { key: 'zones', title: 'Zones', wrap: true, cell: (t) => <span className="mono">{t.zones.join(', ')}</span> },
  {
    key: 'to',
    title: 'Sent to',
    wrap: true,
    cell: (t) => [...(t.secondaries ?? []), ...(t.allow ?? [])].join(', ') || 'Anyone who has the key',
  },
  { key: 'key', title: 'TSIG key', cell: (t) => t.key ?? 'None' },
  {
    key: 'edit',
    title: '',
    width: '68px',
    align: 'right',
    cell: (t) => (
      <EditLink to={`/edit/zone-transfer/${t.name}`} size="compact-xs" variant="default">
        Edit
      </EditLink>
    ),
  },
]

const peers: Column<Peer>[] = [
  { key: 'zone', title: 'Zone', width: 'minmax(150px, 1fr)', cell: (p) => <span className="mono">{p.zone}</span> },
  ...peerColumns,
]
const most = 200

/** The settings that let other nameservers copy zones, and how current those servers are. */
export function Outgoing() {
  const transfers = useQuery(get('/zone-transfers'))
  const items = transfers.data?.body.items ?? []
  const create = <EditLink to="/new/zone-transfer">New outgoing transfer</EditLink>
  return (
    <ZonesPage
      tab="transfers"
      lead="Other nameservers, called secondaries, can copy these zones from Meridian."
      actions={
        items.length > 0 && (
          <>
            {create}
            <CopyAs curl={{ path: '/zone-transfers' }} cli="get zone-transfers" json={transfers.data?.body} />
          </>
        )
      }
    >
      <Loaded of={transfers}>
        {() =>
          items.length > 0 ? (
            <>
              <DataTable
                label="Outgoing transfers"
                rows={items}
                columns={withOwners(columns, items)}
                id={(t) => t.name}
              />
              <Peers />
            </>
          ) : (
            <EmptyState
              title="No outgoing transfers yet"
              command="meridian zone transfer enable example.com --to 192.0.2.53"
              action={create}
            >
              Meridian refuses every zone transfer until you allow it. Create an outgoing transfer so that a second DNS
              provider, or your own nameservers, can serve your zones too.
            </EmptyState>
          )
        }
      </Loaded>
    </ZonesPage>
  )
}

function Peers() {
  const status = useQuery({
    ...get('/transfers', { params: { query: { limit: most } } }),
    staleTime: 0,
    refetchInterval: 5_000,
  })
  return (
    <Panel
      title="Secondaries"
      note="Wait until a secondary has a current copy of the zone before you list it in the zone’s NS records."
    >
      <Loaded of={status}>
        {({ body: { items } }) => (
          <>
            <DataTable
              label="Secondaries"
              rows={items.flatMap((z) => z.secondaries.map((p): Peer => ({ ...p, zone: z.zone })))}
              columns={peers}
              id={(p) => `${p.zone} ${p.address}`}
              none="No server has transferred a zone yet."
            />
            {items.length >= most && (
              <Text size="xs" c="dimmed" mt="xs">
                This shows the first {most} zones. The page of each zone lists its own secondaries.
              </Text>
            )}
          </>
        )}
      </Loaded>
    </Panel>
  )
}
