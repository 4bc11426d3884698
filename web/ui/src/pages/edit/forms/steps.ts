import { type FieldSpec, type Spec, type VariantSpec, has, lacks } from '../fields/spec'
import { type Json, objectOf, only } from '../model/json'
import { webhook } from './Pool'

/** The names that a drill plan can refer to. */
export interface Choices {
  targets: string[]
  nodes: string[]
  conditions: string[]
  waits: string[]
}

export const targets = (key: string, c: Choices): FieldSpec => ({
  key,
  label: 'Targets',
  type: 'choices',
  options: c.targets,
  custom: /^(endpoint\/.+\/.|label\/.+=)/,
  hint: 'Regions, providers or pools',
  required: true,
  wide: true,
})

export const node = (key: string, c: Choices): FieldSpec => ({
  key,
  label: 'Node',
  type: 'choice',
  options: c.nodes,
  required: true,
})

export const conditions = (key: string, label: string, c: Choices): FieldSpec => ({
  key,
  label,
  type: 'choices',
  options: c.conditions,
  custom: /^\w+:./,
  wide: true,
  help: 'Choose a condition or type one, such as latency:region/NAME>250ms',
})

export const returnOver = (key: string): FieldSpec => ({
  key,
  label: 'Return traffic over',
  type: 'duration',
  hint: 'All at once',
  help: '9s to 168h',
})

export function ramp(c: Choices): VariantSpec {
  const pause = conditions('ramp/pauseWhen', 'Pause when', c)
  const start = (plan: Json) => (o: Json) => ({ ramp: { ...plan, ...only(objectOf(o.ramp), ['pauseWhen']) } })
  return {
    label: 'Move clients',
    keys: ['ramp'],
    variants: [
      { label: 'All at once', is: lacks('ramp'), start: () => ({}) },
      {
        label: 'In ten even steps',
        is: lacks('ramp/steps'),
        start: start({ over: '10m' }),
        fields: [
          { key: 'ramp/over', label: 'Drain over', type: 'duration', help: '9s to 168h', required: true },
          pause,
        ],
      },
      {
        label: 'In custom steps',
        is: has('ramp/steps'),
        start: start({ steps: [75, 50, 25, 0], every: '2m' }),
        fields: [
          {
            key: 'ramp/steps',
            label: 'Percent kept',
            type: 'numbers',
            help: 'Enter the percentage of traffic that remains after each step. The last number must be 0.',
            required: true,
          },
          { key: 'ramp/every', label: 'Time between steps', type: 'duration', help: '1s to 24h', required: true },
          pause,
        ],
      },
    ],
  }
}

export interface StepKind {
  key: string
  label: string
  help: string
  start: unknown
  fields?: Spec[]
}

/** The kinds of runbook step. `restorable` names the earlier steps that a restore can undo. */
export const stepKinds = (c: Choices, restorable: string[] = []): StepKind[] => [
  {
    key: 'lowerTTL',
    label: 'Lower TTLs',
    start: [],
    fields: [targets('lowerTTL', c)],
    help: 'Lowers each service’s TTL to its minimum, so that later steps move clients sooner. The step then waits until answers with the old TTL have expired.',
  },
  {
    key: 'drain',
    label: 'Drain',
    help: 'Removes the targets from all DNS answers.',
    start: [],
    fields: [targets('drain', c), ramp(c)],
  },
  {
    key: 'outage',
    label: 'Simulate an outage',
    help: 'Counts the health checks of the targets as timed out, and waits until they have left the answers.',
    start: [],
    fields: [targets('outage', c)],
  },
  {
    key: 'forceDown',
    label: 'Simulated outage, noticed at once',
    help: 'Simulates an outage that is noticed at once, without waiting for health checks.',
    start: [],
    fields: [targets('forceDown', c)],
  },
  {
    key: 'ignoreVantage',
    label: 'Ignore a node',
    help: 'Ignores the health check results from one probing node.',
    start: '',
    fields: [node('ignoreVantage', c)],
  },
  {
    key: 'silenceNode',
    label: 'Silence a nameserver',
    help: 'The node stops answering DNS queries.',
    start: '',
    fields: [node('silenceNode', c)],
  },
  { key: 'window', label: 'Cache expiry', help: 'Waits until cached answers expire.', start: true },
  {
    key: 'untilBelow',
    label: 'Traffic has left',
    help: 'Waits until cached DNS answers expire. The step then waits until traffic to the targets falls below the share that you choose.',
    start: '1%',
    fields: [
      {
        key: 'untilBelow',
        label: 'Share that may remain',
        options: ['0.1%', '1%', '5%', '10%'],
        custom: /^[\d.]+%$/,
        required: true,
      },
      { key: 'floor', label: 'Rate that always passes', type: 'number', hint: '0' },
    ],
  },
  {
    key: 'restore',
    label: 'Restore',
    help: 'Undoes one earlier step, or all of them.',
    start: 'all',
    fields: [
      {
        key: 'restore',
        label: 'Step to undo',
        type: 'choice',
        options: [...new Set(['all', ...restorable])],
        required: true,
      },
      returnOver('over'),
    ],
  },
  {
    key: 'webhook',
    label: 'Webhook',
    help: 'Sends an HTTP POST request and expects a 2xx response. If the request fails, Meridian retries for two minutes.',
    start: { url: '' },
    fields: webhook,
  },
  {
    key: 'approvals',
    label: 'Approval',
    help: 'Waits for other people to approve.',
    start: 1,
    fields: [{ key: 'approvals', label: 'Approvals needed', type: 'number', required: true }],
  },
  {
    key: 'waitFor',
    label: 'Wait for a condition',
    help: 'Waits until a target is up, or until your own monitoring sends Meridian an “up” status (a signal).',
    start: '',
    fields: [
      { key: 'waitFor', label: 'Condition', options: c.waits, custom: /^(signal:|up:endpoint\/)./, required: true },
    ],
  },
  {
    key: 'wait',
    label: 'Wait',
    help: 'Pauses the drill for a time between 1 second and 24 hours.',
    start: '5m',
    fields: [{ key: 'wait', label: 'Duration', type: 'duration', required: true }],
  },
  { key: 'parallel', label: 'In parallel', help: 'Runs several steps at the same time.', start: [] },
]
