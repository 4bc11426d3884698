import { expect, test } from 'vitest'

import { usersVerdict } from './verdict'

const counts = (down: number, drained = 0) => ({ all: 3, short: 0, items: [], down, drained })

test.each([
  [counts(0), 0, false, 'up', 'All 3 services are up'],
  [counts(1, 1), 1, true, 'down', '1 of 3 services is down'],
  [counts(0, 2), 0, false, 'degraded', '2 of 3 services are running on drained endpoints'],
  [counts(0), 1, false, 'unknown', 'No service is known to be down'],
  [counts(0), 0, true, 'unknown', 'No service was down at the last update'],
  [undefined, 0, false, 'unknown', 'The state of your services is not known yet'],
])('%j with %d unmeasured, stale %s, is %s', (of, unmeasured, stale, state, headline) => {
  expect(usersVerdict(of, unmeasured, stale)).toMatchObject({ state, headline })
})
