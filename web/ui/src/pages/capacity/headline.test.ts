import { expect, test } from 'vitest'

import { type PoolHealth, standing } from '../../api/standing'
import { headline, regionsOut } from './headline'

const counts = { up: 0, degraded: 0, down: 0, drained: 0, unknown: 0 }
const standings = (states: Record<string, PoolHealth['state']>) =>
  new Map(
    Object.entries(states).map(([region, state]) => [
      region,
      standing([{ pool: region, region, state, counts, unchecked: 0 }]),
    ]),
  )

const states = { us: 'down', eu: 'up', ap: 'drained', sa: 'degraded' } as const
const holds = 'region or provider fails, the other regions can take the traffic.'

test('the headline names the regions that are out already', () => {
  expect(headline('ok', [])).toBe(`If any one ${holds}`)
  expect(headline('ok', regionsOut(standings(states)))).toBe(
    `us is already down. ap is already drained. If one more ${holds}`,
  )
  expect(headline('stranded', regionsOut(standings({ ...states, af: 'down' })))).toBe(
    '3 regions are already down or drained. If one more region or provider fails, some clients could have no available server left.',
  )
})

test('neither an assumed region nor servers without a region are out', () => {
  expect(regionsOut(standings({ ...states, '': 'down' }), ['up:region/us'])).toMatchObject([{ region: 'ap' }])
})
