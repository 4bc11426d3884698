import { expect, test } from 'vitest'

import { detectionTime } from './model/detection'

test('the detection time agrees with the server’s', () => {
  expect(detectionTime({}, 1, 21)).toBe(21_000)
  expect(detectionTime({}, 3, 20)).toBe(35_000)
  for (const patient of [{ confirm: 'off' }, { holdDown: '1m' }, { resume: 'manual' }, { exclusive: true }])
    expect(detectionTime(patient, 3, 21)).toBe(35_000)
  expect(detectionTime({ fall: 4 }, 3, 21)).toBe(45_000)
  const confirming = { interval: '12s', timeout: '1s', confirm: '250ms' }
  expect(detectionTime(confirming, 1, 21)).toBe(14_250)
  expect(detectionTime(confirming, 3, 21)).toBe(6500)
})
