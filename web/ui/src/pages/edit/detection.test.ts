import { expect, test } from 'vitest'

import { detectionTime } from './model/detection'

test('the detection time agrees with the server’s', () => {
  expect(detectionTime({}, 3)).toBe(35_000)
  const confirming = { interval: '12s', timeout: '1s', confirm: '250ms' }
  expect(detectionTime(confirming, 1)).toBe(14_250)
  expect(detectionTime(confirming, 3)).toBe(6500)
})
