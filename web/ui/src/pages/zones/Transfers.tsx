import { Stack, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'

import type { Schemas } from '../../api/client'
import { get } from '../../api/queries'
import { type Column, DataTable } from '../../shared/DataTable'
import { Go } from '../../shared/Go'
import { ManagedBy } from '../../shared/ManagedBy'
import { Panel } from '../../shared/Panel'
import { type State, StatusBadge } from '../../shared/Status'
import { Time } from '../../shared/Time'
import { SecondaryActions } from './SecondaryActions'

const looks: Record<string, State> = {
  current: 'up',
  behind: 'degraded',
  ahead: 'degraded',
  held: 'degraded',
  failing: 'down',
  expired: 'down',
  bogus: 'down',
}
export const TransferBadge = ({ state }: { state: string }) => (
  <StatusBadge state={looks[state] ?? 'unknown'} word={state} />
)
const refetchInterval = 10_000
const listed = 10

/** Where a secondary zone comes from, and how fresh it is. */
export function Source({ zone }: { zone: string }) {
  const params = { path: { name: zone } }
  const s = useQuery({ ...get('/secondary-zones/{name}/status', { params }), refetchInterval }).data?.body
  const settings = useQuery(get('/secondary-zones')).data?.body.items.find((z) => z.name === s?.name)
  if (!s) return null
  const hidden = (s.hidden ?? []).map((h) => `${h.name} ${h.type}`)
  return (
    <Panel
      title="Secondary zone"
      note={s.memberOf ? `from catalog ${s.memberOf}` : <ManagedBy of={settings} />}
      actions={<SecondaryActions status={s} />}
    >
      <Stack gap={6} align="flex-start">
        <TransferBadge state={s.state} />
        {s.primary && (
          <Text size="sm">
            Serial {s.serial} from <span className="mono">{s.primary}</span>, confirmed <Time at={s.refreshedAt} />.
            {s.expiresAt && (
              <>
                {' '}
                Expiry: <Time at={s.expiresAt} />.
              </>
            )}{' '}
            Edit its records on the primary.
          </Text>
        )}
        {s.state === 'bogus' && (
          <Text size="sm" c="var(--m-down-text)">
            Signatures expired <Time at={s.signaturesExpireAt} />. Sign the zone again on the primary.
          </Text>
        )}
        {s.problem && (
          <Text size="sm" c="var(--m-down-text)">
            {s.problem}
          </Text>
        )}
        {s.unanswered?.map((text) => (
          <Text key={text} size="sm" c="var(--m-down-text)">
            {text}
          </Text>
        ))}
        {hidden.length > 0 && (
          <Text size="sm">
            These records from the primary are not served, because a Meridian service answers for the same names:{' '}
            {hidden.slice(0, listed).join(', ')}
            {hidden.length > listed && ` and ${hidden.length - listed} more`}.
          </Text>
        )}
      </Stack>
    </Panel>
  )
}

export const peerColumns: Column<Schemas['TransferPeer']>[] = [
  {
    key: 'address',
    title: 'Secondary',
    width: 'minmax(160px, 1fr)',
    cell: (p) => <span className="mono">{p.address}</span>,
  },
  {
    key: 'state',
    title: 'State',
    width: 'minmax(160px, 2fr)',
    wrap: true,
    cell: (p) => (
      <div>
        <TransferBadge state={p.state} />
        {p.problem && (
          <Text size="xs" c="dimmed">
            {p.problem}
          </Text>
        )}
      </div>
    ),
  },
  {
    key: 'serial',
    title: 'Serial',
    width: '120px',
    align: 'right',
    cell: (p) => <span className="num">{p.serial}</span>,
  },
  { key: 'checked', title: 'Checked', width: '130px', cell: (p) => <Time at={p.checkedAt} /> },
]

/** The nameservers that copy a zone from Meridian, if any may. */
export function Secondaries({ zone }: { zone: string }) {
  const status = useQuery({ ...get('/transfers', { params: { query: { zone } } }), refetchInterval }).data?.body
    .items[0]
  if (!status) return null
  return (
    <Panel
      title="Secondaries"
      note={`Meridian serves serial ${status.serial}. Automatic failovers and drains ${status.followHealth ? 'are' : 'are not'} passed on to these secondaries.`}
      actions={
        <Go to="/zones" search={{ tab: 'transfers' }}>
          Outgoing transfers
        </Go>
      }
    >
      <DataTable
        label="Secondaries"
        rows={status.secondaries}
        columns={peerColumns}
        id={(p) => p.address}
        none="No server has transferred this zone yet."
      />
    </Panel>
  )
}
