import { Checkbox, NativeSelect, SimpleGrid, TagsInput, TextInput } from '@mantine/core'
import { useQuery } from '@tanstack/react-query'

import { get } from '../api/queries'
import { type Action, type ControlPlan, type Mistakes, canRamp } from './controlPlan'
import { useZone } from './prefs'

export interface OptionProps {
  plan: ControlPlan
  change: (next: Partial<ControlPlan>) => void
  mistakes: Mistakes
}

const options = (labels: Record<string, string>) => Object.entries(labels).map(([value, label]) => ({ value, label }))
const actions = options({ drain: 'Drain', share: 'Limit share', 'force-up': 'Force up', 'force-down': 'Force down' })
const paces = options({ once: 'All at once', even: 'Gradually', steps: 'In steps' })
const starts = options({ now: 'Now', delay: 'Delayed', time: 'At a time' })
const ends = options({
  '': 'Never',
  '1h': 'After 1 h',
  '2h': 'After 2 h',
  '8h': 'After 8 h',
  '24h': 'After 24 h',
  other: 'Custom',
})
const helpBelow = ['label', 'input', 'error', 'description'] as const

/** What a control does, how fast, and when it starts and ends. */
export function ControlOptions({ plan, change, mistakes }: OptionProps) {
  const [zone] = useZone()
  const text = (
    key: 'share' | 'over' | 'steps' | 'every' | 'delay' | 'time' | 'duration',
    label: string,
    description: string,
    type?: string,
  ) => (
    <TextInput
      label={label}
      description={description}
      type={type}
      inputWrapperOrder={[...helpBelow]}
      spellCheck={false}
      autoComplete="off"
      value={plan[key]}
      error={mistakes[key]}
      onChange={(e) => change({ [key]: e.currentTarget.value })}
    />
  )
  const pace = canRamp(plan.action) ? plan.pace : 'once'
  const last = plan.action === 'share' ? Number.parseInt(plan.share) || 0 : 0
  const quarters = [...new Set([3, 2, 1, 0].map((i) => last + Math.floor(((100 - last) * i) / 4)))].join(', ')
  const details = plan.action === 'share' || pace !== 'once' || plan.start !== 'now' || plan.end === 'other'
  return (
    <>
      <SimpleGrid cols={{ base: 2, sm: 4 }} spacing="xs">
        <NativeSelect
          label="Action"
          data={actions}
          value={plan.action}
          onChange={(e) => change({ action: e.currentTarget.value as Action, override: [] })}
        />
        <NativeSelect
          label="Move clients"
          data={paces}
          value={pace}
          disabled={!canRamp(plan.action)}
          onChange={(e) => change({ pace: e.currentTarget.value as ControlPlan['pace'], steps: quarters })}
        />
        <NativeSelect
          label="Start"
          data={starts}
          value={plan.start}
          onChange={(e) =>
            change({ start: e.currentTarget.value as ControlPlan['start'], utc: zone === 'utc', override: [] })
          }
        />
        <NativeSelect
          label="End automatically"
          data={ends}
          value={plan.end}
          onChange={(e) => change({ end: e.currentTarget.value })}
        />
      </SimpleGrid>
      {details && (
        <SimpleGrid cols={{ base: 1, sm: 2 }} spacing="xs">
          {plan.action === 'share' &&
            text(
              'share',
              'Percent to keep',
              'The target keeps this percentage of its usual clients. Meridian sends the rest to other servers.',
            )}
          {pace === 'even' && text('over', 'Spread over', 'New connections move in ten even steps during this time.')}
          {pace === 'steps' &&
            text('steps', 'Percent kept after each step', `The last percentage in the list must be ${last}.`)}
          {pace === 'steps' &&
            text('every', 'Time between steps', 'The first step happens as soon as this change starts.')}
          {plan.start === 'delay' && text('delay', 'Delay', 'You can schedule up to 90 days ahead.')}
          {plan.start === 'time' &&
            text(
              'time',
              `Start time (${plan.utc ? 'UTC' : 'your local time'})`,
              'You can schedule up to 90 days ahead.',
              'datetime-local',
            )}
          {plan.end === 'other' &&
            text(
              'duration',
              'End after',
              'Enter how long the change should last. Meridian then undoes it automatically.',
            )}
        </SimpleGrid>
      )}
      {pace !== 'once' && <Conditions plan={plan} change={change} />}
      {plan.action === 'drain' && (
        <Checkbox
          label="Use the drained servers if all others are down"
          description="Leave this off if you will shut down the drained servers."
          checked={plan.giveWay}
          onChange={(e) => change({ giveWay: e.currentTarget.checked })}
        />
      )}
    </>
  )
}

function Conditions({ plan, change }: Omit<OptionProps, 'mistakes'>) {
  const regions = useQuery(get('/regions')).data?.body.items ?? []
  const signals = useQuery(get('/signals')).data?.body.items ?? []
  const data = [
    ...regions.flatMap((r) => [`down:region/${r.name}`, `load:region/${r.name}>90`]),
    ...signals.map((s) => `signal:${s.name}`),
  ]
  const list = (key: 'pauseWhen' | 'backWhen', label: string, description: string) => (
    <TagsInput
      label={label}
      description={description}
      placeholder={plan[key].length ? undefined : 'Choose or type a condition'}
      inputWrapperOrder={[...helpBelow]}
      data={data}
      limit={40}
      value={plan[key]}
      onChange={(value) => change({ [key]: value })}
    />
  )
  return (
    <SimpleGrid cols={{ base: 1, sm: 2 }} spacing="xs">
      {list('pauseWhen', 'Pause when', 'Meridian stops moving more traffic while any of these conditions is true.')}
      {list('backWhen', 'Go back when', 'Meridian moves the traffic back if any of these conditions becomes true.')}
    </SimpleGrid>
  )
}
