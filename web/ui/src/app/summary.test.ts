import { expect, test } from 'vitest'

import { type Summarized, summarize } from './summary'

const report = (tone: Summarized['tone'], down = 0) => ({ tone, headline: '', services: { down } }) as Summarized

test('the header is green only for a current report in which all is well', () => {
  expect(summarize(report('up'), false).state).toBe('up')
  expect(summarize(report('up'), true).state).toBe('unknown')
  expect(summarize(undefined, false).state).toBe('unknown')
  expect(summarize(report('degraded'), false).state).toBe('degraded')
  expect(summarize(report('down', 2), false)).toEqual({ state: 'down', text: '2 services down' })
})
