import { Stack, Text } from '@mantine/core'

import { useAddresses } from '../../api/addresses'
import type { Schemas } from '../../api/client'
import { type Column, DataTable } from '../../shared/DataTable'
import { EndpointLink } from '../../shared/EndpointLink'
import { count } from '../../shared/number'
import { Panel } from '../../shared/Panel'
import { StatusBadge } from '../../shared/Status'
import { Time } from '../../shared/Time'
import { Folded } from './Folded'
import css from './Incident.module.css'

type Server = Schemas['IncidentServer']

function Condition({ of: { condition, failures } }: { of: Server }) {
  const word = condition.replace('-', ' ') + (failures > 1 ? `, ${count(failures)} times` : '')
  return <StatusBadge state={condition === 'down' ? 'down' : 'degraded'} word={word} />
}

const columns = (addresses: Map<string, string[]>, unrecovered: string): Column<Server>[] => [
  {
    key: 'server',
    title: 'Server',
    width: 'minmax(150px, 1.2fr)',
    wrap: true,
    cell: (s) => <EndpointLink id={s.endpoint} addresses={s.address ? [s.address] : addresses.get(s.endpoint)} />,
  },
  {
    key: 'error',
    title: 'Error',
    width: 'minmax(180px, 2fr)',
    wrap: true,
    long: true,
    cell: (s) => s.error ?? 'not recorded',
  },
  { key: 'condition', title: 'Condition', width: '150px', cell: (s) => <Condition of={s} /> },
  { key: 'region', title: 'Region', width: 'minmax(120px, 0.7fr)', cell: (s) => s.region },
  { key: 'began', title: 'Failed', width: '200px', cell: (s) => <Time at={s.began} full /> },
  {
    key: 'recovered',
    title: 'Recovered',
    width: '200px',
    cell: (s) => (s.recovered ? <Time at={s.recovered} full /> : unrecovered),
  },
]

/** The servers that failed in an incident, with their errors. */
export function Servers({ servers, total, ongoing }: { servers: readonly Server[]; total: number; ongoing: boolean }) {
  const addresses = useAddresses()
  return (
    <Panel title="Failed servers" note={total > 1 && count(total)}>
      {servers.length === 0 ? (
        <Text size="sm" c="dimmed">
          The record of this incident names no servers.
        </Text>
      ) : (
        <Stack gap="xs" className={css.servers}>
          <Folded of={servers} total={total} most={5} noun="servers">
            {(shown) => (
              <DataTable
                label="Failed servers"
                rows={shown}
                columns={columns(addresses, ongoing ? 'not yet' : 'not seen')}
                id={(s) => s.endpoint + (s.address ?? '')}
              />
            )}
          </Folded>
        </Stack>
      )}
    </Panel>
  )
}
