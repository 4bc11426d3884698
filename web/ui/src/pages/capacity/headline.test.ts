import { expect, test } from 'vitest'

import type { PoolHealth } from '../../api/standing'
import { headline, regionsOut } from './headline'

const counts = { up: 0, degraded: 0, down: 0, drained: 0, unknown: 0 }
const group = (region: string, regionState: string) =>
  ({ pool: region, region, regionState, counts, unchecked: 0 }) as PoolHealth

const groups = [group('us', 'down'), group('eu', 'up'), group('ap', 'drained'), group('sa', 'degraded')]
const holds = 'region or provider fails, the other regions can take the traffic.'

test('the headline names the regions that are out already', () => {
  expect(headline('ok', [])).toBe(`If any one ${holds}`)
  expect(headline('ok', regionsOut(groups))).toBe(`us is already down. ap is already drained. If one more ${holds}`)
  expect(headline('stranded', regionsOut([...groups, group('af', 'down')]))).toBe(
    '3 regions are already down or drained. Some clients would have no available server left.',
  )
})

test('neither an assumed region nor servers without a region are out', () => {
  expect(regionsOut([...groups, group('', 'down')], ['up:region/us'])).toMatchObject([{ region: 'ap' }])
})
