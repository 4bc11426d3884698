import { Checkbox, NativeSelect, SimpleGrid, Stack } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'
import { useId, useState } from 'react'

import { typedAddresses } from '../../../api/addresses'
import { get } from '../../../api/queries'
import { EditBox, Field } from './EditBox'
import { useEdit } from './useEdit'

const mostOffered = 100 // services

/** Adds a server to a service, and to any that share its other servers. */
export default function AddServer({ service, pools, close }: { service: string; pools: string[]; close: () => void }) {
  const regions = useQuery(get('/regions')).data?.body.items.map((r) => r.name) ?? []
  const servers = useQuery(get('/servers', { params: { query: { service } } })).data?.body.items
  const related = [...new Set(servers?.flatMap((s) => s.services))].filter((name) => name !== service).sort()

  const [address, setAddress] = useState('')
  const [region, setRegion] = useState('')
  const [place, setPlace] = useState('')
  const [pool, setPool] = useState('')
  const [failover, setFailover] = useState(false)
  const [others, setOthers] = useState<string[]>([])
  const list = useId()

  const server = { address: typedAddresses(address).join('+'), region: region.trim(), place: place.trim() }
  const outline = { action: 'addServer', services: [service, ...others], servers: [server], pool, failover }
  const edit = useEdit(server.address && server.region ? outline : undefined, close)
  const isNew = server.region && !regions.includes(server.region)

  return (
    <EditBox
      edit={edit}
      title={`Add a server to ${service}`}
      submit="Add server"
      close={close}
      fields={['/servers/0/address', '/servers/0/region', '/servers/0/place', '/pool', '/failover']}
    >
      <SimpleGrid cols={{ base: 1, sm: 2 }} spacing="xs">
        <Field
          label="Address"
          required
          data-autofocus
          description="Its IP addresses, or a hostname"
          value={address}
          set={setAddress}
          error={edit.errorAt('/servers/0/address')}
        />
        <Field
          label="Region"
          required
          list={list}
          description="Choose one, or name a new one, such as us-west"
          value={region}
          set={setRegion}
          error={edit.errorAt('/servers/0/region')}
        />
      </SimpleGrid>
      <datalist id={list}>
        {regions.map((name) => (
          <option key={name}>{name}</option>
        ))}
      </datalist>
      {(isNew || place || edit.errorAt('/servers/0/place')) && (
        <Field
          label="Location"
          placeholder="Automatic"
          description="Where the region is: a city, an airport code or a cloud region"
          value={place}
          set={setPlace}
          error={edit.errorAt('/servers/0/place')}
        />
      )}
      {(pool || edit.errorAt('/pool')) && (
        <NativeSelect
          label="Pool"
          data={[{ value: '', label: 'Automatic' }, ...pools]}
          value={pool}
          error={edit.errorAt('/pool')}
          onChange={(e) => setPool(e.currentTarget.value)}
        />
      )}
      {(failover ||
        edit.errorAt('/failover') ||
        (pools.length === 1 && server.region && !servers?.some((s) => s.region === server.region))) && (
        <Checkbox
          label="Use this region only for failover"
          checked={failover}
          error={edit.errorAt('/failover')}
          onChange={(e) => setFailover(e.currentTarget.checked)}
        />
      )}
      {related.length > 0 && (
        <Checkbox.Group
          label="Also add it to"
          description="These services share servers with this one."
          value={others}
          onChange={setOthers}
        >
          <Stack gap={6} p={4} mah={140} style={{ overflowY: 'auto' }}>
            {related.slice(0, mostOffered).map((name) => (
              <Checkbox key={name} value={name} label={name} />
            ))}
          </Stack>
        </Checkbox.Group>
      )}
    </EditBox>
  )
}
