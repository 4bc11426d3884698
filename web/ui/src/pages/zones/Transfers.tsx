import { Stack, Text } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'

import { type Schemas, write } from '../../api/client'
import { get, useWrite } from '../../api/queries'
import { ConfirmAction } from '../../shared/ConfirmAction'
import { shell } from '../../shared/CopyAs'
import { type Column, DataTable } from '../../shared/DataTable'
import { Panel } from '../../shared/Panel'
import { type State, StatusBadge } from '../../shared/Status'
import { Time } from '../../shared/Time'

const looks: Record<string, State> = { current: 'up', behind: 'degraded', ahead: 'degraded', held: 'degraded', failing: 'down', expired: 'down', bogus: 'down' }
const badge = (state: string) => <StatusBadge state={looks[state] ?? 'unknown'} word={state} />
const refetchInterval = 10_000
const listed = 10

/** Where a secondary zone comes from, and how fresh it is. */
export function Source({ zone }: { zone: string }) {
  const params = { path: { name: zone } }
  const s = useQuery({ ...get('/secondary-zones/{name}/status', { params }), refetchInterval }).data?.body
  const refresh = useWrite(() => write('post', '/secondary-zones/{name}/refresh', { params }), ['/secondary-zones', '/zones'])
  if (!s) return null
  const hidden = (s.hidden ?? []).map((h) => `${h.name} ${h.type}`)
  return (
    <Panel title="Secondary zone" note={s.memberOf && `from catalog ${s.memberOf}`}
      actions={(
        <ConfirmAction label="Refresh" title={`Check the primaries of ${zone} now?`} needs="editor" reason="none" danger={false} run={refresh.mutateAsync}
          does={() => ({ cli: `zone secondary refresh ${shell(zone)}` })} />
      )}>
      <Stack gap={6} align="flex-start">
        {badge(s.state)}
        {s.primary && (
          <Text size="sm">
            Serial {s.serial} from <span className="mono">{s.primary}</span>, confirmed <Time at={s.refreshedAt} />.
            {s.expiresAt && <> Expiry: <Time at={s.expiresAt} />.</>} Edit its records on the primary.
          </Text>
        )}
        {s.state === 'bogus' && (
          <Text size="sm" c="var(--m-down-text)">Signatures expired <Time at={s.signaturesExpireAt} />. Sign the zone again on the primary.</Text>
        )}
        {s.problem && <Text size="sm" c="var(--m-down-text)">{s.problem}</Text>}
        {s.unanswered?.map((text) => <Text key={text} size="sm" c="var(--m-down-text)">{text}</Text>)}
        {hidden.length > 0 && <Text size="sm">Services hide these records: {hidden.slice(0, listed).join(', ')}{hidden.length > listed && ` and ${hidden.length - listed} more`}.</Text>}
      </Stack>
    </Panel>
  )
}

const columns: Column<Schemas['TransferPeer']>[] = [
  { key: 'address', title: 'Secondary', width: 'minmax(160px, 1fr)', cell: (p) => <span className="mono">{p.address}</span> },
  { key: 'state', title: 'State', width: 'minmax(160px, 2fr)', wrap: true, cell: (p) => <>{badge(p.state)}{p.problem && <Text size="xs" c="dimmed">{p.problem}</Text>}</> },
  { key: 'serial', title: 'Serial', width: '120px', align: 'right', cell: (p) => <span className="num">{p.serial}</span> },
  { key: 'checked', title: 'Checked', width: '130px', cell: (p) => <Time at={p.checkedAt} /> },
]

/** The nameservers that copy a zone from Meridian, if any may. */
export function Secondaries({ zone }: { zone: string }) {
  const status = useQuery({ ...get('/transfers', { params: { query: { zone } } }), refetchInterval }).data?.body.items[0]
  if (!status) return null
  return (
    <Panel title="Secondaries" note={`serial ${status.serial}; they ${status.followHealth ? 'follow' : 'do not follow'} failovers and drains`}>
      <DataTable label="Secondaries" rows={status.secondaries} columns={columns} id={(p) => p.address} none="No server has transferred this zone yet." />
    </Panel>
  )
}
