import { Group } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useMemo, useState } from 'react'

import type { Schemas } from '../../api/client'
import { get } from '../../api/queries'
import { CopyAs } from '../../shared/CopyAs'
import { type Column, DataTable } from '../../shared/DataTable'
import { EmptyState } from '../../shared/EmptyState'
import { Loaded } from '../../shared/Page'
import { StatusBadge } from '../../shared/Status'
import { Time } from '../../shared/Time'
import { DeleteKey, EditKey, NewKey, RetireKey, RollKey, ShownOnce } from './KeyActions'
import type { KeySecret } from './keyFormats'
import { ZonesPage } from './ZonesPage'

/** The TSIG keys that sign zone transfers and dynamic updates. */
export function Keys() {
  const keys = useQuery({ ...get('/tsig-keys'), staleTime: 0, refetchInterval: 10_000 })
  const [made, setMade] = useState<KeySecret>()
  const columns = useMemo<Column<Schemas['TSIGKey']>[]>(
    () => [
      {
        key: 'name',
        title: 'Key',
        width: 'minmax(130px, 1fr)',
        sort: (k) => k.name,
        cell: (k) => <b className="mono">{k.name}</b>,
      },
      {
        key: 'state',
        title: 'State',
        width: '110px',
        cell: (k) => <StatusBadge state={k.rolling ? 'drained' : 'up'} word={k.rolling ? 'rolling' : 'active'} />,
      },
      { key: 'algorithm', title: 'Algorithm', width: '120px', cell: (k) => k.algorithm },
      { key: 'age', title: 'Secret set', width: '140px', cell: (k) => <Time at={k.rolledAt ?? k.createdAt} /> },
      {
        key: 'used',
        title: 'Used by',
        width: 'minmax(130px, 1.3fr)',
        wrap: true,
        cell: (k) => k.usedBy?.join(', ') || 'No transfer',
      },
      {
        key: 'grants',
        title: 'May update',
        width: 'minmax(130px, 1.3fr)',
        wrap: true,
        cell: (k) =>
          k.grants.slice(0, 3).join('; ') + (k.grants.length > 3 ? ` and ${k.grants.length - 3} more` : '') ||
          'Nothing',
      },
      {
        key: 'act',
        title: '',
        width: '190px',
        align: 'right',
        cell: (k) => (
          <Group gap={6} justify="flex-end" wrap="nowrap">
            <EditKey of={k} />
            {k.rolling ? <RetireKey of={k} /> : <RollKey of={k} show={setMade} />}
            <DeleteKey of={k} />
          </Group>
        ),
      },
    ],
    [],
  )
  return (
    <ZonesPage
      tab="keys"
      lead="A TSIG key is a shared secret that signs zone transfers and dynamic updates."
      actions={
        <>
          <NewKey button={{ variant: 'filled' }} />
          <CopyAs curl={{ path: '/tsig-keys' }} cli="tsig list" json={keys.data?.body} />
        </>
      }
    >
      <Loaded of={keys}>
        {({ body: { items } }) =>
          items.length > 0 ? (
            <DataTable label="TSIG keys" rows={items} columns={columns} id={(k) => k.name} />
          ) : (
            <EmptyState title="No TSIG keys yet" command="meridian tsig create transfer">
              Choose New TSIG key to create a key or to import an existing one. Other nameservers, DHCP servers and
              certificate clients can then use the key.
            </EmptyState>
          )
        }
      </Loaded>
      <ShownOnce made={made} close={() => setMade(undefined)} />
    </ZonesPage>
  )
}
