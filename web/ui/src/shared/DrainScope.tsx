import { NativeSelect } from '@mantine/core'

import { useServicesOf } from '../api/poolServices'
import { poolOf, useServers } from '../api/servers'
import { some } from './number'

const most = 200 // choices

interface Props {
  target: string
  only?: string
  narrow: (endpoint?: string) => void
}

/** Offers to narrow a control from a whole server to one of its endpoints. */
export default function DrainScope({ target, only = '', narrow }: Props) {
  const servers = useServers()
  const servicesOf = useServicesOf()
  const endpoints = new Set(servers.of(target)?.addresses.flatMap((address) => servers.at(address)))
  if (endpoints.size < 2 && !only) return null

  const choices = [...new Set([target, ...endpoints])].filter((id) => endpoints.has(id)).slice(0, most)
  const data = [...Map.groupBy(choices, (id) => some(servicesOf([id])))].flatMap(([services, ids]) =>
    ids.map((id) => ({
      value: id,
      label: services && ids.length === 1 ? `Only ${services}` : `Only ${servers.name(id)} in pool ${poolOf(id)}`,
    })),
  )

  return (
    <NativeSelect
      label="Applies to"
      data={[{ value: '', label: 'Every service on this server' }, ...data]}
      value={only}
      onChange={(e) => narrow(e.currentTarget.value || undefined)}
    />
  )
}
