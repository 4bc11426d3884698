import type { Schemas } from '../../api/client'
import type { State } from '../../shared/Status'

type Status = Pick<Schemas['StatusReport'], 'tone' | 'current' | 'services'>

/** How a real failover that is done stands, given the node's assessment. It is green only while all is well. */
export function doneResult(status?: Status): { state: State; trouble?: string } {
  if (!status) return { state: 'unknown', trouble: 'the health of services is not measured' }

  const { down, degraded, unknown, unmonitored } = status.services
  if (down > 0) return { state: 'down', trouble: down === 1 ? 'a service is down' : `${down} services are down` }
  if (status.tone === 'down') return { state: 'down', trouble: 'some clients get errors' }
  if (degraded > 0) return { state: 'degraded', trouble: 'some clients get errors' }
  if (!status.current || unknown + unmonitored > 0)
    return { state: 'unknown', trouble: 'the health of some services is not measured' }

  return { state: status.tone === 'up' ? 'up' : 'drained' }
}

/** The words for a real failover that is done. `inForce` tells whether any of its drains is left. */
export function doneWord({ state, trouble, inForce }: ReturnType<typeof doneResult> & { inForce?: boolean }): string {
  if (state === 'down') return `done; ${trouble}`
  return inForce ? 'done; its drains stay' : 'done'
}
