import { useQuery } from '@tanstack/react-query'

import { loadsQuery } from './loads'
import { Time } from './Time'

/** Shows when the oldest load of a region, pool or server was reported. A report stays valid for as long as it says. */
export function LoadsTime() {
  const reports = useQuery(loadsQuery).data?.body.items.filter((r) => !r.target.startsWith('service/')) ?? []
  const oldest = reports.reduce((at, r) => Math.min(at, Date.parse(r.at)), Infinity)
  return reports.length > 0 && <Time at={oldest} />
}
