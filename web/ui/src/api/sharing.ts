import { useQueries, useQuery } from '@tanstack/react-query'

import { servicesAt } from '../shared/targets'
import { bare } from './names'
import { get } from './queries'

/** Finds who else uses some addresses, beside the endpoint or pool whose ID is `own`. */
export function useSharing(own: string, addresses: string[]) {
  const config = useQuery(get('/config')).data?.body
  const lists = useQueries({ queries: addresses.map((address) => get('/servers', { params: { query: { address } } })) })
  const servers = lists.map((list) => (config && list.data?.body.items) ?? [])

  const byAddress = servers.map((list) => list.flatMap((s) => s.endpoints))
  const endpoints = [...new Set(byAddress.flat())].filter((id) => !`${id}/`.startsWith(`endpoint/${bare(own)}/`))
  const covered = new Set(config && endpoints.length > 0 ? servicesAt(config, own) : [])
  const services = [...new Set(servers.flat().flatMap((s) => s.services))].filter((name) => !covered.has(name))

  return {
    users: endpoints.length > 0 && services.length > 0 ? services : endpoints, // services, or failing that endpoints
    pending: lists.some((list) => list.isPending),
    error: lists.find((list) => list.error)?.error,
  }
}
