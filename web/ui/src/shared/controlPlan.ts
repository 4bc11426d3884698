import type { Schemas } from '../api/client'
import { because, shell } from './CopyAs'

export type Action = 'drain' | 'share' | 'force-up' | 'force-down'

/** A control as its dialog holds it: the choices, and the text as it was typed. */
export interface ControlPlan {
  action: Action
  share: string
  pace: 'once' | 'even' | 'steps'
  over: string
  steps: string
  every: string
  pauseWhen: string[]
  backWhen: string[]
  start: 'now' | 'delay' | 'time'
  delay: string
  time: string // as a datetime-local input has it, in UTC if `utc` is set
  utc: boolean
  end: string // a duration, 'other' for `duration`, or '' for never
  duration: string
  giveWay: boolean
  force: boolean
  override: string[]
}

/** The defaults of `meridian drain`: at once, now, and until somebody lifts it. */
export const plainDrain: ControlPlan = {
  action: 'drain',
  share: '50',
  pace: 'once',
  over: '10m',
  steps: '',
  every: '2m',
  pauseWhen: [],
  backWhen: [],
  start: 'now',
  delay: '1h',
  time: '',
  utc: true,
  end: '',
  duration: '',
  giveWay: false,
  force: false,
  override: [],
}

export const verbs: Record<Action, string> = {
  drain: 'Drain',
  share: 'Limit traffic',
  'force-up': 'Force up',
  'force-down': 'Force down',
}

/** The title of the dialog: "Force pool web up?". */
export function question(action: Action, name: string): string {
  return {
    drain: `Drain ${name}?`,
    share: `Limit the traffic to ${name}?`,
    'force-up': `Force ${name} up?`,
    'force-down': `Force ${name} down?`,
  }[action]
}

/** Whether an action can be applied in steps. */
export const canRamp = (action: string): boolean => action === 'drain' || action === 'share'

/** A duration as the API reads it: "1 hour 30 min" is 1h30m. Returns undefined for other text, and for a number without a unit. */
export function durationOf(text: string): string | undefined {
  const short = text
    .trim()
    .toLowerCase()
    .replace(/\s*(second|sec|minute|min|hour|hr|day)s?/g, (word) => word.trim()[0]!)
    .replace(/\s+(?=[a-z])|(?<=[a-z])\s+/g, '')
  return /^(\d+(\.\d+)?[smhd])+$/.test(short) ? short : undefined
}

export const needsUnit = 'Enter a number and a unit, such as 90s, 10m or 2h.'

export type Request = Omit<Schemas['ControlRequest'], 'reason'>
export type Mistakes = Partial<Record<keyof ControlPlan, string>>

/** Turns a plan into a request at the node's time `now`. The request must not be sent if there are mistakes. */
export function requestOf(target: string, plan: ControlPlan, now: number): { request: Request; mistakes: Mistakes } {
  const mistakes: Mistakes = {}
  const duration = (key: 'over' | 'every' | 'delay' | 'duration') => {
    const value = durationOf(plan[key])
    if (!value) mistakes[key] = needsUnit
    return value
  }
  const request: Request = { target, action: plan.action }
  if (plan.action === 'share') {
    request.share = Number(/^\s*(\d+)\s*%?\s*$/.exec(plan.share)?.[1])
    if (!(request.share <= 100)) mistakes.share = 'Enter a whole number from 0 to 100.'
  }
  if (canRamp(plan.action) && plan.pace !== 'once') {
    const steps = plan.steps
      .split(/[\s,;%]+/)
      .filter(Boolean)
      .map(Number)
    if (plan.pace === 'steps' && (steps.length === 0 || !steps.every(Number.isInteger)))
      mistakes.steps = 'Enter whole percentages, separated by commas.'
    request.ramp = plan.pace === 'even' ? { over: duration('over') } : { steps, every: duration('every') }
    if (plan.pauseWhen.length > 0) request.ramp.pauseWhen = plan.pauseWhen
    if (plan.backWhen.length > 0) request.ramp.backWhen = plan.backWhen
  }
  if (plan.start === 'delay') request.startsIn = duration('delay')
  if (plan.start === 'time') {
    const seconds = Math.round((Date.parse(plan.time + (plan.utc ? 'Z' : '')) - now) / 1000)
    if (!(seconds > 0)) mistakes.time = 'Choose a date and time in the future.'
    request.startsIn = `${seconds}s`
  }
  if (plan.end) request.expiresIn = plan.end === 'other' ? duration('duration') : plan.end
  if (plan.giveWay && plan.action === 'drain') request.giveWay = true
  if (plan.force && canRamp(plan.action)) request.force = true
  if (plan.override.length > 0) request.override = plan.override
  return { request, mistakes }
}

/** A flag for each value that is set. */
export const flags = (name: string, ...values: (string | number | undefined)[]): string =>
  values.map((v) => (v ? ` --${name} ${shell(String(v))}` : '')).join('')

/** The command that makes the same request, after "meridian". */
export function commandOf(r: Request, reason: string): string {
  return [
    `${r.action.replace('-', ' ')} ${shell(r.target)}`,
    r.share === undefined ? '' : ` ${r.share}`,
    flags('over', r.ramp?.over),
    flags('steps', r.ramp?.steps?.join()),
    flags('every', r.ramp?.every),
    flags('pause-when', ...(r.ramp?.pauseWhen ?? [])),
    flags('back-when', ...(r.ramp?.backWhen ?? [])),
    flags('in', r.startsIn),
    flags('for', r.expiresIn),
    r.giveWay ? ' --give-way' : '',
    r.force ? ' --force' : '',
    flags('override', ...(r.override ?? [])),
    because(reason),
  ].join('')
}
