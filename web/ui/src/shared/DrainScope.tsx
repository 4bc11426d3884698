import { NativeSelect } from '@mantine/core'

import { useServicesOf } from '../api/poolServices'
import { poolOf, useServers } from '../api/servers'
import { some } from './number'
import { machineEndpoints } from './targets'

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
  const endpoints = machineEndpoints(target, servers)
  if (endpoints.size < 2 && !only) return null

  const choices = [...new Set([target, ...endpoints])].filter((id) => endpoints.has(id)).slice(0, most)
  const uses = Map.groupBy(
    choices.flatMap((id) => servicesOf([id])),
    (service) => service,
  )
  const data = choices.map((id) => {
    const services = servicesOf([id])
    const alone = services.length > 0 && services.every((service) => uses.get(service)!.length === 1)
    return { value: id, label: alone ? `Only ${some(services)}` : `Only ${servers.name(id)} in pool ${poolOf(id)}` }
  })

  return (
    <NativeSelect
      label="Applies to"
      data={[{ value: '', label: 'Every service on this server' }, ...data]}
      value={only}
      onChange={(e) => narrow(e.currentTarget.value || undefined)}
    />
  )
}
