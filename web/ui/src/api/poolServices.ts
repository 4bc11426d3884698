import { useQuery } from '@tanstack/react-query'
import { useMemo } from 'react'

import { serviceName } from './names'
import { get } from './queries'
import { poolOf } from './servers'
import { poolsOf } from './standing'

/** Returns a function that lists the services that use some endpoints, each once. */
export function useServicesOf(): (endpoints: readonly string[]) => string[] {
  const services = useQuery(get('/services')).data?.body.items
  const templates = useQuery(get('/templates')).data?.body.items

  return useMemo(() => {
    const trees = new Map(templates?.map((t) => [t.name, t.steer]))
    const byPool = new Map<string, string[]>()
    for (const service of services ?? []) {
      for (const pool of poolsOf(service, trees)) {
        if (!byPool.has(pool)) byPool.set(pool, [])
        byPool.get(pool)!.push(serviceName(service))
      }
    }

    return (endpoints) => {
      const lists = [...new Set(endpoints.map(poolOf))].map((pool) => byPool.get(pool) ?? [])
      return lists.length === 1 ? lists[0]! : [...new Set(lists.flat())]
    }
  }, [services, templates])
}
