import { Alert, List, Stack, Text } from '@mantine/core'
import { useDebouncedValue, useMediaQuery } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'
import { useEffect, useState } from 'react'

import { type Schemas, write } from '../api/client'
import { serverTime } from '../api/clock'
import { problemOf } from '../api/problem'
import { get } from '../api/queries'
import { groupBy } from '../api/standing'
import { ControlOptions, type OptionProps } from './ControlOptions'
import { type ControlPlan, requestOf } from './controlPlan'
import { EffectOf } from './Effect'
import { ErrorBox } from './ErrorBox'
import { LoadBars } from './LoadBars'
import { count } from './number'
import { OverrideRules } from './OverrideRules'

interface Props extends OptionProps {
  target: string
  services: string[]
  setRejected: (rejected: boolean) => void
}

function explanation({ action, start, pace }: ControlPlan): string {
  const when = start === 'now' ? 'now' : 'at the start time'
  const how = pace === 'once' ? when : `step by step, beginning ${when}`
  return {
    drain: `Meridian removes these endpoints from DNS answers ${how}. Clients keep using cached answers until the TTL expires.`,
    share: `Meridian sends some of this target’s clients to the next best endpoints ${how}. Clients who have no other endpoint keep using this target.`,
    'force-up': `Starting ${when}, Meridian treats these endpoints as up, whatever their health checks say.`,
    'force-down': `Starting ${when}, Meridian treats these endpoints as down, whatever their health checks say.`,
  }[action]
}

/** A dry run of the control, shortly after the last keystroke. `rejected` is never about earlier input. */
function useRehearsal(target: string, plan: ControlPlan) {
  const [settled] = useDebouncedValue(plan, 300)
  const { request, mistakes } = requestOf(target, settled, serverTime(Date.now()))
  const valid = Object.keys(mistakes).length === 0
  const { data, error } = useQuery({
    queryKey: ['/controls', 'rehearsal', target, settled], enabled: valid, retry: false, gcTime: 0, placeholderData: (old) => old,
    queryFn: async () => (await write('post', '/controls', { params: { query: { dryRun: true } }, body: { ...request, reason: 'rehearsal' } })).body as Schemas['ControlRehearsal'],
  })
  const assume = mistakes.share ? undefined : `${request.action}:${target}${request.share === undefined ? '' : `=${request.share}`}`
  return { result: valid && !error ? data : undefined, error, assume, rejected: settled === plan && !!error && ![0, 503].includes(problemOf(error).status) }
}

/** The options of a control, whom it would move, and what is remarkable about it. */
export default function DrainOutlook({ target, services, plan, change, mistakes, setRejected }: Props) {
  const { result, error, assume, rejected } = useRehearsal(target, plan)
  useEffect(() => setRejected(rejected), [rejected, setRejected])
  const outages = result?.outages ?? []
  const warnings = (result?.warnings ?? []).filter((w) => !outages.includes(w))
  const forecast = result?.capacity
  const narrow = useMediaQuery('(max-width: 48em)', false, { getInitialValueInEffect: false })
  const [unfolded, setUnfolded] = useState(false)
  const regions = groupBy(useQuery(get('/pool-health')).data?.body.items ?? [], (g) => g.region)
  const down = new Set([...regions].filter(([, s]) => s.count.down > 0 && s.count.up + s.count.degraded + s.count.unknown === 0).map(([name]) => name))
  const one = (s: string) => assume && <EffectOf key={s} service={s} down={down} assume={[assume]} rows={services.length > 1 ? 2 : 6} />
  const first = narrow ? 1 : 3 // so that the reason and the button stay in sight
  const others = services.length > 3 && <Text size="sm" c="dimmed" style={{ overflowWrap: 'anywhere' }}>and {count(services.length - 3)} more services: {services.slice(3, 9).join(', ')}{services.length > 9 ? ' …' : ''}</Text>
  return (
    <>
      {outages.length > 0 && <Alert color="red" variant="light" title={`Some clients have no other endpoint after this ${plan.action === 'drain' ? 'drain' : 'change'}`}><List size="sm">{outages.map((w) => <List.Item key={w}>{w}</List.Item>)}</List></Alert>}
      <Text size="sm">{explanation(plan)}{!narrow && plan.action === 'drain' && ' The overview shows when you can safely power off the drained servers.'}</Text>
      {services.slice(0, first).map(one)}
      {narrow && services.length > 1 ? (
        <details className="reasons" onToggle={(e) => setUnfolded(e.currentTarget.open)}>
          <summary>{count(services.length - 1)} more service{services.length === 2 ? '' : 's'}</summary>
          {unfolded && <Stack gap="md" mt={6}>{services.slice(1, 3).map(one)}{others}</Stack>}
        </details>
      ) : others}
      {services.length === 0 && <Text size="sm" c="dimmed">No service uses these endpoints.</Text>}
      {forecast && <LoadBars forecast={forecast} onlyAffected />}
      {warnings.length > 0 && <Alert color="yellow" variant="light" title="Warnings"><List size="sm">{warnings.map((w) => <List.Item key={w}>{w}</List.Item>)}</List></Alert>}
      <ControlOptions plan={plan} change={change} mistakes={mistakes} />
      <ErrorBox error={error} />
      <OverrideRules error={error} chosen={plan.override} set={(override) => change({ override })} />
    </>
  )
}
