import { Alert, Checkbox, Text } from '@mantine/core'
import { useDebouncedValue } from '@mantine/hooks'
import { useQuery } from '@tanstack/react-query'
import { useEffect } from 'react'

import { type Schemas, write } from '../api/client'
import { serverTime } from '../api/clock'
import { problemOf } from '../api/problem'
import { useServers } from '../api/servers'
import { ControlOptions, type OptionProps } from './ControlOptions'
import { type ControlPlan, type Request, canRamp, requestOf } from './controlPlan'
import { DrainMoves } from './DrainMoves'
import { ErrorBox } from './ErrorBox'
import { LoadLines, besidesLoads } from './LoadBars'
import { OverrideRules } from './OverrideRules'
import { Points } from './Points'
import { useNow } from './Time'

interface Props extends OptionProps {
  targets: string[]
  service?: string
  refusal: unknown // of the request itself, which judges all targets together
  setRejected: (rejected: boolean) => void
}

function explanation({ action, start, pace }: ControlPlan): string {
  const when = start === 'now' ? 'now' : 'at the start time'
  const how = pace === 'once' ? when : `step by step, beginning ${when}`
  return {
    drain: `Meridian takes it out of DNS answers ${how}. Clients keep using cached answers until the TTL expires, and open connections until they close.`,
    share: `Meridian sends some of this target’s clients to the next best servers ${how}. Clients who have no other server keep using this target.`,
    'force-up': `Starting ${when}, Meridian treats it as up, whatever its health checks say.`,
    'force-down': `Starting ${when}, Meridian treats it as down, whatever its health checks say.`,
  }[action]
}

async function rehearse(request: Request) {
  const { body } = await write('post', '/controls', {
    params: { query: { dryRun: true } },
    body: { ...request, reason: 'rehearsal' },
  })
  return body as Schemas['ControlRehearsal']
}

/** A dry run of the control, shortly after the last keystroke. `rejected` is never about earlier input. */
function useRehearsal(targets: string[], plan: ControlPlan) {
  const [settled] = useDebouncedValue(plan, 300)
  const { request, mistakes } = requestOf(targets[0]!, settled, serverTime(useNow()))
  const valid = Object.keys(mistakes).length === 0
  const { data, error } = useQuery({
    queryKey: ['/controls', 'rehearsal', targets, settled],
    enabled: valid,
    retry: false,
    gcTime: 0,
    placeholderData: (old) => old,
    queryFn: async () => {
      const all = await Promise.all(targets.map((target) => rehearse({ ...request, target })))
      return {
        warnings: [...new Set(all.flatMap((r) => r.warnings))],
        outages: [...new Set(all.flatMap((r) => r.outages ?? []))],
        capacity: all.length === 1 ? all[0]?.capacity : undefined, // each forecast knows only its own control
      }
    },
  })
  const assume = mistakes.share
    ? undefined
    : targets.map((target) => `${request.action}:${target}${request.share === undefined ? '' : `=${request.share}`}`)
  return {
    result: valid && !error ? data : undefined,
    error,
    assume,
    rejected: settled === plan && !!error && ![0, 503].includes(problemOf(error).status),
  }
}

/** The options of a control, the clients that it would move, and the loads and warnings that would result. */
export default function DrainOutlook({ targets, service, plan, change, mistakes, refusal, setRejected }: Props) {
  const { result, error, assume, rejected } = useRehearsal(targets, plan)
  useEffect(() => setRejected(rejected), [rejected, setRejected])
  const servers = useServers()
  const named = (text: string) => servers.inText(text, 'partName')
  const outages = result?.outages ?? []
  const forecast = result?.capacity
  const warnings = besidesLoads(result?.warnings ?? [], forecast).filter((w) => !outages.includes(w))
  const needsForce = [error, refusal].some((e) => !!e && problemOf(e).code === 'needs-force')
  return (
    <>
      {outages.length > 0 && (
        <Alert
          color="red"
          variant="light"
          p="xs"
          title={`Some clients have no other server after this ${plan.action === 'drain' ? 'drain' : 'change'}`}
        >
          <Points of={outages.map(named)} most={3} />
        </Alert>
      )}
      <Text size="sm">{explanation(plan)}</Text>
      {assume && <DrainMoves targets={targets} first={service} assume={assume} />}
      {forecast && <LoadLines forecast={forecast} />}
      {warnings.length > 0 && (
        <Alert color="yellow" variant="light" p="xs" aria-label="Warnings">
          <Points of={warnings.map(named)} />
        </Alert>
      )}
      <ControlOptions plan={plan} change={change} mistakes={mistakes} />
      <ErrorBox error={error} />
      {canRamp(plan.action) && (plan.force || needsForce) && (
        <Checkbox
          color="red"
          label="Force it, although clients may fail"
          description="The audit log records it."
          checked={plan.force}
          onChange={(e) => change({ force: e.currentTarget.checked })}
        />
      )}
      <OverrideRules error={error} chosen={plan.override} set={(override) => change({ override })} />
    </>
  )
}
