import type { Schemas } from '../../api/client'
import type { Failing } from '../../api/failing'
import { count } from '../../shared/number'
import type { State } from '../../shared/Status'

interface Verdict {
  state: State
  headline: string
  detail?: string
}

const services = (n: number) => `${count(n)} service${n === 1 ? '' : 's'}`
const are = (n: number) => (n === 1 ? 'is' : 'are')

/** Sums up what clients get. A service that nothing measures, or data that may be old, is never reported as fine. */
export function usersVerdict(counts: Schemas['ServiceCount'] | undefined, unmeasured: number, stale: boolean): Verdict {
  const old = stale ? 'This page may be out of date.' : undefined
  if (counts?.down === undefined)
    return { state: 'unknown', headline: 'The state of your services is not known yet', detail: old }
  const { all, down, drained = 0 } = counts
  if (down > 0) return { state: 'down', headline: `${count(down)} of ${services(all)} ${are(down)} down`, detail: old }
  if (drained > 0)
    return {
      state: 'degraded',
      headline: `${count(drained)} of ${services(all)} ${are(drained)} running on drained endpoints`,
      detail: old,
    }
  if (stale) return { state: 'unknown', headline: 'No service was down at the last update', detail: old }
  if (all === 0) return { state: 'unknown', headline: 'There are no services yet' }
  if (unmeasured > 0) {
    return {
      state: 'unknown',
      headline: 'No service is known to be down',
      detail: `Meridian cannot tell whether ${services(unmeasured)} ${are(unmeasured)} up, because the endpoints in use have no monitor or have not been checked yet.`,
    }
  }
  return {
    state: 'up',
    headline: all === 1 ? 'Your service is up' : `All ${services(all)} are up`,
    detail: 'Meridian has an available endpoint for every client.',
  }
}

/** Completes a sentence that begins with a failing service's name. */
export function servesText({ serves }: Failing, spec?: Schemas['Service']): string {
  if (serves === 'drained')
    return 'still sends some or all clients to drained endpoints, because no other endpoint is available for those clients.'
  if (serves === 'drained-down')
    return 'is down. Some or all clients are sent to endpoints that are both drained and down, because there are no others.'
  if (serves === 'nothing')
    return 'is down. No endpoint is available for some or all clients, so they get an empty answer.'
  const separate = [spec, spec?.inside].some(
    (side) => typeof (side?.lastResort ?? side?.steer?.lastResort) === 'object',
  )
  return separate
    ? 'is running on its last resort, which is the fallback that you configured. None of its usual endpoints is available for some or all clients.'
    : 'is down. No endpoint is available for some or all clients, so Meridian gives those clients a fallback answer (the last resort). That answer may include endpoints that are down.'
}
