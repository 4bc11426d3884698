// @vitest-environment node
import { AssertionError } from 'node:assert'

import { errors } from 'playwright-core'
import { describe, expect, test } from 'vitest'

import { mayRepeat, runWithRepeat } from './repeat.mjs'
import { until } from './until.mjs'

/** The error with which `until` gives up, when each try throws `error`. */
const givenUp = (error) => until('it is ready', () => Promise.reject(error), -1).catch((thrown) => thrown)

const browserTimeout = new errors.TimeoutError('locator.waitFor: Timeout 30000ms exceeded.')
const waitTimeout = await givenUp(new Error('not yet'))
const earlyExit = await givenUp(Object.assign(new Error('the demo ended'), { fatal: true }))
const wrongResult = new AssertionError({ message: 'Timeout 30000ms exceeded: address already in use' })
const busyLog = 'listen tcp 127.0.0.1:8080: bind: address already in use'

/** An attempt whose only failure is a timeout, unless `changes` say otherwise. */
const failure = (changes) => ({
  outcome: 'fail',
  output: 'first\n',
  error: browserTimeout,
  started: true,
  findings: [],
  logs: ['ready\n'],
  ...changes,
})

describe('mayRepeat', () => {
  test.each([
    ['a wait of the browser timed out', {}],
    ['until timed out', { error: waitTimeout }],
    ['the world did not start in time', { started: false, error: waitTimeout }],
    ['a node found its port busy', { started: false, error: earlyExit, logs: [busyLog] }],
    ['a backend found its port busy', { started: false, error: new Error('EADDRINUSE: address already in use') }],
    ['a log speaks of panic mode', { logs: ['the pool is in panic mode, because of panicThreshold'] }],
  ])('repeats if %s', (_, changes) => {
    expect(mayRepeat(failure(changes))).toBe(true)
  })

  test.each([
    ['nothing was thrown', { error: undefined }],
    ['an assertion failed, whatever it says', { error: wrongResult }],
    ['the story threw', { error: new Error('the weight is 90'), logs: [busyLog] }],
    ['there is a finding too', { findings: ['console, /: TypeError'] }],
    ['the world died', { died: true }],
    ['the world ended as it started', { started: false, error: earlyExit }],
    ['any node panicked', { logs: ['ready\n', 'ready\npanic: nil map\n'] }],
    ['a node recovered from a panic', { logs: ['level=ERROR msg="cannot assess a state" panic="nil map"'] }],
    ['a node logged a panic as JSON', { logs: ['{"level":"ERROR","panic":"nil map"}'] }],
    ['the compiler panicked', { logs: ['err="the compiler panicked, which is a bug"'] }],
    ['the runtime gave up', { logs: ['fatal error: concurrent map writes'] }],
    ['a signal crashed a node', { logs: ['ready\nSIGSEGV: segmentation violation\n'] }],
    ['there was a data race', { logs: ['WARNING: DATA RACE'] }],
    ['a panic came with the busy port', { started: false, error: earlyExit, logs: [busyLog, 'panic: nil map'] }],
  ])('does not repeat if %s', (_, changes) => {
    expect(mayRepeat(failure(changes))).toBe(false)
  })
})

describe('runWithRepeat', () => {
  const pass = { outcome: 'pass' }
  const run = (...attempts) => runWithRepeat(async () => attempts.shift())

  test('a pass after a timeout is flaky, with the first output', async () => {
    expect(await run(failure(), pass)).toMatchObject({ outcome: 'flaky', output: 'first\n' })
  })

  test('a second timeout fails, with both outputs', async () => {
    const result = await run(failure(), failure({ output: 'second\n' }), pass)

    expect(result.outcome).toBe('fail')
    expect(result.output).toMatch(/^first\n.*second\n$/s)
  })

  test('a wrong result stays a failure', async () => {
    expect(await run(failure({ error: wrongResult }), pass)).toMatchObject({ outcome: 'fail', output: 'first\n' })
  })
})
